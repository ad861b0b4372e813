"""The cases of test/released/run whose jobs use Kafka, PostgreSQL and S3, and the servers of all cases.

A case is stored together with what its jobs left in the servers: a dump of its schema, and its objects with their metadata. A job
recognizes a topic by an id that cannot be chosen, so the archive also holds the broker's data directory, as the case `broker`.
Jobs name the servers through connections, so no address is stored.
"""
from __future__ import annotations

import contextlib
import json
import shutil
import subprocess
import tarfile
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import Any

from harness.binary import run_binary
from harness.checks import PATIENCE_S, check, eventually
from harness.faults.job_faults import ENDED, Json
from harness.real_cluster import Cluster
from harness.servers import postgres_server, s3_server
from harness.servers.iceberg_server import IcebergServer
from harness.servers.kafka_server import KafkaServer
from harness.servers.kafka_topics import Topics
from harness.servers.mysql_server import MysqlServer
from harness.servers.servers import SKIPPED, Unavailable  # noqa: F401
from released.released_stores import (CLOSING, QUARANTINED, ROWS, SIXTH, TIMED, WINDOW, check_lines, check_no_damage, nodes,
                                      pack, read, text, unpack, window_sums, write)

SERVERS: dict[str, Any] = {}  # The running ones, by the scheme of their URLs, which is also the name of their connection.
KEPT = {"retention.ms": "-1"}  # The stored messages grow older than any finite retention.
NUMBERED = [f"{number} {color}" for number, color, _ in ROWS]


class StoredBroker(KafkaServer):
    """Starts on the data directory in the archive of a commit.

    The transactions that are open there have long expired, but the broker leaves them for the jobs to abort. If it aborted one
    while it starts, it could skip a partition that has no leader yet, where that transaction would then hang (KAFKA-20734).
    """

    def __init__(self, commit: str) -> None:
        self.commit = commit
        super().__init__(settings={"transaction.abort.timed.out.transaction.cleanup.interval.ms": 3_600_000})

    def prepare(self) -> None:
        super().prepare()
        data = Path(self.configuration()["log.dirs"])
        shutil.rmtree(data)
        data.mkdir()
        with contextlib.chdir(data):
            unpack(self.commit, "broker")


def logical_database() -> postgres_server.PostgresServer:
    return postgres_server.PostgresServer({"wal_level": "logical", "synchronous_commit": "on"})


@contextlib.contextmanager
def recording_servers(archive: tarfile.TarFile, private: list[str]) -> Iterator[None]:
    """Runs empty servers, and adds the broker's data to the archive at the end, without the indexes that it can rebuild."""
    with KafkaServer() as broker, logical_database() as database, s3_server.S3Server() as store, \
            MysqlServer() as mysql, IcebergServer(database, store) as catalog:
        SERVERS.update(kafka=broker, postgres=database, s3=store, mysql=mysql, iceberg=catalog)
        yield
        broker.kill()
        with contextlib.chdir(broker.configuration()["log.dirs"]):
            for index in list(Path().glob("*/*index")):
                index.unlink()
            pack(archive, "broker", [*private, str(broker.folder)])


def has_connectors(binary: str) -> bool:
    """The connection that this names does not exist, so no server is contacted."""
    done = run_binary(binary, "check", "--connect", "kafka://undefined/topic", wanted=None, env={})
    return "RS1603" not in done.stderr


@contextlib.contextmanager
def restored_servers(kinds: set[str], commit: str, binary: str) -> Iterator[dict[str, str]]:
    """Runs these servers, and yields the reason for each one that cannot be used."""
    if kinds and not has_connectors(binary):
        yield dict.fromkeys(kinds, "this build has no connectors")
        return
    makers = {"kafka": lambda: StoredBroker(commit), "postgres": logical_database, "s3": s3_server.S3Server,
              "mysql": MysqlServer, "iceberg": lambda: IcebergServer(SERVERS["postgres"], SERVERS["s3"])}
    unavailable = {}
    SERVERS.clear()
    with contextlib.ExitStack() as stack:
        for kind in filter(kinds.__contains__, makers):
            try:
                if kind == "iceberg" and unavailable.keys() & {"postgres", "s3"}:
                    raise Unavailable("the catalog needs PostgreSQL and S3")
                SERVERS[kind] = stack.enter_context(makers[kind]())
            except Unavailable as reason:
                unavailable[kind] = str(reason)
        yield unavailable


