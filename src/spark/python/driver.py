"""The session, errors and output of a generated program. spark/library.h says how these files are put together."""
from __future__ import annotations

import json
import os
import shutil
import sys
import uuid
from contextlib import suppress
from typing import Any, Callable, Iterable, Iterator

from pyspark import RDD, SparkConf, SparkContext, StorageLevel  # type: ignore
from pyspark.sql import SparkSession  # type: ignore


class Run:
    """The Spark session of the job, and its counters."""

    def __init__(self) -> None:
        SparkContext._ensure_initialized()  # Only now does SparkConf show what spark-submit was told.
        conf = SparkConf().setIfMissing("spark.ui.showConsoleProgress", "false")
        if conf.get("spark.master", "local").startswith("local"):
            conf.setIfMissing("spark.driver.bindAddress", "127.0.0.1").setIfMissing("spark.driver.host", "127.0.0.1")
            conf.setIfMissing("spark.ui.enabled", "false").setIfMissing("spark.log.level", "WARN")
        self.spark = SparkSession.builder.config(conf=conf).getOrCreate()
        self.context = self.spark.sparkContext
        self.bytes_in, self.lines_in, self.missing = (self.context.accumulator(0) for _ in range(3))
        self.lines_out = 0
        self.stdout: Any = sys.stdout.buffer
        self.id = uuid.uuid4().hex


def submit(work: Callable) -> None:
    run = Run()
    work(run)
    summary = f"{run.lines_in} lines in, {run.lines_out} out, {run.missing} without a number"
    run.context._jvm.System.err.println(summary)  # spark-submit would mix Python's stderr into the output.
    run.spark.stop()


class JobError(Exception):
    """Its arguments are the kind of error, the message, and optionally a dict of details."""

    def __str__(self) -> str:
        return json.dumps(self.args)


def stage(name: str, function: Callable) -> Callable:
    """Adds the stage and the line to the errors of a function."""
    def named(line: bytes) -> Any:
        try:
            return function(line)
        except JobError as error:
            raise JobError(*error.args[:2], {"stage": name, "tuple": shown(line)}) from None
    return named


def on_line(function: Callable) -> Callable:
    return lambda pair: function(pair[1])


def shown(text: bytes) -> str:
    return text[:200].decode(errors="backslashreplace")


def as_bytes(text: str) -> bytes:
    return text.encode(errors="surrogateescape")


def as_text(data: bytes) -> str:
    return data.decode(errors="surrogateescape")


def join_lines(lines: Iterable[bytes]) -> Iterator[bytes]:
    """Makes blocks of about 64 KiB."""
    held, size = [], 0
    for line in lines:
        held.append(line)
        size += len(line) + 1
        if size >= 1 << 16:
            yield b"\n".join(held) + b"\n"
            held, size = [], 0
    if held:
        yield b"\n".join(held) + b"\n"


def split_lines(blocks: Iterable[bytes]) -> Iterator[bytes]:
    """Only LF ends a line, and the last line needs none."""
    held: list[bytes] = []
    for block in blocks:
        *lines, rest = block.split(b"\n")
        if lines:
            lines[0] = b"".join(held) + lines[0]
            held = []
            yield from lines
        held.append(rest)
    if any(held):
        yield b"".join(held)


def fetch(run: Run, lines: RDD, most_blocks: int = 1024) -> Iterator[bytes]:
    """Computes all partitions in parallel, then brings them to the driver in order, in pieces that fit its memory."""
    stored = blocks = lines.mapPartitions(join_lines).persist(StorageLevel.DISK_ONLY)
    sizes = blocks.mapPartitions(lambda part: [sum(1 for _ in part)]).collect()
    if max(sizes) > most_blocks:
        numbered = blocks.zipWithIndex().map(lambda pair: pair[::-1])
        pieces = sum(sizes) // most_blocks + 1
        blocks = numbered.repartitionAndSortWithinPartitions(pieces, lambda index: index // most_blocks).values()
    for block in blocks.toLocalIterator() if sum(sizes) > most_blocks else blocks.collect():
        run.lines_out += block.count(b"\n")
        yield block
    stored.unpersist()


def write_stdout(run: Run, blocks: Iterable[bytes]) -> None:
    run.stdout.writelines(blocks)
    run.stdout.flush()


def write_file(run: Run, blocks: Iterable[bytes], name: str) -> None:
    """The file appears whole or not at all. A device or a pipe is written directly."""
    path = os.path.realpath(as_bytes(name))
    if os.path.exists(path) and not os.path.isfile(path):
        with open(path, "wb") as file:
            return file.writelines(blocks)
    temporary = os.path.join(os.path.dirname(path), b".part-" + run.id.encode())
    try:
        with open(temporary, "xb") as file:
            with suppress(FileNotFoundError, PermissionError):
                shutil.copymode(path, temporary)
                os.chown(temporary, os.stat(path).st_uid, os.stat(path).st_gid)
            file.writelines(blocks)
            file.flush()
            os.fsync(file)
        os.replace(temporary, path)
        sync_folder(path)
    finally:
        with suppress(FileNotFoundError):
            os.remove(temporary)


def sync_folder(path: bytes) -> None:
    folder = os.open(os.path.dirname(path), os.O_RDONLY)
    os.fsync(folder)
    os.close(folder)
