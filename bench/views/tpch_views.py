#!/usr/bin/env tools/python
# suite bench_tpch_views_short: tier=long limit=900 load=alone -- --short --folder {build}/bench
"""Serves the 22 queries of TPC-H as views of changing tables, against a baseline and against differential dataflow.

A run loads the tables from Debezium's JSON, applies batches of changes and then lone changes, and is killed and restarted. Its
views must have DuckDB's rows before the kill and after the restart. The baseline is release 0.5.0, which is compiled on first
use. With --short, the binary is its own baseline. The peer needs Cargo. The results are derived from TPC-H, and are not
comparable with published ones.

  ./dev bench tpch-views -k alone --queries 3,5 --sizes 0.01 --phases batch --baseline none
"""
from __future__ import annotations

import argparse
import dataclasses
import functools
import os
import random
import re
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterable
from pathlib import Path
from statistics import median

from bench.method.parts import Result, absolute, command_line, measure_parts
from bench.method.place import Place, say
from bench.method.report import number, table
from bench.sql.tpch import install
from bench.sql.tpch_queries import PARAMETERS, generated, queries
from bench.views.tpch_changes import Tables
from bench.views.tpch_engines import Differential, Job
from bench.views.tpch_report import Race, by_query, growth, remarks, shares, summary
from bench.views.tpch_runs import PHASES, Outcome, Run, Schedule, script_of, tables_of
from harness.checks import check
from harness.paths import ROOT
from harness.releases import release_binary

RELEASE, RELEASE_COMMIT = "0.5.0", "463bf68"
OURS, PEER = "this build", "differential dataflow"
PEER_QUERIES = ("q1", "q3", "q4", "q5", "q6", "q10", "q12", "q18")
SIZES, SHORT_SIZES, SHORT_QUERIES = [0.005, 0.1], [0.001, 0.002], [3, 5, 13, 18]
IDLE_VIEWS, IDLE_ROWS = 40, 100
FROM_LIST = re.compile(r"(?<=\bfrom)\s+(\w+(?: \w+)?(?:,\s+\w+(?: \w+)?){2,})(?=\s+where\b)")  # Of at least three tables.


@dataclasses.dataclass(frozen=True)
class Trial:
    """What a contestant is asked to run."""
    scale: float
    views: tuple[tuple[str, str], ...]  # Their names and queries.
    schedule: Schedule
    more_statements: str = ""
    flags: tuple[str, ...] = ()