def connect(c: Cluster, bucket: str) -> None:
    """Gives the commands and nodes of the test a connection to each running server."""
    settings: dict[str, Callable[[Any], Json]] = {
        "kafka": lambda server: {"brokers": server.address},
        "postgres": lambda server: {"host": "127.0.0.1", "port": server.port, "database": postgres_server.DATABASE,
                                    "user": postgres_server.USER, "password": postgres_server.PASSWORD, "sslmode": "disable"},
        "s3": lambda server: {"bucket": bucket, "endpoint": server.endpoint, "region": "us-east-1",
                              "access_key_id": s3_server.ACCESS_KEY, "secret_access_key": s3_server.SECRET_KEY},
        "mysql": MysqlServer.connection, "iceberg": IcebergServer.connection}
    path = c.environment["RAINSTORM_CONNECTIONS"] = c.path("connections.yaml")
    write(path, json.dumps({kind: {"type": kind, **settings[kind](server)} for kind, server in SERVERS.items()}), 0o600)


def sql(statement: str) -> list[Json]:
    with SERVERS["postgres"].connect() as session:
        cursor = session.execute(statement)
        return [dict(zip((column.name for column in cursor.description), row)) for row in cursor] if cursor.description else []


def kill_when(c: Cluster, words: list[str], is_time: Callable[[], bool]) -> None:
    with c.running(*words, stderr=subprocess.PIPE) as job:
        eventually(f"the first results of {words}", lambda: job.poll() is not None or is_time())
        check(job.poll() is None, f"{words} has ended: {job.poll() is not None and job.communicate()[1]!r}")


@dataclass
class Job:
    """It copies the numbers and colors of TIMED, or sums them in windows. Its topics, prefixes and table bear its name."""
    name: str
    source: str  # A key of SERVERS, "file" or "hydfs".
    sink: str
    has_window: bool = False

    def text(self, case: str, live: bool = False) -> str:
        sources = {"kafka": f"kafka://kafka/{self.name}-in" + ("" if live else " until=end"), "file": "in", "hydfs": "hydfs:in",
                   "s3": f"tail:s3://s3/{self.name}-in/ every=200ms" if live else f"s3://s3/{self.name}-in/"}
        sinks = {"kafka": f"json:kafka://kafka/{self.name}", "s3": f"json:s3://s3/{self.name}/ age=200ms",
                 "postgres": f"postgres://postgres/{case}.{self.name}"}
        return f"json:{sources[self.source]} | {WINDOW if self.has_window else 'select n, color'} > {sinks[self.sink]}"

    def create_topics(self) -> None:
        for kind, topic in ((self.source, f"{self.name}-in"), (self.sink, self.name)):
            if kind == "kafka":
                SERVERS[kind].create_topic(topic, config=KEPT)

    def feed(self, bucket: str, records: list[str]) -> None:
        if self.source == "kafka":
            Topics(SERVERS["kafka"]).write(f"{self.name}-in", records)
        elif self.source == "s3":
            for part in (records[begin:begin + 25] for begin in range(0, len(records), 25)):
                SERVERS["s3"].client().put_object(Bucket=bucket, Key=f"{self.name}-in/{json.loads(part[0])['n']:04}.jsonl",
                                                  Body=text(part).encode())
        else:
            write("in", text(records))

    def results(self, case: str) -> list[str]:
        if self.sink == "postgres":
            exists = sql(f"select to_regclass('{case}.{self.name}') as name")[0]["name"]
            rows = sql(f"select * from {case}.{self.name}") if exists else []
        elif self.sink == "kafka":
            rows = [json.loads(value) for value in Topics(SERVERS["kafka"]).values(self.name)]
        else:
            contents = SERVERS["s3"].objects(bucket_of(case), f"{self.name}/").values()
            rows = [json.loads(line) for content in contents for line in content.splitlines()]
        if self.has_window:
            return [f"{datetime.timestamp(row['window_start']):.0f} {row['color']} {row['total']}" for row in rows]
        return [f"{row['n']} {row['color']}" for row in rows]

    def answer(self, live: bool = False) -> list[str]:
        if self.has_window:
            return [f"{start} {color} {total}" for start, color, total in window_sums()]
        return NUMBERED + ["1000 closing"] * (len(CLOSING) if live else 0)


