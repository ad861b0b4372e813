"""tail: as a source of Structured Streaming. Spark's file source would read each file only once."""
from __future__ import annotations

import os
import re
import uuid
import zlib
from contextlib import suppress
from typing import Any, BinaryIO, Callable, Iterator

from driver import JobError, Run, as_bytes
from pyspark.sql import DataFrame  # type: ignore
from pyspark.sql import functions as F  # type: ignore
from pyspark.sql.datasource import DataSource, DataSourceStreamReader, InputPartition  # type: ignore
from records import BOM, GZIP, NOT_TEXT, UTF16, ZSTD
from streaming import count_stream

SPLIT_BYTES = 16 << 20


def read_logs(run: Run, checkpoint: Any, names: Callable) -> DataFrame:
    """Returns the lines that the files names() have, and all that are appended later."""
    reader, source = LogReader(names, checkpoint.replay), "logs_" + uuid.uuid4().hex

    class Logs(DataSource):
        @classmethod
        def name(cls) -> str:
            return source

        def schema(self) -> str:
            return "line BINARY"

        def streamReader(self, schema: Any) -> LogReader:
            return reader

    run.spark.dataSource.register(Logs)
    return count_stream(run.spark.readStream.format(source).load().select(F.col("line").cast("string")))


class LogReader(DataSourceStreamReader):
    """An offset maps the path of each log, in hex, to the end of its last whole line and to its log_mark() there."""

    def __init__(self, names: Callable, first_end: dict | None) -> None:
        self.names, self.folder = names, os.getcwd()
        self.planned: tuple = (None, None, [])  # The last two offsets, and the ranges between them.
        self.first_end = first_end and {os.path.realpath(bytes.fromhex(key)).hex(): at for key, at in first_end.items()}

    def initialOffset(self) -> dict:
        return {}

    def latestOffset(self, start: dict | None = None, limit: Any = None) -> dict:
        """Spark logs the result and insists on it after a restart, so it is checked first. Spark 4.2 added `start`."""
        if self.first_end is not None:
            return self.first_end
        os.chdir(self.folder)
        logs: dict = {}  # A file with several names is read once.
        for path in (os.path.realpath(as_bytes(name)) for name in self.names()):
            with suppress(FileNotFoundError), open(path, "rb") as file:
                first, stat, end = file.read(512), os.fstat(file.fileno()), last_line_end(file)
                if not re.match(GZIP + b"|" + ZSTD, first) and not NOT_TEXT.match(first):
                    logs.setdefault((stat.st_dev, stat.st_ino), (path.hex(), [end, log_mark(file, end)]))
        start, latest = self.planned[1] if start is None else start, dict(logs.values())
        if start is not None:
            self.partitions(start, latest)
        return latest

    def partitions(self, start: dict, end: dict) -> list[InputPartition]:
        if self.planned[:2] != (start, end):
            self.first_end, self.planned = None, (start, end, new_ranges(start, end))
        return [InputPartition(each) for each in self.planned[2] or [None]]

    def read(self, partition: InputPartition) -> Iterator:
        """Runs on an executor, and checks that it reads the same bytes as the driver."""
        import pyarrow.compute  # type: ignore
        if partition.value is None:
            return
        (path, start, end, checksum), data = partition.value, b""
        with suppress(FileNotFoundError), open(path, "rb") as file:
            file.seek(start)
            data = file.read(end - start)
        if len(data) != end - start or zlib.crc32(data) != checksum:
            raise JobError("input", f"an executor does not see the driver's {os.fsdecode(path)}: either it was rotated or "
                                    "truncated, or the executor has no such file or another one at this path")
        text = pyarrow.array([data[:-1].removeprefix(b"" if start else BOM)], pyarrow.binary())
        yield pyarrow.record_batch([pyarrow.compute.split_pattern(text, b"\n").flatten()], ["line"])


def new_ranges(start: dict, end: dict) -> list[tuple]:
    ranges = []
    for key in start | end:
        path, known = bytes.fromhex(key), [] if key in start else map(bytes.fromhex, start)
        is_renamed = any(re.match(re.escape(log) + rb"[-._](\d|old)", path) for log in known)
        if is_renamed or key not in end or not os.path.exists(path):
            raise rotated_log(path)
        if start.get(key) != end[key]:
            ranges += split_log(path, start.get(key), end[key])
    return ranges


def split_log(path: bytes, start: list | None, end: list) -> list[tuple]:
    """Divides the new lines of a log into ranges, each with its checksum."""
    ranges: list[tuple] = []
    with open(path, "rb") as file:
        at = file.seek(start[0] if start else 0)
        while at < end[0]:
            data = (file.read(min(SPLIT_BYTES, end[0] - at - 1)) + file.readline())[:end[0] - at]
            if not data:
                raise rotated_log(path)
            if at == 0 and re.match(UTF16 + b"|\0", data) or bytes(512) in data:
                raise JobError("not text", f"{os.fsdecode(path)} cannot be followed: it is not plain text, or has a run of NULs")
            ranges.append((path, at, at + len(data), zlib.crc32(data)))
            at += len(data)
        if at != end[0] or any(log_mark(file, place) != mark for place, mark in filter(None, [start, end])):
            raise rotated_log(path)
    return ranges


def last_line_end(file: BinaryIO) -> int:
    for end in range(os.fstat(file.fileno()).st_size, 0, -8192):
        start = max(end - 8192, 0)
        found = os.pread(file.fileno(), end - start, start).rfind(b"\n")
        if found >= 0:
            return start + found + 1
    return 0


def log_mark(file: BinaryIO, end: int) -> int:
    """Returns a checksum of the first and the last 4 KiB before `end`; if there are none, one of the inode."""
    size = min(end, 4096)
    first = os.pread(file.fileno(), size, 0) or b"%d" % os.fstat(file.fileno()).st_ino
    return zlib.crc32(first + os.pread(file.fileno(), size, end - size))


def rotated_log(path: bytes) -> JobError:
    return JobError("input", f"{os.fsdecode(path)} was rotated, truncated or removed; on Spark a log may only grow")
