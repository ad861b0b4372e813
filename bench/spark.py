#!/usr/bin/env python3
"""Compares `--engine spark` with the embedded engine on the same jobs (about three minutes)."""
from __future__ import annotations

import argparse
import importlib.metadata
import os
import runpy
import sys
from pathlib import Path

sys.dont_write_bytecode = True
from contest import Contestant, race  # noqa: E402
from job_times import scratch  # noqa: E402
from parts import Result, command_line, measure_parts  # noqa: E402
from place import ROOT  # noqa: E402
from real_cluster import check  # noqa: E402
from report import flattened, side_by_side  # noqa: E402
from tables import write_sales  # noqa: E402

JOBS = {"line": "file:line", "text": "file:text | words | count", "sales": "csv:sales | by city | sum amount"}


def engine(options: argparse.Namespace) -> Result:
    """The embedded engine and --engine spark"""
    check(runpy.run_path(os.path.join(ROOT, "test/spark/installation.py"))["install_pyspark"](), "cannot install PySpark")
    size, races = 1_000_000 if options.short else 64_000_000, {}
    with scratch(options) as place:
        Path(place.path("scratch/line")).write_text("one line\n")
        runpy.run_path(os.path.join(ROOT, "test/wiki.py"))["write_wiki"](Path(place.path("scratch/text")), size)
        write_sales(place.path("scratch/sales"), size, excel=False)
        for name, job in JOBS.items():
            line = job.replace(":", ":scratch/", 1) + " > file:scratch/output"
            contestants = [Contestant(f"`--engine {kind}`", [[place.binary, "run", "-q", "--engine", kind, line]],
                                      "scratch/output", warms_up=kind == "embedded") for kind in ("embedded", "spark")]
            races[f"`{job}`"] = race(place, contestants, 1 if options.short else 3, f"scratch/{name}")
    return Result(f"PySpark {importlib.metadata.version('pyspark')} on one line, and on about {size / 1e6:.0f} MB of generated "
                  f"data. The first row shows how much of the others is start-up.\n\n{side_by_side(races)}",
                  flattened("s", races))


if __name__ == "__main__":
    sys.exit(measure_parts("spark", command_line("spark", __doc__, [engine]).parse_args()))
