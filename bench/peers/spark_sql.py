"""spark_sql.py csv|json INPUT OUTPUT: the table jobs of bench/spark.py, as a Spark user would write them."""
import sys

from pyspark.sql import SparkSession  # type: ignore

SCHEMAS = {
    "csv": "id BIGINT, day DATE, customer STRING, city STRING, country STRING, product STRING, quantity INT, "
           "amount DECIMAL(12, 2), channel STRING, note STRING",
    "json": "auction BIGINT, bidder BIGINT, price BIGINT, channel STRING, url STRING, date_time BIGINT, extra STRING"}
QUERIES = {
    "csv": "SELECT city, count(*) AS n, sum(amount) AS total FROM input WHERE quantity > 5 GROUP BY city",
    "json": "SELECT channel, count(*) AS n, sum(price) AS total FROM input WHERE price > 10000 GROUP BY channel"}

kind, source, target = sys.argv[1:]
spark = SparkSession.builder.getOrCreate()
spark.read.format(kind).schema(SCHEMAS[kind]).option("header", True).load(source).createTempView("input")
spark.sql(QUERIES[kind]).write.option("sep", "\t").csv(target)
spark.stop()
