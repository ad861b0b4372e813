#!/usr/bin/env tools/python
# suite bench_views_short: tier=long limit=300 load=alone -- --short --folder {build}/bench
"""Compares served views with PostgreSQL, which is started on loopback."""
from __future__ import annotations

import argparse
import contextlib
import os
import random
import re
import subprocess
import sys
import tempfile
import threading
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from pathlib import Path
from statistics import median
from typing import IO, Any

from bench.method.job_times import RunningCluster
from bench.method.parts import MIN_RUNS, Result, command_line, measure_parts
from bench.method.report import flattened, percentile, spread, table
from bench.streams.stream_usage import descendants
from harness.faults.job_faults import read_if_there, task_pids
from harness.servers.clients import require
from harness.servers.postgres_server import PostgresServer, programs

OURS, PEER = "RainStorm", "PostgreSQL 15"
LOOKUP = "SELECT balance FROM accounts WHERE id = "
CLIENTS, CHANGES_PER_S, PATIENCE_S = 4, 10_000, 120
WRITERS = 16
WRITTEN = ("CREATE TABLE events (id bigint, balance bigint, note text);"
           "CREATE TABLE accounts (id bigint PRIMARY KEY, balance bigint, note text)")


class Job:
    """A script that runs with a state in a directory of its own, and by default with --listen."""

    def __init__(self, binary: str, server: Any, folder: str, script: str, serves: bool) -> None:
        self.command = [binary, "sql", script, "--state", "./state", *(["--listen", "0"] if serves else ["-q"])]
        self.folder, self.environment, self.serves = Path(folder), os.environ | server.environment(), serves
        self.url = server.conninfo()

    def start(self) -> None:
        self.process = subprocess.Popen(self.command, cwd=self.folder, env=self.environment, stdin=subprocess.DEVNULL,
                                        stderr=subprocess.PIPE, text=True)
        assert self.process.stderr
        if self.serves:
            self.url = next(line for line in self.process.stderr if "serving views at" in line).split()[-1] + "?sslmode=disable"

    def kill(self) -> None:
        self.process.kill()
        self.process.communicate()

    def await_balance(self, account: int, balance: int) -> None:
        await_balance(self.url, account, balance, lambda: self.process.poll() is None)


def await_balance(url: str, account: int, balance: int, is_alive: Callable[[], bool] = lambda: True) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while time.monotonic() < deadline and is_alive():
        with contextlib.suppress(require("psycopg").Error), require("psycopg").connect(url, autocommit=True) as reader:
            while time.monotonic() < deadline:
                if reader.execute(LOOKUP + str(account)).fetchone() == (balance,):
                    return
                time.sleep(0.01)
        time.sleep(0.02)
    raise OSError(f"account {account} has not got the balance {balance}")


@contextlib.contextmanager
def running(options: argparse.Namespace, server: Any, script: str, serves: bool = True, log: str = "") -> Iterator[Job]:
    os.makedirs(options.folder, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=options.folder) as folder:
        Path(folder, "log").write_text(log)
        Path(folder, "tiny").touch()
        job = Job(options.binary, server, folder, script, serves)
        job.start()
        try:
            yield job
        finally:
            job.kill()
            subprocess.run([options.binary, "state", "rm", "./state"], cwd=folder, env=job.environment, capture_output=True)


@contextlib.contextmanager
def followed_table(options: argparse.Namespace, rows: int) -> Iterator[tuple[Any, Job]]:
    with PostgresServer({"wal_level": "logical", "shared_buffers": "512MB"}) as server:
        with server.connect() as writer:
            writer.execute(f"CREATE TABLE accounts AS SELECT n AS id, 0::bigint AS balance FROM generate_series(1, {rows}) n")
            for statement in ("ALTER TABLE accounts ADD PRIMARY KEY (id)", "VACUUM ANALYZE accounts", "CHECKPOINT"):
                writer.execute(statement)
        with running(options, server, f"CREATE TABLE accounts FROM '{server.url('accounts')} changes=on'") as job:
            job.await_balance(rows, 0)
            yield server, job


