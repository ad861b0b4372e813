#!/usr/bin/env python3
"""Measures jobs on a cluster of three nodes whose stages get other numbers of tasks: how soon a stage has the right size
after its load has become four times as large, how long the output stands still while a million keys change their task,
and how often a size changes under a load that lies at a mark. Flink's adaptive scheduler runs the same loads if
Maven can build bench/peers/flink.

  ./dev bench rescale           all (a quarter of an hour; the machine should do nothing else); its part of bench/RESULTS.md
  ./dev bench rescale --short   a little of each without Flink, into build/bench: only that all runs and is right
  -k WORD                       only the parts with this word in their name, into build/bench
"""
from __future__ import annotations

import argparse
import calendar
import glob
import os
import re
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from statistics import median

sys.dont_write_bytecode = True
from engines import LIMIT_S, FlinkEngine  # noqa: E402
from job_times import NODES, RunningCluster, gap_ms, running_tasks, scratch, shown, size_of  # noqa: E402
from latency import KeyedInput  # noqa: E402
from parts import measure_parts  # noqa: E402
from place import ROOT, Place, say  # noqa: E402
from real_cluster import check, eventually  # noqa: E402
from report import number, table, verdict  # noqa: E402

PAUSE_MS, MOST_CHANGES = 500, 1  # to reach
LOW, HIGH = 70, 150              # tuples/s for each task
STEP_RATE, STEP_S = 400, 60      # lines/s; how long the load stays before and after its step
DECISION = re.compile(r"(\S+)\.(\d+)Z info stage gets other tasks .* stage=(\d+) tasks=(\d+) ")


def decisions(cluster: RunningCluster, job: str, stage: int) -> list[tuple[float, int]]:
    """When the stage was to get how many tasks."""
    found = []
    for line in cluster.run("events", job).stdout.splitlines():
        match = DECISION.match(line)
        if match and int(match[3]) == stage:
            at = calendar.timegm(time.strptime(match[1], "%Y-%m-%dT%H:%M:%S")) + float("0." + match[2])
            found.append((at, int(match[4])))
    return found


def tuples_in(cluster: RunningCluster, job: str) -> int:
    return int(cluster.call(cluster.names[0], "GET", f"/api/v1/jobs/{job}")["tuples_in"])


def size_of_stage(cluster: RunningCluster, job: str) -> int:
    """Tasks of the stage behind the sources, once all run."""
    return sum(int(task["stage"]) == 1 for task in running_tasks(cluster, job))


def build_flink(place: Place) -> str:
    """Flink's name and version; empty if it is left out or can't be built."""
    if place.short:
        return ""
    flink = FlinkEngine()
    if subprocess.run(["bash", "-c", flink.install()], cwd=place.folder, check=False).returncode != 0:
        say("bench: Flink can't be built, so its rows are missing")
        return ""
    return f"Flink {flink.version(place)}"


def run_flink(place: Place, task: str, *numbers: int) -> tuple[list[list[float]], list[str]]:
    """Runs peers/flink's Rescale. Returns the three times of each change, and the committed files, oldest first."""
    argv = FlinkEngine().argv(place, [task, "scratch/flink", *map(str, numbers)], "Rescale")
    done = subprocess.run(argv, cwd=place.folder, capture_output=True, text=True, timeout=LIMIT_S, check=False)
    check(done.returncode == 0, f"Flink failed: {done.stderr[-2000:]}")
    times = [[float(word) for word in line.split()] for line in done.stdout.splitlines()]
    return times, sorted(glob.glob(place.path("scratch/flink/part-*")), key=os.path.getmtime)


def flink_step(place: Place, flink: str) -> list[str]:
    times, _ = run_flink(place, "slow", STEP_RATE, STEP_RATE * STEP_S, 2 * STEP_RATE * STEP_S, 3)
    return [f"{flink}, 4 ms for a line, told its size at the step", "1", "-", "-", "3", number(times[0][0] / 1000)]


