"""Rows of tables, as in format/table/ and operators/rows/."""
from __future__ import annotations

import re
from typing import Iterable, Iterator

from driver import JobError, Run, split_lines
from fields import has_text, nth, quoted
from sources import BOM, read_range

UTF8 = re.compile(rb"(?:[\0-\x7f]|[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3})*")
WINDOWS_1252 = {byte: bytes([byte]).decode("cp1252", "ignore") or chr(byte) for byte in range(0x80, 0xa0)}
# What a spreadsheet would run. A signed number is no formula, however it is spelled.
FORMULA = re.compile(rb"[\t\r\v]*(?:[=@].|[+-](?!(?:[\d.,' %$\x80-\xff]|(?<=\d)[eE]|(?<=[eE])[+-])*$))")


class Dialect:
    """Splits and joins rows. Spaces around a cell don't belong to it, and a quote counts only where a cell begins."""

    def __init__(self, separator: bytes, quote: bytes) -> None:
        self.separator, self.quote = separator, quote
        self.cell_pattern = self.compile(rb" *(?:Q([^Q]*(?:QQ[^Q]*)*)Q *|(?![ Q])([^S]*))(?![^S])")

    def compile(self, pattern: bytes) -> re.Pattern:
        return re.compile(pattern.replace(b"S", re.escape(self.separator)).replace(b"Q", self.quote or b"\n"))

    def split(self, row: bytes, most: int = -1) -> list[bytes]:
        if not self.quote or self.quote not in row:
            return [cell.strip(b" ") for cell in row.split(self.separator, most)]
        cells: list[bytes] = []
        at = 0
        while at <= len(row) and len(cells) != most:
            match = self.cell_pattern.match(row, at)
            if not match:
                raise JobError("csv", "a cell starts with a quote but does not end with one")
            cells.append(match[2].rstrip(b" ") if match[1] is None else match[1].replace(self.quote * 2, self.quote))
            at = match.end() + 1
        return cells

    def cell(self, row: bytes, column: int) -> bytes:
        return nth(self.split(row, column), column)

    def cells(self, row: bytes, columns: list[int]) -> list[bytes]:
        cells = self.split(row, max(columns))
        return [nth(cells, column) for column in columns]

    def join(self, cells: list[bytes]) -> bytes:
        return self.separator.join(
            quoted(cell, self.quote) if cell[:1] == self.quote or cell != cell.strip(b" ") or self.separator in cell else cell
            for cell in cells)


class CsvRecords:
    """Makes one line of each record: a line break within quotes becomes a vertical tab."""

    def __init__(self, dialect: Dialect, cr_ends_rows: bool = False) -> None:
        self.quote, self.cr_ends_rows = dialect.quote, cr_ends_rows
        cell = rb"(?: *Q[^Q]*(?:QQ[^Q]*)*Q(?!Q)|(?! *Q))[^S]*"
        self.closed = dialect.compile(cell + b"(?:S" + cell + b")*")

    def ends_in_quotes(self, line: bytes, inside: bool) -> bool:
        if not self.quote or self.quote not in line:
            return inside
        return not self.closed.fullmatch(self.quote + line if inside else line)

    def lines(self, blocks: Iterable[bytes]) -> Iterator[bytes]:
        held = []
        for line in split_lines(block.replace(b"\r", b"\n") if self.cr_ends_rows else block for block in blocks):
            held.append(line)
            if not self.ends_in_quotes(line, len(held) > 1):
                yield b"\v".join(held)
                held = []
        if held:
            yield b"\v".join(held)

    def borders(self, run: Run, path: bytes, starts: list[int]) -> list[int]:
        """Returns those of starts[1:] that lie outside quotes. Tasks scan each split for both ways it may begin."""
        def scan(split: tuple[int, int]) -> list[bool]:
            states = [False, True]
            for line in split_lines(read_range(path, *split)):
                if self.quote in line:
                    states = [self.ends_in_quotes(line, inside) for inside in states]
            return states

        if self.cr_ends_rows:
            return []
        splits, kept, inside = list(zip(starts, starts[1:])), [], False
        for start, states in zip(starts[1:], run.context.parallelize(splits, len(splits)).map(scan).collect()):
            inside = states[inside]
            if not inside:
                kept.append(start)
        return kept


class JsonRecords:
    """Makes one line of each object of an array, or of objects that span lines. One task reads the whole file."""

    def borders(self, run: Run, path: bytes, starts: list[int]) -> list[int]:
        return []

    def lines(self, blocks: Iterable[bytes]) -> Iterator[bytes]:
        return split_lines(self.rewrite(blocks))

    def rewrite(self, blocks: Iterable[bytes]) -> Iterator[bytes]:
        depth, escaped_at, in_text, in_array = 0, -1, False, False
        for block in blocks:
            out = bytearray(block)
            for match in re.finditer(rb'[][{},"\\\r\n]', block):
                at, sign = match.start(), match[0]
                if at == escaped_at:
                    continue
                if sign == b'"':
                    in_text = not in_text
                elif in_text:
                    escaped_at = at + 1 if sign == b"\\" else -1
                elif depth == 0 and sign == (b"]" if in_array else b"["):
                    out[at], in_array = ord("\n" if in_array else " "), not in_array
                elif sign in b"{[]}":
                    depth = depth + 1 if sign in b"{[" else max(depth - 1, 0)
                elif sign in b"\r\n":
                    out[at] = ord(" " if depth or in_array else "\n")
                elif sign == b"," and depth == 0:
                    out[at] = ord("\n")
            escaped_at -= len(block)
            yield bytes(out)
        if in_array:
            raise JobError("json", "the input ends inside a JSON array", {"stage": "source"})


def from_windows_1252(row: bytes) -> bytes:
    return row.decode("latin-1").translate(WINDOWS_1252).encode()


def to_utf8(row: bytes) -> bytes:
    return row if row.isascii() or UTF8.fullmatch(row) else from_windows_1252(row)


def is_json_record(line: bytes) -> bool:
    line = line.removeprefix(BOM).strip(b" \t")
    if has_text(line) and line[:1] + line[-1:] != b"{}":
        raise JobError("json", "a record is not a complete JSON object")
    return has_text(line)


def is_data_row(row: bytes, dialect: Dialect, names: list[bytes], has_header: bool = True, ragged: bool = False) -> bool:
    """Blank rows and repetitions of the header are no data."""
    cells = dialect.split(row.removeprefix(BOM))
    if not has_text(row) or len(names) > 1 and (not any(cells) or has_header and cells == names):
        return False
    return check_width(cells, len(names), ragged)


def check_row(row: bytes, dialect: Dialect, width: int, ragged: bool = False) -> bool:
    return not has_text(row) or check_width(dialect.split(row.removeprefix(BOM)), width, ragged)


def check_width(cells: list[bytes], width: int, ragged: bool) -> bool:
    if len(cells) != width and not ragged:
        raise JobError("width", f"a row has {len(cells)} cells, but the table has {width} columns")
    return True


def csv_row(cells: list[bytes], separator: bytes, escape_formulas: bool = True) -> bytes:
    if escape_formulas:
        cells = [b"'" + cell if FORMULA.match(cell) else cell for cell in cells]
    cells = [quoted(cell) if separator in cell or re.search(rb'["\r\v]|^ | $', cell) else cell for cell in cells]
    return separator.join(cells) or b'""'


def csv_file(header: bytes, blocks: Iterable[bytes]) -> Iterator[bytes]:
    """Puts the header first, and gives cells their line breaks back."""
    for block in blocks:
        yield header + block.replace(b"\v", b"\n")
        header = b""
    yield header