@contextlib.contextmanager
def updating(server: Any, rows: int, rates: list[float]) -> Iterator[None]:
    """Updates random rows, a hundred in each transaction, and appends the number that it has reached in a second."""
    ended = threading.Event()

    def update() -> None:
        with server.connect() as writer:
            start, changed = time.monotonic(), 0
            while not ended.wait(max(0.0, start + changed / CHANGES_PER_S - time.monotonic())):
                accounts = random.sample(range(1, rows), 100)
                writer.execute("UPDATE accounts SET balance = balance + 1 WHERE id = ANY(%s)", [accounts])
                changed += 100
            rates.append(changed / (time.monotonic() - start))
    thread = threading.Thread(target=update)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


def pgbench(folder: Path, url: str, rows: int, seconds: int, query: str = LOOKUP + ":id",
            mode: str = "prepared", clients: int = CLIENTS) -> tuple[float, float]:
    """Returns the queries a second, and their 99th percentile in milliseconds."""
    (folder / "lookup.sql").write_text(f"\\set id random(1, {rows})\n{query}\n")
    said = subprocess.run([programs() / "pgbench", "-n", "-M", mode, "-c", str(clients), "-j", "2", "-T", str(seconds),
                           "-f", "lookup.sql", "--log", "--sampling-rate", "0.2", url],
                          cwd=folder, check=True, capture_output=True, text=True)
    times = []
    for log in folder.glob("pgbench_log*"):
        times += [int(line.split()[2]) / 1000 for line in log.read_text().splitlines()]
        log.unlink()
    return float(re.findall(r"tps = ([\d.]+)", said.stdout)[0]), percentile(times, 0.99)


def result_of(method: str, races: dict[str, dict[str, list[float]]], conclusion: str = "") -> Result:
    columns = list(races[OURS])
    lines = [[name, str(MIN_RUNS), *(spread(found[column]) for column in columns)] for name, found in races.items()]
    return Result(f"{method}\n\n{table(['', 'runs', *columns], lines)}" + (conclusion and "\n\n" + conclusion),
                  flattened("value", races))


def ratio(races: dict[str, dict[str, list[float]]], column: str) -> str:
    ours, peer = (median(found[column]) for found in races.values())
    return f"{ours / peer:.2f}"


def lookups(options: argparse.Namespace) -> Result:
    """Prepared lookups by pgbench, without changes and under changes"""
    rows, seconds = (10_000, 1) if options.short else (1_000_000, 4)
    columns = ["lookups/s", "p99, ms", "lookups/s under changes", "p99 under changes, ms"]
    races: dict[str, dict[str, list[float]]] = {name: {column: [] for column in columns} for name in (OURS, PEER)}
    rates: list[float] = []
    with followed_table(options, rows) as (server, job):
        for _ in range(MIN_RUNS):
            for name, url in ((OURS, job.url), (PEER, server.conninfo())):
                idle = pgbench(job.folder, url, rows, seconds)
                with updating(server, rows, rates):
                    busy = pgbench(job.folder, url, rows, seconds)
                for column, value in zip(columns, (*idle, *busy)):
                    races[name][column].append(value)
                with server.connect() as writer:  # The next measurement waits until the job has caught up.
                    job.await_balance(rows, writer.execute(f"UPDATE accounts SET balance = balance + 1 WHERE id = {rows} "
                                                           "RETURNING balance").fetchone()[0])
    return result_of(f"A job serves a copy of a table of {rows:,} rows that it follows. pgbench looks up random keys in the copy "
                     f"and in the table, with {CLIENTS} clients for {seconds} s, over TCP without TLS. The changes are updates "
                     f"of the table, at least {min(rates):,.0f} rows a second. Both servers and the clients share the cores.",
                     races, f"RainStorm has {ratio(races, columns[0])} times PostgreSQL's rate, and {ratio(races, columns[2])} "
                     "times under changes.")


