"""Runs a job that never ends as a query of Structured Streaming."""
from __future__ import annotations

import os
import uuid
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable

from checkpoints import remember, rename_url
from driver import JobError, Run, as_bytes
from folders import publish_file, require_shared
from output import sync_folder
from pyspark.sql import DataFrame  # type: ignore
from pyspark.sql import functions as F  # type: ignore
from pyspark.sql.streaming import StreamingQueryListener  # type: ignore
from storage import hadoop_path


def follow(run: Run, rows: DataFrame, write: Callable, checkpoint: Any, mode: str = "append", has_state: bool = False,
           seconds: float = 0.5) -> None:
    """Calls write(rows, batch) for each batch that the checkpoint has not committed, until the query is stopped."""
    def check_executors() -> None:
        """An executor that does not share the checkpoint would keep the state on its own disk."""
        executors = run.context._jsc.sc().getExecutorMemoryStatus().keys().mkString(" ").split()
        if checkpoint.url.startswith("file:") and not checked.issuperset(executors):
            require_shared(run, checkpoint.url[5:], "the checkpoint; move it, and name its place with --state", "checkpoint")
            checked.update(executors)

    def process(rows: DataFrame, batch: int) -> None:
        if batch > checkpoint.facts["batch"] + 1:
            raise JobError("data loss", checkpoint.url + " has lost the record of its output")
        if has_state:  # Each batch has to update the state completely, and only once.
            try:
                rows.persist().count()
            finally:  # A new executor may be the cause of a failure, or may have stored its state in the wrong place.
                check_executors()
        if batch > checkpoint.facts["batch"]:
            write(rows, batch)
        rows.unpersist()

    checked: set[str] = set()
    if has_state:
        check_executors()
        use_state_store(run)
    counters = QueryCounters(run)
    run.spark.streams.addListener(counters)
    query = rows.writeStream.outputMode(mode).foreachBatch(process).option("checkpointLocation", checkpoint.url + "/query")
    query.trigger(processingTime=f"{round(seconds * 1000)} milliseconds").start().awaitTermination()
    run.await_metrics()
    run.spark.streams.removeListener(counters)


def use_state_store(run: Run) -> None:
    """Spark's defaults keep the state in memory. The first batch fixes these settings for good."""
    store = "spark.sql.streaming.stateStore."
    defaults = {store + "providerClass": "org.apache.spark.sql.execution.streaming.state.RocksDBStateStoreProvider",
                store + "rocksdb.changelogCheckpointing.enabled": "true"}
    for name, value in defaults.items():
        if run.spark.conf.get(name, None) is None:
            run.spark.conf.set(name, value)


def allow_aggregates_of_updates(run: Run) -> None:
    """Spark refuses them because a new total does not retract the old one. In this job, each is meant to be a row.

    This turns off all of Spark's checks for unsupported streaming operations, so be careful when you add stages."""
    run.spark.conf.set("spark.sql.streaming.unsupportedOperationCheck", "false")


def count_stream(rows: DataFrame) -> DataFrame:
    """Reports the size of each batch to QueryCounters."""
    return rows.observe(f"input {uuid.uuid4()}", F.count("*"), F.sum(F.octet_length("line") + 1))


class QueryCounters(StreamingQueryListener):
    """Adds what each batch has read, and what it has dropped as late, to the counters of the job."""

    def __init__(self, run: Run) -> None:
        self.run = run

    def onQueryProgress(self, event: Any) -> None:
        self.run.late += sum(operator.numRowsDroppedByWatermark for operator in event.progress.stateOperators)
        for name, counts in event.progress.observedMetrics.items():
            if name.startswith("input "):
                self.run.lines_in.add(counts[0])
                self.run.bytes_in.add(counts[1] or 0)

    def onQueryStarted(self, event: Any) -> None:
        pass

    def onQueryTerminated(self, event: Any) -> None:
        pass


class BatchFolder:
    """Adds the files of each batch to a directory exactly once.

    The executors write into a hidden directory. The checkpoint commits the batch together with the list of its files,
    and only then are they moved into place. A restart completes these moves.
    """

    def __init__(self, run: Run, root: str, checkpoint: Any) -> None:
        self.run, self.root, self.checkpoint, self.is_on_disk = run, root, checkpoint, root.startswith("file:")
        if self.is_on_disk:
            require_shared(run, root[5:], "the output")
            if "writer" not in checkpoint.facts and any(name[0] != "." for name in os.listdir(root[5:])):
                raise JobError("output exists", root[5:] + " has files that were not written by this checkpoint")
        self.writer = remember(checkpoint, "writer", uuid.uuid4().hex[:12])
        self.drafts = f"{root}/.parts-{self.writer}"
        self.publish()

    def add(self, rows: DataFrame, batch: int, parts: Callable) -> None:
        prefix, moves = f"part-{self.writer}-{batch:08d}-", []
        for draft, name in parts(rows, f"{self.drafts}/{uuid.uuid4().hex}"):
            folder, slash, base = name.rpartition("/")
            moves.append([draft, f"{self.root}/{folder}{slash}{prefix}{base.removeprefix('part-')}"])
            if self.is_on_disk:
                with open(as_bytes(draft[5:]), "rb") as file:
                    os.fsync(file)
                sync_folder(as_bytes(draft[5:]))
        self.checkpoint.facts["moves"] = moves
        self.checkpoint.commit(batch)
        if not all(self.publish()):
            raise JobError("data loss", f"another process has moved or removed files in {self.drafts}")

    def publish(self) -> list[bool]:
        with ThreadPoolExecutor(16) as threads:
            moved = list(threads.map(lambda pair: self.move(*pair), self.checkpoint.facts.pop("moves", [])))
        system, drafts = hadoop_path(self.run, self.drafts)
        system.delete(drafts, True)
        return moved

    def move(self, draft: str, final: str) -> bool:
        """Returns false if it was moved before. S3 renames by copying, so a crash can leave both names."""
        system, path = hadoop_path(self.run, draft)
        if not system.exists(path) or system.exists(hadoop_path(self.run, final)[1]):
            return False
        if self.is_on_disk:
            publish_file(draft[5:], final[5:])
            sync_folder(as_bytes(final[5:]))
        else:
            rename_url(self.run, draft, final)
        return True