def flink_pause(place: Place, flink: str, keys: KeyedInput, rate: int, blocks: int, sizes: list[int]) -> list[list[str]]:
    times, parts = run_flink(place, "count", rate, keys.keys, blocks * keys.keys, *sizes)
    with open(place.path("scratch/counts"), "wb") as counts:
        subprocess.run(["cat", *parts], stdin=subprocess.DEVNULL, stdout=counts, check=True)
    check(keys.final_counts_are(place.path("scratch/counts"), blocks), "a last count of Flink is wrong")
    return [[f"{flink}, {what}", *shown([change[column] for change in times]), ""]
            for what, column in (("committed output", 2), ("tuples processed, committed or not", 1))]


def stepping(cluster: RunningCluster, name: str, job: str, before: int, short: bool) -> list[str]:
    """Watches a job whose load steps behind `before` lines. A short run ends as soon as the stage has grown."""
    eventually("the load steps", lambda: tuples_in(cluster, job) >= before or tuples_in(cluster, job), patience=600)
    stepped, sizes = time.time(), [(time.time(), size_of_stage(cluster, job))]
    while tuples_in(cluster, job) < before + STEP_RATE * STEP_S * 0.9 and not (short and sizes[-1][1] > 1):
        size = size_of_stage(cluster, job)
        if size != sizes[-1][1]:
            sizes.append((time.time(), size))
        time.sleep(0.1)
    cluster.run("stop", job)
    made = [at for at, _ in decisions(cluster, job, 1) if at > stepped or short]
    say(f"  {name}: sizes {[(round(at - stepped, 1), size) for at, size in sizes]}")
    check(bool(made) and sizes[-1][1] > 1, f"{name}: the stage did not grow")
    return [name, str(sizes[0][1]), number(made[0] - stepped), str(len(made)), str(sizes[-1][1]),
            number(sizes[-1][0] - stepped)]


def step(options: argparse.Namespace) -> Iterator[str]:
    """From four times the load to the right size"""
    before = STEP_RATE * (1 if options.short else STEP_S)
    policies = (("by marks, `1-16x identity`", ("--autoscale", f"{LOW}-{HIGH}"), "identity"),
                ("by busy tasks, `1-16x` of a program that takes 4 ms for a line", (),
                 "perl -ne 'select(undef, undef, undef, 0.004); print'"))
    with scratch(options) as place, RunningCluster(options.binary, NODES) as cluster, ThreadPoolExecutor() as pool:
        flink = build_flink(place)
        source = cluster.make(place, b"".join(b"%d,%s\n" % (i, b"hit" if i % 4 == 0 or i >= before else b"no")
                                              for i in range(before + STEP_RATE * STEP_S)))
        runs = []
        for name, flags, stage in policies[:1] if options.short else policies:
            job = cluster.submit("--rate", f"{STEP_RATE}/s", *flags,
                                 f"hydfs:{source} | grep hit | 1-16x {stage} > hydfs:{cluster.new_name()}")
            runs.append(pool.submit(stepping, cluster, name, job, before, options.short))
        if flink:
            runs.append(pool.submit(flink_step, place, flink))
        rows = [run.result() for run in runs]
    yield f"{STEP_RATE} lines/s; a quarter of them reaches the last stage, and after {before // STEP_RATE} s all. {NODES} " \
        "nodes. The jobs mostly wait, and run side by side. A size is there when that many tasks run.\n\n" + \
        table(["", "tasks before", "s to the first decision", "decisions", "tasks then", "s until they run"], rows)


