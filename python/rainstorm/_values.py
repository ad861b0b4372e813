"""The types of SQL, and their values in Python: those of a result, and those of parameters."""
from __future__ import annotations

import base64
import datetime
import json
import re
import uuid
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Any, Callable

from ._rows import encode_exactly

Convert = Callable[[Any], Any]

INTEGERS = {"tinyint": "int8", "smallint": "int16", "integer": "int32", "bigint": "int64", "utinyint": "uint8",
            "usmallint": "uint16", "uinteger": "uint32", "ubigint": "uint64"}  # With their names in Arrow.
TEXTS = ("text", "version", "ambiguous_date")
MICROS_OF_UNIT = {"d": 86_400_000_000, "h": 3_600_000_000, "m": 60_000_000, "s": 1_000_000, "ms": 1000, "us": 1}
CLOCK = r"(\d\d):(\d\d)(?::(\d\d)(?:[.,](\d+))?)? ?(?:Z|UTC|([-+])(\d\d):?(\d\d)?)?"
TIME = re.compile(CLOCK)
TIMESTAMP = re.compile(rf"(\d{{4}}-\d\d-\d\d)(?:[T ]{CLOCK})?")
CALENDAR_INTERVAL = re.compile(r"P(?:(-?\d+)M)?(?:(-?\d+)D)?(?:T(-?[\d.]+)S)?")
DURATION_PART = re.compile(r"([\d.]+)(ms|us|[dhms])")


@dataclass(frozen=True)
class Column:
    """A column, or a part of a nested type. `kind` is the name of the type as `types=` spells it, without its arguments."""
    name: str
    sql: str = "ANY"
    kind: str = "any"
    precision: int = 0
    scale: int = 0
    children: tuple[Column, ...] = ()

    @staticmethod
    def described_by(description: dict[str, Any]) -> Column:
        return Column(description["name"], description["sql"], description["kind"], description["precision"],
                      description["scale"], tuple(map(Column.described_by, description["children"])))

    def can_be_declared(self, values: Sequence[Any] = ()) -> bool:
        """True if CREATE TABLE takes this type, and it then holds these values of JSON as they are."""
        if self.kind in ("any", "null") or not all(child.can_be_declared() for child in self.children):
            return False
        if self.kind == "json":
            return all(value is None or isinstance(value, (dict, list)) for value in values)
        if self.kind.startswith(("date", "time")):  # SQL has times that Python lacks.
            return True
        try:
            list(map(converter(self, strict=True), values))  # A later value may not fit a sampled type.
        except MISFITS:
            return False
        return True

    def has_decimals(self) -> bool:
        return self.kind in ("decimal", "numeric") or any(child.has_decimals() for child in self.children)


def parts_of(pattern: re.Pattern[str], text: str) -> tuple[Any, ...]:
    match = pattern.fullmatch(text)
    if match is None:
        raise ValueError(f"{text!r} does not have the form of its type")
    return match.groups()


def clock_of(parts: tuple[Any, ...]) -> tuple[datetime.time, datetime.timezone, int]:
    """Returns the time of day, its zone, and the nanoseconds that `datetime` cannot hold."""
    hour, minute, second, fraction, sign, zone_hours, zone_minutes = parts
    micros, nanos = divmod(int((fraction or "").ljust(9, "0")[:9]), 1000)
    zone = datetime.timezone.utc
    if sign:
        zone = datetime.timezone(int(sign + "1") * datetime.timedelta(hours=int(zone_hours), minutes=int(zone_minutes or 0)))
    return datetime.time(int(hour or 0), int(minute or 0), int(second or 0), micros), zone, nanos


def instant_of(text: str) -> tuple[datetime.datetime, int]:
    """Returns the time in UTC, and its further nanoseconds. The infinities become the ends of Python's range."""
    if text in ("infinity", "-infinity"):
        return (datetime.datetime.max if text == "infinity" else datetime.datetime.min).replace(tzinfo=datetime.timezone.utc), 0
    day, *rest = parts_of(TIMESTAMP, text)
    clock, zone, nanos = clock_of(tuple(rest))
    return datetime.datetime.combine(datetime.date.fromisoformat(day), clock, zone).astimezone(datetime.timezone.utc), nanos


def time_with_zone(text: str) -> datetime.time:
    clock, zone, _ = clock_of(parts_of(TIME, text))
    return clock.replace(tzinfo=zone)


def interval_of(text: str) -> tuple[int, int, int]:
    """Returns the months, days and microseconds of a text such as P1M2DT3S or -1h30m."""
    if text[:1] == "P":
        months, days, seconds = parts_of(CALENDAR_INTERVAL, text)
        return int(months or 0), int(days or 0), int(Decimal(seconds or 0) * 1_000_000)
    if DURATION_PART.sub("", text) not in ("", "-"):
        raise ValueError(f"{text!r} is not an interval")
    micros = sum(int(Decimal(number) * MICROS_OF_UNIT[unit]) for number, unit in DURATION_PART.findall(text))
    return 0, 0, -micros if text.startswith("-") else micros


def timedelta_of(text: str) -> datetime.timedelta:
    months, days, micros = interval_of(text)
    return datetime.timedelta(days=30 * months + days, microseconds=micros)


def bytes_of(text: str) -> bytes:
    try:
        return base64.b64decode(text, validate=True)
    except ValueError:  # A cast from text keeps that text.
        return text.encode()


