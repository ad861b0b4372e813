"""Reads local text files. Spark's own reader would reorder them, skip some names, and trust any file at the same path."""
from __future__ import annotations

import hashlib
import os
import re
from concurrent.futures import ThreadPoolExecutor
from itertools import chain
from typing import Any, Iterator, NamedTuple

from driver import JobError, Run, as_bytes, as_text, shown, split_lines
from pyspark import AccumulatorParam, SparkFiles  # type: ignore
from pyspark.sql import DataFrame  # type: ignore
from pyspark.sql import functions as F  # type: ignore
from records import BOM, GZIP, NOT_TEXT, UTF16, ZSTD, first_bytes, whole_lines
from storage import json_reader, parse_json_lines, scan_files

SHARE_INPUT = "put the input in a directory that all machines mount at the same path, or use s3:// or hdfs://"


class TextFile(NamedTuple):
    name: str
    header: bytes = b""  # Everything before the first record.
    records: Any = None  # CsvRecords or JsonRecords, unless each line is a record.
    decode: Any = None


class ByteRange(NamedTuple):
    path: bytes
    start: int
    end: int
    file: TextFile = TextFile("")
    number: int = 0  # Of the file.
    is_last: bool = True


def read_files(run: Run, names: list[str], header: bytes = b"", records: Any = None, decode: Any = None,
               ship: bool = False) -> DataFrame:
    """Returns the column `line`, with partitions in the order of the input."""
    return read_text_files(run, [TextFile(name, header, records, decode) for name in names], ship=ship)


def read_json(run: Run, names: list[str], members: str, exact: bool = False, decode: Any = None, ordered: bool = True,
              ship: bool = False) -> DataFrame:
    """Returns some members of JSON Lines. Spark's own reader is faster, but only a local master is sure of its files."""
    paths = [os.path.realpath(name) for name in names]
    with ThreadPoolExecutor(1) as thread:  # Spark takes a while to make its first reader.
        are_plain = thread.submit(lambda: run.is_local and len(set(paths)) == len(paths) and all(map(is_plain_json, paths)))
        reader = json_reader(run, members)
    if are_plain.result():
        sizes = {path: os.path.getsize(path) for path in paths}
        run.checks.append(lambda: check_not_truncated(sizes))
        return scan_files(run, reader, ["file:" + path for path in paths], ordered)
    return parse_json_lines(run, read_files(run, names, decode=decode, ship=ship), members, exact)


