"""The contestants of the Kafka benchmarks and their settings. Each runs a job from one topic to another until it is stopped."""
from __future__ import annotations

import contextlib
import os
import shutil
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from bench.method.engines import OPENS
from bench.method.job_times import RunningCluster
from bench.method.place import Place
from harness.checks import check
from harness.faults.job_faults import task_pids
from harness.paths import ROOT

PARTITIONS = 4
THREADS = 2
STAGES = {"filter": "grep checkout", "count": "window 1m on ts delay=0s | by page | count"}
JVM_OPTIONS = ["-Xms3g", "-Xmx3g", "-XX:+UseParallelGC", "-XX:+UseTransparentHugePages"]
Settings = dict[str, Any]


@dataclass(frozen=True)
class Job:
    kind: str  # A key of STAGES.
    address: str
    input: str
    output: str
    for_latency: bool = False  # The peers are tuned for throughput unless this is set.

    def text(self) -> str:
        prefix = "json:" if self.kind == "count" else ""
        return (f"{prefix}kafka://{self.address}/{self.input} | {STAGES[self.kind]} "
                f"> {prefix}kafka://{self.address}/{self.output}")

    def consumer_settings(self) -> Settings:
        return {"isolation.level": "read_committed", "max.poll.records": 10_000, "max.partition.fetch.bytes": 4 << 20,
                "receive.buffer.bytes": -1}

    def producer_settings(self) -> Settings:
        return {"batch.size": 256 << 10, "linger.ms": 0 if self.for_latency else 50, "send.buffer.bytes": -1,
                "transaction.timeout.ms": 60_000}


class Engine:
    name: str

    def running(self, job: Job) -> contextlib.AbstractContextManager[None]:
        raise NotImplementedError

    def pids(self) -> list[int]:
        """Returns the processes that work on the running job. Raises Failed if the engine has ended."""
        raise NotImplementedError


class Command(Engine):
    """An engine that is one process for each job."""

    def __init__(self, place: Place) -> None:
        self.place = place

    def argv(self, job: Job) -> list[str]:
        raise NotImplementedError

    @contextlib.contextmanager
    def running(self, job: Job) -> Iterator[None]:
        with subprocess.Popen(self.argv(job), cwd=self.place.folder, stdin=subprocess.DEVNULL) as self.process:
            try:
                yield
            finally:
                self.process.kill()
        shutil.rmtree(self.place.path("scratch", job.output), ignore_errors=True)

    def pids(self) -> list[int]:
        check(self.process.poll() is None, f"{self.name} has ended with status {self.process.returncode}")
        return [self.process.pid]


class OneProcess(Command):
    name = "RainStorm, `run --state`"

    def argv(self, job: Job) -> list[str]:
        return [self.place.binary, "run", "-q", "--state", f"scratch/{job.output}", job.text()]


class BareLoop(Command):
    """For the count, it reads all messages and copies only those that open and close the input."""
    name = "bare librdkafka loop"

    def argv(self, job: Job) -> list[str]:
        word = "checkout" if job.kind == "filter" else "marker"
        return ["bin/kafka", "copy", job.address, job.input, str(PARTITIONS), job.output, word, "1" if job.for_latency else "10"]


class OnCluster(Engine):
    name = "RainStorm, 3 nodes"

    def __init__(self, cluster: RunningCluster) -> None:
        self.cluster = cluster

    @contextlib.contextmanager
    def running(self, job: Job) -> Iterator[None]:
        name = self.cluster.submit(job.text())
        try:
            yield
        finally:
            self.cluster.run("stop", name)

    def pids(self) -> list[int]:
        nodes = [self.cluster.pid(name) for name in self.cluster.names]
        return nodes + [pid for node in nodes for pid in task_pids(node)]


class Jvm(Engine):
    """A peer whose JVM lasts until close(). peers/kafka has its program."""
    title: str
    main_class: str
    library: str  # The jar whose name has the version.

    def __init__(self, place: Place) -> None:
        built = install_peers(place)
        self.name = f"{self.title} {next(built.glob(f'lib/{self.library}-*.jar')).stem.removeprefix(f'{self.library}-')}"
        self.directory, self.errors = Path(place.path("scratch", self.main_class)), place.path(f"{self.main_class}.errors")
        self.directory.mkdir(exist_ok=True)
        with open(self.errors, "wb") as errors:
            self.process = subprocess.Popen(
                ["java", *OPENS, *JVM_OPTIONS, f"-Djava.io.tmpdir={self.directory}", "-cp",
                 f"{built}/target/kafka-peers.jar:{built}/lib/*", f"rainstorm.{self.main_class}"],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True)

    def close(self) -> None:
        self.process.kill()
        self.process.communicate()
        shutil.rmtree(self.directory)

    def properties(self, job: Job) -> Settings:
        raise NotImplementedError

    def request(self, line: str) -> None:
        assert self.process.stdin and self.process.stdout
        print(line, file=self.process.stdin, flush=True)
        check(self.process.stdout.readline(), f"{self.name} has ended; see {self.errors}")

    @contextlib.contextmanager
    def running(self, job: Job) -> Iterator[None]:
        path = self.directory / "job.properties"
        path.write_text("".join(f"{name}={value}\n" for name, value in self.properties(job).items()))
        self.request(str(path))
        try:
            yield
        finally:
            self.request("stop")

    def pids(self) -> list[int]:
        check(self.process.poll() is None, f"{self.name} has ended; see {self.errors}")
        return [self.process.pid]