def cpu_seconds(pid: int) -> float:
    """The CPU time of a process and of all below it, including those that have ended."""
    fields = (read_if_there(f"/proc/{each}/stat").rpartition(b")")[2].split()[11:15] for each in descendants(pid))
    return sum(int(ticks) for times in fields for ticks in times) / os.sysconf("SC_CLK_TCK")


def indexed(options: argparse.Namespace) -> Result:
    """Other queries that a key answers"""
    rows, seconds = (10_000, 1) if options.short else (1_000_000, 2)
    queries = {"lookup, not prepared": LOOKUP + ":id",
               "= ANY of 3 keys": "SELECT balance FROM accounts WHERE id = ANY(ARRAY[:id, 17, 4711])",
               "first 10 by the key": "SELECT * FROM accounts ORDER BY id LIMIT 10",
               "last 10 by the key": "SELECT * FROM accounts ORDER BY id DESC LIMIT 10",
               "min and max": "SELECT min(id), max(id) FROM accounts",
               "join of one row by the key": "SELECT b.balance FROM accounts a JOIN accounts b ON b.id = a.id WHERE a.id = :id",
               "lookup whose text is new each time": "SELECT balance AS b:id FROM accounts WHERE id = :id"}
    lines = []
    races: dict[str, dict[str, list[float]]] = {name: {query: [] for query in queries} for name in (OURS, PEER)}
    with followed_table(options, rows) as (server, job):
        for name, query in queries.items():
            for _ in range(MIN_RUNS):
                for side, url, pid in ((OURS, job.url, job.process.pid), (PEER, server.conninfo(), server.process.pid)):
                    before = cpu_seconds(pid)
                    rate = pgbench(job.folder, url, rows, seconds, query, "simple")[0]
                    time.sleep(0.2)  # The backends end meanwhile.
                    races[side][name].append((cpu_seconds(pid) - before) / (rate * seconds) * 1e6)
            ours, peer = (races[side][name] for side in (OURS, PEER))
            lines.append([name, str(MIN_RUNS), spread(ours), spread(peer), f"{median(ours) / median(peer):.1f}"])
    return Result(f"pgbench sends each query as text, with a random key, to a table of {rows:,} rows and to its served copy, "
                  f"with {CLIENTS} clients for {seconds} s. The figures are the CPU time of all processes of the server for one "
                  "query. RainStorm reuses its plan, except in the last row, where an alias changes with the key.\n\n"
                  + table(["query", "runs", f"{OURS}, µs", f"{PEER}, µs", "ratio"], lines),
                  flattened("value", races))


def freshness(options: argparse.Namespace) -> Result:
    """From a commit in PostgreSQL to the changed answer"""
    rows, commits = (10_000, 20) if options.short else (1_000_000, 300)
    runs = []
    with followed_table(options, rows) as (server, job), server.connect() as writer:
        with require("psycopg").connect(job.url, autocommit=True) as reader:
            for run in range(MIN_RUNS):
                times = []
                for account in random.sample(range(1, rows), commits):
                    time.sleep(0.02)
                    start = time.monotonic()
                    writer.execute("UPDATE accounts SET balance = %s WHERE id = %s", [run + 1, account])
                    while reader.execute(LOOKUP + "%s", [account]).fetchone() != (run + 1,) and job.process.poll() is None:
                        time.sleep(0.0002)
                    times.append((time.monotonic() - start) * 1000)
                runs.append(times)
    return result_of(f"The same job gets {commits} single updates, with a pause of 20 ms after each. The time runs from "
                     "sending the statement, so it includes the server's commit, until a lookup in the view has the new value.",
                     {OURS: {"p50, ms": [median(times) for times in runs],
                             "p99, ms": [percentile(times, 0.99) for times in runs]}})


