"""Finds and reads input files."""
from __future__ import annotations

import codecs
import fnmatch
import os
import re
import sys
from itertools import chain
from typing import Any, Callable, Iterator

from driver import JobError, Run, as_bytes, as_text, shown, split_lines
from programs import run_program
from pyspark import RDD  # type: ignore

BOM = b"\xef\xbb\xbf"
GZIP = rb"\x1f\x8b\x08"
ZSTD = rb"\x28\xb5\x2f\xfd|[\x50-\x5f]\x2a\x4d\x18"
UTF16 = rb"\xff\xfe|\xfe\xff"
# Archives, other compressions, databases, UTF-32, and UTF-16 without its mark.
NOT_TEXT = re.compile(rb"(?s).{257}ustar(  )?\0|PK\x03\x04|PK\x05\x06|7z\xbc\xaf\x27\x1c|Rar!\x1a\x07|PAR1\x15|\xfd7zXZ|\x1f\x9d|"
                      rb"BZh.(1AY&SY|\x17rE8P\x90)|\x04\x22\x4d\x18|\x02\x21\x4c\x18|\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1|"
                      rb"SQLite format 3\0|\xff\xfe\0\0|\0\0\xfe\xff|([\t-\xff]\0){8}|(\0[\t-\xff]){8}")
SPLIT_BYTES = 16 << 20


def input_arguments() -> list[str]:
    if len(sys.argv) < 2:
        raise JobError("no input", "specify the input: spark-submit PROGRAM FILE...")
    return sys.argv[1:]


def find_files(pattern: str, required: bool = True) -> list[str]:
    """Returns the matches in byte order. ** stands for all folders below; only a dot matches a leading dot."""
    def entries(folder: bytes, part: bytes) -> list[bytes]:
        if not re.search(rb"[*?[]", part):
            return [os.path.join(folder, part)]
        names = fnmatch.filter(os.listdir(folder or b"."), part) if os.path.isdir(folder or b".") else []
        return [os.path.join(folder, name) for name in sorted(names) if name[:1] != b"." or part[:1] == b"."]

    def below(folder: bytes) -> Iterator[bytes]:
        if os.path.isdir(folder or b".") and os.path.realpath(folder) not in seen:
            seen.add(os.path.realpath(folder))
            yield folder
            for entry in entries(folder, b"*"):
                yield from below(entry)

    paths, parts = [b"/" if pattern.startswith("/") else b""], as_bytes(pattern).split(b"/")
    for part in filter(None, parts + [b"*"] if parts[-1] == b"**" else parts):
        seen: set[bytes] = set()
        paths = [path for folder in paths for path in (below(folder) if part == b"**" else entries(folder, part))]
    files = [as_text(path) for path in sorted(paths) if os.path.isfile(path)]
    if required and not files:
        raise JobError("no input", "no file matches " + pattern)
    return files


def folder_files(folder: str) -> list[str]:
    paths = [os.path.join(folder, as_text(name)) for name in sorted(os.listdir(as_bytes(folder))) if name[:1] != b"."]
    return [path for path in paths if os.path.isfile(as_bytes(path))]


def read_files(run: Run, names: list[str], decode: Any = None, header: bytes = b"", records: Any = None) -> RDD:
    """Reads lines as bytes, in order. Spark's own readers would reorder files, or end lines at CR."""
    splits = []
    for name in names:
        with open(os.path.realpath(as_bytes(name)), "rb") as file:
            packed = re.match(b"|".join([GZIP, ZSTD, UTF16]), file.read(4))
            if packed and not decode:
                raise JobError("not text", name + " is compressed or UTF-16, but this program reads only plain text")
            size, borders = file.seek(0, os.SEEK_END), [0]
            while not packed and file.seek(max(borders[-1], len(header)) + SPLIT_BYTES) < size:
                if file.readline(1 << 24).endswith(b"\n") and file.tell() < size:
                    borders.append(file.tell())
                else:
                    break
            if records and len(borders) > 1:
                borders = [0] + records.borders(run, file.name, [len(header)] + borders[1:])
            splits += [(file.name, start, end) for start, end in zip(borders, borders[1:] + [size])]
    return read_splits(run, splits, decode, header, records.lines if records else split_lines)


def read_splits(run: Run, splits: list, decode: Any, header: bytes, lines_of: Callable) -> RDD:
    bytes_in, lines_in = run.bytes_in, run.lines_in

    def read(path: bytes, start: int, end: int) -> Iterator[bytes]:
        blocks, count = read_range(path, start, end), 0
        if start == 0:
            first, blocks = first_bytes(decode(blocks) if decode else blocks, len(header) + 512)
            if NOT_TEXT.match(first):
                raise JobError("not text", shown(path) + " cannot be read as text; decompress or convert it first")
            if not first.startswith(header):
                raise JobError("input", f"{shown(path)} does not start with the header {header!r}")
            only_a_mark = first == BOM
            blocks = chain([b"\n" if only_a_mark else first.removeprefix(header or BOM)], blocks)
        for count, line in enumerate(lines_of(blocks), 1):
            yield line
        bytes_in.add(end - start)
        lines_in.add(count)

    tasks = min(len(splits), sum(end - start for _, start, end in splits) * 4 // SPLIT_BYTES)
    return run.context.parallelize(splits, max(tasks, 1)).flatMap(lambda split: read(*split))


def read_range(path: bytes, start: int, end: int) -> Iterator[bytes]:
    if not os.path.exists(path):
        raise JobError("no input", f"{shown(path)} is missing on an executor; every executor needs it at this path")
    with open(path, "rb") as file:
        file.seek(start)
        while file.tell() < end:
            block = file.read(min(end - file.tell(), 1 << 20))
            if not block:
                raise JobError("input", shown(path) + " was truncated while it was being read")
            yield block


def first_bytes(blocks: Iterator[bytes], size: int) -> tuple[bytes, Iterator[bytes]]:
    """Returns more than `size` bytes if there are so many, and the blocks that follow them."""
    first = b""
    for block in blocks:
        first += block
        if len(first) > size:
            break
    return first, blocks


def unpack(blocks: Iterator[bytes]) -> Iterator[bytes]:
    """Takes off up to three layers of gzip, zstd and UTF-16, which it knows by their first bytes."""
    for _ in range(4):
        first, blocks = first_bytes(blocks, 4)
        blocks = chain([first], blocks)
        if re.match(UTF16, first) and not NOT_TEXT.match(first):
            blocks = from_utf16(blocks)
        elif re.match(GZIP + b"|" + ZSTD, first):
            blocks = run_program("source", ["gzip" if re.match(GZIP, first) else "zstd", "-dc"], blocks)
        else:
            return blocks
    raise JobError("not text", "a file is compressed more than 3 times")


def from_utf16(blocks: Iterator[bytes]) -> Iterator[bytes]:
    decoder = codecs.getincrementaldecoder("utf-16")("replace")
    for block in blocks:
        yield decoder.decode(block).encode()
    if decoder.decode(b"", final=True):
        raise JobError("damaged", "a UTF-16 file ends in the middle of a character")
