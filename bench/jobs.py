#!/usr/bin/env python3
"""Measures the latency and the recovery of jobs on three nodes (about two minutes).

For throughput on a cluster, see the parts start, words and selective of ./dev bench.
"""
from __future__ import annotations

import sys

sys.dont_write_bytecode = True
from job_times import latencies, recovery  # noqa: E402
from parts import command_line, measure_parts  # noqa: E402

if __name__ == "__main__":
    sys.exit(measure_parts("jobs", command_line("jobs", __doc__, (latencies, recovery)).parse_args()))
