#!/usr/bin/env python3
"""Measures how long a job commits no output when something fails, beside Flink, and what exactly-once costs on a cluster.
  ./dev bench failures          all (the machine should do nothing else); its part of bench/RESULTS.md
  ./dev bench failures --short  one round of each without Flink, into build/bench
  --rounds N --peer-rounds N    how often each fault comes, for RainStorm and for Flink (20)
  --rows a,b                    only these of none, node, pause, lease, leader, leader-files, leader-tasks, tasks, drain
  -k WORD                       only the part with this word in its name (own_gaps, flink_gaps, price), into build/bench
"""
from __future__ import annotations

import argparse
import collections
import contextlib
import json
import os
import random
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from statistics import median
from typing import TypeVar
from urllib.parse import quote

sys.dont_write_bytecode = True
import engines  # noqa: E402
from contest import digest  # noqa: E402
from flink_cluster import FlinkCluster  # noqa: E402
from inputs import Texts  # noqa: E402
from job_faults import Heal, JobFaults, kill  # noqa: E402
from job_times import RunningCluster, scratch  # noqa: E402
from jobs import GOT, TASKS, right_answer  # noqa: E402
from parts import measure_parts  # noqa: E402
from place import ROOT, Place, say  # noqa: E402
from real_cluster import check, eventually  # noqa: E402
from report import number, table, verdict  # noqa: E402

NODES, RATE, KEYS = 5, 1000, 10_000
STAGES = "2x grep k | 2x count"
NO_GAP_S = 0.1  # two of the longest epochs
HEAD = ["", "rounds", "median", "worst", "reach, median", "reach, worst"]
ROWS = {  # the title, and the seconds to reach: median, worst
    "none": ("no fault", None, None),
    "node": ("`kill -9` of a node with tasks", 2, 5),
    "pause": ("a node stands still with its tasks", 5, 5),
    "lease": ("the leader is deposed, and its node lives", NO_GAP_S, None),
    "leader": ("`kill -9` of the leader, with neither tasks nor files of the job (10 nodes)", NO_GAP_S, None),
    "leader-files": ("`kill -9` of the leader, with replicas of the job's files", NO_GAP_S, None),
    "leader-tasks": ("`kill -9` of the leader, with tasks", 2, 5),
    "tasks": ("`kill -9` of all tasks at once", 2, 2),
    "drain": ("`node drain`", None, None),
}
WITHOUT_TASKS = ("leader", "leader-files")
T = TypeVar("T")


def longest_gap(committed: Callable[[], int], fault: Callable[[], T], commits: int) -> tuple[float, T]:
    """The longest time between two commits, from the last one before the fault until so many have followed its end."""
    size = committed()

    def next_commit() -> float:
        nonlocal size
        limit = time.monotonic() + 120
        while (grown := committed()) == size:
            check(time.monotonic() < limit, "the output does not grow any more")
            time.sleep(0.005)
        size = grown
        return time.monotonic()

    times = [next_commit()]
    with ThreadPoolExecutor(1) as pool:
        done = pool.submit(fault)
        while commits > 0:
            commits -= done.done()
            times.append(next_commit())
    return max(later - earlier for earlier, later in zip(times, times[1:])), done.result()


def gap_row(name: str, gaps: list[float]) -> list[str]:
    title, usual, worst = ROWS[name]
    say(f"  {name}: {' '.join(f'{gap:.2f}' for gap in gaps)}")
    return [title, str(len(gaps)), number(median(gaps)), number(max(gaps)), verdict(median(gaps), usual, False),
            verdict(max(gaps), worst, False)]