def pause(options: argparse.Namespace) -> Iterator[str]:
    """The pause of the output while a million keys change their task"""
    sizes, rate, watch_s = ([2], 20_000, 0.5) if options.short else ([2, 1] * 5, 100_000, 5)
    with scratch(options) as place:
        keys = KeyedInput(place, 20_000 if options.short else 1_000_000)
        blocks = rate * len(sizes) * 6 // keys.keys + 2
        keys.write(blocks)
        with RunningCluster(options.binary, NODES) as cluster:
            cluster.run("fs", "put", "-q", place.path(keys.name), "keys")
            job = cluster.submit("--emit", "changes", "--rate", f"{rate}/s", "hydfs:keys | 1x count > hydfs:counts")
            eventually("all keys are counted", lambda: size_of(cluster, "counts") > len(keys.block) + 2 * keys.keys or "no",
                       patience=120)
            gaps = []
            for size in sizes:
                running_tasks(cluster, job)
                gaps.append(gap_ms(cluster, "counts", watch_s, "rescale", job, "1", str(size)))
                say(f"  change {len(gaps)}/{len(sizes)} {gaps[-1]:8.1f} ms")
            cluster.await_end(job)
            cluster.run("fs", "get", "-q", "counts", place.path("scratch/counts"))
        check(keys.final_counts_are(place.path("scratch/counts"), blocks), "a last count is wrong")
        rows = [["`rescale`, committed output", *shown(gaps), verdict(median(gaps), PAUSE_MS, False)]]
        flink = build_flink(place)
        if flink:
            rows += flink_pause(place, flink, keys, rate, blocks, sizes)
    yield f"`hydfs:keys | 1x count`, {keys.keys:,} keys, {rate:,} tuples/s, running values, {NODES} nodes; `rainstorm " \
        f"rescale` to 2 tasks, to 1, and so on: the longest time without new output within {watch_s} s of it, ms. The last " \
        "count of each key was right.\n\n" + table(["", "changes", "median", "p99", "most", "reach, median"], rows)


def steady(options: argparse.Namespace) -> Iterator[str]:
    """Changes under a load that lies at a mark"""
    seconds, rows = 2 if options.short else 600, []
    with scratch(options) as place, RunningCluster(options.binary, NODES) as cluster:
        jobs = {}
        for rate in (HIGH, 4 * HIGH):
            source = cluster.make(place, b"a line\n" * (rate * seconds))
            jobs[rate] = cluster.submit("--rate", f"{rate}/s", "--autoscale", f"{LOW}-{HIGH}",
                                        f"hydfs:{source} | {rate // HIGH}-16x grep line > hydfs:{cluster.new_name()}")
        for rate, job in jobs.items():
            cluster.await_end(job)
            count = len(decisions(cluster, job, 1))
            rows.append([f"{rate}/s, {rate // HIGH} tasks at first", str(count), verdict(count, MOST_CHANGES, False)])
    yield f"`--autoscale {LOW}-{HIGH}`, {HIGH} tuples/s for each task, {seconds} s.\n\n" + table(["", "changes", "reach"], rows)


INTRODUCTION = """\
# Other numbers of tasks

Written by `{command}` on {date}; commit {commit}, load {load} on {cores} cores when it began. All nodes and tasks are
processes of one machine.

Flink's adaptive scheduler runs in one JVM, generates its input, and keeps its state on the heap and one copy of its
checkpoints on the local disk. Its waiting times are set to zero. It commits output with a checkpoint each second, so about
1,000 ms of its gap in committed output are there without any change. It applies the size that it is given and does not look
at the load: that is the job of Flink's separate autoscaler, which was not measured.
"""


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev bench rescale", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--short", action="store_true")
    parser.add_argument("--binary", default=os.path.join(ROOT, "build", "release", "rainstorm"))
    parser.add_argument("--folder", default=os.path.join(ROOT, "build", "bench"))
    parser.add_argument("-k", default="")
    options = parser.parse_args()
    options.binary, options.folder = os.path.abspath(options.binary), os.path.abspath(options.folder)
    command = " ".join(["./dev bench rescale", *sys.argv[1:]])
    code: int = measure_parts((step, pause, steady), options, INTRODUCTION, "rescale.md", command=command)
    return code


if __name__ == "__main__":
    sys.exit(main())
