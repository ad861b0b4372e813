"""Stops a job at an event time that is probably not meant as it reads (rows/program/read_time_step.cc)."""
from __future__ import annotations

from pyspark.sql import Column  # type: ignore
from pyspark.sql import functions as F  # type: ignore

from values import Operand, fail, once, text_of


def is_clear_time(value: Operand, name: str, following: Operand | None = None, numbers: str = "", compact_clock: bool = False,
                  needs_clock: bool = True) -> Column:
    """Is true, or stops the job. `following` is the next field, and `numbers` is what the column's name suggests."""
    month, day, minute = "(?:0[1-9]|1[0-2])", r"(?:0[1-9]|[12]\d|3[01])", r"(?:[01]\d|2[0-3])[0-5]\d"

    def check(text: Column, after: Column) -> Column:
        def stop(problem: str) -> Column:
            return fail("value", f"column {name}: ", text, problem)

        has_clock = after.rlike(r"^(?:[01]?\d|2[0-3]):[0-5]\d")
        is_date = text.rlike(r"^[^:]*(?:\d[-/]\d|[A-Za-z]{3})[^:]*\z")
        result = F.when(F.lit(needs_clock) & has_clock & is_date,
                        stop(" is only a date, and its clock seems to be in the next field"))
        if numbers == "seconds":
            return result.otherwise(True)
        result = result.when(text.startswith("1") & F.length(text).isin(10, 13), True)  # Spares Unix times the patterns.
        if compact_clock:
            has_clock |= after.rlike(rf"^{minute}[0-5]\d\z")
        is_named = F.lit(numbers == "dates")
        is_short = text.rlike(rf"^(?:\d\d{month}{day}|{day}{month}\d\d|{month}{day}\d\d)\z")
        is_long = text.rlike(rf"^(?:19|20)\d\d{month}{day}(?:{minute}(?:\d\d|\d{{5}})?(?:[.,]\d*)?)?\z")
        is_day_number = text.rlike(r"^\d{5}(?:[.,]|\z)") & F.substring(text, 1, 5).between("25569", "73050")
        return (result.when(is_long | is_short & (is_named | has_clock | text.startswith("0")),
                            stop(" is ambiguous: it may be a date without separators, or a Unix time; use strptime"))
                .when(is_named & is_day_number,
                      stop(" is ambiguous: it may be a spreadsheet's day number, or a Unix time in 1970"))
                .otherwise(True))
    return once(check, text_of(value), F.lit("") if following is None else text_of(following))


def is_not_in_1900(time: Column, name: str) -> Column:
    """Is true, or stops the job."""
    return F.when(F.year(time) == 1900, fail("value", f"column {name}: the format of strptime has no year")).otherwise(True)
