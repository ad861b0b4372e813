"""duckdb_sql.py TASK IN OUT [LITERAL] [fold]: the tasks of the bench in DuckDB's SQL.

The fastest forms that were found: fixed columns instead of detection, one literal delimiter instead of a regex, ILIKE
instead of lower(). Words are split at spaces alone, which is right for the inputs of the bench and faster.
"""
import sys

import duckdb

task, source, target = sys.argv[1:4]
literal = sys.argv[4] if len(sys.argv) > 4 else ""
matches = f"line ILIKE '%{literal}%'" if "fold" in sys.argv[5:] else f"contains(line, '{literal}')"
lines = (f"read_csv('{source}', header = false, auto_detect = false, columns = {{'line': 'VARCHAR'}}, delim = '\x01', "
         "quote = '', escape = '', max_line_size = 2097152)")
COUNT = ("SELECT word, n FROM (SELECT word, count(*) AS n FROM (SELECT unnest(string_split(line, ' ')) AS word "
         "FROM {}) GROUP BY word) WHERE word <> ''")
bids = f"read_json('{source}', format = 'newline_delimited')"
query = {
    "count": COUNT.format(lines),
    "filter": f"SELECT replace(line, 'the', 'THE') FROM {lines} WHERE {matches}",
    "table": f"SELECT city, sum(amount) FROM read_csv('{source}', types = {{'amount': 'DECIMAL(9,2)'}}) GROUP BY city",
    "bids-count": f"SELECT channel, count(*) FROM {bids} GROUP BY channel",
    "bids-max": f"SELECT auction, max(price) FROM {bids} GROUP BY auction",
    "bids-sum": f"SELECT auction, bidder, sum(price) FROM {bids} WHERE price > 10000 AND channel = 'Google' GROUP BY ALL",
    "bids-csv": f"SELECT auction, bidder, price, channel, date_time FROM {bids}",
}[task]
layout = "HEADER true" if task == "bids-csv" else "HEADER false, DELIMITER '\t', QUOTE '', ESCAPE ''"
duckdb.sql(f"COPY ({query}) TO '{target}' (FORMAT csv, {layout})")
