#!/usr/bin/env python3
"""Compares exported table jobs with the same queries in Spark SQL, and with the embedded engine (about ten minutes)."""
from __future__ import annotations

import argparse
import importlib.metadata
import os
import runpy
import subprocess
import sys
from pathlib import Path
from statistics import median

sys.dont_write_bytecode = True
from contest import Contestant, race  # noqa: E402
from job_times import scratch  # noqa: E402
from nexmark_report import verdict  # noqa: E402
from parts import Result, command_line, measure_parts  # noqa: E402
from place import ROOT, Place  # noqa: E402
from real_cluster import check  # noqa: E402
from report import flattened, spread, table  # noqa: E402
from rows import input_of  # noqa: E402

JOBS = {"csv": "where quantity > 5 | by city | stats n=count(), total=sum(amount)",
        "json": "where price > 10000 | by channel | stats n=count(), total=sum(price)"}
EMBEDDED, SQL, EXPORTED = "embedded engine", "Spark SQL", "exported job"
TARGET = 1.2
SUBMIT = ["spark-submit", "--master", f"local[{os.cpu_count()}]",
          *(f"--conf=spark.{setting}" for setting in ("ui.enabled=false", "ui.showConsoleProgress=false", "log.level=WARN",
                                                      "driver.bindAddress=127.0.0.1", "driver.host=127.0.0.1"))]


def contestants(place: Place, kind: str, path: str) -> list[Contestant]:
    job = f"{kind}:{path} | {JOBS[kind]} > file:scratch/output"
    program = subprocess.run([place.binary, "export", "spark", job], cwd=place.folder, stdout=subprocess.PIPE, check=True).stdout
    Path(place.path("scratch/job.py")).write_bytes(program)
    query = [place.source("peers", "spark_sql.py"), kind, path, "scratch/output"]
    return [Contestant(EMBEDDED, [[place.binary, "run", "-q", job]], "scratch/output"),
            Contestant(SQL, [SUBMIT + query], "scratch/output", is_peer=True, warms_up=False),
            Contestant(EXPORTED, [[*SUBMIT, "scratch/job.py"]], "scratch/output", warms_up=False)]


def engine(options: argparse.Namespace) -> Result:
    """Exported jobs, Spark SQL and the embedded engine"""
    check(runpy.run_path(os.path.join(ROOT, "test/spark/installation.py"))["install_pyspark"](), "cannot install PySpark")
    megabytes, rounds, races = options.mb or (8 if options.short else 1000), options.rounds or (1 if options.short else 3), {}
    with scratch(options) as place:
        for kind in options.formats:
            path = input_of(place, kind, megabytes)
            races[f"`{kind}:… | {JOBS[kind]}`"] = race(place, contestants(place, kind, path), rounds, path)
    ratios = {job: median(seconds[EXPORTED]) / median(seconds[SQL]) for job, seconds in races.items()}
    results = table(["job", "runs each", *(f"{name}, s" for name in (EMBEDDED, SQL, EXPORTED)), "exported ÷ SQL"],
                    [[job, str(rounds), *map(spread, seconds.values()), f"{ratios[job]:.2f}"] for job, seconds in races.items()])
    worst = max(ratios.values())
    return Result(f"PySpark {importlib.metadata.version('pyspark')} with the master `{SUBMIT[2]}`, on {megabytes:,} MB of each "
                  "format. The time is that of the whole command, including the start of Spark. [The queries in Spark SQL]"
                  "(peers/spark_sql.py) have an explicit schema, and are submitted with the same settings as the output of "
                  f"`export spark`. All answers are equal.\n\n{results}\n\n"
                  + verdict(f"an exported job takes at most {TARGET} times as long as Spark SQL", worst <= TARGET,
                            f"at most {worst:.2f} times"), flattened("s", races))


def main() -> int:
    parser = command_line("spark", __doc__, [engine])
    parser.add_argument("--rounds", type=int, default=0, help="measured runs of each contestant (3)")
    parser.add_argument("--mb", type=int, default=0, help="size of each input (1000)")
    parser.add_argument("--formats", nargs="+", choices=list(JOBS), default=list(JOBS))
    options = parser.parse_args()
    return measure_parts("spark", options, not options.mb and options.formats == list(JOBS))


if __name__ == "__main__":
    sys.exit(main())
