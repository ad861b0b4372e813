#!/usr/bin/env python3
"""Runs the 22 queries of Nexmark on RainStorm and on Flink SQL, and compares every answer with DuckDB's.

It takes about 40 minutes, and needs Cargo, Maven, Java 17 and 25 GB of disk. The events are generated once, into data/ of the
working directory. To tune a query without waiting for Flink:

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

sys.dont_write_bytecode = True
import guard  # noqa: E402
import nexmark_flink  # noqa: E402
import nexmark_latency  # noqa: E402
from job_times import NODES, RunningCluster  # noqa: E402
from nexmark_answers import Answers  # noqa: E402
from nexmark_inputs import EVENTS_PER_SECOND, PARTITIONS, generated, read_into_cache  # noqa: E402
from nexmark_queries import QUERIES, Query  # noqa: E402
from nexmark_report import Race, comparison, equal_work, means, peak, plot, rates  # noqa: E402
from nexmark_runs import Run, run_in_process, run_on_cluster, upload  # noqa: E402
from parts import Result, command_line, measure_parts  # noqa: E402
from place import ROOT, Place, say  # noqa: E402
from real_cluster import Failed, check  # noqa: E402
from report import flattened, labeled, number, percentile, spread, table  # noqa: E402

EVENTS, WARM_UP_EVENTS = 10_000_000, 200_000
WINDOWED = ("q5", "q7", "q8", "q11")
RUN_OPTIONS = "--memory 512MiB"
PLOT = "docs/nexmark.svg"


def times(count: int) -> str:
    return "once" if count == 1 else f"{count} times"


def progress(runs: list[Run]) -> str:
    cpu = median(run.cores * run.seconds for run in runs)
    return f"{spread([run.seconds for run in runs])} s, {peak(runs):,.0f} MB" + f", {number(cpu)} s of CPU" * (cpu > 0)


@contextlib.contextmanager
def workspace(options: argparse.Namespace) -> Iterator[Bench]:
    with contextlib.ExitStack() as stack:
        yield Bench(options, stack)


class Bench:
    """The input and the engines of one part. Flink starts when it is first needed."""

    def __init__(self, options: argparse.Namespace, stack: contextlib.ExitStack) -> None:
        self.options, self.stack, self.place = options, stack, Place(options.binary, options.folder, options.short)
        self.answers = Answers(generated(self.place, options.events))
        self.directory = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=self.place.path("scratch"))), "run")

    @functools.cached_property
    def flink(self) -> nexmark_flink.Flink:
        nexmark_flink.install(self.place)
        return self.stack.enter_context(contextlib.closing(nexmark_flink.Flink(self.place, self.answers.events / "labels.csv")))

    def flink_runs(self, query: Query) -> list[Run]:
        """Measures the query unless an earlier part has done so, and saves the runs for --reuse-flink."""
        options, known = self.options, self.options.flink_results
        if query.name not in known:
            runs = [self.flink.run(query, Answers(generated(self.place, WARM_UP_EVENTS)), options.limit, is_small=True)]
            if options.events > WARM_UP_EVENTS:
                read_into_cache(self.answers.events)
                runs = [self.flink.run(query, self.answers, options.limit, is_small=False) for _ in range(options.flink_runs)]
            known[query.name] = [dataclasses.asdict(run) for run in runs]
            flink_file(options).parent.mkdir(exist_ok=True)
            flink_file(options).write_text(json.dumps(saved_flink_results(options) | {query.name: known[query.name]}))
            say(f"  {query.name:4}Flink      {progress(runs)}; other work: {max(run.others for run in runs):.0%} of the machine")
        return [Run(**run) for run in known[query.name]]

    def our_runs(self, query: Query, count: int, run: Callable[..., Run], answers: Answers | None = None) -> list[Run]:
        answers = answers or self.answers
        read_into_cache(answers.events)
        runs = [run(query, answers, self.directory, self.options.run_options) for _ in range(count)]
        say(f"  {query.name:4}RainStorm  {progress(runs)}")
        return runs

    def process_runs(self, query: Query, answers: Answers | None = None) -> list[Run]:
        return self.our_runs(query, self.options.runs, functools.partial(run_in_process, self.options.binary), answers)


def flink_file(options: argparse.Namespace) -> Path:
    return Path(options.folder, "results", f"nexmark-flink-{options.events}.json")


def saved_flink_results(options: argparse.Namespace) -> dict[str, list[dict[str, float]]]:
    path = flink_file(options)
    return dict(json.loads(path.read_text())) if path.exists() else {}


def race_result(method: str, races: list[Race], events: int) -> Result:
    runs = f"RainStorm ran each query {times(len(races[0].ours))}, and Flink {times(len(races[0].flink))}."
    if cancelled := [race for race in races if race.is_bound]:
        runs += (f" Flink was cancelled after {cancelled[0].flink[0].seconds:.0f} s in "
                 f"{', '.join(race.name for race in cancelled)}, so those figures are bounds.")
    samples = {name: values for race in races for name, values in race.samples().items()}
    return Result(f"{method} {runs}\n\n{means(samples)}\n\n{comparison(races, events)}", samples, min_runs=1)


def process(options: argparse.Namespace) -> Result:
    """One process against Flink"""
    with workspace(options) as bench:
        races = [Race(query.name, bench.process_runs(query), bench.flink_runs(query)) for query in options.queries]
        method = (f"{options.events:,} events, with {PARTITIONS} partitions of each kind, against Flink "
                  f"{nexmark_flink.install(bench.place)}.")
    return race_result(method, races, options.events)


def cluster(options: argparse.Namespace) -> Result:
    """Three nodes with three replicas against Flink in one process"""
    with workspace(options) as bench:
        flink = [bench.flink_runs(query) for query in options.queries]
        with RunningCluster(options.binary, NODES) as nodes:
            upload(nodes, bench.answers.events)
            run = functools.partial(run_on_cluster, nodes)
            races = [Race(query.name, bench.our_runs(query, options.cluster_runs, run), theirs)
                     for query, theirs in zip(options.queries, flink)]
    method = (f"The same jobs on {NODES} nodes, from `submit` to its end. Input, state and output are in HyDFS with three "
              "replicas. Memory is the sum over the nodes and their tasks, sampled five times a second. Flink is the same "
              "single process as above.")
    return race_result(method, races, options.events)


def memory(options: argparse.Namespace) -> Result:
    """Memory of windowed queries over ten times the events"""
    sizes, found = (options.events // 10, options.events), {}
    with workspace(options) as bench:
        for query in [each for each in options.queries if each.name in WINDOWED]:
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
    events = options.events // 5  # Each query runs six times.
    with workspace(argparse.Namespace(**vars(options) | {"events": events})) as bench:
        read_into_cache(bench.answers.events)
        for query in [each for each in options.queries if each.sql_script.exists()]:
            forms = {"SQL": dataclasses.replace(query, in_sql=True), "verbs": query}
            runs = [[run_in_process(options.binary, form, bench.answers, bench.directory, options.run_options).seconds
                     for form in forms.values()] for _ in range(options.runs)]
            races[query.name] = dict(zip(forms, map(list, zip(*runs))))
            say(f"  {query.name:4}{' s against '.join(map(spread, races[query.name].values()))} s")
    ratios = {name: median(race["SQL"]) / median(race["verbs"]) for name, race in races.items()}
    rows = [[name, *map(spread, race.values()), number(ratios[name])] for name, race in races.items()]
    return Result(f"The [Nexmark](#nexmark) queries that only append, on {events:,} events in one process. Runs of each form: "
                  f"{options.runs}. In the geometric mean, SQL takes {number(geometric_mean(ratios.values()))} times as long.\n\n"
                  + table(["query", "SQL, s", "verbs, s", "SQL ÷ verbs"], rows), flattened("s", races), min_runs=1)


def alone(options: argparse.Namespace) -> Result:
    """RainStorm without Flink, for tuning (only if selected)"""
    with workspace(options) as bench:
        found = {query.name: bench.process_runs(query) for query in options.queries}
    flink = {name: median(run["seconds"] for run in runs) for name, runs in saved_flink_results(options).items()}
    seconds = {name: [run.seconds for run in runs] for name, runs in found.items()}
    return Result(table(["query", "s", "M events/s", "MB", "ratio to Flink's last runs"],
                        [[name, spread(seconds[name]), rates(runs, options.events), number(peak(runs)),
                          number(flink[name] / median(seconds[name])) if name in flink else ""] for name, runs in found.items()]),
                  labeled("s", seconds))


def flink(options: argparse.Namespace) -> Result:
    """Flink without RainStorm, for --reuse-flink (only if selected)"""
    found = {}
    with workspace(options) as bench:
        for query in options.queries:
            try:
                found[query.name] = bench.flink_runs(query)
            except Failed as failure:  # The other queries are still worth saving.
                say(f"  {failure}")
                if bench.flink.process.poll() is not None:
                    del bench.flink
    check(len(found) == len(options.queries), "Flink did not answer all queries correctly")
    return Result(table(["query", "M events/s", "MB"],
                        [[name, rates(runs, options.events), number(peak(runs))] for name, runs in found.items()]))


def draw_plots(options: argparse.Namespace) -> None:
    """Draws the result of this run, and the published one. It comes last, since a changed plot would stop the publishing."""
    latest = Path(options.folder, "results", "nexmark.process.json")
    if latest.exists() and equal_work(samples := json.loads(latest.read_text())["samples"]):
        latest.with_suffix(".svg").write_text(plot(samples, options.events), encoding="utf-8")
    if published := json.loads(Path(ROOT, guard.SAMPLES).read_text()).get("nexmark.process"):
        Path(ROOT, PLOT).write_text(plot(published["samples"], EVENTS), encoding="utf-8")


def queries_of(text: str) -> list[Query]:
    if unknown := set(text.split(",")) - set(QUERIES):
        raise argparse.ArgumentTypeError(f"unknown query {min(unknown)}; the queries are {', '.join(QUERIES)}")
    return [QUERIES[name] for name in text.split(",")]


def main() -> int:
    parser = command_line("nexmark", __doc__, [process, cluster, memory, latency, sql, alone, flink])
    parser.set_defaults(parts=[process, cluster, memory, latency, sql])
    parser.add_argument("--events", type=int, default=0, help=f"number of events ({EVENTS})")
    parser.add_argument("--queries", type=queries_of, default=list(QUERIES.values()), metavar="q0,q1")
    parser.add_argument("--runs", type=int, default=0, help="runs of RainStorm in one process, and of the latency (3)")
    parser.add_argument("--cluster-runs", type=int, default=1, help="runs of each query on the cluster (1)")
    parser.add_argument("--flink-runs", type=int, default=1, help="runs of each query on Flink (1)")
    parser.add_argument("--limit", type=int, default=120, help="seconds after which a run of Flink is cancelled (120)")
    parser.add_argument("--reuse-flink", action="store_true",
                        help="take Flink's runs from earlier commands, except those during which the machine was busy")
    parser.add_argument("--run-options", type=shlex.split, default=RUN_OPTIONS, help=f"for run and submit ({RUN_OPTIONS})")
    options = parser.parse_args()
    options.events = options.events or (WARM_UP_EVENTS if options.short else EVENTS)
    options.runs = options.runs or (1 if options.short else 3)
    options.flink_results = {name: runs for name, runs in saved_flink_results(options).items()
                             if options.reuse_flink and all(run.get("others", 1) <= guard.QUIET for run in runs)}
    is_standard = (options.events, options.queries, options.run_options) == (EVENTS, list(QUERIES.values()), RUN_OPTIONS.split())
    status = measure_parts("nexmark", options, is_standard)
    if process in options.parts:
        draw_plots(options)
    return status


if __name__ == "__main__":
    sys.exit(main())
