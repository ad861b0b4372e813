"""Change capture from PostgreSQL to Kafka, beside Debezium."""
from __future__ import annotations

import argparse
import contextlib
import functools
import itertools
import json
import os
import re
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from statistics import median
from typing import Any

from bench.connectors import capture_table
from bench.connectors.capture_table import OURS, TRANSACTION_ROWS, await_true, has_row, time_until
from bench.method.parts import MIN_RUNS, Result
from bench.method.report import flattened, spread, table
from harness.servers import debezium_peer
from harness.servers.clients import require
from harness.servers.kafka_server import KafkaServer
from harness.servers.postgres_server import PostgresServer

PEER = debezium_peer.NAME
PHASES = ["copy", "changes", "second round"]
COLUMNS = [*(f"{phase}, rows/s" for phase in PHASES), *(f"{phase}, CPU s" for phase in PHASES), "MB"]
HEAPS_MB = [512, 256, 128, 64, 32]
TOLERANCE = 1.05  # A heap counts as no slower up to this ratio to the best time.
PEER_SETTINGS = {"table.include.list": "public.orders", "max.batch.size": 8192, "max.queue.size": 32768, "poll.interval.ms": 10,
                 "key.converter.schemas.enable": "false", "value.converter.schemas.enable": "false",
                 "snapshot.max.threads": os.process_cpu_count()}
PREFIXES = (f"race{number}" for number in itertools.count())


def cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def check_messages(reader: Any, partition: Any, rows: int) -> None:
    """The topic must have each row as it was copied, and then its updates."""
    reader.assign([partition])
    sums, count, wanted = [0] * len(PHASES), 0, len(PHASES) * rows
    while count < wanted:
        messages = reader.consume(min(10_000, wanted - count), 30)
        if not messages:
            raise OSError(f"the topic has {count} messages, not {wanted}")
        for message in messages:
            after = json.loads(message.value())["after"]
            sums[after["version"]] += after["id"]
        count += len(messages)
    if set(sums) != {rows * (rows + 1) // 2}:
        raise OSError("the messages are wrong")


@dataclass
class Contest:
    options: argparse.Namespace
    postgres: Any
    kafka: Any

    def start(self, prefix: str, heap_mb: int | None) -> Any:
        if heap_mb is not None:
            java = [f"-Xmx{heap_mb}m", "-XX:+UseParallelGC", "-XX:+ExitOnOutOfMemoryError"]
            settings = debezium_peer.postgres_settings(self.postgres) | PEER_SETTINGS | {"topic.prefix": prefix}
            return debezium_peer.debezium(self.kafka, settings, java)
        job = f"{self.postgres.url('orders')} changes=events > json:{self.kafka.url(prefix + '.public.orders')} format=debezium"
        return capture_table.rainstorm(self.options, job, self.postgres.environment())

    def race(self, rows: int, heap_mb: int | None = None) -> list[float]:
        """Runs Debezium with this heap, or else RainStorm, and returns a value for each of COLUMNS."""
        client, prefix = require("confluent_kafka"), next(PREFIXES)
        topic = self.kafka.create_topic(f"{prefix}.public.orders")
        partition = client.TopicPartition(topic, 0, 0)
        settings = self.kafka.client_settings(**{"group.id": prefix, "isolation.level": "read_committed"})
        with (self.postgres.connect() as writer, contextlib.closing(client.Consumer(settings)) as reader,
              capture_table.orders(writer, rows), self.start(prefix, heap_mb) as process):
            def end() -> int:
                return int(reader.get_watermark_offsets(partition, 30)[1])

            def has_reached(goal: int) -> Callable[[], bool]:
                return lambda: end() >= goal

            cpu_s = functools.partial(cpu_seconds, process.pid)
            await_true(lambda: has_row(writer, "SELECT FROM pg_replication_slots"), process)
            times = [time_until(has_reached(rows), cpu_s, process)]
            await_true(lambda: capture_table.is_streaming(writer), process)
            for version in range(1, len(PHASES)):
                with capture_table.paused(process.pid):
                    goal = end() + rows
                    capture_table.update_each_row(writer, rows, version)
                times.append(time_until(has_reached(goal), cpu_s, process))
            peak_kb = int(re.findall(r"VmHWM:\s+(\d+)", Path(f"/proc/{process.pid}/status").read_text())[0])
            check_messages(reader, partition, rows)
        self.kafka.admin().delete_topics([topic])
        return [*(rows / seconds for seconds, _ in times), *(used for _, used in times), peak_kb * 1024 / 1e6]

    def try_heaps(self, rows: int) -> dict[int, float]:
        """Returns the total time with each heap, down to the first that is slower. One that is too small takes for ever."""
        totals: dict[int, float] = {}
        for heap_mb in HEAPS_MB[:1] if self.options.short else HEAPS_MB:
            try:
                totals[heap_mb] = sum(rows / rate for rate in self.race(rows, heap_mb)[:len(PHASES)])
            except OSError:
                if not totals:
                    raise
                totals[heap_mb] = float("inf")
            if totals[heap_mb] > TOLERANCE * min(totals.values()):
                break
        return totals


def debezium(options: argparse.Namespace) -> Result:
    """A table and its changes, as Debezium's messages in Kafka"""
    rows = 10_000 if options.short else 500_000
    races: dict[str, dict[str, list[float]]] = {name: {column: [] for column in COLUMNS} for name in (OURS, PEER)}
    with PostgresServer(capture_table.SERVER_SETTINGS) as postgres, KafkaServer("1g", quick_start=False) as kafka:
        contest = Contest(options, postgres, kafka)
        contest.race(rows // 2)  # It warms the broker up.
        totals = contest.try_heaps(rows)
        heap_mb = min(heap for heap, total in totals.items() if total <= TOLERANCE * min(totals.values()))
        for _ in range(MIN_RUNS):
            for name, found in races.items():
                for column, value in zip(COLUMNS, contest.race(rows, None if name == OURS else heap_mb), strict=True):
                    found[column].append(value)
    ratios = [median(races[OURS][column]) / median(races[PEER][column]) for column in COLUMNS]
    tried = ", ".join(f"{heap} MB " + ("failed" if total == float("inf") else f"took {total:.1f} s")
                      for heap, total in totals.items())
    lines = [[column, *(spread(found[column]) for found in races.values()), f"{ratio:.2f}"]
             for column, ratio in zip(COLUMNS, ratios, strict=True)]
    return Result(
        f"Both write the same messages, in JSON without schemas, to one partition. The copy of {rows:,} rows is timed from the "
        "creation of the slot, which leaves out the start of the JVM. The process is then paused while each row is updated, "
        f"{TRANSACTION_ROWS} in a transaction, and is timed as it catches up. The second round repeats that, so the JVM is warm. "
        "RainStorm keeps a state, and its messages count when they are committed. Debezium runs embedded, with batches of 8,192 "
        f"and {os.process_cpu_count()} threads for the copy, and does not wait for the broker. Its heap of {heap_mb} MB is the "
        f"smallest that was within {TOLERANCE - 1:.0%} of the best in one run each: {tried}. CPU time and peak resident memory "
        f"are those of the contestant's process. Both servers share the cores. Each contestant has {MIN_RUNS} runs."
        f"\n\n{table(['', *races, 'ratio'], lines)}", flattened("value", races))
