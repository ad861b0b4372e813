"""Exact numbers, comparisons and aggregates, as in operators/aggregate/ and operators/where/where.cc."""
from __future__ import annotations

import operator
import re
from datetime import date
from decimal import Context, Decimal
from typing import Any, Callable

from driver import JobError, shown

EXACT = Context(prec=100)
NUMBER = re.compile(rb"([+-]?)(\d*)\.?(\d*)(?:[eE]([+-]?\d+))?")
FLOAT = re.compile(rb"[+-]?\d+\.?\d*(?:[eE][+-]?\d{1,6})?")
THOUSANDS = re.compile(rb"([+-]?[1-9]\d{0,2})([,. ']|\xc2\xa0|\xe2\x80[\xaf\x89\x99])(\d{3}(?:\2\d{3})*)(?!\d|\2)")
ISO_DATE = re.compile(rb"\d{4}-")
ISO_TIME = re.compile(rb"(\d{4})-(\d\d?)(?:-(\d\d?)(?:[T ](\d\d?)(?::(\d\d)(?::(\d\d(?:[.,]\d+)?))?)?"
                      rb" ?(?:Z|UTC|GMT|([+-])(\d\d)(?::?(\d\d))?)?)?)?")
# How a date, a duration, an amount or a version starts. A hexadecimal id does not count.
QUANTITY = re.compile(rb"(?![0-9a-f]{4,}$)(?:(?:[-+$\[v]|PT?|\xc2[\xa3\xa5]|\xe2\x82.)* ?\.?\d"
                      rb"|(?i:(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec|mon|tue|wed|thu|fri|sat|sun)[a-z]*[, ].*\d))")
MISSING_WORDS = (b"NA", b"N/A", b"n/a", b"NULL", b"null", b"None", b"\\N", b"#N/A", b"<NA>")
EMPTY = "is empty where a number is needed"
NO_NUMBER = "is not a number"
TOO_LONG = "has more than 38 digits"
AMBIGUOUS = "is ambiguous: the table does not show whether its decimal mark is the point or the comma"


def parse_number(text: bytes) -> Any:
    """Returns a Decimal of at most 38 digits, or a str that says why the text is none."""
    text = text.strip()
    if len(text) <= 38 and text.replace(b".", b"", 1).isdigit():
        return Decimal(text.decode())
    match: Any = NUMBER.match(text)
    sign, whole, fraction, exponent = (part.decode() for part in match.groups(b"0"))
    digits = (whole + fraction).lstrip("0")
    if max(len(digits), len(fraction)) > 38:
        return TOO_LONG
    if match.end() < len(text) or not whole + fraction:
        return NO_NUMBER if text else EMPTY
    scale = len(fraction) - (int(float(exponent)) if -2**31 <= float(exponent) < 2**31 else 1000)
    if not digits:
        return Decimal(f"0e-{min(max(scale, 0), 38)}")
    if scale > 38 or len(digits) - scale > 38:
        return TOO_LONG
    return Decimal(f"{sign}{digits}{'0' * -scale}e-{max(scale, 0)}")


def with_mark(text: bytes, mark: bytes) -> Any:
    """Parses a number whose digits may be grouped in threes."""
    text = re.sub(rb"^\xe2\x88\x92", b"-", text.strip(b" "))
    groups = THOUSANDS.match(text)
    if groups and groups[2] != mark:
        text = groups[1] + groups[3].replace(groups[2], b"") + text[groups.end():]
    _, whole, rest = re.split(rb"^([+-]?\d*)", text, maxsplit=1)
    if rest.startswith(mark):
        whole, rest = whole + b".", rest[1:]
    elif rest.startswith(b" "):
        return NO_NUMBER
    return NO_NUMBER if b"." in rest else parse_number(whole + rest)


def decimal_comma(text: bytes) -> Any:
    return with_mark(text, b",")


def decimal_point(text: bytes) -> Any:
    number = parse_number(text)
    return with_mark(text, b".") if isinstance(number, str) and number == NO_NUMBER else number


def point_only(text: bytes) -> Any:
    """For a column in which the point is the decimal mark, and the meaning of a comma is unknown."""
    number = decimal_point(text)
    doubtful = b"," in text or isinstance(number, str) and parse_number(text) == NO_NUMBER
    return AMBIGUOUS if doubtful and isinstance(decimal_comma(text), Decimal) else number


def either_mark(text: bytes) -> Any:
    """For a column whose decimal mark is unknown: a number counts if it can be read in only one way."""
    number, other = with_mark(text, b".") if b"." in text else decimal_point(text), decimal_comma(text)
    if isinstance(other, str) or str(number) == str(other):
        return number
    return other if isinstance(number, str) else AMBIGUOUS


