#!/usr/bin/env tools/python
# suite bench_python_short: tier=long limit=300 load=alone -- --short --folder {build}/bench
"""Compares Python operators with Bytewax, PyFlink and a plain loop, and measures their latency (about eleven minutes).

The first run also installs Bytewax and PyFlink, which needs Java. --short installs nothing, but uses them if they are there.
"""
from __future__ import annotations

import argparse
import collections
import itertools
import os
import shlex
import sys
from pathlib import Path
from statistics import median

from bench.method import engines
from bench.method.contest import Contestant, race
from bench.method.job_times import RunningCluster, scratch
from bench.method.parts import Result, command_line, measure_parts
from bench.method.place import Place, say
from bench.method.report import flattened, number, percentile, spread, table
from bench.streams.stream_speed import WARM_UP_S, follower, in_thread, poster, produce, receive
from bench.text.throughput import embedded
from harness.checks import check
from harness.live_chain import AccessLog
from harness.paths import ROOT

PEERS = ("bytewax", "pyflink")
OPERATORS = [engines.DEBIAN_PYTHON, os.path.join(ROOT, "bench", "programs", "operators.py")]
LINES, SHORT_LINES = {"map": 1_000_000, "parse": 300_000, "count": 400_000}, 20_000  # PyFlink's time limits these.
RATE, SHORT_RATE = 10_000, 1000
ROUNDS = 3
METHOD = ("Bytewax (one worker) and PyFlink (thread mode, parallelism 2) take a snapshot each second. The plain loop is one "
          "process without an engine or recovery. With `--state`, RainStorm writes and syncs its output three times: to the "
          "operator's log, the sink's log and the file. *Start* is the same job on two lines, which PyFlink runs only once. It "
          "serves as the warm-up, and is subtracted in the last two columns. All use Debian's Python, which the peers need.")