class Session:
    """Keeps the tables and the outcomes, so that the parts of one command share them."""

    def __init__(self, options: argparse.Namespace, folder: Path) -> None:
        self.options, self.folder, self.place = options, folder, Place(options.binary, options.folder, options.short)
        install(self.place)
        self.queries = {f"q{query}": text for query, text in queries(self.place).items() if query in options.queries}
        self.schedule = Schedule(options.phases, *((2, 200, 10) if options.short else (5, 2000, 100)), options.limit)
        self.binaries = {OURS: options.binary}
        if options.baseline is None and not options.short:
            self.binaries[RELEASE] = release_binary(ROOT / "build/releases", RELEASE_COMMIT, is_optimized=True)
        elif options.baseline != "none":
            self.binaries["baseline"] = absolute(options.baseline or options.binary)
        self.outcomes: dict[tuple[str, Trial], Outcome] = {}

    @functools.cache
    def tables(self, scale: float) -> Tables:
        directory = self.folder / f"tables-{scale:g}"
        directory.mkdir()
        tables = Tables(generated(self.place, scale, "parquet"), directory)
        os.sync()
        return tables

    @functools.cached_property
    def peer(self) -> str:
        if self.options.peer:
            return str(self.options.peer)
        target = self.place.path("peers", "tpch_differential")
        subprocess.run(["cargo", "build", "--quiet", "--release", "--locked", "--target-dir", target],
                       cwd=ROOT / "bench/peers/tpch_differential", check=True)
        return f"{target}/release/tpch_differential"

    def trial(self, scale: float, names: Iterable[str]) -> Trial:
        return Trial(scale, tuple((name, self.queries[name]) for name in names), self.schedule)

    def script(self, trial: Trial) -> str:
        return script_of(self.tables(trial.scale), dict(trial.views)) + trial.more_statements

    def refusal(self, contestant: str, trial: Trial) -> str:
        planned = subprocess.run([self.binaries[contestant], "sql", "--plan", "--listen", "0", self.script(trial)],
                                 cwd=self.folder, stdin=subprocess.DEVNULL, capture_output=True, text=True)
        return f"refused: {planned.stderr[:300]}" if planned.returncode else ""

    def run(self, contestant: str, trial: Trial) -> Outcome:
        tables, views = self.tables(trial.scale), dict(trial.views)
        if contestant == PEER:
            schedule = dataclasses.replace(trial.schedule, phases=tuple(set(trial.schedule.phases) - {"restart"}))
            return Run(Differential(self.peer, trial.views[0][0], tables.directory), tables, views, schedule).outcome()
        if refusal := self.refusal(contestant, trial):
            return Outcome(remark=refusal)
        with tempfile.TemporaryDirectory(dir=self.folder) as folder:
            job = Job(self.binaries[contestant], self.script(trial), Path(folder), trial.flags)
            return Run(job, tables, views, trial.schedule).outcome()

    def contest(self, title: str, trials: dict[str, Trial]) -> dict[str, Outcome]:
        """The contestants take turns. Each figure is the median of the runs, and a run without figures ends the series."""
        runs: dict[str, list[Outcome]] = {name: [] for name, trial in trials.items() if (name, trial) not in self.outcomes}
        for _ in range(self.options.runs):
            for name, series in runs.items():
                if all(outcome.figures for outcome in series):
                    series.append(self.run(name, trials[name]))
                    figures = ", ".join(f"{measure} {number(value)}" for measure, value in series[-1].figures.items())
                    say(f"  {title} at {trials[name].scale:g}, {name}: {figures or series[-1].remark}")
        for name, series in runs.items():
            medians = {measure: median(outcome.figures[measure] for outcome in series) for measure in series[-1].figures}
            self.outcomes[name, trials[name]] = dataclasses.replace(series[-1], figures=medians)
        return {name: self.outcomes[name, trial] for name, trial in trials.items()}

    def race(self, trials: dict[str, Trial], contestants: Iterable[str] = (),
             adjusted: Callable[[str, str, Trial], Trial] = lambda contestant, title, trial: trial) -> Race:
        """By default the binaries take part. `adjusted` may give a contestant its own form of a trial."""
        race: Race = {name: {} for name in contestants or self.binaries}
        for title, trial in trials.items():
            for name, outcome in self.contest(title, {name: adjusted(name, title, trial) for name in race}).items():
                race[name][title] = outcome
        return race

    def alone(self, scale: float) -> dict[str, Trial]:
        return {name: self.trial(scale, [name]) for name in self.queries}

    def heading(self, scale: float) -> str:
        return f"**Scale factor {scale:g}**, with {sum(self.tables(scale).counts.values()):,} rows in all tables:"

    def result(self, paragraphs: list[str], races: dict[str, Race]) -> Result:
        """A release cannot be fixed, so a failure of the baseline is only reported."""
        schedule = self.schedule
        text = "\n\n".join([f"Runs of each job: {self.options.runs}. A run has {schedule.batches} batches of "
                            f"{schedule.batch_size:,} changes, and {schedule.lone_changes} lone changes.", *paragraphs])
        outcomes = [(f"{title}: {query}: {name}", name, outcome) for title, race in races.items()
                    for name, each in race.items() for query, outcome in each.items()]
        failures = [label for label, name, outcome in outcomes if outcome.is_failure and name in (OURS, PEER)]
        check(not failures, f"{'; '.join(failures)}\n\n{text}")
        return Result(text, {f"{label} [{measure}]": [value] for label, _, outcome in outcomes
                             for measure, value in outcome.figures.items()}, min_runs=1)


def growth_paragraphs(races: dict[float, Race]) -> list[str]:
    small, large = min(races), max(races)
    return [f"**A change with {large / small:g} times the rows,** relative to the smallest size:",
            growth(races[large], races[small], ["batch", "lone"])] if large > small else []


def alone(options: argparse.Namespace) -> Result:
    """Each query as the only view of a job"""
    session: Session = options.session
    races = {scale: session.race(session.alone(scale)) for scale in options.sizes}
    paragraphs = [text for scale, race in races.items()
                  for text in (session.heading(scale), shares(race), by_query(race), remarks(race))]
    return session.result(paragraphs + growth_paragraphs(races), {f"{scale:g}": race for scale, race in races.items()})