def changes(options: argparse.Namespace) -> Result:
    """Changes applied to a view, and to a table of PostgreSQL"""
    rows = 5_000 if options.short else 200_000
    source = "CREATE TABLE a (id bigint, balance bigint) FROM 'json:tail:log changes=upserts key=id'; "
    order = random.Random(1).sample(range(rows), rows)

    def log_of(balance: int) -> str:
        return "".join(f'{{"id":{account},"balance":{balance}}}\n' for account in order)

    def rate(server: Any, statement: str, serves: bool) -> float:
        with server.connect() as owner:
            owner.execute("DROP TABLE IF EXISTS accounts")
        updates = log_of(1)
        with running(options, server, source + statement, serves, log_of(0)) as job:
            job.await_balance(order[-1], 0)
            start = time.monotonic()
            with open(job.folder / "log", "a", encoding="ascii") as log:
                log.write(updates)
            job.await_balance(order[-1], 1)
            return rows / (time.monotonic() - start)

    peer = "RainStorm into PostgreSQL 15"
    races: dict[str, dict[str, list[float]]] = {OURS: {"changes/s": []}, peer: {"changes/s": []}}
    with PostgresServer({"shared_buffers": "512MB"}) as server:
        for _ in range(MIN_RUNS):
            races[OURS]["changes/s"].append(rate(server, "COPY a TO 'view:accounts'", True))
            races[peer]["changes/s"].append(rate(server, f"COPY a TO '{server.url('accounts')} key=id'", False))
    return result_of(f"A job with a state follows a file of upserts, and keeps {rows:,} rows in a view or in a table. Each "
                     "row is then updated once, in random order. The time runs until a lookup finds the last update.", races,
                     f"The view takes {ratio(races, 'changes/s')} times as many changes.")


def recovery(options: argparse.Namespace) -> Result:
    """Recovery of a view after kill -9"""
    rows = 10_000 if options.short else 1_000_000

    def seconds_of(work: Callable[[], None]) -> float:
        start = time.monotonic()
        work()
        return time.monotonic() - start

    times = []
    with followed_table(options, rows) as (_, job):
        for _ in range(MIN_RUNS):
            job.kill()
            times.append(seconds_of(job.start) + seconds_of(lambda: job.await_balance(rows, 0)))
    return result_of(f"The job of the lookups, with {rows:,} rows, is killed and started again. It rebuilds the file of its "
                     "view from the log. The time runs until a lookup succeeds.", {OURS: {"s": times}})