def prefixed(prefix: str, settings: Settings) -> Settings:
    return {prefix + name: value for name, value in settings.items()}


class KafkaStreams(Jvm):
    title, main_class, library = "Kafka Streams", "StreamsJobs", "kafka-streams"

    def properties(self, job: Job) -> Settings:
        return {
            "job": job.kind, "input": job.input, "output": job.output,
            "application.id": job.output, "bootstrap.servers": job.address, "state.dir": self.directory,
            "processing.guarantee": "exactly_once_v2",
            "commit.interval.ms": 10 if job.for_latency else 500,
            "poll.ms": 5 if job.for_latency else 100,  # An idle thread commits only between two polls.
            "num.stream.threads": 1 if job.for_latency else THREADS,
            "statestore.cache.max.bytes": 256 << 20,  # Only the last count of a key in each commit reaches the changelog.
            "buffered.records.per.partition": 100_000,  # With fewer than one poll returns, fetching pauses after each poll.
            **prefixed("main.consumer.", job.consumer_settings()), **prefixed("producer.", job.producer_settings())}


class Flink(Jvm):
    title, main_class, library = "Flink", "FlinkJobs", "flink-clients"

    def script(self, job: Job) -> str:
        def table(name: str, columns: str, options: Settings) -> str:
            options = {"connector": "kafka", "properties.bootstrap.servers": job.address,
                       "format": "raw" if job.kind == "filter" else "json", **options}
            return f"CREATE TABLE {name} ({columns}) WITH (" + ", ".join(f"'{k}' = '{v}'" for k, v in options.items()) + ")"
        source = {"topic": job.input, "scan.startup.mode": "earliest-offset", "properties.group.id": job.output,
                  **prefixed("properties.", job.consumer_settings())}
        # Pooling reuses transactional ids, and so saves a new producer for each checkpoint.
        sink = {"topic": job.output, "sink.delivery-guarantee": "exactly-once", "sink.transactional-id-prefix": job.output,
                "sink.transaction-naming-strategy": "POOLING", **prefixed("properties.", job.producer_settings())}
        if job.kind == "filter":
            return ";".join([table("clicks", "line STRING", source), table("results", "line STRING", sink),
                             "INSERT INTO results SELECT line FROM clicks WHERE line LIKE '%checkout%'"])
        return ";".join([
            table("clicks", "ts BIGINT, page STRING, t AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR t AS t", source),
            table("results", "window_start TIMESTAMP(3), window_end TIMESTAMP(3), page STRING, `count` BIGINT", sink),
            "INSERT INTO results SELECT window_start, window_end, page, COUNT(*) "
            "FROM TUMBLE(TABLE clicks, DESCRIPTOR(t), INTERVAL '1' MINUTE) GROUP BY window_start, window_end, page"])

    def properties(self, job: Job) -> Settings:
        return {
            "script": self.script(job),
            "parallelism.default": 1 if job.for_latency else THREADS,
            "execution.checkpointing.mode": "EXACTLY_ONCE",
            "execution.checkpointing.interval": "10ms" if job.for_latency else "500ms",
            "execution.checkpointing.dir": (self.directory / "checkpoints").as_uri(),
            "state.backend.type": "hashmap",  # The state is small, and the heap is faster than RocksDB.
            "table.optimizer.agg-phase-strategy": "TWO_PHASE",  # Counts before the shuffle.
            "pipeline.object-reuse": "true",
            "pipeline.auto-watermark-interval": "50ms",
            "execution.buffer-timeout.interval": "20ms",
            "source.reader.element.queue.capacity": 8,
            "taskmanager.memory.managed.size": "256m",
            "restart-strategy.type": "none",
            "table.local-time-zone": "UTC",
            "rest.bind-address": "127.0.0.1", "jobmanager.bind-host": "127.0.0.1", "taskmanager.bind-host": "127.0.0.1"}


def is_stale(product: Path, sources: list[Path]) -> bool:
    return not product.exists() or any(each.stat().st_mtime > product.stat().st_mtime for each in sources)


def install_peers(place: Place) -> Path:
    project, built = Path(ROOT, "bench", "peers", "kafka"), Path(place.path("peers", "kafka"))
    jar = built / "target" / "kafka-peers.jar"
    if is_stale(jar, list(project.rglob("*.*"))):
        subprocess.run(["mvn", "-q", "-B", "-f", project / "pom.xml", "package", f"-Dout={built}"], check=True)
        jar.touch()
    return built


def build_bare_loop(place: Place) -> None:
    """Links bounds/kafka.cc with the same librdkafka as RainStorm."""
    source, program, libraries = Path(ROOT, "bench/bounds/kafka.cc"), Path(place.path("bin/kafka")), Path(ROOT, "build/libraries")
    if is_stale(program, [source]):
        subprocess.run([os.environ.get("CXX", "g++"), "-std=c++23", "-O2", "-pthread", f"-I{libraries}/include", source,
                        libraries / "lib/librdkafka.a", "-lssl", "-lcrypto", "-lzstd", "-lz", "-o", program], check=True)
