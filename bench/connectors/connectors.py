#!/usr/bin/env tools/python
# suite bench_connectors_short: tier=long limit=900 load=alone -- --short --folder {build}/bench
"""Measures exactly-once jobs from Kafka to Kafka beside Flink, Kafka Streams and a bare librdkafka loop, Avro beside
JSON, and loading a PostgreSQL table beside psql. It starts the servers on loopback, and checks every result.

It takes about ten minutes, and needs Maven, Java 25 and PostgreSQL. To tune RainStorm without waiting for the peers:

  ./dev bench connectors -k filter --engines process,loop --runs 1
"""
from __future__ import annotations

import argparse
import contextlib
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from statistics import median

from bench.connectors.connectors_engines import (PARTITIONS, STAGES, BareLoop, Engine, Flink, KafkaStreams, OnCluster, OneProcess,
                                                 build_bare_loop)
from bench.connectors.connectors_formats import avro
from bench.connectors.connectors_runs import LATENCY_RATE, PAGES, Clicks, Run, latencies_ms, throughput_run
from bench.method.job_times import NODES, RunningCluster
from bench.method.parts import Result, command_line, measure_parts
from bench.method.place import Place, say
from bench.method.report import flattened, labeled, number, percentile, spread, table
from harness.checks import check
from harness.servers.clients import require
from harness.servers.kafka_server import KafkaServer
from harness.servers.postgres_server import PostgresServer

MESSAGES, SHORT_MESSAGES = 3_000_000, 100_000
ENGINES = ["process", "cluster", "flink", "streams", "loop"]
PEERS = ("flink", "streams")
# Deleted topics leave the disk at once. The timeouts are Kafka's defaults, which the tests shorten.
BROKER_SETTINGS = {"log.segment.delete.delay.ms": 0, "broker.session.timeout.ms": 9000, "broker.heartbeat.interval.ms": 2000}


@contextlib.contextmanager
def kafka_bench(options: argparse.Namespace) -> Iterator[tuple[Place, KafkaServer, dict[str, Engine]]]:
    place = Place(options.binary, options.folder, options.short)
    build_bare_loop(place)
    with contextlib.ExitStack() as stack:
        makers: dict[str, Callable[[], Engine]] = {
            "process": lambda: OneProcess(place),
            "cluster": lambda: OnCluster(stack.enter_context(RunningCluster(options.binary, NODES))),
            "flink": lambda: stack.enter_context(contextlib.closing(Flink(place))),
            "streams": lambda: stack.enter_context(contextlib.closing(KafkaStreams(place))),
            "loop": lambda: BareLoop(place)}
        server = stack.enter_context(KafkaServer(heap="2g", quick_start=False, settings=BROKER_SETTINGS))
        yield place, server, {key: makers[key]() for key in options.engines}


def turns(options: argparse.Namespace) -> Iterator[tuple[str, bool]]:
    """Yields each engine, and whether its run is measured. The peers' first runs warm their JVMs and the broker's."""
    if not options.short:
        yield from ((key, False) for key in [key for key in options.engines if key in PEERS] or options.engines[:1])
    yield from ((key, True) for key in options.engines * options.runs)


def throughput(options: argparse.Namespace, kind: str, note: str) -> Result:
    runs: dict[str, list[Run]] = {key: [] for key in options.engines}
    with kafka_bench(options) as (place, server, engines):
        clicks = Clicks(place, options.messages)
        for key, is_measured in turns(options):
            run = throughput_run(place, server, engines[key], kind, clicks)
            say(f"  {engines[key].name:28}{run.seconds:6.2f} s; CPU {run.engine_cpu_s:.2f} s, broker {run.broker_cpu_s:.2f} s"
                + " (warm-up)" * (not is_measured))
            runs[key] += [run] * is_measured
    seconds = {key: [run.seconds for run in each] for key, each in runs.items()}
    first = median(seconds[options.engines[0]])
    rows = [[engines[key].name, str(len(times)), spread(times), number(clicks.count / median(times) / 1e6),
             number(median(times) / first), number(median(run.engine_cpu_s for run in runs[key])),
             number(median(run.broker_cpu_s for run in runs[key]))] for key, times in seconds.items()]
    return Result(f"`{STAGES[kind]}` on {clicks.count:,} JSON messages ({clicks.path.stat().st_size / 1e6:,.0f} MB) in "
                  f"{PARTITIONS} partitions. {note}\n\n"
                  + table(["", "runs", "seconds", "M messages/s", "relative", "CPU, s", "broker's CPU, s"], rows),
                  labeled("s", {engines[key].name: times for key, times in seconds.items()}))


def filter(options: argparse.Namespace) -> Result:
    """From Kafka through a filter to Kafka"""
    return throughput(options, "filter", "A quarter of them pass.")


def count(options: argparse.Namespace) -> Result:
    """From Kafka through a windowed count to Kafka"""
    return throughput(options, "count", f"There are {PAGES:,} pages. The bare loop only reads the messages.")


