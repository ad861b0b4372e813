#!/usr/bin/env tools/python
"""Runs the 23 queries of Nexmark in SQL on RainStorm and on Flink, as live jobs, and compares every answer with DuckDB's.

The part `process` takes up to 45 minutes, and `long` about an hour. They need Cargo, Maven, Java 25 and 40 GB of disk. The events
are generated once, into data/ of the working directory. To tune a query without waiting for Flink:

  ./dev bench nexmark -k alone --queries q5,q8 --events 1000000
"""
from __future__ import annotations

import argparse
import contextlib
import dataclasses
import functools
import json
import shlex
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from statistics import geometric_mean, median

from bench.method import guard
from bench.method.job_times import NODES, RunningCluster
from bench.method.parts import Result, command_line, measure_parts
from bench.method.place import Place, say
from bench.method.report import flattened, labeled, number, percentile, spread, table
from bench.nexmark import nexmark_flink, nexmark_latency
from bench.nexmark.nexmark_answers import Answers
from bench.nexmark.nexmark_inputs import EVENTS_PER_SECOND, PARTITIONS, generated, read_into_cache, without_events
from bench.nexmark.nexmark_queries import LIVE, QUERIES, SQL, Query
from bench.nexmark.nexmark_report import EMPTY, USAGE, Race, comparison, means, peak, plot, rates, ratios_of, usage
from bench.nexmark.nexmark_runs import Run, Series, empty_job_seconds, run_in_process, run_on_cluster, upload
from harness.paths import ROOT

EVENTS, WARM_UP_EVENTS = 10_000_000, 200_000
CONTEST_EVENTS = 2_000_000  # For the parts `process` and `cluster`.
LONG_EVENTS, LONG_QUERIES = 20_000_000, ("q0", "q4", "q5", "q19", "q20")
EMPTY_RUNS = 5
WINDOWED = ("q5", "q7", "q8", "q11")
RUN_OPTIONS = "--memory 512MiB"
CONTEST_RUN_OPTIONS = "--memory 3GiB"  # That is less than Flink's heap.


def times(count: int) -> str:
    return "once" if count == 1 else f"{count} times"


def progress(runs: list[Run]) -> str:
    cpu = median(run.cores * run.seconds for run in runs)
    return f"{spread([run.seconds for run in runs])} s, {peak(runs):,.0f} MB" + f", {number(cpu)} s of CPU" * (cpu > 0)


@contextlib.contextmanager
def workspace(options: argparse.Namespace, events: int = EVENTS, run_options: str = RUN_OPTIONS) -> Iterator[Bench]:
    """The arguments are the part's defaults."""
    chosen = {"events": options.events or events, "run_options": options.run_options or run_options.split()}
    with contextlib.ExitStack() as stack:
        yield Bench(argparse.Namespace(**vars(options) | chosen), stack)


def in_verbs(queries: list[Query]) -> list[Query]:
    return [query for query in queries if query.script.exists()]


def as_live(queries: list[Query]) -> list[Query]:
    return [dataclasses.replace(query, form=LIVE) for query in queries]


