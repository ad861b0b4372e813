"""tail: as a query of Structured Streaming (docs/design/0037-spark.md)."""
from __future__ import annotations

import os
import pickle
import re
import sqlite3
import zlib
from typing import Any, Callable, Iterator

from driver import JobError, Run, as_bytes, fetch, split_lines, sync_folder, write_stdout
from pyspark import RDD  # type: ignore
from pyspark.sql.datasource import DataSource, SimpleDataSourceStreamReader  # type: ignore
from sources import GZIP, NOT_TEXT, SPLIT_BYTES, UTF16, ZSTD, read_splits


def follow(run: Run, logs: Callable, transform: Callable, checkpoint: str, identity: str, output: str = "") -> None:
    """Runs `transform` on each batch of new lines, until the query is stopped."""
    checkpoint, folder = os.path.abspath(checkpoint), os.getcwd()
    store = Store(run, checkpoint, f"{identity} in {folder!a}", output)

    class Logs(DataSource):
        def schema(self) -> str:
            return "path binary, start long, end long, mark long"

        def simpleStreamReader(self, schema: Any) -> LogReader:
            return LogReader(logs, folder)

    def process(frame: Any, batch: int) -> None:
        ranges = [(bytes(row[0]), *row[1:]) for row in frame.collect()]
        if batch > store.last_batch:
            lines = read_splits(run, [entry[:3] for entry in ranges], None, b"", split_lines)
            data = b"".join(fetch(run, transform(lines, store)))
            for path, _, end, mark in ranges:
                check_log(path, end, mark)
            store.commit(batch, data)

    run.spark.dataSource.register(Logs)
    query = run.spark.readStream.format("Logs").load().writeStream.foreachBatch(process)
    query = query.option("checkpointLocation", "file:" + checkpoint + "/offsets").trigger(processingTime="500 milliseconds")
    query.start().awaitTermination()


class LogReader(SimpleDataSourceStreamReader):
    """Yields the byte ranges by which logs have grown. Spark's file source reads each file only once."""

    def __init__(self, logs: Callable, folder: str) -> None:
        self.logs, self.folder = logs, folder

    def initialOffset(self) -> dict:
        return {}  # For each log's path in hex: how far it was read, and its mark there.

    def read(self, start: dict) -> tuple[Iterator, dict]:
        os.chdir(self.folder)
        known = [bytes.fromhex(key) for key in start]
        paths = [os.path.abspath(as_bytes(name)) for name in self.logs()]
        end, seen, room = dict(start), set(), 8 * SPLIT_BYTES
        for path in known + [path for path in paths if path.hex() not in start and not is_archive(path)]:
            if path.hex() not in start and any(re.match(re.escape(log) + rb"[-._](\d|old)", path) for log in known):
                raise rotated(path)
            at, mark = start.get(path.hex()) or (0, log_mark(path, 0))
            check_log(path, at, mark)
            file = os.stat(path).st_dev, os.stat(path).st_ino
            if file not in seen:
                seen.add(file)
                until = next_end(path, at) if room > 0 else at
                end[path.hex()] = [until, log_mark(path, until)]
                check_log(path, at, mark)  # The new mark is of the same file.
                room -= until - at
        return self.readBetweenOffsets(start, end), end

    def readBetweenOffsets(self, start: dict, end: dict) -> Iterator:
        return iter([(bytes.fromhex(key), start.get(key, [0])[0], *end[key]) for key in end if end[key] != start.get(key)])


def is_archive(path: bytes) -> bool:
    with open(path, "rb") as file:
        first = file.read(512)
    return bool(re.match(GZIP + b"|" + ZSTD, first) or NOT_TEXT.match(first))


def next_end(path: bytes, start: int) -> int:
    """Returns where the next split of whole lines ends."""
    with open(path, "rb") as file:
        file.seek(start)
        text = file.read(SPLIT_BYTES) + file.readline()
    if start == 0 and re.match(b"|".join([GZIP, ZSTD, UTF16, b"\0"]), text) or bytes(512) in text:
        raise JobError("not text", f"{os.fsdecode(path)} cannot be followed: it is not plain text, or has a run of NULs")
    return start + text.rfind(b"\n") + 1