def is_missing(text: bytes) -> bool:
    return not text.strip() or text.removesuffix(b"\r").strip(b" ") == b"-"


def need_number(text: bytes, number: Any) -> Decimal:
    if isinstance(number, str):
        raise JobError("number", f'"{shown(text)}" {number}')
    return number


def numbers_in(text: bytes, parse: Callable, missing: Any) -> list[Decimal]:
    """Returns the number, or nothing if it is missing, which is counted."""
    if is_missing(text) or text.strip() in MISSING_WORDS:
        missing.add(1)
        return []
    return [need_number(text, parse(text))]


def compare_number(text: bytes, parse: Callable, holds: Callable, value: Decimal) -> bool:
    """A missing number never matches. A text is unequal to every number, and has no order with it."""
    if is_missing(text):
        return False
    if text.strip() in MISSING_WORDS:
        return holds is operator.ne
    number = parse(text)
    if isinstance(number, str) and number == TOO_LONG and FLOAT.fullmatch(text.strip()):
        number = Decimal(text.strip().decode())
    if isinstance(number, str) and holds in (operator.eq, operator.ne):
        if number == TOO_LONG or either_mark(text) == NO_NUMBER:
            return holds is operator.ne
    return holds(need_number(text, number), value)


def iso_time(text: bytes) -> Any:
    """Returns the seconds since the year 1, or None if the text is not a time of ISO 8601."""
    match = ISO_TIME.fullmatch(text)
    if not match:
        return None
    year, month, day, hour, minute, second, sign, zone_hours, zone_minutes = match.groups(b"0")
    try:
        days = date(int(year), int(month), int(day) if match[3] else 1).toordinal()
    except ValueError:
        return None
    offset = (int(zone_hours) * 60 + int(zone_minutes)) * (-1 if sign == b"-" else 1)
    return EXACT.add(((days * 24 + int(hour)) * 60 + int(minute) - offset) * 60, Decimal(second.decode().replace(",", ".")))


def compare_text(text: bytes, holds: Callable, value: bytes) -> bool:
    """Orders ISO times by value and words by bytes. Other quantities, which only the engine orders, are refused."""
    def is_number(word: bytes) -> bool:
        return either_mark(word) not in (EMPTY, NO_NUMBER, TOO_LONG)

    if text in (b"", b"-"):
        return False
    if is_number(value):
        return holds(text, value)
    time, other = iso_time(text), iso_time(value)
    if time is not None and other is not None:
        return holds(time, other)
    if ISO_DATE.match(value) and re.sub(rb"\d", b"0", text) == re.sub(rb"\d", b"0", value):
        return holds(text, value)
    if QUANTITY.match(value) and text.strip() in MISSING_WORDS:
        return False
    if QUANTITY.match(value):
        raise JobError("number", f"cannot compare {shown(text)} and {shown(value)}: Spark orders only numbers, words "
                                 "and ISO 8601 times; run the job without Spark")
    if is_number(text) or FLOAT.fullmatch(text) or time is not None:
        raise JobError("number", f"cannot compare {shown(text)} and {shown(value)}: they have different types")
    return holds(text, value)


def scale_of(number: Any) -> int:
    return -number.as_tuple().exponent


def least(a: Decimal, b: Decimal) -> Decimal:
    return min(a, b) if a != b else max(a, b, key=scale_of)


def greatest(a: Decimal, b: Decimal) -> Decimal:
    return max(a, b) if a != b else max(a, b, key=scale_of)


def check_sum(total: Decimal, name: str) -> Decimal:
    if len(total.as_tuple().digits) > 38:
        raise JobError("overflow", "a sum " + TOO_LONG, {"stage": name})
    return total


def average(total: Decimal, count: int) -> Decimal:
    """Rounds half away from zero, to at most six more decimals than the sum has."""
    scale = least_scale = scale_of(total)
    digits, rest = divmod(abs(int(EXACT.scaleb(total, scale))), count)
    while rest and scale < min(least_scale + 6, 38) and digits < 10**37 - 1:
        digits, rest, scale = digits * 10 + rest * 10 // count, rest * 10 % count, scale + 1
    digits += 2 * rest >= count
    while scale > least_scale and digits % 10 == 0:
        digits, scale = digits // 10, scale - 1
    return Decimal(f"{-digits if total < 0 else digits}e-{scale}")


def number_text(number: Decimal) -> bytes:
    return format(number, "f").encode()


def rank(line: bytes) -> tuple:
    """The greatest number behind the last tab comes first; ties go by key."""
    key, tab, text = line.rpartition(b"\t")
    return need_number(text, parse_number(text) if tab else "has no tab before a number").copy_negate(), key, line
