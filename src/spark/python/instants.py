"""Reads and prints times and durations (docs/concepts/values.md)."""
from __future__ import annotations

from datetime import timedelta

from pyspark.sql import Column  # type: ignore
from pyspark.sql import functions as F  # type: ignore

from numerals import is_numeral, numeral, subtract, ungrouped
from values import MISSING_TEXT, Operand, fail, for_each, interpreted, once, subject_of, text_of

ISO_TIME = (r"^ *\[?\d{4}(?:-\d\d|[-/]\d\d?[-/]\d\d?(?:[T ]\d\d?(?::\d\d(?::\d\d(?:[.,]\d+)?)?)?"
            r" *(?:Z|UTC|GMT|[-+]\d\d(?::?\d\d)?)?)?)\]? *\z")
MONTH_NAME = "(?i:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*"
# The other forms that the embedded engine reads. They must not pass for words.
OTHER_TIME = (rf"^ *\[?(?:\d{{4}}[-/]\d\d?[-/]\d\d?[Tt ]\d?\d:\d\d|\d{{8}}T\d{{4}}"
              rf"|(?:\w{{3,9}}[ ,]+)?(?:\d\d?[ /-]*)?{MONTH_NAME}"
              r"[ /,-]+\d\d?(?:\d\d|\b))[-+\d :.,]*(?i:[ap]m)? *(?:[A-Z]{1,4})?[-+\d :]*(?:\[.*)?\]? *\z")
YEARLESS_TIME = rf"^{MONTH_NAME} +\d\d?(?: \d\d:\d\d(?::\d\d(?:\.\d+)?)?)?\z"
DURATION_UNITS = {"w|wks?|weeks?": 604800e6, "d|days?": 86400e6, "h|hrs?|hours?": 3600e6, "m|mins?|minutes?": 60e6,
                  "s|secs?|seconds?": 1e6, "ms|msecs?|milliseconds?": 1e3, "[uµμ]s|usecs?|microseconds?": 1,
                  "ns|nsecs?|nanoseconds?": 1e-3}


def try_timestamp(text: Column, yearless: bool = False) -> Column:
    """Reads ISO 8601, and the forms of access logs and mail. With `yearless`, a time of syslog is in the year 2000."""
    def convert(text: Column) -> Column:
        iso = F.regexp_replace(F.translate(text, "/,[]", "-."), r"(?<=[T ]\d\d:\d\d)(?= *[-+ZUG])", ":00")
        named = F.regexp_replace(F.translate(text, "/[]", " "), r"^\w{3}, |(?<= \d{4}):", " ")
        time = (F.when(text.rlike(ISO_TIME), iso.try_cast("timestamp"))
                .when(text.rlike(r"^\[?(?:\w{3}, )?\d\d?[/ ]\w{3}[/ ]\d{4}[: ]\d\d:"),
                      F.try_to_timestamp(F.trim(named), F.lit("d MMM yyyy HH:mm:ss[ Z][ z]"))))
        dated = F.concat(F.lit("2000 "), F.regexp_replace(text, " +", " "))
        syslog = F.try_to_timestamp(dated, F.lit("yyyy MMM d[ HH:mm[:ss[.SSSSSSSSS]]]"))
        return time.when(text.rlike(YEARLESS_TIME), syslog) if yearless else time
    return once(convert, text)


def unix_time(n: Column) -> Column:
    """The size of a number tells seconds from milliseconds, microseconds and nanoseconds."""
    def convert(x: Column) -> Column:
        size = F.abs(x)
        return F.when(size < 10**11, x * 10**6).when(size < 10**14, x * 1000).when(size < 10**17, x).otherwise(F.floor(x / 1000))
    return F.timestamp_micros(F.round(once(convert, n.try_cast("decimal(28,9)"))).cast("long"))


def unread_time(value: Operand, text: Column) -> Column:
    zone = F.regexp_extract(text, r":\d\d[.,\d]* ?(?!UTC|GMT|[AP]M\b)([A-Z]{2,5})\b", 1)
    return F.when(zone != "", fail("value", subject_of(value), text, " has the unknown time zone abbreviation ", zone)).otherwise(
        fail("value", subject_of(value), text, " has no year, or a form that Spark does not read; use strptime"))


def to_time(value: Operand, strict: bool = True, yearless: bool = False, error: str = "value") -> Column:
    """Reads a time in text, or a Unix time. Other text is an error if `strict`, and otherwise null."""
    def convert(text: Column) -> Column:
        other = F.when(text.rlike(OTHER_TIME) & ~text.rlike(ISO_TIME), unread_time(value, text))
        if strict:
            other = other.when(~text.rlike(MISSING_TEXT), fail(error, subject_of(value), text, " is not a time"))
        return F.coalesce(try_timestamp(text, yearless), F.when(is_numeral(text), unix_time(ungrouped(text))), other)

    def usual(text: Column) -> Column:
        return (F.when(text.rlike(r"^[1-9]\d{11,13}\z"), F.timestamp_millis(text.cast("long")))
                .when(text.rlike(r"^[1-9]\d{9}\z"), F.timestamp_seconds(text.cast("long")))
                .when(text.rlike(r"^\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d:\d\d(?:\.\d+)?Z?)?\z"), text.try_cast("timestamp")))
    return once(lambda text: F.coalesce(usual(text), interpreted(convert, text)), text_of(value))


