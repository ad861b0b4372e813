#!/usr/bin/env python3
"""Measures streams on three nodes, beside NATS JetStream where it does the same work.

  ./dev bench streams             the rows latency, backlog and silence (five minutes; the machine should do nothing else)
  ./dev bench streams -k soak     45 minutes of memory and disk; --minutes shortens it
  ./dev bench streams --short     a little of each without NATS: only that all runs and is right
  -k ROW,ROW                      only these rows
  --samples FILE                  report a soak from its samples (build/bench/soak.jsonl), even one that was interrupted

Each row is printed. It also replaces its section of bench/RESULTS.md if the commit is clean, the workload is the default one,
and the machine is quiet before and after it. The soak may run under load, and then says so.
"""
from __future__ import annotations

import argparse
import http.client
import os
import re
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
from logs import find_peers, peer_versions  # noqa: E402
from place import ROOT, output_of, say, text_of  # noqa: E402
from real_cluster import Failed  # noqa: E402
from report import now, write_part  # noqa: E402
from stream_speed import backlog, latency  # noqa: E402
from stream_usage import SOAK_MINUTES, Soak, run_soak, silence  # noqa: E402

RATE, MEGABYTES = 10_000, 300
QUIET = 0.15  # The largest share of all cores that other work may use.
RESULTS = os.path.join(ROOT, "bench", "RESULTS.md")
ROWS: dict[str, Callable[[argparse.Namespace], str]] = {"latency": latency, "backlog": backlog, "silence": silence}
TITLES = [*(str(row.__doc__) for row in ROWS.values()), Soak.TITLE]
INTRODUCTION = """\
# Streams

Written by `./dev bench streams`. Three nodes, their tasks and their clients share the cores and the disk of one machine.
NATS JetStream ({nats}) has three servers, three replicas and `sync_interval: always`. Contestants take turns, and every
output is checked.
"""

Json = dict[str, Any]


def busy_share() -> float:
    """The share of all cores that is in use now. The load average would still show the build, or the row before."""
    def ticks() -> tuple[int, int]:
        user, nice, system, idle, iowait, *others = map(int, text_of("/proc/stat").split()[1:9])
        return user + nice + system + sum(others), idle + iowait
    for _ in range(3):
        before = ticks()
        time.sleep(1.5)
        busy, idle = (after - first for first, after in zip(before, ticks()))
        if busy / (busy + idle) <= QUIET:
            break
    return busy / (busy + idle)


def conditions(options: argparse.Namespace) -> Json:
    """The results and plots do not make a commit dirty, so that separate runs can write their rows."""
    changes = output_of("git", "status", "--porcelain", "--", ".", ":!bench/RESULTS.md", ":!bench/plots", default="no repository")
    return {"date": now(), "commit": output_of("git", "rev-parse", "--short", "HEAD") + ("-dirty" if changes else ""),
            "load": os.getloadavg()[0], "cores": os.cpu_count(), "quiet": not options.short and busy_share() <= QUIET,
            "default": not options.short and (options.rate, options.megabytes) == (RATE, MEGABYTES)}


def obstacle(facts: Json, needs_quiet: bool) -> str:
    """Why a row stays out of RESULTS.md, or nothing."""
    if not facts["default"]:
        return "the workload is not the default one"
    if facts["commit"].endswith("-dirty"):
        return "the working tree has changes"
    return "the machine has other work" if needs_quiet and not facts["quiet"] else ""


def write_section(path: str, section: str) -> None:
    """Replaces the section with the same title in the part about streams, and keeps the others."""
    part = next((part for part in re.split(r"(?m)^(?=# )", text_of(path)) if part.startswith("# Streams\n")), "")
    sections = {each.split("\n", 1)[0]: each.strip() for each in [*re.split(r"(?m)^(?=## )", part)[1:], section]}
    ordered = [sections[f"## {title}"] for title in TITLES if f"## {title}" in sections]
    write_part(path, INTRODUCTION.format(nats=peer_versions().split(",")[0].split()[-1]) + "\n" + "\n\n".join(ordered))