def log_mark(path: bytes, end: int) -> int:
    """Returns a checksum of the first and the last 4 KiB before `end`; if there are none, one of the inode."""
    with open(path, "rb") as file:
        first = file.read(min(end, 4096)) or b"%d" % os.stat(path).st_ino
        file.seek(max(end - 4096, 0))
        return zlib.crc32(first + file.read(min(end, 4096)))


def check_log(path: bytes, end: int, mark: int) -> None:
    if not os.path.exists(path) or log_mark(path, end) != mark:
        raise rotated(path)


def rotated(path: bytes) -> JobError:
    return JobError("input", f"{os.fsdecode(path)} was rotated, truncated or removed; on Spark a log may only grow")


class Store:
    """Commits a batch's number, totals and output together, so that a batch which Spark repeats has no effect."""

    def __init__(self, run: Run, folder: str, identity: str, output: str) -> None:
        self.run, self.output = run, os.path.realpath(as_bytes(output)) if output else b""
        os.makedirs(folder, 0o700, exist_ok=True)
        self.db = sqlite3.connect(folder + "/store.db", check_same_thread=False)
        self.db.executescript("""
            PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = EXTRA; BEGIN EXCLUSIVE;
            CREATE TABLE IF NOT EXISTS last (identity, batch, position, data);
            CREATE TABLE IF NOT EXISTS totals (stage, key, value, PRIMARY KEY (stage, key)); COMMIT""")
        row = self.db.execute("SELECT * FROM last").fetchone()
        if not row:
            if os.path.exists(self.output):
                raise JobError("output exists", output + " already exists and was not written by this checkpoint")
            row = identity, -1, 0, b""
            self.db.execute("INSERT INTO last VALUES (?, ?, ?, ?)", row)
            self.db.commit()
            sync_folder(as_bytes(folder))
        owner, self.last_batch, self.position, data = row
        if owner != identity:
            raise JobError("job changed", folder + " is the checkpoint of another job, or of another working directory")
        if self.last_batch >= 0 and not os.path.exists(f"{folder}/offsets/offsets/{self.last_batch}"):
            raise JobError("data loss", folder + " has lost the offsets of its last batch")
        self.write(data)

    def update(self, index: int, totals: RDD, merge: Any = None) -> RDD:
        """Merges a batch's totals into those so far, and returns the results. Without `merge` it returns the new keys."""
        changed = []
        for key, value in totals.collect():
            row = self.db.execute("SELECT value FROM totals WHERE stage = ? AND key = ?", (index, key)).fetchone()
            if merge or not row:
                value = merge(pickle.loads(row[0]), value) if row else value
                self.db.execute("REPLACE INTO totals VALUES (?, ?, ?)", (index, key, pickle.dumps(value)))
                changed.append((key, value))
        return self.run.context.parallelize(changed, totals.getNumPartitions())

    def commit(self, batch: int, data: bytes) -> None:
        self.db.execute("UPDATE last SET batch = ?, position = ?, data = ?", (batch, self.position, data))
        self.db.commit()
        self.last_batch = batch
        self.write(data)

    def write(self, data: bytes) -> None:
        """Writes committed output. After a crash a file gets the same bytes at the same place again."""
        if not self.output:
            write_stdout(self.run, [data])
            self.db.execute("UPDATE last SET data = x''")
            return self.db.commit()
        with open(os.open(self.output, os.O_WRONLY | os.O_CREAT, 0o666), "wb") as file:
            if not self.position <= file.seek(0, os.SEEK_END) <= self.position + len(data):
                raise JobError("data loss", f"the output {os.fsdecode(self.output)} was modified by another process")
            file.seek(self.position)
            self.position += file.write(data)
            file.flush()
            os.fsync(file)
        sync_folder(self.output)