class Bench:
    """The input and the engines of one part. Flink starts when it is first needed."""

    def __init__(self, options: argparse.Namespace, stack: contextlib.ExitStack) -> None:
        self.options, self.stack, self.place = options, stack, Place(options.binary, options.folder, options.short)
        self.answers = Answers(generated(self.place, options.events))
        self.directory = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=self.place.path("scratch"))), "run")

    @functools.cached_property
    def flink(self) -> nexmark_flink.Flink:
        nexmark_flink.install(self.place)
        settings = {"pipeline.global-job-parameters.labels": str(self.answers.events / "labels.csv")}
        return self.stack.enter_context(contextlib.closing(nexmark_flink.Flink(self.place, settings)))

    def flink_runs(self, query: Query, backends: list[str]) -> Series:
        """Returns the runs with the better state backend."""
        if not query.has_peer:
            return Series([])
        options, small = self.options, Answers(generated(self.place, WARM_UP_EVENTS))
        read_into_cache(self.answers.events)
        series = nexmark_flink.runs_with_better_backend(
            lambda backend, limit: self.flink.run(query, self.answers, backend, limit, is_small=options.events <= WARM_UP_EVENTS),
            lambda backend: self.flink.run(query, small, backend, nexmark_flink.WARM_UP_LIMIT_S, is_small=True),
            ["heap"] if query.is_stateless else backends, options.runs, options.limit)
        say(f"  {query.name:4}Flink      {progress(series.runs)}, {series.backend}; warm-ups: {series.warming()}; "
            f"other work: {max(run.others for run in series.runs):.0%}")
        return series

    def empty_job(self) -> dict[str, list[float]]:
        """Returns each engine's seconds for q0 on empty files."""
        options, events = self.options, without_events(self.place)
        script = nexmark_flink.script(QUERIES["q0"], events, "'4' SECONDS", self.flink.output)
        ours = [empty_job_seconds(options.binary, events, self.directory, options.run_options) for _ in range(EMPTY_RUNS)]
        run = functools.partial(self.flink.execute, script, limit_s=nexmark_flink.WARM_UP_LIMIT_S)
        nexmark_flink.warmed("heap", run)
        return {"RainStorm": ours, "Flink": [run("heap").seconds for _ in ours]}

    def our_runs(self, query: Query, count: int, run: Callable[..., Run], answers: Answers | None = None) -> list[Run]:
        answers = answers or self.answers
        read_into_cache(answers.events)
        runs = [run(query, answers, self.directory, self.options.run_options) for _ in range(count)]
        say(f"  {query.name:4}RainStorm  {progress(runs)}")
        return runs

    def process_runs(self, query: Query, answers: Answers | None = None) -> list[Run]:
        return self.our_runs(query, self.options.runs, functools.partial(run_in_process, self.options.binary), answers)


def remarks(races: list[Race], limit_s: int) -> str:
    """Describes Flink's warm-ups, and names the queries whose figures need care."""
    unsettled = ", ".join(race.name for race in races if not race.series.has_settled)
    text = (f"Flink repeated each query on {WARM_UP_EVENTS:,} events until two successive times agreed within "
            f"{nexmark_flink.TOLERANCE:.0%}, at most {nexmark_flink.MOST_WARM_UPS} times. The table counts those warm-ups, "
            "plus the first full runs that were discarded because the next was faster by more than that. "
            + (f"Its times did not settle in {unsettled}." if unsettled else "Its times settled in every query."))
    if cancelled := [race.name for race in races if race.is_bound]:
        text += f" Flink was cancelled after {limit_s} s in {', '.join(cancelled)}, so those figures are bounds."
    if exhausted := [f"{race.name} ({backend})" for race in races for backend in race.series.exhausted]:
        text += f" It ran out of memory or stopped responding in {', '.join(exhausted)}."
    return text


def contest(bench: Bench, queries: list[Query], backends: list[str]) -> Result:
    """Flink tries the backends in the given order. The empty job comes last, when the JVM is warmest."""
    options = bench.options
    races = [Race(query.name, bench.process_runs(query), bench.flink_runs(query, backends)) for query in as_live(queries)]
    empty = bench.empty_job()
    samples = {name: values for race in races for name, values in race.samples().items()} | flattened("s", {EMPTY: empty})
    return Result(f"{options.events:,} events, with {PARTITIONS} partitions of each kind, against Flink "
                  f"{nexmark_flink.install(bench.place)}. Each engine ran each query {times(options.runs)}. "
                  f"{remarks(races, options.limit)}\n\n"
                  f"An empty job, which is q0 on empty files, takes {spread(empty['RainStorm'])} s on RainStorm and "
                  f"{spread(empty['Flink'])} s on Flink, in {EMPTY_RUNS} runs.\n\n"
                  f"{means(samples)}\n\n{comparison(races, options.events)}", samples)


def process(options: argparse.Namespace) -> Result:
    """One process against Flink"""
    with workspace(options, CONTEST_EVENTS, CONTEST_RUN_OPTIONS) as bench:
        return contest(bench, options.queries, ["heap", "RocksDB"])


