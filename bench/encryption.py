#!/usr/bin/env python3
"""Measures what TLS costs: the same jobs on three nodes on loopback, and on three nodes at a real address. Needs root,
because both clusters run in network namespaces.

  ./dev bench encryption           under two minutes; its part of bench/RESULTS.md
  ./dev bench encryption --short   one round over 8 MB, into build/bench
"""
from __future__ import annotations

import argparse
import os
import shlex
import sys
import time
from collections.abc import Iterator
from statistics import median

sys.dont_write_bytecode = True
from inputs import Texts, lines_in  # noqa: E402
from jobs import TASKS  # noqa: E402
from namespaces import Lab, Machine, why_not  # noqa: E402
from parts import measure_parts  # noqa: E402
from place import ROOT, Place, say  # noqa: E402
from report import number, table  # noqa: E402

MOST_ROUNDS, ROW_S = 7, 15  # No round of a row begins after so many seconds.
INTRODUCTION = """\
# Encryption

Written by `./dev bench encryption` on {date}; commit {commit}, load {load} on {cores} cores when it began. Two clusters of
three nodes take turns on one machine. One is on loopback: plain TCP between nodes, Unix sockets between tasks. The other is at a
real address of the same machine: TLS over TCP for both. The difference therefore includes the cost of TCP between tasks. CPU is
that of all nodes and tasks, which share the cores. Figures are medians; each output is compared with that of Unix tools.
"""


def start_nodes(machine: Machine, host: str) -> None:
    for i in (1, 2, 3):
        action = "init" if i == 1 else f"join {host} --key c1/key"
        machine.run(f"rainstorm node {action} --cluster c{i} --name n{i} --listen {host}:700{i} --api none")
    machine.environment["RAINSTORM_CLUSTER"] = "c1"


def measure(machine: Machine, command: str, right: str) -> tuple[float, float]:
    """Seconds, and seconds of CPU."""
    cpu, begin = machine.cpu_seconds(), time.monotonic()
    machine.run(command)
    spent = time.monotonic() - begin, machine.cpu_seconds() - cpu
    machine.run("rainstorm fs cat out | sort | cksum && rainstorm fs rm -q out", right)
    return spent


def compare(machines: list[Machine], command: str, answer: str, tuples: float, rounds: int) -> list[str]:
    right = machines[0].run(f"{answer} | sort | cksum")
    runs: list[list[tuple[float, float]]] = []
    end = time.monotonic() + ROW_S
    while len(runs) < rounds and time.monotonic() < end:
        runs.append([measure(machine, command, right) for machine in machines])
    rates = [tuples / median(run[i][0] for run in runs) for i in (0, 1)]
    cpus = [median(run[i][1] for run in runs) for i in (0, 1)]
    cells = [str(len(runs))]
    for plain, tls in (rates, cpus):
        cells += [number(plain), number(tls), f"{100 * (tls / plain - 1):+.0f} %"]
    return cells


def costs(options: argparse.Namespace) -> Iterator[str]:
    """Plain and with TLS"""
    place = Place(options.binary, options.folder, options.short)
    if not place.has_bound("text"):
        place.build_bounds()
    texts = Texts(place, 8 if options.short else 100)
    path = place.path(texts.base())
    text, tuples = shlex.quote(path), lines_in(path) / 1e6
    work = [(task.name, f"rainstorm submit -q 'hydfs:text | {task.stages} > hydfs:out' >/dev/null", f"cat {text} | {task.answer}")
            for task in TASKS if task.peer]
    work.append(("`fs put`", f"rainstorm fs put -q {text} out", f"cat {text}"))
    lab = Lab(options.binary)
    try:
        machines = [lab["m1"], lab["m2"]]
        for machine, host in zip(machines, ("127.0.0.1", machines[1].address)):
            start_nodes(machine, host)
            machine.run(f"rainstorm fs put -q {text} text")
        rows = [[name, *compare(machines, command, answer, tuples, 1 if options.short else MOST_ROUNDS)]
                for name, command, answer in work]
    finally:
        lab.end(keep=False)
        texts.clean()
    yield f"{texts.base_mb} MB, {tuples:.3g} M lines ({texts.kind}).\n\n" + \
        table(["", "runs", "M tuples/s, plain", "with TLS", "change", "CPU seconds, plain", "with TLS", "change"], rows)


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev bench encryption", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--short", action="store_true")
    parser.add_argument("--binary", default=os.path.join(ROOT, "build", "release", "rainstorm"))
    parser.add_argument("--folder", default=os.path.join(ROOT, "build", "bench"))
    parser.set_defaults(k="")
    options = parser.parse_args()
    options.binary, options.folder = os.path.abspath(options.binary), os.path.abspath(options.folder)
    if reason := why_not():
        say(f"bench: {reason}")
        return 77
    code: int = measure_parts((costs,), options, INTRODUCTION, "encryption.md")
    return code


if __name__ == "__main__":
    sys.exit(main())
