#!/usr/bin/env python3
"""Measures jobs on clusters of 3 and of 10 nodes beside the same job in one process, Spark and Flink; then how soon a job
begins, goes on after a kill, and shows a tuple. Real processes on loopback, exactly-once on; each output is compared with
the answer of Unix tools before its time counts.

  ./dev bench jobs            all (most of an hour; the machine should do nothing else); its part of bench/RESULTS.md
  ./dev bench jobs --short    a little of each without Spark and Flink, into build/bench: only that all runs and is right
  --rounds N --peer-rounds N  how often each is measured, and how often Spark and Flink are (5)
  --peer-mb N                 Spark and Flink only up to a text of so many MB (150)
  -k WORD                     only the parts with this word in their name, into build/bench
"""
from __future__ import annotations

import argparse
import contextlib
import itertools
import os
import subprocess
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from functools import partial
from statistics import mean, stdev

sys.dont_write_bytecode = True
import engines  # noqa: E402
from contest import Contestant, digest, run_once  # noqa: E402
from inputs import MEGABYTE, Texts, lines_in  # noqa: E402
from job_times import RunningCluster, first_tuple, latencies, recovery  # noqa: E402
from parts import measure_parts  # noqa: E402
from place import ROOT, Place, say  # noqa: E402
from real_cluster import Failed, check  # noqa: E402
from report import number, table, verdict  # noqa: E402
from throughput import COUNT_WORDS, Rows  # noqa: E402

RIGHT, GOT = "scratch/right", "scratch/got"  # the answer of Unix tools, and that of a cluster
PUT_SHARE = 0.6                              # of the speed of `fs put`, for a dense output
PEERS = ("pyspark", "flink")


@dataclass
class Task:
    """`stages` are those on a cluster; one process chooses the numbers of tasks itself."""
    name: str
    stages: str
    answer: str
    rate: float | None = None                             # M tuples/s to reach
    peer: tuple[str, ...] = ()                            # arguments of the programs in bench/peers
    ahead: dict[str, float] = field(default_factory=dict)  # by peer: how often as fast we should be


TASKS = (
    Task("Selective filter, replace", "3x grep -i science | 3x replace the THE", "grep -ai science | sed s/the/THE/g", 1,
         ("filter", "science", "fold"), {"pyspark": 25, "flink": 12}),
    Task("Dense filter, replace", "3x grep the | 3x replace the THE", "grep -a the | sed s/the/THE/g", 0.4,
         ("filter", "the"), {"pyspark": 15, "flink": 6}),
    Task("Dense filter, sed as the operator", "3x grep the | 3x sed s/the/THE/g", "grep -a the | sed s/the/THE/g", 0.25),
    Task("Filter, count words", "3x grep -i science | words | 3x count", f"grep -ai science | mawk '{COUNT_WORDS}'", None,
         ("filter-count", "science", "fold")),
)


@dataclass
class Runner:
    """Somebody who does a task: `run` answers how many seconds it took, once the output was right."""
    name: str
    run: Callable[[], float]
    rounds: int
    warms_up: bool = True
    rate: float | None = None    # M tuples/s to reach
    times: float | None = None   # how often as long as the first one it should take
    seconds: list[float] = field(default_factory=list)
    trouble: str = ""  # it is out


def right_answer(place: Place, text: str, task: Task) -> str:
    """Its digest; the lines are in the file RIGHT."""
    with open(place.path(RIGHT), "wb") as right, open(place.path(text), "rb") as source:
        subprocess.run(["bash", "-c", task.answer], stdin=source, stdout=right, check=True, env=place.environment)
    answer: str = digest(place.path(RIGHT), "sorted")
    return answer


def run_local(place: Place, contestant: Contestant, right: str) -> float:
    seconds: float = run_once(place, contestant).seconds
    check(digest(place.path(contestant.output), "sorted") == right, f"{contestant.name}: a wrong answer")
    return seconds


def run_on(cluster: RunningCluster, place: Place, line: str, right: str) -> float:
    """`submit`, from its start to the end of the job."""
    output = cluster.new_name()
    seconds: float = run_once(place, Contestant("submit", [cluster.argv("submit", "-q", f"{line} > hydfs:{output}")])).seconds
    with contextlib.suppress(FileNotFoundError):
        os.unlink(place.path(GOT))
    cluster.run("fs", "get", "-q", output, place.path(GOT))
    cluster.run("fs", "rm", "-q", output)
    check(digest(place.path(GOT), "sorted") == right, f"{line}: a wrong answer")
    return seconds


def put(cluster: RunningCluster, place: Place) -> float:
    name = cluster.new_name()
    seconds: float = run_once(place, Contestant("put", [cluster.argv("fs", "put", "-q", RIGHT, name)])).seconds
    cluster.run("fs", "rm", "-q", name)
    return seconds


def three_copies(place: Place) -> float:
    """What the disk alone needs for three durable replicas of the output."""
    copies = [f"{RIGHT}.{number}" for number in range(3)]
    script = 'printf "%s\\n" "$@" | xargs -P3 -I{} dd if="$0" of={} bs=1M oflag=direct conv=fdatasync status=none'
    seconds: float = run_once(place, Contestant("dd", [["sh", "-c", script, RIGHT, *copies]])).seconds
    for copy in copies:
        os.unlink(place.path(copy))
    return seconds