def latency(options: argparse.Namespace) -> Result:
    """Latency from a message to its committed result"""
    seconds = 1 if options.short else 4
    found: dict[str, dict[str, list[float]]] = {key: {"p50": [], "p99": []} for key in options.engines}
    with kafka_bench(options) as (_, server, engines):
        for key, is_measured in turns(options):
            times = latencies_ms(server, engines[key], seconds if is_measured else 3 * seconds)
            say(f"  {engines[key].name:28}p50 {median(times):.1f} ms" + " (warm-up)" * (not is_measured))
            if is_measured:
                found[key]["p50"].append(median(times))
                found[key]["p99"].append(percentile(times, 0.99))
    samples = {engines[key].name: each for key, each in found.items()}
    text = (f"{LATENCY_RATE:,} messages a second pass the filter for {seconds} s. The time runs from the call that produces a "
            "message until a `read_committed` consumer has the result.\n\n"
            + table(["", "runs", "p50, ms", "p99, ms"],
                    [[name, str(options.runs), *map(spread, each.values())] for name, each in samples.items()]))
    return Result(text, flattened("ms", samples))


def write_visits(path: str, rows: int) -> tuple[int, ...]:
    """Writes a CSV file, and returns the totals that `postgres` compares with those of the table."""
    database = require("duckdb").connect()
    database.execute(f"""
        CREATE VIEW visits AS SELECT i AS id, make_timestamp(1700000000000000 + i * 1000000) AS at,
            '/products/' || hash(i) % 1000 AS page, (hash(i, 1) % 100000)::INT AS bytes,
            format('https://example.com/{{:x}}', hash(i, 2)) AS referrer FROM range({rows}) AS numbers(i);
        COPY visits TO '{path}' (FORMAT csv)""")
    return tuple(database.execute(VISIT_TOTALS).fetchone())


VISIT_TOTALS = ('SELECT count(*), sum(id), sum(extract(epoch FROM "at")::bigint), sum(length(page)), sum(bytes), '
                "sum(length(referrer)) FROM visits")


def postgres(options: argparse.Namespace) -> Result:
    """Loading a PostgreSQL table"""
    place, path = Place(options.binary, options.folder, options.short), "scratch/visits.csv"
    totals = write_visits(place.path(path), options.messages)
    with PostgresServer() as server, server.connect() as database:
        commands = {"RainStorm, `run --state`": [place.binary, "run", "-q", "--state", "scratch/visits",
                                                 f"csv:{path} > {server.url('visits')}"],
                    "`psql \\copy`": [*server.psql(), "-q", "-c", f"\\copy visits FROM '{path}' (FORMAT csv, HEADER)"]}
        seconds: dict[str, list[float]] = {name: [] for name in commands}
        for name in list(commands) * (1 + options.runs):
            shutil.rmtree(place.path("scratch/visits"), ignore_errors=True)
            database.execute("DROP TABLE IF EXISTS visits")
            database.execute('CREATE TABLE visits (id bigint, "at" timestamp, page text, bytes integer, referrer text)')
            database.execute("CHECKPOINT")
            os.sync()
            start = time.monotonic()
            subprocess.run(commands[name], cwd=place.folder, env=os.environ | server.environment(), check=True)
            seconds[name].append(time.monotonic() - start)
            say(f"  {name:28}{seconds[name][-1]:6.2f} s")
            check(database.execute(VISIT_TOTALS).fetchone() == totals, f"{name} loaded wrong rows")
    seconds = {name: times[1:] for name, times in seconds.items()}  # The first run is a warm-up.
    megabytes = os.path.getsize(place.path(path)) / 1e6
    place.clean()
    return Result(f"{options.messages:,} rows of CSV ({megabytes:,.0f} MB) go into an empty, logged table with five columns and "
                  "no index. Each time is that of the whole command.\n\n"
                  + table(["", "runs", "seconds", "M rows/s"],
                          [[name, str(len(times)), spread(times), number(options.messages / median(times) / 1e6)]
                           for name, times in seconds.items()]),
                  labeled("s", seconds))


def engines_of(text: str) -> list[str]:
    if unknown := set(text.split(",")) - set(ENGINES):
        raise argparse.ArgumentTypeError(f"unknown engine {min(unknown)}; the engines are {', '.join(ENGINES)}")
    return text.split(",")


def main() -> int:
    parser = command_line("connectors", __doc__, [filter, count, latency, avro, postgres])
    parser.add_argument("--messages", type=int, default=0, help=f"number of messages or rows ({MESSAGES})")
    parser.add_argument("--runs", type=int, default=0, help="measured runs of each contestant (3)")
    parser.add_argument("--engines", type=engines_of, default=ENGINES, metavar=",".join(ENGINES))
    options = parser.parse_args()
    options.messages = options.messages or (SHORT_MESSAGES if options.short else MESSAGES)
    options.runs = options.runs or (1 if options.short else 3)
    return int(measure_parts("connectors", options, (options.messages, options.engines) == (MESSAGES, ENGINES)))


if __name__ == "__main__":
    sys.exit(main())
