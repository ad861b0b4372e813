#!/usr/bin/env python3
"""Runs three jobs once with each engine, compares the answers, and writes the times into docs/using/spark.md."""
from __future__ import annotations

import argparse
import importlib.metadata
import os
import re
import runpy
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from tables import write_sales

ROOT = Path(__file__).resolve().parents[1]
JOBS = [("line", "file:line"), ("text", "file:text | words | count"), ("sales", "csv:sales | by city | sum amount")]


def measure(binary: str, engine: str, job: str, folder: Path) -> tuple[float, list[bytes]]:
    start = time.monotonic()
    subprocess.run([binary, "run", "-q", "--engine", engine, job + " > file:out"], cwd=folder, check=True)
    return time.monotonic() - start, sorted((folder / "out").read_bytes().split(b"\n"))


def table(binary: str, size: int, folder: Path) -> str:
    (folder / "line").write_text("one line\n")
    runpy.run_path(str(ROOT / "test/wiki.py"))["write_wiki"](folder / "text", size)
    write_sales(str(folder / "sales"), size, excel=False)
    rows = "| job | input | embedded | `--engine spark` |\n|---|---|---|---|\n"
    for name, job in JOBS:
        (ours, wanted), (theirs, got) = (measure(binary, engine, job, folder) for engine in ("embedded", "spark"))
        if got != wanted:
            sys.exit(f"the answers of {job} differ")
        amount = "one line" if name == "line" else f"{(folder / name).stat().st_size / 1e6:.0f} MB, generated"
        rows += "| `{}` | {} | {:.2f} s | {:.1f} s |\n".format(job.replace("|", r"\|"), amount, ours, theirs)
    model = re.findall(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())[0]
    return f"{rows}\n{len(os.sched_getaffinity(0))} cores of {model}; PySpark {importlib.metadata.version('pyspark')}.\n"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--binary", type=lambda path: os.path.abspath(path), default=str(ROOT / "build/release/rainstorm"))
    parser.add_argument("--short", action="store_true", help="small inputs; the page stays as it is")
    options = parser.parse_args()
    if not runpy.run_path(str(ROOT / "test/spark/installation.py"))["install_pyspark"]():
        sys.exit("PySpark could not be installed")
    with tempfile.TemporaryDirectory(dir=ROOT / "build") as folder:
        figures = table(options.binary, 1_000_000 if options.short else 64_000_000, Path(folder))
    print(figures)
    page, mark = ROOT / "docs/using/spark.md", "<!-- bench/spark.py -->\n"
    before, _, after = page.read_text().split(mark)
    if not options.short:
        page.write_text(mark.join([before, f"\n{figures}\n", after]))


if __name__ == "__main__":
    main()