def runners(options: argparse.Namespace, place: Place, texts: Texts, text: str, task: Task,
            clusters: list[RunningCluster]) -> Iterator[Runner]:
    right = right_answer(place, text, task)
    for cluster in clusters:
        line = f"hydfs:{os.path.basename(text)} | {task.stages}"
        yield Runner(f"RainStorm, {len(cluster.names)} nodes", partial(run_on, cluster, place, line, right), options.rounds,
                     rate=task.rate)
    if task.name.startswith("Dense filter, replace"):
        yield Runner("`fs put` of the output, 3 nodes", partial(put, clusters[0], place), options.rounds, times=PUT_SHARE)
        if not options.short:
            yield Runner("three synced copies of the output by `dd`", partial(three_copies, place), options.rounds)
    one = Rows(place, texts).engine(task.stages.replace("3x ", ""), text, state=True)
    yield Runner("RainStorm, one process, `--state`", partial(run_local, place, one, right), options.rounds)
    if task.peer and os.path.getsize(place.path(text)) < (options.peer_mb + 1) * MEGABYTE:
        goals = {package: {"goal": times} for package, times in task.ahead.items()}
        for peer in engines.contestants(place, texts, task.peer, text, "sorted", goals):
            yield Runner(peer.name, partial(run_local, place, peer, right), options.peer_rounds, warms_up=False, times=peer.goal)


def race(them: list[Runner], tuples: float) -> str:
    """In turns, each as often as it should."""
    for turn in range(max(runner.rounds for runner in them) + 1):
        for runner in them:
            if runner.trouble or turn > runner.rounds or turn == 0 and not runner.warms_up:
                continue
            try:
                seconds = runner.run()
            except (RuntimeError, Failed) as failure:
                if runner is them[0]:
                    raise
                runner.trouble = f"**failed:** {failure}".replace("\n", " ")[:200]
                say(f"  {runner.name}: {runner.trouble}")
                continue
            if turn > 0:
                runner.seconds.append(seconds)
                say(f"  {turn}/{runner.rounds} {runner.name:<34}{seconds:8.3f} s")
    rows, ours = [], mean(them[0].seconds)
    for runner in them:
        if runner.trouble:
            rows.append([runner.name, "", runner.trouble, "", "", ""])
            continue
        took = mean(runner.seconds)
        deviation = f" ± {number(stdev(runner.seconds))}" if len(runner.seconds) > 1 else ""
        reach = verdict(tuples / took, runner.rate, True) or verdict(took / ours, runner.times, True)
        rows.append([runner.name, str(len(runner.seconds)), number(took) + deviation, number(tuples / took),
                     "" if runner is them[0] else number(took / ours), reach])
    return table(["", "runs", "seconds: mean ± standard deviation", "M tuples/s", "times as long as 3 nodes", "reach"], rows)


def races(options: argparse.Namespace) -> Iterator[str]:
    """Whole jobs"""
    place = Place(options.binary, options.folder, options.short)
    place.build_bounds()
    if not options.short:
        engines.install(place, PEERS)
        place.engines = engines.find(place, PEERS)
    texts = Texts(place, 8 if options.short else 100)
    with contextlib.ExitStack() as stack:
        clusters = [stack.enter_context(RunningCluster(options.binary, count)) for count in options.nodes]
        for megabytes, task in itertools.product((8,) if options.short else (100, 150), TASKS):
            text = texts.of_megabytes(megabytes)
            if task is TASKS[0]:
                for cluster in clusters:
                    cluster.run("fs", "put", "-q", place.path(text), os.path.basename(text))
            tuples = lines_in(place.path(text)) / 1e6
            say(f"bench: {task.name}, {megabytes} MB")
            them = list(runners(options, place, texts, text, task, clusters))
            yield f"### {task.name}, {megabytes} MB\n\n{tuples:.3g} M lines ({texts.kind}); on the cluster " \
                f"`{task.stages}`.\n\n{race(them, tuples)}"
    texts.clean()
    place.clean()


INTRODUCTION = """\
# Jobs on a cluster

Written by `{command}` on {date}; commit {commit}, load {load} on {cores} cores when it began. All nodes, tasks and replicas
are processes of one machine with one disk, and share its cores. A time is that of the whole command, from its start to its
end; contestants take turns, each output is compared with that of grep, sed and mawk, and who differs is out.
Jobs on a cluster have each byte of input and output on three nodes, durable; Spark and Flink run in one process, and read
and write local files that nobody syncs.
"""


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench jobs", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--short", action="store_true")
    parser.add_argument("--rounds", type=int, default=0)
    parser.add_argument("--peer-rounds", type=int, default=5)
    parser.add_argument("--peer-mb", type=int, default=150)
    parser.add_argument("--binary", default=os.path.join(ROOT, "build", "release", "rainstorm"))
    parser.add_argument("--folder", default=os.path.join(ROOT, "build", "bench"))
    parser.add_argument("-k", default="")
    options = parser.parse_args()
    options.binary, options.folder = os.path.abspath(options.binary), os.path.abspath(options.folder)
    options.rounds = options.rounds or (1 if options.short else 5)
    options.nodes = (3,) if options.short else (3, 10)
    return options


def main() -> int:
    command = " ".join(["./dev bench jobs", *sys.argv[1:]])
    code: int = measure_parts((races, first_tuple, recovery, latencies), arguments(), INTRODUCTION, "jobs.md", command=command)
    return code


if __name__ == "__main__":
    sys.exit(main())
