"""Runs a Nexmark query on RainStorm, in one process or on a cluster, and checks its answer."""
from __future__ import annotations

import os
import re
import resource
import select
import shutil
import subprocess
import sys
import time
from dataclasses import dataclass, field
from pathlib import Path

from bench.nexmark.nexmark_answers import Answers, lines_in, output_files
from bench.nexmark.nexmark_queries import COLUMNS, QUERIES, Query
from harness.checks import check
from harness.faults.job_faults import read_if_there
from harness.paths import ROOT
from harness.pidfd import pidfd_open
from harness.real_cluster import Cluster
from harness.real_files import rows

TIMEOUT = ["timeout", "--foreground", "1200"]  # In the foreground, Ctrl-C reaches the job too.
SAMPLE_S = 0.2


@dataclass
class Run:
    seconds: float
    megabytes: float       # The peak of resident memory.
    cores: float = 0       # CPU time divided by `seconds`; not measured on a cluster.
    finished: bool = True  # If not, the job was cancelled after `seconds`.
    others: float = 0      # The share of the machine that other work used meanwhile; measured only for Flink.
    lines: int = 0         # Of the output.
    output_bytes: int = 0
    written_bytes: int = 0  # To disk, including the output; measured only for RainStorm in one process.


@dataclass
class Series:
    """Flink's runs of one job, and how it was warmed for them."""
    runs: list[Run]
    backend: str = ""
    warm_ups: int = 0   # The runs on a small input.
    discarded: int = 0  # The runs on the whole input that count as warm-ups too.
    has_settled: bool = True
    exhausted: list[str] = field(default_factory=list)  # The backends that ran out of memory or stopped responding.

    def warming(self) -> str:
        return f"{self.warm_ups} + {self.discarded}" + ", not settled" * (not self.has_settled)


def children_cpu_seconds() -> float:
    used = os.times()
    return used.children_user + used.children_system


def children_written_bytes() -> int:
    """Linux counts a page whenever it becomes dirty. Files that were deleted later are included, and pipes and tmpfs are not."""
    return resource.getrusage(resource.RUSAGE_CHILDREN).ru_oublock * 512


def command_of(binary: str, arguments: list[str]) -> list[str]:
    return [sys.executable, "-S", os.path.join(ROOT, "bench", "method", "greatest_rss.py"), *TIMEOUT,
            binary, "run", "-q", "--state", "./state", *arguments]


def run_in_process(binary: str, query: Query, answers: Answers, directory: Path, options: list[str]) -> Run:
    """Runs the example with a state, in a directory that it creates and removes."""
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    for name in (*COLUMNS, "labels.csv"):
        (directory / name).symlink_to(answers.events / name)
    command = command_of(binary, [*options, *query.arguments])
    start, cpu_at_start, written_at_start = time.monotonic(), children_cpu_seconds(), children_written_bytes()
    done = subprocess.run(command, cwd=directory, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    seconds, cpu = time.monotonic() - start, children_cpu_seconds() - cpu_at_start
    written = children_written_bytes() - written_at_start
    check(done.returncode == 0, f"{query.name}: {done.stderr.partition('Traceback')[0]}")
    output = directory / query.name
    output = output if output.exists() else output.with_suffix(".jsonl")
    answers.check(query, output, "RainStorm")
    lines, size = lines_in(output), sum(path.stat().st_size for path in output_files(output))
    shutil.rmtree(directory)
    return Run(seconds, int(done.stdout) * 1024 / 1e6, cpu / seconds, lines=lines, output_bytes=size, written_bytes=written)


def empty_job_seconds(binary: str, events: Path, directory: Path, options: list[str]) -> float:
    """Times q0 as a live job on empty files, started like any other query. Its columns are declared, since no row shows them."""
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    script = (f"CREATE TABLE bids ({COLUMNS['bids']}) FROM 'json:tail:{events}/bids/*.jsonl until=idle';"
              f"COPY ({QUERIES['q0'].sql('duckdb')}) TO 'q0.jsonl'")
    start = time.monotonic()
    subprocess.run(command_of(binary, [*options, script]), cwd=directory, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                   check=True)
    return time.monotonic() - start


def resident_megabytes(pid: int) -> float:
    """Of a process and all its descendants. Pages that they share are counted for each of them."""
    children = [child for path in Path(f"/proc/{pid}").glob("task/*/children") for child in read_if_there(str(path)).split()]
    pages = sum(map(int, read_if_there(f"/proc/{pid}/statm").split()[1:2]))
    return pages * os.sysconf("SC_PAGE_SIZE") / 1e6 + sum(resident_megabytes(int(child)) for child in children)


def upload(cluster: Cluster, events: Path) -> None:
    for path in sorted(events.glob("*/*.jsonl")):
        cluster.run("fs", "put", "-q", str(path), str(path.relative_to(events)))


def run_on_cluster(cluster: Cluster, query: Query, answers: Answers, directory: Path, options: list[str]) -> Run:
    """Submits the example in verbs with the uploaded events as its input, and a directory of HyDFS as its output."""
    *flags, job = query.arguments
    job = re.sub(r"json:(\w+)/\*\.jsonl", r"json:hydfs:\1/", job)
    job = re.sub(rf"> json:{query.name}(\.jsonl|/)", "> json:hydfs:out/", job)
    nodes, megabytes = [cluster.pid(name) for name in cluster.names], 0.0
    start = time.monotonic()
    with subprocess.Popen([*TIMEOUT, cluster.binary, "submit", "-q", "--name", query.name, *options, *flags, job],
                          cwd=answers.events, env=cluster.environment, stdin=subprocess.DEVNULL) as submit:
        ended = pidfd_open(submit.pid)
        while not select.select([ended], [], [], SAMPLE_S)[0]:
            megabytes = max(megabytes, sum(map(resident_megabytes, nodes)))
        os.close(ended)
    seconds = time.monotonic() - start
    check(submit.returncode == 0, f"{query.name}: submit ended with code {submit.returncode}")
    shutil.rmtree(directory, ignore_errors=True)
    for name in [each["name"] for each in rows(cluster, cluster.names[0], "fs", "ls", "out/")]:
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        cluster.run("fs", "get", "-q", name, str(directory / name))
        cluster.run("fs", "rm", "-q", name)
    cluster.run("jobs", "rm", query.name)
    answers.check(query, directory, "RainStorm")
    shutil.rmtree(directory, ignore_errors=True)
    return Run(seconds, megabytes)
