"""Turns the bytes of a file into blocks in which each line is one record, as format/table/record_view.cc does."""
from __future__ import annotations

import codecs
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from itertools import chain
from typing import Any, Iterable, Iterator

from driver import JobError

BOM = b"\xef\xbb\xbf"
GZIP = rb"\x1f\x8b\x08"
ZSTD = rb"\x28\xb5\x2f\xfd|[\x50-\x5f]\x2a\x4d\x18"
UTF16 = rb"\xff\xfe|\xfe\xff"
# Archives, other compressions, databases, UTF-32, and UTF-16 without its mark.
NOT_TEXT = re.compile(rb"(?s).{257}ustar(  )?\0|PK\x03\x04|PK\x05\x06|7z\xbc\xaf\x27\x1c|Rar!\x1a\x07|PAR1\x15|\xfd7zXZ|\x1f\x9d|"
                      rb"BZh.(1AY&SY|\x17rE8P\x90)|\x04\x22\x4d\x18|\x02\x21\x4c\x18|\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1|"
                      rb"SQLite format 3\0|\xff\xfe\0\0|\0\0\xfe\xff|([\t-\xff]\0){8}|(\0[\t-\xff]){8}")


def whole_lines(blocks: Iterable[bytes]) -> Iterator[bytes]:
    """Yields blocks that end with LF. The last line of the input needs none."""
    held: list[bytes] = []
    for block in blocks:
        lines, found, rest = block.rpartition(b"\n")
        if found:
            yield b"".join([*held, lines, found])
            held = []
        held.append(rest)
    if any(held):
        yield b"".join([*held, b"\n"])


class CsvRecords:
    """A line break within quotes becomes a vertical tab. A quote counts only at the start of a cell."""

    def __init__(self, separator: bytes, quote: bytes, comment: bytes = b"", cr_ends_rows: bool = False) -> None:
        def compiled(pattern: bytes) -> re.Pattern:
            return re.compile(pattern.replace(b"S", re.escape(separator)).replace(b"Q", quote or b"\n"))

        self.quote, self.comment, self.cr_ends_rows = quote, comment, cr_ends_rows
        self.is_splittable = not cr_ends_rows
        cell = rb"(?: *Q[^Q]*(?:QQ[^Q]*)*Q(?!Q)|(?! *Q))[^S]*"
        self.closed = compiled(cell + b"(?:S" + cell + b")*")
        self.closed_cells = compiled(rb"[^Q]*(?:(?<![^SQ\n])Q[^Q\n]*Q[^Q]*)*")

    def is_plain(self, block: bytes) -> bool:
        return not self.quote or self.quote not in block

    def is_simple(self, block: bytes) -> bool:
        """A quick test that is true only if no line of the block ends within quotes."""
        if self.is_plain(block):
            return True
        if self.comment and (block.startswith(self.comment) or b"\n" + self.comment in block):
            return False
        closed: Any = self.closed_cells.match(block)
        return closed.end() == len(block)

    def ends_in_quotes(self, line: bytes, inside: bool) -> bool:
        if self.quote not in line or not inside and self.comment and line.startswith(self.comment):
            return inside
        return not self.closed.fullmatch(self.quote + line if inside else line)

    def rewrite(self, blocks: Iterable[bytes], is_last: bool) -> Iterator[bytes]:
        inside = False
        for block in whole_lines(block.replace(b"\r", b"\n") if self.cr_ends_rows else block for block in blocks):
            if not inside and self.is_simple(block):
                yield block
                continue
            pieces = []
            for line in block.split(b"\n")[:-1]:
                inside = self.ends_in_quotes(line, inside)
                pieces += [line, b"\v" if inside else b"\n"]
            yield b"".join(pieces)
        if inside and not is_last:
            raise JobError("unsure", "a quoted cell continues in the next part of its file")


class JsonRecords:
    """Makes one line of each object, whether it is in an array, spans lines, or shares its line with others."""

    is_splittable = False

    def __init__(self, comment: bytes = b"") -> None:
        self.comment = comment

    def rewrite(self, blocks: Iterable[bytes], is_last: bool) -> Iterator[bytes]:
        depth, in_array = 0, False

        def replace(match: re.Match) -> bytes:
            nonlocal depth, in_array
            sign = match[0][:1]
            if sign == b'"':
                return match[0]
            if depth == 0 and sign == (b"]" if in_array else b"["):
                in_array = not in_array
                return b" "
            if sign in b"{[]}":
                depth = depth + 1 if sign in b"{[" else max(depth - 1, 0)
                return sign + b"\n" if depth == 0 else sign
            if sign in b",\r\n":
                return b"\n" if depth == 0 else b"," if sign == b"," else b" "
            return b" "

        comment = self.comment and b"|" + (rb"-(?!\d)" if self.comment == b"-" else re.escape(self.comment)) + b".*"
        tokens = re.compile(rb'"[^"\\\n]*(?:\\.[^"\\\n]*)*"|[][{},\r\n]' + comment)
        for block in whole_lines(blocks):
            yield re.sub(rb"\n\s+", b"\n", tokens.sub(replace, block))
        if in_array:
            raise JobError("json", "the input ends inside a JSON array", {"stage": "source"})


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
            blocks = decompress("gzip" if re.match(GZIP, first) else "zstd", blocks)
        else:
            return blocks
    raise JobError("not text", "a file is compressed more than 3 times")


def decompress(program: str, blocks: Iterator[bytes]) -> Iterator[bytes]:
    def feed() -> None:
        with suppress(BrokenPipeError), child.stdin:
            child.stdin.writelines(blocks)

    try:
        child: Any = subprocess.Popen([program, "-dc"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                      stderr=subprocess.PIPE)
    except OSError as error:
        raise JobError("start", f"{program} could not be started: {error.strerror}", {"stage": "source"}) from None
    with ThreadPoolExecutor(1) as thread, child:
        feeding = thread.submit(feed)
        with child.stdout:
            yield from iter(lambda: child.stdout.read(1 << 17), b"")
        complaint = child.stderr.read().decode(errors="replace").strip()
        feeding.result()
    if child.returncode:
        raise JobError("damaged", f"a compressed file is damaged: {complaint}")


def from_utf16(blocks: Iterator[bytes]) -> Iterator[bytes]:
    decoder = codecs.getincrementaldecoder("utf-16")("replace")
    for block in blocks:
        yield decoder.decode(block).encode()
    if decoder.decode(b"", final=True):
        raise JobError("damaged", "a UTF-16 file ends in the middle of a character")
