"""spark_stream.py TASK FOLDER OUT [LITERAL] [fold]: the tasks of the bench in Spark's Structured
Streaming, with its checkpoint on disk. Counts are written as a whole by the last batch, for its file sink appends."""
import sys

from pyspark.sql import SparkSession
from pyspark.sql import functions as sql

task, source, target = sys.argv[1:4]
literal = sys.argv[4] if len(sys.argv) > 4 else ""
spark = (SparkSession.builder.master("local[2]").config("spark.ui.enabled", "false")
         .config("spark.sql.shuffle.partitions", "2").getOrCreate())
spark.sparkContext.setLogLevel("ERROR")
lines = spark.readStream.text(source)
line = sql.col("value")
if task != "count":
    lines = lines.filter(sql.lower(line).contains(literal) if "fold" in sys.argv[5:] else line.contains(literal))
cells = sql.from_csv(line, "first string, second string, third string, fourth string")
if task == "columns":
    kept = sql.concat_ws(",", cells.first, cells.second, cells.third)
    stream = lines.select(kept).writeStream.format("text").option("path", target)
elif task == "filter":
    stream = lines.select(sql.replace(line, sql.lit("the"), sql.lit("THE"))).writeStream.format("text").option("path", target)
else:
    keys = cells.fourth if task == "count-column" else sql.explode(sql.split(line, " "))
    words = lines.select(keys.alias("word")).filter("word != ''")
    counts = words.groupBy("word").count().select(sql.concat_ws("\t", "word", "count"))
    stream = counts.writeStream.outputMode("complete").foreachBatch(
        lambda batch, _: batch.write.mode("overwrite").text(target))
stream.option("checkpointLocation", target + ".checkpoint").trigger(availableNow=True).start().awaitTermination()