def report(title: str, text: str, facts: Json, why_not: str) -> None:
    others = "" if facts["quiet"] or not facts["default"] else " The machine had other work."
    section = f"## {title}\n\n{facts['date']}, commit {facts['commit']}, load {facts['load']:.2f} on {facts['cores']} cores " \
        f"when it began.{others}\n{text}\n"
    print(section, flush=True)
    if not why_not:
        write_section(RESULTS, section)
    say(f"bench: only printed, because {why_not}" if why_not else "bench: wrote bench/RESULTS.md")


def measure(row: Callable[[argparse.Namespace], str], options: argparse.Namespace) -> bool:
    facts = conditions(options)
    text = row(options)
    facts["quiet"] = facts["quiet"] and busy_share() <= QUIET
    report(str(row.__doc__), text, facts, obstacle(facts, needs_quiet=True))
    return True


def soak(options: argparse.Namespace) -> bool:
    """True if the totals were exact. An unfinished soak enters RESULTS.md only through --samples."""
    path = options.samples or os.path.join(options.folder, "soak.jsonl")
    if not options.samples:
        say(f"bench: the samples go to {path}")
        try:
            run_soak(options, path, conditions(options))
        except KeyboardInterrupt:
            say("bench: interrupted")
    run = Soak(path)
    exact = bool(run.outcome.get("exact"))
    why_not = obstacle(run.facts, needs_quiet=False) or ("" if exact or options.samples else "it is unfinished; see --samples")
    text = run.text()
    plots = Path(options.folder if why_not else os.path.dirname(RESULTS), "plots")
    plots.mkdir(exist_ok=True)
    for name, chart in run.charts().items():
        (plots / name).write_text(chart.svg(), encoding="utf-8")
    say(f"bench: the plots are in {plots}")
    report(Soak.TITLE, text, run.facts, why_not)
    return exact


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench streams", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--short", action="store_true")
    parser.add_argument("-k", type=lambda text: text.split(","), default=list(ROWS), metavar="ROWS")
    parser.add_argument("--rounds", type=int, help="of latency and backlog (5)")
    parser.add_argument("--minutes", type=float, help=f"of the soak ({SOAK_MINUTES})")
    parser.add_argument("--rate", type=int, help=f"lines a second ({RATE:,})")
    parser.add_argument("--megabytes", type=int, help=f"of the backlog ({MEGABYTES})")
    parser.add_argument("--samples", metavar="FILE")
    parser.add_argument("--binary", default=os.path.join(ROOT, "build", "release", "rainstorm"))
    parser.add_argument("--folder", default=os.path.join(ROOT, "build", "bench"))
    options = parser.parse_args()
    options.binary, options.folder = os.path.abspath(options.binary), os.path.abspath(options.folder)
    if not set(options.k) <= {*ROWS, "soak"}:
        parser.error(f"the rows are {', '.join(ROWS)} and soak")
    defaults = {"rounds": (1, 5), "minutes": (0.25, SOAK_MINUTES), "rate": (1000, RATE), "megabytes": (4, MEGABYTES)}
    for name, (short, full) in defaults.items():
        if getattr(options, name) is None:
            setattr(options, name, short if options.short else full)
        if getattr(options, name) <= 0:
            parser.error(f"--{name} must be positive")
    if options.samples:
        options.k = ["soak"]
    return options


def main() -> int:
    options = arguments()
    for number in (signal.SIGTERM, signal.SIGHUP):  # The clusters are detached, so their clean-up has to run.
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, signal.default_int_handler)
    os.makedirs(options.folder, exist_ok=True)
    options.peers = find_peers(options.folder)[0] if not options.short and {"latency", "backlog"} & set(options.k) else None
    failed = False
    for name in options.k:
        say(f"bench: {name}")
        begun = time.monotonic()
        try:
            failed |= not (soak(options) if name == "soak" else measure(ROWS[name], options))
        except (Failed, OSError, subprocess.SubprocessError, http.client.HTTPException) as failure:
            failed = True
            say(f"bench: {name} failed: {type(failure).__name__}: {failure}")
        say(f"bench: {time.monotonic() - begun:.0f} s")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