def likely_time(value: Operand, yearless: bool = False, error: str = "value") -> Column:
    """Next to a time, a number is a Unix time only in the years 1985 to 2286. So 20260301 is not one."""
    return once(lambda text: once(lambda time: F.when(~F.year(time).between(1985, 2286) & is_numeral(text), fail(
        error, subject_of(value), text, " is a number, and not a time")).otherwise(time),
        to_time(value if isinstance(value, str) else text, yearless=yearless, error=error)), text_of(value))


def dated_time(time: Column) -> Column:
    return once(lambda time: F.when(F.year(time) == 2000, fail("value", "a time of syslog has no year")).otherwise(time), time)


def time_text(time: Column, yearless: bool = False) -> Column:
    """Prints 2026-03-01T10:00:00Z, with three or six more digits if they are needed."""
    def spell(time: Column, form: str) -> Column:
        return F.regexp_replace(F.date_format(time, form), r"\.0{6}|(?<=\.\d{3})000", "")
    if not yearless:
        return spell(time, "yyyy-MM-dd'T'HH:mm:ss.SSSSSS'Z'")
    return once(lambda time: F.when(F.year(time) == 2000, F.regexp_replace(
        spell(time, "MMM dd HH:mm:ss.SSSSSS"), r"(?<=^...) 0", "  ")).otherwise(time_text(time)), time)


def microseconds_in(interval: Column) -> Column:
    return (interval.cast("decimal(19,6)") * 10**6).cast("long")


def duration_of(microseconds: Column) -> Column:
    return F.lit(timedelta(microseconds=1)) * microseconds


def try_microseconds(text: Column) -> Column:
    """Reads 900ms, 1h30m, 2 days, PT1H30M or a clock such as 9:05:30, as a DECIMAL. Other text gives null."""
    def length(part: Column) -> Column:
        unit = F.coalesce(*(F.when(part.rlike(rf"[\d. ](?:{names})$"), F.lit(str(size)).cast("decimal(15,3)"))
                            for names, size in DURATION_UNITS.items()))
        return F.regexp_extract(part, r"[\d.]+", 0).cast("decimal(22,9)") * unit

    def convert(text: Column) -> Column:
        parts = F.regexp_extract_all(text, F.lit(r"[\d.]+ *\p{L}+"), 0)
        wide = "decimal(30,3)"
        total = F.aggregate(parts, F.lit(0).cast(wide), lambda total, part: (total + length(part)).cast(wide))
        form = "".join(rf"(?:\d{{1,13}}(?:\.\d*)? *(?:{names}),? *)?" for names in DURATION_UNITS)
        return F.when(text.rlike(rf"^ *-?(?=\d){form}\z"), total * F.when(text.contains("-"), -1).otherwise(1))
    clock = r"(?<![\d:])(\d{1,6}):([0-5]\d)(?::([0-5]\d(?:\.\d+)?))? *$"
    iso = r"^P(?=T?\d)(?:([\d.]+)D)?(?:T(?:([\d.]+)H)?(?:([\d.]+)M)?(?:([\d.]+)S)?)?$"
    return once(convert, F.regexp_replace(F.regexp_replace(text, clock, "$1h$2m0$3s"), iso, "0$1d0$2h0$3m0$4s"))


def try_duration(text: Column) -> Column:
    return duration_of(F.floor(try_microseconds(text)))


def no_duration(value: Operand, text: Column, error: str = "value") -> Column:
    return F.when(~text.rlike(MISSING_TEXT), fail(error, subject_of(value), text, " is not a duration"))


def to_duration(value: Operand) -> Column:
    return once(lambda text: F.coalesce(try_duration(text), no_duration(value, text)), text_of(value))


def duration_text(interval: Column) -> Column:
    """Prints 1h30m, 1.5s or 900ms."""
    def part(count: Column, places: int, unit: str) -> Column:
        digits = (count.cast("decimal(19,0)") / 10**places).cast("string")
        return F.when(count > 0, F.concat(F.regexp_replace(digits, r"\.?0*$", ""), F.lit(unit)))

    def spell(signed: Column) -> Column:
        n = F.abs(signed)
        minutes = F.floor(n / (60 * 10**6))
        long = F.concat_ws("", part(F.floor(minutes / 60), 0, "h"), part(minutes % 60, 0, "m"), part(n % (60 * 10**6), 6, "s"))
        return F.concat(F.when(signed < 0, "-").otherwise(""), F.when(n == 0, "0s").when(n < 1000, part(n, 0, "us"))
                        .when(n < 10**6, part(n, 3, "ms")).when(n >= 10**6, long))
    return once(spell, microseconds_in(interval))


def difference(a: Operand, b: Operand, decimal: str = "plain") -> Column:
    """Subtracts two numbers, or two times, which gives a duration."""
    def convert(a: Column, b: Column) -> Column:
        time_start = r"^ *\[?(?:\d{4}[-/]|.*\d:\d\d)"
        of_times = duration_text(for_each(likely_time, lambda a, b: a - b, a, b))
        return F.when(a.rlike(time_start) | b.rlike(time_start), of_times).otherwise(
            for_each(lambda text: numeral(text, decimal), subtract, a, b))
    return once(convert, text_of(a), text_of(b))


def with_other_sign(value: Column, always: bool) -> Column:
    """Negates a difference. Unless `always`, it does so only if the difference is negative."""
    unsigned = F.regexp_replace(value, "^(?!-|[0.]+s?$)", "--") if always else value
    return F.regexp_replace(unsigned, "^-", "")
