"""Output that passes through the driver: standard output, or one file."""
from __future__ import annotations

import glob
import os
import shutil
import tempfile
import zlib
from contextlib import suppress
from itertools import islice, zip_longest
from typing import Iterable, Iterator

from driver import JobError, Run, as_bytes, as_text
from pyspark import RDD, SparkFiles, StorageLevel  # type: ignore
from pyspark.sql import DataFrame  # type: ignore
from pyspark.sql import functions as F  # type: ignore


def fetch(run: Run, frame: DataFrame) -> Iterator[bytes]:
    """Computes all partitions in parallel, then yields the column `line` in their order, as blocks of whole lines."""
    for block in fetch_from_disk(frame) if run.is_local else fetch_from_executors(run, frame):
        run.check_inputs()
        run.lines_out += block.count(b"\n")
        yield block
    run.check_inputs()


def fetch_from_disk(frame: DataFrame) -> Iterator[bytes]:
    with tempfile.TemporaryDirectory(dir=SparkFiles.getRootDirectory()) as folder:
        frame.select("line").write.text(f"file:{folder}/parts", compression="none", lineSep="\n")
        parts = glob.glob(glob.escape(folder) + "/parts/part-*")
        for path in sorted(parts, key=lambda path: (len(path), path)):
            with open(path, "rb") as file:
                yield from iter(lambda: file.read(1 << 16) + file.readline(), b"")


def fetch_from_executors(run: Run, frame: DataFrame, most_bytes: int = 32 << 20) -> Iterator[bytes]:
    """The driver holds about `most_bytes` at a time."""
    def joined(part: Iterator[bytes]) -> Iterator[bytes]:
        count = 1
        while lines := list(islice(part, count)):
            block = b"\n".join(lines) + b"\n"
            count = min(2 * count, (count << 16) // len(block) + 1)
            yield block

    jvm = run.context._jvm
    column = frame.select(F.coalesce("line", F.lit("")).cast("binary"))._jdf
    values = getattr(column, "as")(jvm.Encoders.BINARY()).javaRDD()  # DataFrame.rdd would build a Row for each line.
    stored = RDD(jvm.SerDeUtil.javaToPython(values), run.context).mapPartitions(joined).persist(StorageLevel.DISK_ONLY)
    try:
        marks = stored.map(lambda block: (len(block), zlib.crc32(block))).collect()
        total = sum(size for size, _ in marks)
        if total <= most_bytes:
            yield from stored.collect()
            return
        step = max(len(marks) * most_bytes // total, 1)
        numbered = stored.zipWithIndex().map(lambda pair: pair[::-1])
        pieces = numbered.repartitionAndSortWithinPartitions(len(marks) // step + 1, lambda index: index // step)
        for mark, block in zip_longest(marks, pieces.values().toLocalIterator()):
            if block is None or mark != (len(block), zlib.crc32(block)):
                raise JobError("spark", "an executor was lost while the output was fetched, and its lines came back in "
                                        "another order; run the job again, or write to a directory")
            yield block
    finally:
        stored.unpersist()


def csv_file(header: bytes, blocks: Iterable[bytes]) -> Iterator[bytes]:
    """Puts the header first, and gives cells their line breaks back."""
    for block in blocks:
        yield header + block.replace(b"\v", b"\n")
        header = b""
    yield header


def write_stdout(run: Run, blocks: Iterable[bytes]) -> None:
    run.stdout.writelines(blocks)
    run.stdout.flush()


def write_file(run: Run, blocks: Iterable[bytes], name: str) -> None:
    """The file appears whole or not at all. A device or a pipe is written directly."""
    path = os.path.realpath(as_bytes(name))
    if os.path.exists(path) and not os.path.isfile(path):
        with open(path, "wb") as file:
            return file.writelines(blocks)
    temporary = as_bytes(run.temporary(os.path.join(os.path.dirname(as_text(path)), ".part-" + run.id)))
    try:
        with open(temporary, "xb") as file:
            copy_permissions(path, temporary)
            file.writelines(blocks)
            file.flush()
            os.fsync(file)
        os.replace(temporary, path)
        sync_folder(path)
    finally:
        with suppress(FileNotFoundError):
            os.remove(temporary)


def copy_permissions(source: bytes, target: bytes) -> None:
    with suppress(FileNotFoundError, PermissionError):
        shutil.copymode(source, target)
        os.chown(target, os.stat(source).st_uid, os.stat(source).st_gid)


def sync_folder(path: bytes) -> None:
    folder = os.open(os.path.dirname(path), os.O_RDONLY)
    os.fsync(folder)
    os.close(folder)
