"""Change capture from MySQL to Kafka, beside a warm Debezium."""
from __future__ import annotations

import argparse
import contextlib
import functools
import os
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from statistics import median
from typing import Any

from bench.connectors import capture_table
from bench.connectors.capture_debezium import PEER, PEER_SETTINGS, PHASES, PREFIXES, check_messages, cpu_seconds
from bench.connectors.capture_table import OURS, TRANSACTION_ROWS, await_true, time_until
from bench.method.parts import MIN_RUNS, Result
from bench.method.report import flattened, spread, table
from harness.servers import debezium_peer
from harness.servers.clients import require
from harness.servers.kafka_server import KafkaServer
from harness.servers.mysql_server import MysqlServer

COLUMNS = [*(f"{phase}, rows/s" for phase in PHASES), *(f"{phase}, CPU s" for phase in PHASES)]
HEAP_MB = 1024
SAMPLED_ROWS = 1000  # A contestant reads fewer before its copy begins.
SERVER_SETTINGS = {"innodb-buffer-pool-size": "512M", "innodb-redo-log-capacity": "1G", "innodb-flush-log-at-trx-commit": 0,
                   "sync-binlog": 0}
CREATE_ORDERS = """DROP TABLE IF EXISTS orders; RESET BINARY LOGS AND GTIDS; SET cte_max_recursion_depth = 10000000;
CREATE TABLE orders (id bigint PRIMARY KEY, customer int, total decimal(10, 2), placed timestamp NULL, note text, version int);
INSERT INTO orders WITH RECURSIVE s(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM s WHERE n < {})
SELECT n, n MOD 1000, n MOD 9999 / 100, TIMESTAMP '2026-03-01 00:00:00' + INTERVAL n SECOND, sha2(n, 224), 0 FROM s;
FLUSH BINARY LOGS"""


@dataclass
class Contest:
    options: argparse.Namespace
    server: Any
    kafka: Any
    rows: int

    def end_of(self, reader: Any, topic: str) -> int:
        return int(reader.get_watermark_offsets(require("confluent_kafka").TopicPartition(topic, 0), 30)[1])

    def rows_read(self) -> int:
        return int(self.server.sql("SHOW GLOBAL STATUS LIKE 'Innodb_rows_read'")[0][1])

    @contextlib.contextmanager
    def started(self, name: str, prefix: str, reader: Any) -> Iterator[Any]:
        """Yields the process of a contestant that is about to copy the table."""
        if name == OURS:
            job = f"{self.server.url('orders')} changes=events > json:{self.kafka.url(prefix + '.shop.orders')} format=debezium"
            with capture_table.rainstorm(self.options, job, self.server.environment()) as ours:
                yield ours
            return
        warm_topic = self.kafka.create_topic(f"{prefix}warm.shop.orders")
        settings = debezium_peer.mysql_settings(self.server) | PEER_SETTINGS | {
            "topic.prefix": prefix, "table.include.list": "shop.orders", "snapshot.locking.mode": "none"}
        with debezium_peer.debezium(self.kafka, settings, [f"-Xmx{HEAP_MB}m", "-XX:+UseParallelGC"],
                                    {"topic.prefix": f"{prefix}warm"}) as peer:
            await_true(lambda: self.end_of(reader, warm_topic) >= self.rows, peer)
            print(file=peer.stdin, flush=True)
            yield peer
        self.kafka.admin().delete_topics([warm_topic])

    def update_each_row(self, version: int) -> None:
        with self.server.connect() as connection:
            for first in range(0, self.rows, TRANSACTION_ROWS):
                connection.cursor().execute("UPDATE orders SET version = %s WHERE id > %s AND id <= %s",
                                            [version, first, first + TRANSACTION_ROWS])

    def race(self, name: str) -> list[float]:
        """Returns a value for each of COLUMNS."""
        client, prefix = require("confluent_kafka"), next(PREFIXES)
        topic = self.kafka.create_topic(f"{prefix}.shop.orders")
        self.server.sql(CREATE_ORDERS.format(self.rows))
        settings = self.kafka.client_settings(**{"group.id": prefix, "isolation.level": "read_committed"})
        with contextlib.closing(client.Consumer(settings)) as reader, self.started(name, prefix, reader) as process:
            def has_reached(goal: int) -> Callable[[], bool]:
                return lambda: self.end_of(reader, topic) >= goal

            cpu_s, read = functools.partial(cpu_seconds, process.pid), self.rows_read()
            await_true(lambda: self.rows_read() > read + SAMPLED_ROWS, process)
            times = [time_until(has_reached(self.rows), cpu_s, process)]
            await_true(lambda: any("Binlog Dump" in row[4] for row in self.server.sql("SHOW PROCESSLIST")), process)
            for version in range(1, len(PHASES)):
                with capture_table.paused(process.pid):
                    goal = self.end_of(reader, topic) + self.rows
                    self.update_each_row(version)
                times.append(time_until(has_reached(goal), cpu_s, process))
            check_messages(reader, client.TopicPartition(topic, 0, 0), self.rows)
        self.kafka.admin().delete_topics([topic])
        self.server.restart()  # The session that has sent the log would otherwise count as the next contestant's.
        return [*(self.rows / seconds for seconds, _ in times), *(used for _, used in times)]


def mysql(options: argparse.Namespace) -> Result:
    """A table of MySQL and its changes, as Debezium's messages in Kafka"""
    rows = 10_000 if options.short else 500_000
    races: dict[str, dict[str, list[float]]] = {name: {column: [] for column in COLUMNS} for name in (OURS, PEER)}
    with MysqlServer(SERVER_SETTINGS) as server, KafkaServer("1g", quick_start=False) as kafka:
        contest = Contest(options, server, kafka, rows)
        contest.race(OURS)  # It warms the broker up.
        for _ in range(MIN_RUNS):
            for name, found in races.items():
                for column, value in zip(COLUMNS, contest.race(name), strict=True):
                    found[column].append(value)
    lines = [[column, *(spread(found[column]) for found in races.values()),
              f"{median(races[OURS][column]) / median(races[PEER][column]):.2f}"] for column in COLUMNS]
    return Result(
        f"The job and the method are those of the contest above, on MySQL {server.version} with TLS and {rows:,} rows. The copy "
        f"is timed from the moment at which the server has read {SAMPLED_ROWS:,} rows. Debezium has copied the table once before "
        f"in the same JVM, takes no locks, and has {os.process_cpu_count()} threads for the copy and a heap of {HEAP_MB:,} MB. "
        f"The second round is its warm rate for changes. Each contestant has {MIN_RUNS} runs."
        f"\n\n{table(['', *races, 'ratio'], lines)}", flattened("value", races))