def together(options: argparse.Namespace) -> Result:
    """All queries as views of one job"""
    session: Session = options.session
    names = [name for name, trial in session.alone(min(options.sizes)).items()
             if not any(session.refusal(contestant, trial) for contestant in session.binaries)]
    check(names, "all queries are refused")
    schedule = dataclasses.replace(session.schedule, limit_s=options.limit * len(names))
    races = {scale: session.race({"all": dataclasses.replace(session.trial(scale, names), schedule=schedule)})
             for scale in options.sizes}
    refused = ", ".join(name for name in session.queries if name not in names)
    paragraphs = [f"The job has {len(names)} views." + (f" It lacks {refused}, which a binary refuses." if refused else "")]
    paragraphs += [text for scale, race in races.items() for text in (session.heading(scale), shares(race), remarks(race))]
    return session.result(paragraphs + growth_paragraphs(races), {f"{scale:g}": race for scale, race in races.items()})


def idle(options: argparse.Namespace) -> Result:
    """A lone change beside 40 views of a table that never changes"""
    session: Session = options.session
    scale, log = min(options.sizes), session.folder / "quiet.jsonl"
    log.write_text("".join(f'{{"op":"r","after":{{"id":{n},"v":{n * n}}}}}\n' for n in range(IDLE_ROWS)))
    statements = f"CREATE TABLE quiet (id bigint PRIMARY KEY, v bigint) FROM 'json:tail:{log} changes=debezium';\n"
    statements += "".join(f"CREATE MATERIALIZED VIEW idle{n} AS SELECT a.v % {n + 1} AS g, count(*) AS n "
                          f"FROM quiet a JOIN quiet b ON a.id = b.id + {n} GROUP BY 1;\n" for n in range(1, IDLE_VIEWS + 1))
    schedule = dataclasses.replace(session.schedule, phases=("lone",))
    trials = {name: dataclasses.replace(trial, schedule=schedule) for name, trial in session.alone(scale).items()}
    without = session.race(trials)
    beside = session.race({name: dataclasses.replace(trial, more_statements=statements) for name, trial in trials.items()})
    measures = ["lone", "visible"]
    return session.result([f"Each idle view is a join with an aggregate. {session.heading(scale)}", shares(beside, measures),
                           "**Relative to the same job without the idle views:**", growth(beside, without, measures),
                           remarks(beside)], {"without": without, "beside": beside})


def reordered(query: str, count: int) -> list[str]:
    """Returns the query as written, with its first list of tables reversed, and with that list in random orders."""
    found = FROM_LIST.search(query)
    if not found:
        return []
    written, pick = tuple(re.split(r",\s+", found[1])), random.Random(1)
    orders = dict.fromkeys([written, written[::-1], *(tuple(pick.sample(written, len(written))) for _ in range(count * 20))])
    return [query[:found.start(1)] + ", ".join(order) + query[found.end(1):] for order in list(orders)[:count]]


def order(options: argparse.Namespace) -> Result:
    """The joins of three or more tables, in several orders of FROM"""
    session: Session = options.session
    scale, measures = min(options.sizes), ["load", "batch"]
    schedule = dataclasses.replace(session.schedule, phases=("batch",))
    races = {name: session.race({f"{name}, order {place + 1}": Trial(scale, ((name, text),), schedule)
                                 for place, text in enumerate(texts)})
             for name, query in session.queries.items() if (texts := reordered(query, options.orders))}
    columns: dict[str, dict[str, float]] = {f"{name}, {measure}": {} for name in session.binaries for measure in measures}
    for query, race in races.items():
        for name, outcomes in race.items():
            for measure in measures:
                if all(outcome.figures for outcome in outcomes.values()):
                    values = [outcome.figures[measure] for outcome in outcomes.values()]
                    columns[f"{name}, {measure}"][query] = max(values) / min(values)
    lines = [[query, *(number(each[query]) if query in each else "–" for each in columns.values())] for query in races]
    lines += [list(line) for line in zip(["geometric mean", "median query", "greatest"], *map(summary, columns.values()))]
    whole = {name: {title: outcome for race in races.values() for title, outcome in race[name].items()}
             for name in session.binaries}
    return session.result([f"Each figure is the CPU time of the worst of {options.orders} orders, divided by that of the best. "
                           f"{session.heading(scale)}", table(["query", *columns], lines), remarks(whole)], {f"{scale:g}": whole})


