#!/usr/bin/env python3
"""Measures jobs whose rows change."""
from __future__ import annotations

import argparse
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from statistics import median

sys.dont_write_bytecode = True
from nexmark_runs import TIMEOUT  # noqa: E402
from parts import Result, command_line, measure_parts  # noqa: E402
from place import Place  # noqa: E402
from postgres_latency import latency  # noqa: E402
from real_cluster import check  # noqa: E402
from report import flattened, number, spread, table  # noqa: E402

GROUP_STAGES = {"min, max, sum and count_distinct": "stats min(v), max(v), sum(v), count_distinct(v)",
                "median": "stats median(v), max(v)", "top 10": "top 10 v",
                "a moving sum of 10 rows": "set s = sum(v) over (order by v rows 9 preceding)"}


def change_milliseconds(binary: str, stage: str, rows: int, changes: int, scratch: str) -> float:
    """Loads one group, and returns the median time from appending a change until its result has been printed."""
    with tempfile.TemporaryDirectory(dir=scratch) as directory, open(Path(directory, "in.csv"), "ab", buffering=0) as log:
        log.write(b"g,v,weight\n" + b"".join(b"a,%d,1\n" % value for value in range(rows)))
        job = f"csv:tail:in.csv changes=weights | by g | {stage} > csv:- changes=weights"
        with subprocess.Popen([*TIMEOUT, binary, "run", "-q", job], cwd=directory, stdout=subprocess.PIPE) as process:
            assert process.stdout
            times = []
            for greatest in range(rows, rows + changes + 1):
                start, text = time.monotonic(), b""
                log.write(b"a,%d,1\na,%d,-1\n" % (greatest, greatest - rows))
                while b",%d," % greatest not in text:
                    more = os.read(process.stdout.fileno(), 1 << 20)
                    check(more != b"", "the job has ended")
                    text = text[-20:] + more
                times.append(time.monotonic() - start)
            process.terminate()
    return median(times[1:]) * 1000


def group(options: argparse.Namespace) -> Result:
    """One change in a large group against one in a small group"""
    scratch = Place(options.binary, options.folder, options.short).path("scratch")
    sizes, changes = (1000, 10_000 if options.short else 1_000_000), 40
    found = {name: {f"{size:,} rows": [change_milliseconds(options.binary, stage, size, changes, scratch)
                                       for _ in range(options.runs)]
                    for size in sizes} for name, stage in GROUP_STAGES.items()}
    rows = [[name, spread(small), spread(large), number(median(large) / median(small))]
            for name, runs in found.items() for small, large in [runs.values()]]
    return Result("One update is appended to a followed file, and the time runs until the new result is on standard output. "
                  f"It includes the polling of the file and a whole epoch. Each of {options.runs} runs gives the median of "
                  f"{changes} updates.\n\n"
                  + table(["stage", *(f"{size:,} rows, ms" for size in sizes), "ratio"], rows), flattened("ms", found))


def main() -> int:
    options = command_line("changes", __doc__, [group, latency]).parse_args()
    options.runs = 1 if options.short else 3
    return measure_parts("changes", options)


if __name__ == "__main__":
    sys.exit(main())
