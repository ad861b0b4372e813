"""Functions of times (spark/functions/time.cc and time_format.cc)."""
from __future__ import annotations

import re

from pyspark.sql import Column  # type: ignore
from pyspark.sql import functions as F  # type: ignore

from instants import microseconds_in, time_text, to_time, try_duration
from numerals import is_numeral, to_decimal
from values import Operand, fail, is_missing, once, subject_of, text_of

# For each specifier of strptime: a regular expression with at most one group, and Spark's pattern for that group.
TIME_SPECIFIERS = {
    "Y": (r"(\d{1,4}+)", "y"), "y": (r"(\d\d?+)", "y"), "m": (r"(\d\d?+)", "M"), "d": (r" *+(\d\d?+)", "d"),
    "H": (r"(\d\d?+)", "H"), "I": (r"(\d\d?+)", "h"), "M": (r"(\d\d?+)", "m"), "S": (r"(\d\d?+)", "s"),
    "j": (r"(\d{1,3}+)", "D"), "f": (r"(\d{1,6}+)\d*+", "SSSSSS"), "p": ("([AaPp][Mm])", "a"),
    "a": ("(?i:(?:mon|tue|wed|thu|fri|sat|sun)(?:(?:s|nes|rs|ur)?day)?+)", ""),
    "b": ("([A-Za-z]{3})(?i:r?uary|ch|il|ust|t?ember|ober|(?<=jun)e|(?<=jul)y)?+", "MMM"),
    "z": (r"(?=[ZzUG+-])(?:[Zz]|UTC|GMT)?+([+-]\d\d(?::?\d\d)?+)?+", "[xxx][x]")}


def try_strptime(value: Operand, layout: str) -> Column:
    """Spark's patterns are stricter than strptime about spaces, digits and names, so the parts are extracted first."""
    expression, groups, letters = r"\A *+", ["parts"], ["'parts'"]
    for specifier, literal in re.findall("%([^%])|%?(.)", layout, re.S):
        other = " *+" if literal == " " else re.escape(literal)
        part, letter = TIME_SPECIFIERS[specifier] if specifier else (other, "")
        expression += part
        if letter:
            groups.append(("<$" if specifier == "y" else "$") + str(len(groups)))
            letters.append(letter.lower() if letter == "H" and "%p" in layout else letter)
    if "y" not in letters:
        groups, letters = groups + ["1900"], letters + ["y"]
    parts = F.regexp_replace(text_of(value), expression + r" *+\z", " ".join(groups))
    if "%y" in layout:
        for year, century in [("69|[7-9][0-9]", "19"), ("[0-9]{2}", "20"), ("", "200")]:
            parts = F.regexp_replace(parts, "<(?=" + year + ")", century)
    return F.try_to_timestamp(parts, F.lit(" ".join(letters)))


def strptime(value: Operand, layout: str) -> Column:
    return once(lambda text: F.coalesce(try_strptime(text, layout), F.when(~is_missing(text), fail(
        "value", subject_of(value), text, " is not a time of the format ", F.lit(layout)))), text_of(value))


def time_bucket(width: Column, time: Column, origin: Column | None = None) -> Column:
    """Returns the start of the interval that holds the time. By default, intervals are aligned with a Monday."""
    size, micros = microseconds_in(width), F.unix_micros(time)
    size = F.when(size <= 0, fail("value", "the width of time_bucket is not a positive duration")).otherwise(size)
    first = F.unix_micros(F.lit("2000-01-03").cast("timestamp") if origin is None else origin)
    return F.timestamp_micros(micros - F.pmod(micros - first, size))


def borders_between(unit: str, start: Column, end: Column) -> Column:
    """Counts the starts of the unit between two times. A week counts as seven starts of a day."""
    step = "day" if unit == "week" else unit
    return F.timestamp_diff(unit, F.date_trunc(step, start), F.date_trunc(step, end))


def week_number(time: Column, first_weekday: int) -> Column:
    """The days before the first such weekday of the year are in week 0. Monday is 0."""
    return F.floor((F.dayofyear(time) + 6 - F.pmod(F.weekday(time) - first_weekday, 7)) / 7)


def duration_part(interval: Column, unit_micros: int, whole_micros: int = 2**63 - 1) -> Column:
    return F.call_function("div", microseconds_in(interval) % whole_micros, F.lit(unit_micros))


def time_of_day(value: Operand) -> Column:
    """Reads a time, or a clock such as 9:05:00."""
    text = text_of(value)
    clock = F.when(text.rlike(r"\A *\d\d?:\d\d"), F.concat(F.lit("2000-01-01 "), F.trim(text)))
    return F.coalesce(clock.try_cast("timestamp"), to_time(value, yearless=True))


def epoch_micros(value: Operand) -> Column:
    """Returns the microseconds of a duration, or those between 1970 and a time."""
    return once(lambda text: F.coalesce(
        F.unix_micros(to_time(text, strict=False, yearless=True)), microseconds_in(try_duration(text)),
        F.when(~is_missing(text), fail("value", subject_of(value), text, " is not a time"))), text_of(value))


def epoch_seconds(micros: Column) -> Column:
    """Spells the seconds without trailing zeros."""
    seconds = (micros.cast("decimal(19,0)") / 1000000).cast("decimal(19,6)")
    return F.rtrim(F.rtrim(seconds.cast("string"), F.lit("0")), F.lit("."))


def epoch_count(micros: Column, unit_micros: int) -> Column:
    return F.floor(micros.cast("decimal(19,0)") / unit_micros).cast("long")


def epoch_time(count: Column, unit_micros: int) -> Column:
    """Returns the time that is so many units after 1970."""
    first, end = -62167219200 * 10**6 // unit_micros, 253402300800 * 10**6 // unit_micros
    problem = " gives a time outside the years 0 to 9999"
    return once(lambda n: F.when((n < first) | (n >= end), fail("value", n, problem))
                .otherwise(F.timestamp_micros(F.round(n * unit_micros).cast("long"))), count)


def epoch_cell(value: Operand, unit_micros: int) -> Column:
    """Turns a number into a time, and anything else into a number. The result is text, which can hold either."""
    return once(lambda text: F.when(is_numeral(text), time_text(epoch_time(to_decimal(text), unit_micros)))
                .otherwise(epoch_count(epoch_micros(text), unit_micros).cast("string")), text_of(value))


def to_utc(time: Column, zone: Column) -> Column:
    """A clock shows some times twice. F.to_utc_timestamp alone would choose the earlier one."""
    def convert(time: Column) -> Column:
        day = F.expr("INTERVAL 1 DAY")
        later = F.to_utc_timestamp(time + day, zone) - day
        return F.when(F.from_utc_timestamp(later, zone) == time, later).otherwise(F.to_utc_timestamp(time, zone))

    return once(convert, time)


def clock_text(time: Column) -> Column:
    """Spells a time without a zone."""
    return F.rtrim(time_text(time), F.lit("Z"))