class CountingJob(JobFaults):  # type: ignore[misc]
    """A job for one round, on a cluster that is whole. It has six processes, so each of five nodes has one."""

    def __init__(self, cluster: RunningCluster, place: Place) -> None:
        super().__init__(cluster)
        self.await_whole()
        source = cluster.make(place, b"".join(b"k%d\n" % (i % KEYS) for i in range(200 * RATE)))
        self.source, self.output, self.size = source, cluster.new_name(), 0
        self.id = cluster.submit("--emit", "changes", "--rate", f"{RATE}/s", f"hydfs:{source} | {STAGES} > hydfs:{self.output}")

    def committed(self, node: str) -> int:
        self.size += len(self.cluster.call(node, "GET", f"/api/v1/files/{self.output}/content?from={self.size}"))
        return self.size

    def drain(self, node: str) -> Heal:
        self.cluster.run("node", "drain", node)
        return lambda: self.cluster.run("node", "drain", "--undo", node)

    def leader_has_its_files(self) -> bool:
        self.running_tasks()
        listed = self.cluster.run("fs", "ls", "--json", f".jobs/{self.id}/log/").stdout.splitlines()
        names = [self.source, self.output, *(json.loads(line)["name"] for line in listed)]
        files = [self.cluster.call("n1", "GET", f"/api/v1/files/{quote(name, safe='')}") for name in names]
        return self.leader() in {replica["node"] for file in files for replica in file["replicas"]}

    def remove(self) -> None:
        for name in (self.source, self.output):
            self.cluster.run("fs", "rm", name)

    def gap(self, row: str) -> float:
        hosts, leader = {task["node"] for task in self.running_tasks()}, self.leader()
        victim = leader if row.startswith("leader") else random.choice(sorted(hosts - {leader}))
        check(victim in hosts or row in WITHOUT_TASKS, f"{victim} has tasks")
        if row in WITHOUT_TASKS:
            self.drain(leader)
            self.running_tasks()
        reader = next(name for name in self.up() if name != victim)
        eventually("the job commits", lambda: self.committed(reader) > 0)
        time.sleep(random.uniform(0.1, 0.35))  # So that the fault comes at any phase of the failure detector.
        faults: dict[str, Callable[[], object]] = {
            "none": lambda: None, "pause": lambda: self.pause_node(victim), "drain": lambda: self.drain(victim),
            "lease": lambda: check(self.revoke_leases(), "a node leads"), "tasks": lambda: kill(self.pids_of_tasks())}

        def fault() -> object:
            heal = faults.get(row, lambda: self.end_nodes([victim]))()
            if row in WITHOUT_TASKS:
                self.running_tasks()  # Only the next leader can say so.
            return heal
        seconds, heal = longest_gap(lambda: self.committed(reader), fault, 20)
        if callable(heal):
            heal()
        self.check_counts(reader)
        return seconds

    def check_counts(self, node: str) -> None:
        """The output is that of the first lines of the input, each counted once."""
        end = json.loads(self.cluster.run("stop", "--drain", "--json", self.id, "--node", node).stdout)
        lines = self.cluster.run("fs", "cat", self.output, "--node", node).stdout.splitlines()
        last = {key: int(count) for key, count in map(str.split, lines)}
        wanted = collections.Counter(f"k{i % KEYS}" for i in range(end["tuples_in"]))
        check(end["state"] == "FINISHED" and last == wanted and len(set(lines)) == len(lines), f"wrong counts: {end}")
        self.remove()


def job_for(row: str, cluster: RunningCluster, place: Place) -> CountingJob:
    """Names decide where files lie, so jobs are started until one fits the row."""
    for tries in range(1, 500):
        job = CountingJob(cluster, place)
        if row not in WITHOUT_TASKS or job.leader_has_its_files() == (row == "leader-files"):
            return job
        cluster.run("stop", job.id)
        job.remove()
        if tries % 5 == 0:
            job.revoke_leases()  # The next leader may have less of the ring.
    raise RuntimeError(f"no job fits the row {row}")


def own_gaps(options: argparse.Namespace) -> Iterator[str]:
    """The gap in committed output"""
    rows = []
    for row in options.rows:
        with scratch(options) as place, RunningCluster(options.binary, 10 if row == "leader" else NODES) as cluster:
            rows.append(gap_row(row, [job_for(row, cluster, place).gap(row) for _ in range(options.rounds)]))
    yield f"`{STAGES}` with running values, {RATE:,} tuples/s, {NODES} nodes and an etcd. The most seconds for which " \
        "a reader got nothing new. Each round has a new job with little state; its counts were right.\n\n" + table(HEAD, rows)


def flink_gap(flink: FlinkCluster, row: str) -> float:
    worker = flink.busy_worker()

    def fault() -> None:
        time.sleep(random.random())  # at any time between two checkpoints
        if row != "none":
            worker.send_signal(signal.SIGKILL if row == "node" else signal.SIGSTOP)
    seconds, _ = longest_gap(flink.commits, fault, 3)
    if row != "none":
        worker.kill()
        worker.wait()
    return seconds