def read_numbers(run: Run, count: int) -> DataFrame:
    """Returns the lines of range:N. The partitions are in the order of the numbers."""
    tasks = min(count // 100_000 + 1, 4 * run.context.defaultParallelism)
    run.readers[f"range {len(run.readers)}"] = lambda: (0, count)
    return run.spark.range(0, count, 1, tasks).select(F.col("id").cast("string").alias("line"))


def check_not_truncated(sizes: dict[str, int]) -> None:
    for path, size in sizes.items():
        if os.path.isfile(path) and os.path.getsize(path) < size:
            raise JobError("input", path + " was truncated while it was being read")


def is_plain_json(path: str) -> bool:
    """Spark's reader skips some names, takes others for compressed files, and ignores a second object on a line."""
    has_plain_name = re.fullmatch(r"[\w./ =+-]*/[^\W_][\w=+.-]*\.(\w*json\w*|log|txt)", path, re.ASCII)
    if not has_plain_name or file_start(as_bytes(path), 2) not in (b'{"', b"{ "):
        return False
    with open(path, "rb") as file:
        return not any(re.search(rb"\}[ \t,]*\{", block) for block in iter(lambda: file.read(1 << 18) + file.readline(), b""))


def file_start(path: bytes, size: int) -> bytes:
    try:
        with open(path, "rb") as file:
            return file.read(size)
    except FileNotFoundError:
        raise JobError("no input", shown(path) + " does not exist") from None


def read_text_files(run: Run, files: list[TextFile], numbered: bool = False, ship: bool = False) -> DataFrame:
    """With `numbered`, the column `file` holds the index of each line's file. With `ship`, the executors get copies."""
    paths = [os.path.realpath(as_bytes(file.name)) for file in files]
    run.inputs.update("file:" + as_text(path) for path in paths)
    is_packed = [re.match(b"|".join([GZIP, ZSTD, UTF16]), file_start(path, 4)) for path in paths]
    sizes = [os.path.getsize(path) for path in paths]
    step = bytes_per_task(run, sum(sizes))
    ranges = []
    for number, (file, path, size) in enumerate(zip(files, paths, sizes)):
        if is_packed[number] and not file.decode:
            raise JobError("not text", file.name + " is compressed or UTF-16, but this program reads only plain text")
        is_whole = is_packed[number] or file.records and not file.records.is_splittable
        starts = [] if is_whole else line_starts(path, len(file.header), size, step)
        if starts and file.records:
            starts = record_starts(run, ByteRange(path, len(file.header), size, file), starts, ship)
        ranges += [ByteRange(path, start, end, file, number, end == size)
                   for start, end in zip([0] + starts, starts + [size])]
    frame = lines_of_ranges(run, ranges, step, ship)
    return frame if numbered else frame.drop("file")


def bytes_per_task(run: Run, total: int) -> int:
    """Gives each core the same number of equal tasks, none of which exceeds spark.sql.files.maxPartitionBytes."""
    most, cores = run.spark._jsparkSession.sessionState().conf().filesMaxPartitionBytes(), run.context.defaultParallelism
    tasks = (total // (most * cores) + 1) * cores
    return min(max(total // tasks + 1, 4 << 20), most)


class CountsByRange(AccumulatorParam):
    """A range counts once, even if Spark reads it several times."""

    def zero(self, value: dict) -> dict:
        return {}

    def addInPlace(self, counts: dict, more: dict) -> dict:
        counts.update(more)
        return counts


def line_starts(path: bytes, start: int, size: int, step: int) -> list[int]:
    starts = [start]
    with open(path, "rb") as file:
        while file.seek(starts[-1] + step) < size and file.readline(1 << 24).endswith(b"\n") and file.tell() < size:
            starts.append(file.tell())
    return starts[1:]


def record_starts(run: Run, rows: ByteRange, starts: list[int], ship: bool) -> list[int]:
    """Returns the starts that lie outside quotes. If the lines before each are simple, that is only assumed."""
    def follows_simple_lines(start: int) -> bool:
        text = b"".join(read_range(rows.path, max(start - (1 << 18), rows.start - 1, 0), start))
        lines = text if start <= 1 << 18 and not rows.start else text.partition(b"\n")[2]
        return bool(lines) and records.is_simple(lines)

    def ends_in_quotes(part: tuple) -> list[bool]:
        states = [False, True]
        for line in split_lines(verified_bytes(*part)):
            states = [records.ends_in_quotes(line, inside) for inside in states]
        return states

    records = rows.file.records
    if not records.quote or not run.is_careful and all(map(follows_simple_lines, starts)):
        return starts
    parts = with_proofs(run, [rows._replace(start=start, end=end) for start, end in zip([rows.start] + starts, starts)], ship)
    kept, inside = [], False
    for start, states in zip(starts, run.context.parallelize(parts, len(parts)).map(ends_in_quotes).collect()):
        inside = states[inside]
        if not inside:
            kept.append(start)
    return kept


def lines_of_ranges(run: Run, ranges: list[ByteRange], step: int, ship: bool) -> DataFrame:
    """Python passes on whole blocks, which Spark splits. CSV also gets the column `_plain`; see is_plain_line()."""
    def read(part: ByteRange, proof: Any) -> Iterator[tuple]:
        lines = 0
        for block in record_blocks(part, verified_bytes(part, proof)):
            lines += len(block) - len(block.replace(b"\n", b""))  # This is several times as fast as count().
            if is_utf8(block):
                yield part.number, block[:-1], None, is_csv and bool(part.file.records) and part.file.records.is_plain(block)
            else:  # Spark's split() would replace some bytes.
                yield part.number, None, block[:-1].split(b"\n"), False
        counts.add({(part.number, part.start): (part.end - part.start, lines)})

    is_csv = any(hasattr(part.file.records, "is_plain") for part in ranges)  # Only CsvRecords has that method.
    counts = run.context.accumulator({}, CountsByRange())
    run.readers[str(len(run.readers))] = lambda: tuple(map(sum, zip((0, 0), *list(counts.value.values()))))
    tasks = min(len(ranges), -(-sum(part.end - part.start for part in ranges) // step))
    blocks = run.context.parallelize(with_proofs(run, ranges, ship), max(tasks, 1)).flatMap(lambda pair: read(*pair))
    frame = run.spark.createDataFrame(blocks, "file int, text binary, lines array<binary>, _plain boolean", verifySchema=False)
    lines = F.coalesce(F.split(F.col("text").cast("string"), "\n"), F.col("lines").cast("array<string>"))
    return frame.select(F.explode(lines).alias("line"), "file", *["_plain"] * is_csv)


def is_utf8(block: bytes) -> bool:
    try:
        return block.isascii() or bool(block.decode())
    except UnicodeDecodeError:
        return False


def record_blocks(part: ByteRange, blocks: Iterator[bytes]) -> Iterator[bytes]:
    file = part.file
    if part.start == 0:
        first, blocks = first_bytes(file.decode(blocks) if file.decode else blocks, len(file.header) + 512)
        if NOT_TEXT.match(first):
            raise JobError("not text", shown(part.path) + " cannot be read as text; decompress or convert it first")
        if not first.startswith(file.header):
            raise JobError("input", f"{shown(part.path)} does not start with the header {file.header!r}")
        blocks = chain([b"\n" if first == BOM else first.removeprefix(file.header or BOM)], blocks)
    return whole_lines(file.records.rewrite(blocks, part.is_last) if file.records else blocks)


class FileProof(NamedTuple):
    """What a process sees of a file, by which another can tell whether it has the same one."""

    machine: bytes
    device: int
    inode: int
    size: int
    changed_ns: int
    edges: bytes  # A checksum of both ends of the range.
    checksum: bytes = b""  # Of the whole range.
    is_remote: bool = False


def file_proof(part: ByteRange, file: Any) -> FileProof:
    boot, stat, size = b"/proc/sys/kernel/random/boot_id", os.fstat(file.fileno()), min(part.end - part.start, 4096)
    edges = hashlib.sha256(os.pread(file.fileno(), size, part.start) + os.pread(file.fileno(), size, part.end - size))
    machine = file_start(boot, 64) if os.path.exists(boot) else os.uname().nodename.encode()
    return FileProof(machine, stat.st_dev, stat.st_ino, stat.st_size, stat.st_ctime_ns, edges.digest())


def with_proofs(run: Run, ranges: list[ByteRange], ship: bool) -> list[tuple]:
    """The driver reads whole ranges only after a task has found that it has a copy, or that the file has changed."""
    def proven(part: ByteRange) -> tuple:
        with open(part.path, "rb") as file:
            checksum = range_checksum(file, part) if run.is_careful else b""
            return part, file_proof(part, file)._replace(checksum=checksum, is_remote=not run.is_local)

    if ship and not run.is_local:
        for path in {part.path for part in ranges}:
            run.context.addFile(as_text(path))
        return [(part, None) for part in ranges]
    with ThreadPoolExecutor(8) as threads:
        return list(threads.map(proven, ranges))


def is_same_file(mine: FileProof, drivers: FileProof) -> bool:
    """Nobody can set a file's time of change, but it proves nothing if it has only whole seconds."""
    is_unchanged = (mine.size, mine.changed_ns) == (drivers.size, drivers.changed_ns)
    if mine.machine == drivers.machine:
        return (mine.device, mine.inode) == (drivers.device, drivers.inode) and (is_unchanged or mine.size > drivers.size)
    return mine.inode == drivers.inode and is_unchanged and mine.changed_ns % 1_000_000_000 != 0


def verified_bytes(part: ByteRange, drivers: Any) -> Iterator[bytes]:
    """Yields nothing before it is certain that this executor has the same bytes as the driver."""
    if drivers is None:
        yield from read_range(as_bytes(SparkFiles.get(as_text(os.path.basename(part.path)))), part.start, part.end)
        return
    name, executor = shown(part.path), "the executor on " + os.uname().nodename
    details = {"next": SHARE_INPUT} if drivers.is_remote else {}
    if not os.path.isfile(part.path):
        raise JobError("no input", f"{name} is missing" + (f" for {executor}" if details else ""), details)
    with open(part.path, "rb") as file:
        mine = file_proof(part, file)
        is_same = mine.edges == drivers.edges
        if is_same and not is_same_file(mine, drivers):
            if not drivers.checksum:
                raise JobError("unsure", f"{name} may be a copy, so the job starts again and compares checksums")
            is_same = range_checksum(file, part) == drivers.checksum
        if not is_same:
            how = f"{executor} has another {name} than the driver, or the file" if details else name
            raise JobError("input", how + " was changed while the job ran", details)
        yield from file_range(file, part.start, part.end)


def range_checksum(file: Any, part: ByteRange) -> bytes:
    checksum = hashlib.sha256()
    for block in file_range(file, part.start, part.end):
        checksum.update(block)
    return checksum.digest()


def read_range(path: bytes, start: int, end: int) -> Iterator[bytes]:
    with open(path, "rb") as file:
        yield from file_range(file, start, end)


def file_range(file: Any, start: int, end: int) -> Iterator[bytes]:
    while start < end:
        block = os.pread(file.fileno(), min(end - start, 1 << 17), start)
        if not block:
            raise JobError("input", shown(file.name) + " was truncated while it was being read")
        start += len(block)
        yield block