def without_decimals(value: Any) -> Any:
    """If any column has decimals, all fractions of the record are read as such."""
    if isinstance(value, list):
        return [without_decimals(element) for element in value]
    if isinstance(value, dict):
        return {name: without_decimals(member) for name, member in value.items()}
    return float(value) if isinstance(value, Decimal) else value


def integer_of(value: Any) -> int:
    if type(value) is int:
        return value
    if int(value) != Decimal(value) or isinstance(value, bool):
        raise ValueError(f"{value!r} is not a whole number")
    return int(value)


def text_of(value: Any) -> str:
    return value if isinstance(value, str) else encode_exactly(value)


def boolean_of(value: Any) -> bool:
    return value if isinstance(value, bool) else {"true": True, "false": False}[value]


CONVERSIONS: dict[str, Convert] = {
    **dict.fromkeys([*INTEGERS, "hugeint"], integer_of),
    **dict.fromkeys(TEXTS, text_of),
    **dict.fromkeys(["float", "double"], float),
    **dict.fromkeys(["decimal", "numeric"], Decimal),
    **dict.fromkeys(["timestamp", "timestamp_ns"], lambda text: instant_of(text)[0].replace(tzinfo=None)),
    **dict.fromkeys(["timestamptz", "timestamptz_ns"], lambda text: instant_of(text)[0]),
    **dict.fromkeys(["time", "time_ns"], lambda text: time_with_zone(text).replace(tzinfo=None)),
    **dict.fromkeys(["interval", "duration"], timedelta_of),
    "boolean": boolean_of,
    "date": lambda text: datetime.date.fromisoformat(text) if len(text) == 10 else instant_of(text)[0].date(),
    "timetz": time_with_zone,
    "blob": bytes_of,
    "uuid": lambda text: uuid.UUID(str(text)),
}
MISFITS = (ArithmeticError, AttributeError, KeyError, TypeError, ValueError)  # What a conversion may raise.


def converter(column: Column, conversions: Mapping[str, Convert] = CONVERSIONS, strict: bool = False) -> Convert:
    """Returns the function from a value of JSON to one of this type. Unless `strict`, a value that does not fit is kept."""
    parts = [converter(child, conversions, strict) for child in column.children]
    members = {child.name: part for child, part in zip(column.children, parts)}
    nested: dict[str, Convert] = {
        "list": lambda elements: [parts[0](element) for element in list.__iter__(elements)],
        "map": lambda entries: {parts[0](key): parts[1](value) for key, value in entries.items()},
        "struct": lambda given: dict.fromkeys(members) | {
            name: members.get(name, without_decimals)(value) for name, value in given.items()}}
    convert = {**conversions, **nested}.get(column.kind, without_decimals)

    def converted(value: Any) -> Any:
        try:
            return None if value is None else convert(value)
        except MISFITS:
            if strict:
                raise
            return without_decimals(value)
    return converted


def decimal_type(value: Decimal) -> str:
    whole, _, fraction = f"{value:f}".lstrip("-").partition(".")
    digits = max(len(whole.lstrip("0")) + len(fraction), 1)
    if not value.is_finite() or digits > 38:
        raise ValueError(f"a decimal parameter must be finite and have at most 38 digits, unlike {value}")
    return f"decimal({digits},{len(fraction)})"


def typed_text(value: Any) -> tuple[str, str]:
    """Returns the type of a parameter, and its value as a cast to that type reads it."""
    if isinstance(value, bool):
        return "boolean", "true" if value else "false"
    if isinstance(value, int):
        return "bigint", int.__repr__(value)
    if isinstance(value, float):
        return "double", float.__repr__(value)
    if isinstance(value, str):
        return "text", value
    if isinstance(value, Decimal):
        return decimal_type(value), f"{value:f}"
    if isinstance(value, datetime.datetime):
        if value.utcoffset() is not None:
            return "timestamptz", value.astimezone(datetime.timezone.utc).isoformat()
        return "timestamp_ns" if getattr(value, "nanosecond", 0) else "timestamp", value.isoformat()
    if isinstance(value, datetime.date):
        return "date", value.isoformat()
    if isinstance(value, datetime.time):
        return "time" if value.utcoffset() is None else "timetz", value.isoformat()
    if isinstance(value, datetime.timedelta):
        return "duration", f"{Decimal(value // datetime.timedelta(microseconds=1)).scaleb(-6):f}s"
    if isinstance(value, (bytes, bytearray, memoryview)):
        return "blob", base64.b64encode(value).decode()
    if isinstance(value, uuid.UUID):
        return "uuid", str(value)
    if isinstance(value, Mapping):
        return "json", encode_exactly(dict(value))
    raise TypeError(f"a parameter cannot be the {type(value).__name__} {value!r:.200}")


def encode_parameter(value: Any) -> Any:
    """Returns the form of docs/internals/formats/python.md."""
    if value is None or type(value).__name__ in ("NAType", "NaTType"):  # The nulls of pandas.
        return None
    if isinstance(value, (list, tuple)):
        return [encode_parameter(element) for element in value]
    if hasattr(value, "dtype") and hasattr(value, "tolist"):  # NumPy would turn nanoseconds into plain numbers.
        unit = {"M": "datetime64[us]", "m": "timedelta64[us]"}.get(value.dtype.kind)
        return encode_parameter((value.astype(unit) if unit else value).tolist())
    return dict(zip(("type", "text"), typed_text(value)))


def record_decoder(columns: list[Column]) -> Callable[[str], Any]:
    return json.JSONDecoder(parse_float=Decimal if any(map(Column.has_decimals, columns)) else None).decode