def bucket_of(case: str) -> str:
    return f"released-{case.replace('_', '-')}"


class Case:
    """Has a schema and a bucket of its own. A subclass defines `leave`, which the released binary runs, and `resume`."""
    since = SIXTH

    def __init__(self, name: str, *jobs: Job) -> None:
        self.name, self.jobs, self.bucket = name, jobs, bucket_of(name)
        self.needs = {kind for job in jobs for kind in (job.source, job.sink)} - {"file", "hydfs"}

    def leave(self, c: Cluster) -> None:
        raise NotImplementedError

    def resume(self, c: Cluster) -> None:
        raise NotImplementedError

    def store(self, c: Cluster) -> Json:
        connect(c, self.bucket)
        sql(f"create schema {self.name}")
        if "s3" in self.needs:
            SERVERS["s3"].create_bucket(self.bucket)
        for job in self.jobs:
            job.create_topics()
        self.leave(c)
        if "postgres" in self.needs:
            subprocess.run([postgres_server.programs() / "pg_dump", "--no-owner", f"--schema={self.name}", "--file=schema.sql",
                            SERVERS["postgres"].conninfo()], check=True)
            check("rainstorm_progress" in read("schema.sql"), "the schema has no progress table")
        stored = SERVERS["s3"].objects(self.bucket) if "s3" in self.needs else {}
        results = {job.name: job.results(self.name) for job in self.jobs}
        check(all(0 < len(results[job.name]) < len(job.answer()) for job in self.jobs), f"not in mid-run: {results}")
        return {"results": results, "objects": {
            key: [content.decode(), SERVERS["s3"].client().head_object(Bucket=self.bucket, Key=key)["Metadata"]]
            for key, content in stored.items()}}

    def verify(self, c: Cluster, facts: Json) -> None:
        connect(c, self.bucket)
        if "postgres" in self.needs:
            subprocess.run([*SERVERS["postgres"].psql(), "--file=schema.sql"], check=True, stdout=subprocess.DEVNULL)
        if "s3" in self.needs:
            SERVERS["s3"].create_bucket(self.bucket)
        for key, (content, metadata) in facts["objects"].items():
            SERVERS["s3"].client().put_object(Bucket=self.bucket, Key=key, Body=content.encode(), Metadata=metadata)
        for job in self.jobs:
            check_lines(f"the restored output of {job.name}", text(job.results(self.name)), facts["results"][job.name])
        self.resume(c)