def write_input(place: Place, name: str, lines: int) -> int:
    """Writes the same lines to NAME.log and, in two halves for the peers, to NAME/. Returns the number of distinct keys."""
    log, keys = AccessLog("shop", products=10_000), set()
    os.makedirs(place.path(name))
    with open(place.path(f"{name}.log"), "wb") as whole:
        for part in ("part1", "part2"):
            half = log.lines(lines // 2)
            keys |= {line.split(None, 7)[6] for line in half}
            Path(place.path(name, part)).write_bytes(b"".join(half))
            whole.writelines(half)
    os.sync()
    return len(keys)


def contestants(place: Place, task: str, name: str) -> list[Contestant]:
    everyone = []
    for tasks, state in ((2, True), (1, True), (2, False)):
        stages = f"{'by 7 | ' if task == 'count' else ''}{tasks}x {shlex.join([*OPERATORS, task])}"
        everyone.append(embedded(place, stages, f"{name}.log", state))
        everyone[-1].name = f"RainStorm `{tasks}x`, {'`--state`' if state else 'no recovery'}"
    loop = [engines.DEBIAN_PYTHON, place.source("programs", "loops.py"), task, f"{name}.log", "scratch/loop"]
    everyone += [Contestant("plain loop", [loop], "scratch/loop"),
                 Contestant("plain loop, output synced", [[*loop, "sync"]], "scratch/loop"),
                 *engines.contestants(place, [task], "", name)]
    for contestant in everyone:
        contestant.warms_up = False
    return everyone


def throughput(options: argparse.Namespace, task: str, work: str, peers: tuple[str, ...] = PEERS) -> Result:
    lines, rounds = (SHORT_LINES, 1) if options.short else (LINES[task], ROUNDS)
    with scratch(options) as place:
        if not options.short:
            engines.install(place, peers)
        place.engines = engines.find(place, peers)
        write_input(place, "scratch/tiny", 2)
        keys = write_input(place, "scratch/input", lines)
        size = os.path.getsize(place.path("scratch/input.log"))
        starts: dict[str, list[float]] = {}
        for starter in contestants(place, task, "scratch/tiny"):
            starts |= race(place, [starter], 1 if starter.name.startswith("PyFlink") else rounds, "scratch/tiny.log")
        seconds = race(place, contestants(place, task, "scratch/input"), rounds, "scratch/input.log")
        missing = engines.missing(place, peers)
    # On the short input, the noise in the start can exceed the work.
    working = {name: median(seconds[name]) - (0 if options.short else median(starts[name])) for name in seconds}
    ours = next(iter(working.values()))
    rows = [[name, str(rounds), spread(seconds[name]), spread(starts[name]), number(lines / working[name]),
             number(working[name] / ours)] for name in seconds]
    return Result(f"{work.format(keys=keys)} The input is {lines:,} lines of an access log ({size / 1e6:.0f} MB).\n\n" +
                  table(["", "runs", "seconds", "start, s", "lines/s", "relative"], rows),
                  flattened("s", {task: seconds}), missing)


def map(options: argparse.Namespace) -> Result:
    """A map"""
    light = throughput(options, "map", "Each line is converted with `line.upper()`, so most of the time is overhead.")
    heavy = throughput(options, "parse", "With more work for each line: four fields are extracted and written as JSON.", ())
    return Result(f"{METHOD}\n\n{light.text}\n\n{heavy.text}", light.samples | heavy.samples, light.missing)


def count(options: argparse.Namespace) -> Result:
    """A keyed count"""
    return throughput(options, "count", "The method is that of the map. Each line yields the running count of its path, which is "
                      "one of {keys:,}. RainStorm extracts the key with `by 7`, and the others do it in Python.")


def delays_ms(cluster: RunningCluster, stages: str, lines: list[bytes], rate: int) -> list[float]:
    """Line i is due at i / rate. All lines differ, so they may arrive in any order."""
    source, sink = cluster.new_name(), cluster.new_name()
    for name in (source, sink):
        cluster.run("stream", "create", name)
    job = cluster.submit(f"stream:{source} | {stages} > stream:{sink}")
    with poster(cluster, source) as append, follower(cluster, sink) as pieces:
        append(lines[0])
        receive(pieces, len(lines[0]))  # The job is running once a line has passed through it.
        received = in_thread(lambda: receive(pieces, sum(len(line) for line in lines)))
        begun = produce(append, lines, rate)
        arrivals = received.result()
    cluster.run("stop", job)
    cluster.run("stream", "rm", source, sink)
    output = b"".join(piece for _, piece in arrivals).splitlines(keepends=True)
    check(sorted(output) == sorted(line.upper() for line in lines), "the output is wrong")
    arrived = dict(zip(output, (time for time, piece in arrivals for _ in range(piece.count(b"\n")))))
    return [(arrived[line.upper()] - begun - i / rate) * 1000 for i, line in enumerate(lines) if i >= WARM_UP_S * rate]


def latency(options: argparse.Namespace) -> Result:
    """Latency through Python"""
    seconds, rate, rounds = (1, SHORT_RATE, 1) if options.short else (5, RATE, ROUNDS)
    lines = AccessLog("shop", products=10_000).lines((WARM_UP_S + seconds) * rate)
    jobs = {"a map": f"3x {shlex.join([*OPERATORS, 'map'])}", "a keyed count": f"by 7 | 3x {shlex.join([*OPERATORS, 'mark'])}"}
    found: dict[str, dict[str, list[float]]] = collections.defaultdict(lambda: {"p50": [], "p99": []})
    with RunningCluster(options.binary, 3) as cluster:
        for _, (name, stages) in itertools.product(range(rounds), jobs.items()):
            delays = delays_ms(cluster, stages, lines, rate)
            found[name]["p50"].append(median(delays))
            found[name]["p99"].append(percentile(delays, 0.99))
            say(f"  {name:<28} p50 {median(delays):7.1f} ms")
    rows = [[name, str(rounds), spread(runs["p50"]), spread(runs["p99"])] for name, runs in found.items()]
    return Result(f"{rate:,} lines/s for {seconds} s on three nodes, from a stream through three Python tasks to another stream: "
                  "the time from when a line is due at the producer until a follower has its committed result.\n\n" +
                  table(["", "runs", "p50, ms", "p99, ms"], rows), flattened("ms", found))


if __name__ == "__main__":
    sys.exit(measure_parts("python", command_line("python", __doc__, (map, count, latency)).parse_args()))
