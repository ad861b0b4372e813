#!/usr/bin/env python3
"""Runs ordinary analytical queries on Parquet in RainStorm's SQL and in DuckDB, and compares the answers.

The queries are this project's own. They are of the kinds that ClickBench and H2O's benchmark have, on generated visits with
doubles, times, nulls and skewed keys. The tables are written once, into data/ of the working directory.
"""
from __future__ import annotations

import argparse
import os
import subprocess
import sys

sys.dont_write_bytecode = True
from job_times import scratch  # noqa: E402
from parts import Result, command_line, measure_parts  # noqa: E402
from place import Place  # noqa: E402
from tpch import PROGRAMS, install  # noqa: E402
from tpch_queries import race_queries  # noqa: E402

ROWS = 5_000_000
QUERIES = {
    "filter": "SELECT count(*) FROM visits WHERE width > 1500 AND NOT is_refresh",
    "extremes": "SELECT min(day), max(day), min(visitor), max(seconds) FROM visits",
    "arithmetic": "SELECT sum(price * (1 - price / 2000)), sum(width + region), avg(score) FROM visits WHERE day >= '2026-03-01'",
    "doubles": "SELECT region, sum(seconds), avg(score) FROM visits GROUP BY ALL ORDER BY 1",
    "hours": "SELECT hour(time), count(*) FROM visits GROUP BY ALL ORDER BY 1",
    "months": "SELECT epoch(date_trunc('month', time)), count(*), sum(price) FROM visits GROUP BY ALL ORDER BY 1",
    "two texts": "SELECT site, device, sum(price), max(width) FROM visits GROUP BY ALL ORDER BY 1, 2",
    "phrases": "SELECT phrase, count(*) FROM visits WHERE phrase <> '' GROUP BY ALL ORDER BY 2 DESC, 1 LIMIT 10",
    "like": "SELECT count(*), min(url) FROM visits WHERE url LIKE '%news/12%'",
    "top rows": "SELECT id, seconds FROM visits ORDER BY seconds DESC, id LIMIT 10",
    "deviation": "SELECT device, stddev(score) FROM visits GROUP BY ALL ORDER BY 1",
    "million groups": "SELECT visitor, count(*), sum(width) FROM visits GROUP BY ALL ORDER BY 2 DESC, 1 LIMIT 10",
    "distinct": "SELECT region, count(*), avg(width), count(DISTINCT visitor) FROM visits GROUP BY ALL ORDER BY 1",
    "median": "SELECT device, median(seconds) FROM visits WHERE id % 10 = 0 GROUP BY ALL ORDER BY 1",
    "lag": "SELECT sum(step) FROM (SELECT width - lag(width) OVER (PARTITION BY visitor ORDER BY id) AS step FROM visits "
           "WHERE id % 10 = 0)",
    "join": "SELECT country, count(*), sum(price) FROM visits JOIN visitors USING (visitor) GROUP BY ALL ORDER BY 1",
    "range join": "SELECT count(*) FROM spans a JOIN spans b ON a.begins BETWEEN b.begins AND b.ends",
}


def generated(place: Place, rows: int) -> str:
    directory = place.path(f"data/visits-{rows}")
    if not os.path.exists(directory):
        os.mkdir(place.path("scratch/tables"))
        subprocess.run([place.path(PROGRAMS, "python"), place.source("peers", "duckdb_visits.py"), place.path("scratch/tables"),
                        str(rows)], cwd=place.folder, check=True)
        os.rename(place.path("scratch/tables"), directory)
        os.sync()
    return str(directory)


def parquet(options: argparse.Namespace) -> Result:
    """Filters, aggregates, a window function and joins"""
    with scratch(options) as place:
        install(place)
        chosen = {name: QUERIES[name] for name in options.queries}
        return race_queries(place, generated(place, options.rows), "parquet", chosen, options.runs, f"{options.rows:,} visits")


def main() -> int:
    parser = command_line("analytics", __doc__, [parquet])
    parser.add_argument("--rows", type=int, default=0, help=f"rows of the largest table ({ROWS})")
    parser.add_argument("--runs", type=int, default=0, help="runs of each query in each engine (3)")
    parser.add_argument("--queries", type=lambda text: text.split(","), default=list(QUERIES), metavar="hours,join")
    options = parser.parse_args()
    options.rows = options.rows or (50_000 if options.short else ROWS)
    options.runs = options.runs or (1 if options.short else 3)
    return measure_parts("analytics", options, (options.rows, options.queries) == (ROWS, list(QUERIES)))


if __name__ == "__main__":
    sys.exit(main())