def fill(options: argparse.Namespace) -> Result:
    """Adding a view over kept rows"""
    rows = 10_000 if options.short else 1_000_000
    times = []
    with followed_table(options, rows) as (_, job), require("psycopg").connect(job.url, autocommit=True) as client:
        for _ in range(MIN_RUNS):
            start = time.monotonic()
            client.execute("CREATE MATERIALIZED VIEW total AS SELECT sum(balance + id) FROM accounts")
            if client.execute("FROM total").fetchone() != (rows * (rows + 1) // 2,):
                raise OSError("the sum is wrong")
            times.append(time.monotonic() - start)
            client.execute("DROP MATERIALIZED VIEW total")
    return result_of(f"A client adds a view with a sum to the job of the lookups, which keeps {rows:,} rows. The time runs from "
                     "sending the statement until the client has read the right sum.", {OURS: {"s": times}})


@contextlib.contextmanager
def changing(url: str, log: IO[str], rows: int, waits: list[float]) -> Iterator[None]:
    """Appends 5,000 changes a second to a job's log, and appends the longest time that one has taken to show."""
    ended, written, longest = threading.Event(), [time.monotonic()], [0.0]
    base = time.time_ns() // 1000

    def write() -> None:
        while not ended.wait(max(0.0, written[0] + len(written) / 100 - time.monotonic())):
            changes = [(account, 1) for account in random.sample(range(1, rows), 49)] + [(0, base + len(written))]
            written.append(time.monotonic())
            log.write("".join(f'{{"id":{account},"balance":{balance}}}\n' for account, balance in changes))
            log.flush()

    def read() -> None:
        with require("psycopg").connect(url, autocommit=True) as reader:
            while True:
                has_ended = ended.is_set()
                shown = max(0, reader.execute(LOOKUP + "0").fetchone()[0] - base)
                if shown + 1 < len(written):
                    longest[0] = max(longest[0], time.monotonic() - written[shown + 1])
                elif has_ended:
                    return
                time.sleep(0.005)
    threads = [threading.Thread(target=work) for work in (write, read)]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        ended.set()
        for thread in threads:
            thread.join()
        waits.append(longest[0])


def cause_snapshot(job: Job, client: Any) -> None:
    """More than 32 statements make the job write a snapshot. That has ended when the oldest part of the journal is deleted."""
    segments = sorted((job.folder / "state").glob("journal-*"))
    for _ in range(17):
        client.execute("CREATE MATERIALIZED VIEW passing AS SELECT max(id) FROM tiny")
        client.execute("DROP MATERIALIZED VIEW passing")
    deadline = time.monotonic() + PATIENCE_S
    while len(segments) > 1 and segments[0].exists():
        if time.monotonic() > deadline:
            raise OSError("the job has written no snapshot")
        time.sleep(0.01)


class Statements:
    """Has the times of the statements on a table with so many rows, and the longest waits of its changes."""

    SCRIPT = ("CREATE TABLE accounts (id bigint, balance bigint) FROM 'json:tail:log changes=upserts key=id';"
              "CREATE TABLE tiny (id bigint) FROM 'json:tail:tiny changes=upserts key=id'")

    def __init__(self, options: argparse.Namespace) -> None:
        self.rows = 10_000 if options.short else 5_000_000
        self.log = "".join(f'{{"id":{account},"balance":0}}\n' for account in range(self.rows))
        self.times: dict[str, list[float]] = defaultdict(list)
        self.waits: dict[str, list[float]] = defaultdict(list)

    @contextlib.contextmanager
    def timed(self, name: str) -> Iterator[None]:
        start = time.monotonic()
        yield
        self.times[name].append(time.monotonic() - start)

    def run(self, url: str, log: IO[str]) -> None:
        work = {"create a view of the tiny table": ("CREATE MATERIALIZED VIEW one AS SELECT count(*) FROM tiny", "FROM one", 0),
                "create a view of the large table": ("CREATE MATERIALIZED VIEW total AS SELECT sum(id) FROM accounts",
                                                     "FROM total", self.rows * (self.rows - 1) // 2),
                "drop that view": ("DROP MATERIALIZED VIEW total", "FROM one", 0),
                "create a view with as many rows": ("CREATE MATERIALIZED VIEW next AS SELECT id, balance + 1 FROM accounts",
                                                    "SELECT id FROM next WHERE id = 1", 1),
                "replace it": ("CREATE OR REPLACE MATERIALIZED VIEW next AS SELECT id, balance + 1 FROM accounts WHERE id > 1",
                               "SELECT count(*) FROM next WHERE id = 1", 0),
                "drop it": ("DROP MATERIALIZED VIEW next", "FROM one", 0)}
        with require("psycopg").connect(url, autocommit=True) as client:
            for name, (statement, query, answer) in work.items():
                with changing(url, log, self.rows - 1, self.waits[name]), self.timed(name):
                    client.execute(statement)
                    if client.execute(query).fetchone() != (answer,):
                        raise OSError(f"{query} is wrong")

    def result(self, method: str) -> Result:
        lines = [[name, str(MIN_RUNS), spread(found), spread(self.waits[name]) if name in self.waits else ""]
                 for name, found in self.times.items()]
        return Result(method + "\n\n" + table(["", "runs", "time, s", "longest wait of a change, s"], lines),
                      flattened("value", {"time": self.times, "wait": self.waits}))


def statements(options: argparse.Namespace) -> Result:
    """Statements beside a large table that changes"""
    found, snapshot = Statements(options), "34 small statements, and a snapshot"
    with PostgresServer({}) as server:
        for _ in range(MIN_RUNS):
            with (running(options, server, found.SCRIPT, True, found.log) as job,
                  open(job.folder / "log", "a", encoding="ascii") as log):
                with found.timed("first load"):
                    job.await_balance(found.rows - 1, 0)
                found.run(job.url, log)
                with (require("psycopg").connect(job.url, autocommit=True) as client,
                      changing(job.url, log, found.rows - 1, found.waits[snapshot]), found.timed(snapshot)):
                    cause_snapshot(job, client)
                job.kill()
                job.command.remove(found.SCRIPT)
                with found.timed("first answer after kill -9"):
                    job.start()
                    job.await_balance(found.rows - 1, 0)
    return found.result(f"A job serves a file of upserts with {found.rows:,} rows, and an empty table. During each statement "
                        "the file gets 5,000 changes a second, and a client notes the longest time until one of them shows.")


def cluster_url(cluster: RunningCluster, job: str) -> str:
    port = cluster.call(cluster.names[0], "GET", "/api/v1/status")["sql"].rpartition(":")[2]
    return f"postgresql://bench:{Path(cluster.path('token')).read_text().strip()}@127.0.0.1:{port}/{job}?sslmode=disable"


def two_nodes(options: argparse.Namespace) -> Result:
    """The same statements on two nodes"""
    found = Statements(options)
    for _ in range(MIN_RUNS):
        with RunningCluster(options.binary, 2) as cluster:
            for name in ("log", "tiny"):
                cluster.run("stream", "create", name)
            append = cluster.argv("stream", "append", "-q", "log")
            subprocess.run(append, input=found.log, text=True, check=True)
            url = cluster_url(cluster, "shop")
            with found.timed("first load"):
                cluster.submit("--serve", "--name", "shop", found.SCRIPT.replace("tail:", "stream:"))
                await_balance(url, found.rows - 1, 0)
            with subprocess.Popen(append, stdin=subprocess.PIPE, text=True) as writer:
                assert writer.stdin
                found.run(url, writer.stdin)
    return found.result("Two nodes on one machine serve the same tables from streams. A wait includes the append.")


def usage_of(pids: list[int]) -> tuple[float, float]:
    """Returns the proportional set size of the processes in MB, and their seconds of CPU."""
    sizes = [re.findall(r"^Pss: +(\d+)", Path(f"/proc/{pid}/smaps_rollup").read_text(), re.MULTILINE)[0] for pid in pids]
    ticks = [Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:13] for pid in pids]
    return sum(map(int, sizes)) * 1024 / 1e6, sum(int(user) + int(system) for user, system in ticks) / os.sysconf("SC_CLK_TCK")


def write_rates(folder: Path, url: str, rows: int, seconds: int) -> dict[str, float]:
    """The tables of WRITTEN must be empty."""
    data = "".join(f"{n},{n % 1000},note {n}\n" for n in range(1, rows + 1)).encode()
    found = {}
    with require("psycopg").connect(url, autocommit=True) as connection:
        for name in ("events", "accounts"):
            start = time.monotonic()
            with connection.cursor().copy(f"COPY {name} FROM STDIN CSV") as copy:
                copy.write(data)
            found[f"COPY {'with' if name == 'accounts' else 'without'} a key, rows/s"] = rows / (time.monotonic() - start)
            if connection.execute(f"SELECT count(*) FROM {name}").fetchone() != (rows,):
                raise OSError(f"{name} lacks rows")
    for verb, statement in (("INSERT", "INSERT INTO events VALUES (:id, 1, 'note')"),
                            ("UPDATE", "UPDATE accounts SET balance = balance + 1 WHERE id = :id")):
        found[f"{verb}, commits/s"], _ = pgbench(folder, url, rows, seconds, statement, clients=WRITERS)
    return found


def writes(options: argparse.Namespace) -> Result:
    """COPY and single commits into tables without a source"""
    rows, seconds = (10_000, 1) if options.short else (300_000, 4)
    races: dict[str, dict[str, list[float]]] = {name: defaultdict(list) for name in (OURS, OURS + ", three nodes", PEER)}
    with PostgresServer({}) as server:
        for _ in range(MIN_RUNS):
            with server.connect() as connection:
                connection.execute("DROP TABLE IF EXISTS events, accounts;" + WRITTEN)
            with running(options, server, WRITTEN) as job, RunningCluster(options.binary, 3) as cluster:
                cluster.submit("--serve", "--name", "shop", WRITTEN)
                for name, url in zip(races, (job.url, cluster_url(cluster, "shop"), server.conninfo())):
                    await_table(url, "events")
                    for column, value in write_rates(job.folder, url, rows, seconds).items():
                        races[name][column].append(value)
    return result_of(f"One COPY loads {rows:,} rows of CSV with three columns. Then pgbench sends prepared statements of one row "
                     f"with {WRITERS} clients for {seconds} s, each of which is a transaction. All commits are synced to disk, "
                     "and the three nodes keep three copies. The servers and the clients share the cores.", races)


def await_table(url: str, name: str) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while time.monotonic() < deadline:
        with contextlib.suppress(require("psycopg").Error), require("psycopg").connect(url, autocommit=True) as reader:
            reader.execute(f"SELECT count(*) FROM {name}")
            return
        time.sleep(0.05)
    raise OSError(f"the table {name} is not served")


def many(options: argparse.Namespace) -> Result:
    """Thirty views on three nodes"""
    views, rows, idle_s = 30, 1000, 1 if options.short else 10
    tables = {"orders": "customer bigint, total bigint", "customers": "region bigint"}
    script = "".join(f"CREATE TABLE {name} (id bigint, {columns}) FROM 'json:stream:{name} changes=upserts key=id';"
                     for name, columns in tables.items())
    script += "".join(f"CREATE MATERIALIZED VIEW v{n} AS SELECT region, count(*) AS n, sum(total) FROM orders o "
                      f"JOIN customers c ON o.customer = c.id WHERE total >= {n} GROUP BY 1;" for n in range(views))
    found: dict[str, list[float]] = {"start, s": [], "MB": [], "idle, % of a core": [], "task processes": []}
    for _ in range(MIN_RUNS):
        with RunningCluster(options.binary, 3) as cluster:
            for name in tables:
                text = "".join(f'{{"id":{n},"customer":{n % 100},"total":{n},"region":{n % 7}}}\n' for n in range(rows))
                cluster.run("stream", "create", name)
                subprocess.run(cluster.argv("stream", "append", "-q", name), input=text, text=True, check=True)
            start = time.monotonic()
            cluster.submit("--serve", "--name", "shop", script)
            query = cluster.argv("sql", "--job", "shop", f"SELECT sum(n) FROM v{views - 1}")
            while str(rows - views + 1) not in subprocess.run(query, capture_output=True, text=True).stdout:
                if time.monotonic() > start + PATIENCE_S:
                    raise OSError("the views have not been filled")
                time.sleep(0.05)
            seconds = time.monotonic() - start
            time.sleep(idle_s / 2)
            nodes = [cluster.pid(name) for name in cluster.names]
            tasks = [pid for node in nodes for pid in task_pids(node)]
            _, before = usage_of(nodes + tasks)
            time.sleep(idle_s)
            megabytes, after = usage_of(nodes + tasks)
            for values, value in zip(found.values(), (seconds, megabytes, (after - before) / idle_s * 100, len(tasks))):
                values.append(value)
    return result_of(f"Each of {views} views filters {rows:,} orders in its own way, joins them with {rows:,} customers, and "
                     "groups them. The start runs from `submit` until the last view has its rows. Memory is the proportional "
                     f"set size of the three nodes and their tasks. Their CPU time is taken over {idle_s} s without input.",
                     {OURS: found})


if __name__ == "__main__":
    PARTS = [lookups, indexed, freshness, changes, recovery, fill, statements, two_nodes, writes, many]
    sys.exit(measure_parts("views", command_line("views", __doc__, PARTS).parse_args()))
