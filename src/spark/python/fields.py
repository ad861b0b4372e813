"""Fields of plain lines, as in format/text/ and operators/."""
from __future__ import annotations

import json
import re
from itertools import takewhile
from typing import Any

from driver import JobError, as_bytes, as_text
from sources import BOM

AWK_FIELD = re.compile(rb"[^ \t]+")
CSV_FIELD = re.compile(rb'(?:"([^"]*(?:""[^"]*)*)"|)(?!")([^,]*)')
# Numbers stay as they were written, and an object becomes a tuple of its entries. int() rejects NaN and Infinity.
JSON_OPTIONS: dict = dict(parse_int=str, parse_float=str, parse_constant=int, object_pairs_hook=tuple)


def nth(values: list[bytes], column: int) -> bytes:
    return values[column - 1] if column <= len(values) else b""


def awk_field(line: bytes, column: int) -> bytes:
    return nth(AWK_FIELD.findall(line.removesuffix(b"\r")), column)


def tsv_field(line: bytes, column: int) -> bytes:
    return nth(line.removesuffix(b"\r").split(b"\t"), column)


def csv_fields(line: bytes) -> list[bytes]:
    line = line.removeprefix(BOM).removesuffix(b"\r")
    if b'"' not in line:
        return line.split(b",")
    values, at = [], 0
    while at <= len(line):
        match = CSV_FIELD.match(line, at)
        if not match:
            raise JobError("csv", "unterminated quoted field at the end of the line")
        values.append((match[1] or b"").replace(b'""', b'"') + match[2])
        at = match.end() + 1
    return values


def quoted(value: bytes, quote: bytes = b'"') -> bytes:
    return quote + value.replace(quote, quote * 2) + quote


def csv_columns(line: bytes, columns: list[int]) -> bytes:
    values = csv_fields(line)
    values = [nth(values, column) for column in columns]
    row = b",".join(quoted(value) if re.search(rb'[,"\r]', value) else value for value in values)
    return row + b"\r" if line.endswith(b"\r") else row


def cut_fields(line: bytes, delimiter: bytes, ranges: list[slice]) -> bytes:
    values = line.split(delimiter)
    return delimiter.join(value for part in ranges for value in values[part]) if len(values) > 1 else line


def has_text(line: bytes) -> bool:
    return bool(line.strip(b" \t\r\x1a"))


def parse_json(line: bytes) -> Any:
    line = line.removeprefix(BOM)
    if b"\\u" in line and any(re.findall(rb"(?i)\\ud[89ab]..\\ud[c-f]|(\\ud[89a-f])|\\.", line)):
        raise JobError("json", "a line of JSON has an unpaired surrogate")
    try:
        return json.loads(as_text(line), **JSON_OPTIONS) if has_text(line) else None
    except (ValueError, RecursionError) as error:
        raise JobError("json", f"could not read a value from a line of JSON: {error}") from None


def json_value(record: Any, path: list) -> str:
    """The path ["a", "b"] also finds the key "a.b". A nested value wins, and of equal keys the last one."""
    found, nested = None, False

    def visit(node: Any, steps: list, dotted: bool) -> None:
        nonlocal found, nested
        if not steps:
            if not (dotted and nested):
                found, nested = node, not dotted
        elif isinstance(steps[0], int):
            if isinstance(node, list) and steps[0] < len(node):
                visit(node[steps[0]], steps[1:], dotted)
        elif isinstance(node, tuple):
            names = list(takewhile(lambda step: isinstance(step, str), steps))
            lengths = {".".join(names[:length]): length for length in range(1, len(names) + 1)}
            for key, child in node:
                if key == steps[0] and nested and not dotted:
                    found, nested = None, False
                if key in lengths:
                    visit(child, steps[lengths[key]:], dotted or lengths[key] > 1)

    visit(record, path, False)
    if isinstance(found, (list, tuple)):
        raise JobError("json", "the path refers to an object or an array")
    if isinstance(record, list) and isinstance(path[0], str) and any(isinstance(item, tuple) for item in record):
        raise JobError("json", "the line is an array of records")
    return json.dumps(found) if isinstance(found, bool) else found or ""


def json_field(line: bytes, path: list) -> bytes:
    """A text with a line break stays in JSON's spelling."""
    value = json_value(parse_json(line), path)
    return as_bytes(json.dumps(value, ensure_ascii=False) if "\n" in value else value)


def json_cells(line: bytes, paths: list[list]) -> list[bytes]:
    record = parse_json(line)
    return [as_bytes(json_value(record, path)).replace(b"\n", b"\v") for path in paths]