class State(Case):
    """A finite job of `run --state` that was killed after it had committed some results."""

    def command(self) -> list[str]:
        return ["run", "--state", "./state", self.jobs[0].text(self.name)]

    def leave(self, c: Cluster) -> None:
        job, slowly = self.jobs[0], [*self.command(), "--rate", "10/s"]
        job.feed(self.bucket, TIMED)
        if job.sink == "s3":  # The last object is in the bucket, but the state does not say so yet.
            c.run(*slowly, wanted=-9, failpoint="s3.uploaded:6")
        else:
            kill_when(c, slowly, lambda: len(job.results(self.name)) >= len(job.answer()) // 4)

    def resume(self, c: Cluster) -> None:
        end = c.objects(*self.command())[0]
        check(end["state"] == "finished" and 0 < end["this_run"]["tuples_in"] < end["tuples_in"] == len(TIMED),
              f"it did not resume in the middle: {end}")
        check_lines("the output", text(self.jobs[0].results(self.name)), self.jobs[0].answer())


class LiveJobs(Case):
    """One node that was killed with endless jobs. The second half of their input comes after the upgrade."""

    def await_results(self, count: Callable[[Job], int]) -> None:
        for job in self.jobs:
            eventually(f"the results of {job.name}", lambda: len(found := job.results(self.name)) >= count(job) or found)

    def leave(self, c: Cluster) -> None:
        with nodes(c, 1) as faults:
            for job in self.jobs:
                job.feed(self.bucket, TIMED[:50])
                faults.cluster.run("submit", "--detach", job.text(self.name, live=True))
            self.await_results(lambda job: 5 if job.has_window else 50)

    def resume(self, c: Cluster) -> None:
        with nodes(c, 1, shares_clock=True) as faults:
            for job in self.jobs:
                job.feed(self.bucket, [*TIMED[50:], *CLOSING])
            self.await_results(lambda job: len(job.answer(live=True)))
            for job in self.jobs:
                check_lines(f"the output of {job.name}", text(job.results(self.name)), job.answer(live=True))
            check_no_damage(faults)


class Rejected(Case):
    """A job that could not get past the one row that violates a CHECK constraint. A quarantine must now set that row aside.

    The job read slowly until it had committed some rows, and then all others at once, so the bad row lies among good ones.
    """
    BAD = 80  # Its number.

    def __init__(self, name: str, source: str, *options: str) -> None:
        super().__init__(name, Job("orders", source, "postgres"))
        self.options, self.job = options, self.jobs[0]  # The options are those of the first start.

    def prepare(self) -> None:
        sql(f"create table {self.name}.orders (n int, color text check (color <> 'forbidden'))")
        write("in", text(json.dumps({"n": n, "color": "forbidden" if n == self.BAD else color}, ensure_ascii=False)
                         for n, color, _ in ROWS))

    def has_begun(self) -> bool:
        return len(self.job.results(self.name)) >= 5

    def check_outcome(self, c: Cluster, job: str) -> None:
        check_lines("the table", text(self.job.results(self.name)), NUMBERED[:self.BAD - 1] + NUMBERED[self.BAD:])
        waiting = c.objects("dlq", "ls", job)
        check(len(waiting) == 1 and "forbidden" in waiting[0]["line"], f"the quarantine: {waiting}")


class RejectedState(Rejected):
    def leave(self, c: Cluster) -> None:
        self.prepare()
        command = ["run", "--state", "./state", *self.options, self.job.text(self.name)]
        kill_when(c, [*command, "--rate", "5/s"], self.has_begun)
        for _ in range(2):  # Starting it again does not help.
            done = c.run(*command, wanted=None, timeout=PATIENCE_S)
            check("RS1631" in done.stderr, f"exit {done.returncode}: {done.stderr}")

    def resume(self, c: Cluster) -> None:
        c.run("run", "--state", "./state", "--on-error", "quarantine", self.job.text(self.name), wanted=QUARANTINED)
        self.check_outcome(c, "./state")


class RejectedJob(Rejected):
    """The failed job keeps its state for ten years, which is the most that can be asked for."""

    def leave(self, c: Cluster) -> None:
        self.prepare()
        with nodes(c, 1) as faults:
            faults.cluster.run("fs", "put", "in", "in")
            faults.cluster.run("submit", "--detach", "--rate", "5/s", "--keep-state", "3650d", *self.options,
                               self.job.text(self.name))
            eventually("the first rows", self.has_begun)
            faults.cluster.run("update", "j1", "--rate", "100000/s", self.job.text(self.name))
            eventually("it fails", lambda: faults.job("j1")["state"] in ENDED or faults.job("j1"))
            check("violates check constraint" in faults.job("j1")["reason"], str(faults.job("j1")))

    def resume(self, c: Cluster) -> None:
        with nodes(c, 1) as faults:
            faults.cluster.run("resume", "j1", "--on-error", "quarantine")
            faults.cluster.run("wait", "j1", wanted=QUARANTINED)
            self.check_outcome(faults.cluster, "j1")
            check_no_damage(faults)


WITH_QUARANTINE = ("--on-error", "quarantine")
CASES = [
    State("postgres_state", Job("appended", "file", "postgres")),
    State("kafka_state", Job("copied", "kafka", "kafka")),
    State("kafka_postgres_state", Job("summed", "kafka", "postgres", has_window=True)),
    State("s3_state", Job("copied", "s3", "s3")),
    LiveJobs("connector_jobs", Job("live_sums", "kafka", "postgres", has_window=True), Job("live_rows", "s3", "postgres"),
             Job("live_topic", "kafka", "kafka"), Job("live_objects", "kafka", "s3")),
    RejectedState("rejected_state", "file"),
    RejectedState("rejected_state_with_quarantine", "file", *WITH_QUARANTINE),
    RejectedJob("rejected_job", "hydfs"),
    RejectedJob("rejected_job_with_quarantine", "hydfs", *WITH_QUARANTINE),
]