def flink_gaps(options: argparse.Namespace) -> Iterator[str]:
    """The same with Flink"""
    with scratch(options) as place:
        subprocess.run(["bash", "-c", engines.FlinkEngine().install()], cwd=place.folder, check=True)
        with contextlib.closing(FlinkCluster(place, RATE, KEYS)) as flink:
            rows = [gap_row(row, [flink_gap(flink, row) for _ in range(options.peer_rounds)])[:4]
                    for row in ("none", "node", "pause") if row in options.rows]
        version = engines.FlinkEngine().version(place)
    yield f"Flink {version} counts the same keys, with exactly-once checkpoints each second to one local folder and a file " \
        "sink that commits with them. Its node is a TaskManager process with all tasks, so that row is also the one of all " \
        "tasks at once; a spare one, newly started, waits idle. Heartbeats time out after 1.5 s instead of 50 s. Its counts " \
        "are not checked, and its leader is not killed, which would need ZooKeeper or Kubernetes.\n\n" + table(HEAD[:4], rows)


def price(options: argparse.Namespace) -> Iterator[str]:
    """The price of exactly-once"""
    task = TASKS[-1]
    seconds: dict[str, list[float]] = collections.defaultdict(list)
    baseline = os.path.join(os.path.dirname(options.binary), "bench", "bench_unlogged")
    with scratch(options) as place, RunningCluster(options.binary, 3) as exact, RunningCluster(baseline, 3) as unlogged:
        texts = Texts(place, 8 if options.short else 100)
        if texts.name == "generated":
            place.build_bounds()
        text = texts.copies(1 if options.short else 10)
        right, size = right_answer(place, text, task), os.path.getsize(place.path(text))
        clusters = {"exactly once": exact, "without logs": unlogged}
        for cluster in clusters.values():
            cluster.run("fs", "put", "-q", place.path(text), "text")
        for name, cluster in list(clusters.items()) * (2 if options.short else 21):
            with open(place.path(GOT), "wb") as got:
                begun = time.monotonic()
                subprocess.run(cluster.argv("submit", "-q", f"hydfs:text | {task.stages}"), env=cluster.environment,
                               stdout=got, check=True)
                seconds[name].append(time.monotonic() - begun)
            check(digest(place.path(GOT), "sorted") == right, f"{name}: a wrong answer")
        texts.clean()
    warm = {name: times[1:] for name, times in seconds.items()}
    percent = 100 * (median(warm["exactly once"]) / median(warm["without logs"]) - 1)
    rows = [[name, str(len(times)), number(median(times)), f"{number(min(times))}-{number(max(times))}"]
            for name, times in warm.items()]
    yield f"`{task.stages}` on {size / 1e6:,.0f} MB ({texts.kind}), 3 nodes, in turns. The baseline is a build whose tasks " \
        "neither write their logs nor wait for them (`bench/unlogged.cc`); it still encodes the records and computes the " \
        "digests. `--at-least-once` is no baseline, since it commits in the same way.\n\n" + \
        table(["", "runs", "median, s", "range"], rows) + f"\n\nThe price is {percent:+.1f} % ({verdict(percent, 10, False)})."


INTRODUCTION = """\
# Failures

Written by `{command}` on {date}; commit {commit}, load {load} on {cores} cores when it began. All nodes are processes of one
machine with one disk.
"""


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev bench failures", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--short", action="store_true")
    parser.add_argument("--rounds", type=int, default=0)
    parser.add_argument("--peer-rounds", type=int, default=0)
    parser.add_argument("--rows", type=lambda text: text.split(","), default=list(ROWS))
    parser.add_argument("--binary", default=os.path.join(ROOT, "build", "release", "rainstorm"))
    parser.add_argument("--folder", default=os.path.join(ROOT, "build", "bench"))
    parser.add_argument("-k", default="")
    options = parser.parse_args()
    options.binary, options.folder = os.path.abspath(options.binary), os.path.abspath(options.folder)
    if not set(options.rows) <= set(ROWS):
        parser.error(f"the rows are {', '.join(ROWS)}")
    options.rounds = options.rounds or (1 if options.short else 20)
    options.peer_rounds = options.peer_rounds or options.rounds
    parts = (own_gaps, price) if options.short else (own_gaps, flink_gaps, price)
    command = " ".join(["./dev bench failures", *sys.argv[1:]])
    return int(measure_parts(parts, options, INTRODUCTION, "failures.md", command=command))


if __name__ == "__main__":
    sys.exit(main())
