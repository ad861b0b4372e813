"""Rows as dicts. Between the engine and an operator, a row is a JSON object on one line."""
from __future__ import annotations

import datetime
import json
import math
from collections.abc import Mapping
from decimal import Decimal
from typing import Any

from ._api import BatchError, Row


class NeedsExactDigits(Exception):
    """The standard encoder has met a Decimal, which it cannot write as a number."""


def decode_rows(lines: list[str], decimals: bool) -> list[Row]:
    decode = json.JSONDecoder(parse_float=Decimal if decimals else None, strict=False).decode
    try:
        rows: list[Row] = decode("[" + ",".join(lines) + "]")
        if len(rows) == len(lines) and set(map(type, rows)) <= {dict}:
            return rows
    except (ValueError, RecursionError):
        pass  # The loop finds the line.
    rows = []
    for index, line in enumerate(lines):
        try:
            rows.append(decode(line))
        except (ValueError, RecursionError) as error:
            raise BatchError(f"this row cannot be read as JSON: {error}", index) from None
        if not isinstance(rows[-1], dict):
            raise BatchError("this row is not a JSON object", index)
    return rows


def plain_value(value: object) -> object:
    """Converts a value that JSON lacks to one that it has."""
    if isinstance(value, Decimal):
        raise NeedsExactDigits
    if isinstance(value, datetime.datetime):
        utc = value.astimezone(datetime.timezone.utc).replace(tzinfo=None) if value.tzinfo else value
        return utc.isoformat() + "Z"
    if isinstance(value, (datetime.date, datetime.time)):
        return value.isoformat()
    if isinstance(value, datetime.timedelta):
        return f"{Decimal(value // datetime.timedelta(microseconds=1)).scaleb(-6).normalize():f}s"
    if isinstance(value, bytes):
        return value.decode("utf-8", "surrogateescape")
    if isinstance(value, Mapping):
        return dict(value)
    if hasattr(value, "tolist"):  # The scalars and arrays of NumPy.
        return value.tolist()
    raise TypeError(f"a row cannot hold the {type(value).__name__} {value!r:.200}. Convert it to text, a number or a list")


FAST_ENCODER = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=plain_value)


def encode_exactly(value: Any) -> str:
    """Keeps the digits of a Decimal, and writes null for NaN and the infinities, which JSON lacks."""
    if isinstance(value, Decimal):
        return str(value) if value.is_finite() else "null"
    if isinstance(value, float) and not math.isfinite(value):
        return "null"
    if isinstance(value, dict):
        members = (f"{FAST_ENCODER.encode(str(name))}:{encode_exactly(member)}" for name, member in value.items())
        return "{" + ",".join(members) + "}"
    if isinstance(value, (list, tuple)):
        return "[" + ",".join(map(encode_exactly, value)) + "]"
    if value is None or isinstance(value, (str, int, float)):
        return FAST_ENCODER.encode(value)
    return encode_exactly(plain_value(value))


def encode_row(item: object) -> str:
    row = item[1] if isinstance(item, tuple) and len(item) == 2 else item
    if not isinstance(row, (dict, Mapping)):
        raise BatchError(f"a row operator emits dicts, not {item!r:.200}")
    try:
        try:
            return FAST_ENCODER.encode(row)
        except (NeedsExactDigits, ValueError):
            return encode_exactly(row)
    except RecursionError:
        raise TypeError("a row contains itself, or is nested too deeply") from None