def spill(options: argparse.Namespace) -> Result:
    """Each query with a quarter of its memory as --memory"""
    session: Session = options.session
    scale = max(options.sizes)
    trials = session.alone(scale)
    free = session.race(trials)

    def limited(contestant: str, query: str, trial: Trial) -> Trial:
        quarter_kib = free[contestant][query].figures["memory"] * 1e6 / 1024 / 4
        return dataclasses.replace(trial, flags=("--memory", f"{quarter_kib:.0f}KiB"))
    race = session.race({query: trial for query, trial in trials.items() if all(each[query].figures for each in free.values())},
                        adjusted=limited)
    measures = ["wall", "load", "batch", "memory"]
    return session.result([f"Each binary gets a quarter of its own memory without a limit. {session.heading(scale)}",
                           shares(race, measures), "**Relative to the same job without a limit:**", growth(race, free, measures),
                           remarks({name: free[name] | race[name] for name in free})], {"without a limit": free, "limited": race})


def bound(options: argparse.Namespace) -> Result:
    """What the tables of each query cost without that query"""
    session: Session = options.session

    def without_query(contestant: str, query: str, trial: Trial) -> Trial:
        tables = tables_of([session.queries[query]])  # A job gets the tables that its text names, also in a comment.
        count = f"SELECT count(*) AS n FROM {tables[0]} /* from {', '.join(tables)} */"
        return dataclasses.replace(trial, views=((query, count),)) if contestant == OURS else trial
    paragraphs = ["This build only counts the rows of one table, while the baseline computes the whole query."]
    races = {scale: session.race(session.alone(scale), adjusted=without_query) for scale in options.sizes}
    for scale, race in races.items():
        paragraphs += [session.heading(scale), shares(race, ["load", "batch", "restart", "disk"]), remarks(race)]
    return session.result(paragraphs, {f"{scale:g}": race for scale, race in races.items()})


def differential(options: argparse.Namespace) -> Result:
    """Eight of the queries, against differential dataflow"""
    session: Session = options.session
    names = [name for name in session.queries if name in PEER_QUERIES]
    races = {scale: session.race({name: session.trial(scale, [name]) for name in names}, [OURS, PEER]) for scale in options.sizes}
    paragraphs = ["The peer neither logs nor serves. It has one thread, and a pipe tells it when to read. It converts only the "
                  "columns that its query needs, and keeps no tables, since it takes old rows from the messages."]
    paragraphs += [text for scale, race in races.items()
                   for text in (session.heading(scale), shares(race), by_query(race), remarks(race))]
    return session.result(paragraphs, {f"{scale:g}": race for scale, race in races.items()})


def phases_of(text: str) -> tuple[str, ...]:
    if unknown := set(text.split(",")) - {"load", *PHASES}:
        raise argparse.ArgumentTypeError(f"unknown phase {min(unknown)}")
    return tuple(phase for phase in PHASES if phase in text.split(","))


def main() -> int:
    parser = command_line("tpch-views", __doc__, [alone, together, idle, order, spill, bound, differential])
    parser.add_argument("--baseline", metavar="BINARY|none", help=f"the binary to compare with (release {RELEASE})")
    parser.add_argument("--peer", type=absolute, metavar="BINARY", help="a build of bench/peers/tpch_differential")
    parser.add_argument("--queries", type=lambda text: list(map(int, text.split(","))), metavar="1,2")
    parser.add_argument("--sizes", type=lambda text: list(map(float, text.split(","))), metavar="F,F",
                        help=f"scale factors ({SIZES[0]},{SIZES[1]})")
    parser.add_argument("--phases", type=phases_of, default=PHASES, metavar="PHASE,PHASE",
                        help=f"load, which always runs, and any of {', '.join(PHASES)} (all)")
    parser.add_argument("--runs", type=int, default=1, help="runs of each job, whose median counts (1)")
    parser.add_argument("--orders", type=int, help="orders of FROM for each query (6)")
    parser.add_argument("--limit", type=float, default=300, help="seconds after which a run is cancelled, for each view (300)")
    options = parser.parse_args()
    is_standard = options.phases == PHASES and not (options.baseline or options.peer or options.queries or options.sizes)
    options.queries = options.queries or (SHORT_QUERIES if options.short else list(PARAMETERS))
    options.sizes = options.sizes or (SHORT_SIZES if options.short else SIZES)
    options.orders = options.orders or (2 if options.short else 6)
    if not set(options.queries) <= set(PARAMETERS):
        parser.error("the queries have the numbers 1 to 22")
    os.makedirs(options.folder, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=options.folder) as folder:
        options.session = Session(options, Path(folder))
        return measure_parts("tpch-views", options, is_standard)


if __name__ == "__main__":
    sys.exit(main())