def long(options: argparse.Namespace) -> Result:
    """Five queries on ten times the events, against Flink"""
    scaled = {"runs": options.long_runs, "limit": options.limit * LONG_EVENTS // CONTEST_EVENTS}
    with workspace(argparse.Namespace(**vars(options) | scaled), LONG_EVENTS, CONTEST_RUN_OPTIONS) as bench:
        # RocksDB comes first, so that its time limits how long Flink may struggle with a state that exceeds the heap.
        result = contest(bench, [query for query in options.queries if query.name in LONG_QUERIES], ["RocksDB", "heap"])
    return dataclasses.replace(result, min_runs=1)


def cluster(options: argparse.Namespace) -> Result:
    """Three nodes with three replicas against one process"""
    with workspace(options, CONTEST_EVENTS) as bench, RunningCluster(options.binary, NODES) as nodes:
        upload(nodes, bench.answers.events)
        nodes.cache_replicas()
        places = {"one process": functools.partial(run_in_process, options.binary),
                  "three nodes": functools.partial(run_on_cluster, nodes)}
        found = {query.name: {place: [run.seconds for run in bench.our_runs(query, options.cluster_runs, runner)]
                              for place, runner in places.items()} for query in in_verbs(options.queries)}
    ratios = {name: median(runs["three nodes"]) / median(runs["one process"]) for name, runs in found.items()}
    mean, ordered = geometric_mean(ratios.values()), sorted(ratios, key=ratios.__getitem__)
    return Result(f"The {len(found)} examples in verbs on {bench.options.events:,} finite events, each run "
                  f"{times(options.cluster_runs)} in each place. On {NODES} nodes, the time runs from `submit` to its end, and "
                  "input, state and output are in HyDFS with three replicas. In the geometric mean, that takes "
                  f"{number(mean)} times as long as one process, which is {1 / mean:.0%} of its speed. The range is from "
                  + " to ".join(f"{number(ratios[name])} ({name}, {1 / ratios[name]:.0%})" for name in (ordered[0], ordered[-1]))
                  + ".",
                  flattened("s", found), min_runs=1)


def memory(options: argparse.Namespace) -> Result:
    """Memory of windowed queries over ten times the events"""
    found = {}
    with workspace(options) as bench:
        sizes = (bench.options.events // 10, bench.options.events)
        for query in [each for each in in_verbs(options.queries) if each.name in WINDOWED]:
            found[query.name] = {f"{size:,} events": [run.megabytes for run in bench.process_runs(
                query, Answers(generated(bench.place, size)))] for size in sizes}
    growth = {name: median(large) / median(small) - 1 for name, runs in found.items() for small, large in [runs.values()]}
    text = table(["query", "runs each", *(f"{size:,} events, MB" for size in sizes), "growth"],
                 [[name, str(options.runs), *map(spread, runs.values()), f"{growth[name]:+.0%}"] for name, runs in found.items()])
    return Result(f"The peak of resident memory in one process.\n\n{text}", flattened("MB", found))


def latency(options: argparse.Namespace) -> Result:
    """Latency from the bid that closes a window to its committed result"""
    seconds = 2 if options.short else 8
    with workspace(options) as bench, RunningCluster(options.binary, NODES) as nodes:
        bids = nexmark_latency.first_bids(bench.answers.events, seconds)
        runs = [nexmark_latency.latencies_ms(nodes, bids) for _ in range(options.runs)]
    samples = {"p50": [median(run) for run in runs], "p90": [percentile(run, 0.9) for run in runs]}
    return Result(f"The bids of {EVENTS_PER_SECOND:,} events/s are appended to a stream on {NODES} nodes, and the job is q5 "
                  f"with shorter windows: `{nexmark_latency.STAGES}`. The time runs from just before the append of the bid that "
                  "closes a window until a reader of the output stream has the result. "
                  f"A run has {len(runs[0])} windows.\n\n"
                  + table(["runs", "p50, ms", "p90, ms"], [[str(len(runs)), *map(spread, samples.values())]]),
                  labeled("ms", samples))


def sql(options: argparse.Namespace) -> Result:
    """The queries that only append, in SQL against verbs"""
    races: dict[str, dict[str, list[float]]] = {}
    with workspace(options, EVENTS // 5) as bench:  # Each query runs six times.
        read_into_cache(bench.answers.events)
        for query in [each for each in in_verbs(options.queries) if not each.changes]:
            forms = {"SQL": dataclasses.replace(query, form=SQL), "verbs": query}
            runs = [[run_in_process(options.binary, form, bench.answers, bench.directory,
                                    bench.options.run_options).seconds for form in forms.values()] for _ in range(options.runs)]
            races[query.name] = dict(zip(forms, map(list, zip(*runs))))
            say(f"  {query.name:4}{' s against '.join(map(spread, races[query.name].values()))} s")
    ratios = {name: median(race["SQL"]) / median(race["verbs"]) for name, race in races.items()}
    rows = [[name, *map(spread, race.values()), number(ratios[name])] for name, race in races.items()]
    return Result(f"The [Nexmark](#nexmark) queries that only append, on {bench.options.events:,} events in one process. "
                  f"Runs of each form: {options.runs}. In the geometric mean, SQL takes "
                  f"{number(geometric_mean(ratios.values()))} times as long.\n\n"
                  + table(["query", "SQL, s", "verbs, s", "SQL ÷ verbs"], rows), flattened("s", races), min_runs=1)


def alone(options: argparse.Namespace) -> Result:
    """RainStorm without Flink, for tuning (only if selected)"""
    with workspace(options, CONTEST_EVENTS, CONTEST_RUN_OPTIONS) as bench:
        found = {query.name: bench.process_runs(query) for query in as_live(options.queries)}
    seconds = {name: [run.seconds for run in runs] for name, runs in found.items()}
    return Result(table(["query", "s", "M events/s", "MB", *USAGE],
                        [[name, spread(seconds[name]), rates(runs, bench.options.events), number(peak(runs)), *usage(runs)]
                         for name, runs in found.items()]), labeled("s", seconds))


def draw_plots(options: argparse.Namespace) -> None:
    """Draws the result of this run, and the published one."""
    latest = Path(options.folder, "results", "nexmark.process.json")
    if latest.exists() and ratios_of(samples := json.loads(latest.read_text())["samples"]):
        latest.with_suffix(".svg").write_text(plot(samples, options.events or CONTEST_EVENTS), encoding="utf-8")
    if published := json.loads(Path(ROOT, guard.SAMPLES).read_text()).get("nexmark.process"):
        Path(ROOT, guard.PLOT).write_text(plot(published["samples"], CONTEST_EVENTS), encoding="utf-8")


def queries_of(text: str) -> list[Query]:
    if unknown := set(text.split(",")) - set(QUERIES):
        raise argparse.ArgumentTypeError(f"unknown query {min(unknown)}; the queries are {', '.join(QUERIES)}")
    return [QUERIES[name] for name in text.split(",")]


def main() -> int:
    parser = command_line("nexmark", __doc__, [process, long, cluster, memory, latency, sql, alone])
    parser.set_defaults(parts=[process, long, cluster, memory, latency, sql])
    parser.add_argument("--events", type=int, default=0, help=f"number of events ({CONTEST_EVENTS}, {EVENTS} or {LONG_EVENTS})")
    parser.add_argument("--queries", type=queries_of, default=list(QUERIES.values()), metavar="q0,q1")
    parser.add_argument("--runs", type=int, default=0, help="runs of each engine in one process, and of the latency (3)")
    parser.add_argument("--cluster-runs", type=int, default=1, help="runs of each query on the cluster (1)")
    parser.add_argument("--long-runs", type=int, default=1, help="runs of each engine in the part long (1)")
    parser.add_argument("--limit", type=int, default=120,
                        help="seconds after which a run of Flink is cancelled (120); the part long allows ten times as many")
    parser.add_argument("--run-options", type=shlex.split, help=f"for run and submit ({CONTEST_RUN_OPTIONS} or {RUN_OPTIONS})")
    options = parser.parse_args()
    options.events = options.events or (WARM_UP_EVENTS if options.short else 0)
    options.runs = options.runs or (1 if options.short else 3)
    is_standard = not options.events and not options.run_options and options.queries == list(QUERIES.values())
    status = measure_parts("nexmark", options, is_standard)
    if process in options.parts:
        draw_plots(options)
    return status


if __name__ == "__main__":
    sys.exit(main())
