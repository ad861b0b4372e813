"""Compares and orders text by what it means (docs/concepts/values.md). A sign is one of = != < <= > >=."""
from __future__ import annotations

import operator
from decimal import Decimal
from typing import Callable

from pyspark.sql import Column  # type: ignore
from pyspark.sql import functions as F  # type: ignore

from instants import ISO_TIME, OTHER_TIME, likely_time, microseconds_in, no_duration, time_text
from instants import try_microseconds, try_timestamp
from numerals import AMOUNT_TEXT, is_numeral, no_number, ungrouped
from values import MISSING_TEXT, Operand, fail, for_each, interpreted, once, subject_of, text_of, to_boolean

SIGNS = {"=": operator.eq, "!=": operator.ne, "<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}
AMBIGUOUS_DATE = r"^\d\d?(?:[-/]\d\d?[-/]\d\d(?:\d\d)?|\.\d\d?\.\d{4})(?:$|[ ,T])"
OTHER_CLOCK = r"^\d\d?:\d\d(?:[:.][\d.,]+)? *(?i:[ap]m)?$"
VERSION_TEXT = r"^(?:v|\d{1,9}\.)\d{1,9}(?:\.\d{1,9}){1,4}(?:$|[-+:/])"


def is_short_number(text: Column, decimal: str = "plain") -> Column:
    """True for a plain number of up to 15 digits. No two of them are the same DOUBLE."""
    return (F.octet_length(text) <= 15) & text.rlike(r"^-?\d+\z" if decimal in ("comma", "auto") else r"^-?\d+\.?\d*\z")


def compare_number(value: Operand, sign: str, other: int | float | Decimal, decimal: str = "plain",
                   error: str = "value") -> Column:
    """Compares exactly. A missing value gives null. A word is unequal to every number, and has no order with it."""
    holds, exact = SIGNS[sign], Decimal(str(other))

    def test(text: Column) -> Column:
        n = ungrouped(text, decimal)
        slow = holds(n.cast("double"), float(other))
        if exact.is_finite() and abs(exact.adjusted()) < 37:
            wide = f"decimal(38,{min(36 - exact.adjusted(), 38) if exact else 38})"
            slow = F.when(n.cast("double") == float(other), holds(n.cast(wide), F.lit(str(exact)).cast(wide))).otherwise(slow)
        result = F.when(is_numeral(text, decimal), slow)
        if sign in ("=", "!="):
            is_word = ~text.rlike(MISSING_TEXT + r"|^\s*[-+]?\d*[.,][\d.,]+\s*$") | text.rlike(VERSION_TEXT)
            result = result.when(is_word, sign == "!=")
        return result.otherwise(no_number(value, text, decimal, error))

    def test_short_first(text: Column) -> Column:
        real = F.when(text.contains("."), text.cast("double")).otherwise(text.cast("long"))  # The second cast is faster.
        return F.when(is_short_number(text, decimal), holds(real, float(other))).otherwise(interpreted(test, text))
    return once(test_short_first if len(exact.as_tuple().digits) <= 15 else test, text_of(value))


def where_number(value: Operand, sign: str, other: int | float | Decimal, decimal: str = "plain") -> Column:
    """The short form of `where` has its own error, and takes a word such as NA for unequal to every number."""
    holds = compare_number(value, sign, other, decimal, "number")
    return F.coalesce(holds, text_of(value).rlike("[A-Za-z]")) if sign == "!=" else holds


def equal_to_any(value: Operand, others: list[int | Decimal], decimal: str = "plain") -> Column:
    """The numbers must fit DECIMAL(38,18)."""
    def test(text: Column) -> Column:
        n = ungrouped(text, decimal)
        found = n.cast("double").isin([float(other) for other in others]) & n.cast("decimal(38,18)").isin(
            [F.lit(str(other)).cast("decimal(38,18)") for other in others])
        return F.when(is_numeral(text, decimal), found).when(~text.rlike(MISSING_TEXT), False)
    return once(test, text_of(value))


def compare_time(value: Operand, sign: str, other: Column, spelling: str = "", yearless: bool = False,
                 error: str = "value") -> Column:
    """Compares with a TIMESTAMP. A text that differs from its `spelling` only in digits is compared by bytes."""
    def test(text: Column, other: Column) -> Column:
        by_time = SIGNS[sign](likely_time(value if isinstance(value, str) else text, yearless, error), other)
        if sign in ("=", "!="):
            may_be_time = text.rlike(f"{ISO_TIME}|{OTHER_TIME}|{AMBIGUOUS_DATE}" + r"|^\d{9,}(?:\.\d*)?$")
            by_time = F.when(may_be_time, by_time).when(~text.rlike(MISSING_TEXT), sign == "!=")
        if not spelling:
            return by_time
        layout = "".join(r"\d" if character.isdigit() else f"[{character}]" for character in spelling)
        return F.when(text.rlike(rf"^{layout}\z"), SIGNS[sign](text, spelling)).otherwise(by_time)
    return once(test, text_of(value), other)


def compare_duration(value: Operand, sign: str, other: Column, error: str) -> Column:
    """The number 0 needs no unit."""
    def test(text: Column) -> Column:
        length = try_microseconds(F.regexp_replace(text, r"^0(?:\.0*)?$", "0s"))
        unlike = F.when(~text.rlike(MISSING_TEXT), sign == "!=") if sign in ("=", "!=") else no_duration(value, text, error)
        return F.coalesce(SIGNS[sign](length, microseconds_in(other)), F.when(other.isNotNull(), unlike))
    return once(test, text_of(value))


def compare_with_zero(value: Column, sign: str) -> Column:
    """Tests a difference, which may be a number or a duration."""
    return once(lambda text: SIGNS[sign](F.when(text.rlike("^[0.]+s?$"), 0).when(text.startswith("-"), -1)
                                         .when(text.isNotNull(), 1), 0), value)


def compare_boolean(value: Operand, sign: str, other: Column) -> Column:
    if sign not in ("=", "!="):
        return SIGNS[sign](to_boolean(value), other)
    return once(lambda text, other: F.when(~text.rlike(MISSING_TEXT) & other.isNotNull(), F.coalesce(
        SIGNS[sign](to_boolean(text, strict=False), other), F.lit(sign == "!="))), text_of(value), other)


def compare_word(value: Operand, sign: str, word: Column, error: str, decimal: str = "plain") -> Column:
    """Orders a cell and a word by bytes. A number or a date has no order with a word."""
    return once(lambda text: F.when(is_numeral(text, decimal) | text.rlike(f"{ISO_TIME}|{AMBIGUOUS_DATE}"), fail(
        error, subject_of(value), text, " cannot be compared with the text ", word))
        .otherwise(SIGNS[sign](text, word)), text_of(value))


def number_key(n: Column) -> Column:
    """Orders numerals by their DOUBLE, and then by what that has lost, which is nothing for up to 15 digits."""
    def convert(n: Column) -> Column:
        real = n.cast("double")
        lost = [(n.try_cast(wide) - real.try_cast(wide)).cast("double") for wide in ("decimal(37,18)", "decimal(37,0)")]
        rest = F.when(F.octet_length(n) <= 15, 0.0).otherwise(F.coalesce(*lost, F.lit(0.0)))
        return F.when(n.isNotNull(), F.struct(real.alias("real"), rest.alias("rest")))
    return once(convert, n)


def version_key(text: Column) -> Column:
    """Equal widths make the order of bytes that of the numbers. A prerelease precedes its version."""
    padded = F.regexp_replace(F.regexp_replace(F.regexp_extract(text, r"[\d.]+", 0), r"\d+", "00000000$0"), r"\d*(\d{9})", "$1")
    suffix = F.regexp_replace(F.regexp_replace(text, r"^v?[\d.]+", "!"), "^!-", " ")
    return F.concat(F.regexp_replace(padded, r"(?:\.0{9})+$", ""), suffix)


def sort_key(value: Operand, decimal: str = "plain", is_cell: bool = True, words: bool = True) -> Column:
    """Orders numbers, then durations, times, versions and words. It is null if the value is missing."""
    def ranked(rank: int | Column, size: Column, word: Column = F.lit("")) -> Column:
        return F.struct(F.lit(rank).alias("rank"), size.alias("size"), word.alias("word"))

    def read(text: Column) -> Column:
        zero = F.lit("0")
        word = ranked(5, zero, text) if words else fail("number", subject_of(value), text, " is not a number")
        unordered = f"{AMBIGUOUS_DATE}|(?!{ISO_TIME}){OTHER_TIME}|{AMOUNT_TEXT}|{OTHER_CLOCK}"
        problem = fail("value", subject_of(value), text, " has no order on Spark; convert it with strptime() or amount()")

        def other(time: Column, length: Column) -> Column:
            nanoseconds = F.regexp_extract(text, r":\d\d[.,]\d{6}(\d{1,3})", 1)
            return (F.when(time.isNotNull(), ranked(3, F.concat(time.cast("string"), F.lit("."), nanoseconds)))
                    .when(length.isNotNull(), ranked(2, length.cast("string")))
                    .when(text.rlike(VERSION_TEXT) & ~text.rlike(AMBIGUOUS_DATE),
                          ranked(4, zero, version_key(text)) if words else word)
                    .when(text.rlike(unordered) | is_numeral(text, "point"), problem).otherwise(word))
        number = ranked(1, ungrouped(text, decimal))
        if not is_cell and not words:  # Outside a table, the verbs min and max refuse the spellings of spreadsheets.
            number = F.when(is_numeral(text, "text"), number).otherwise(word)
        return (F.when(is_numeral(text, decimal), number)
                .when(text.rlike(MISSING_TEXT) if is_cell or not words else F.lit(False), None)
                .when(~text.rlike(r"\d"), word)
                .when(text.isNotNull(), once(other, F.unix_micros(try_timestamp(text, yearless=True)), try_microseconds(text))))

    def general(text: Column) -> Column:
        return once(lambda found: F.when(found.isNotNull(), ranked(found["rank"], number_key(found["size"]), found["word"])),
                    read(text))

    def convert(text: Column) -> Column:
        short = F.struct(text.cast("double").alias("real"), F.lit(0.0).alias("rest"))
        return F.when(is_short_number(text, decimal), ranked(1, short)).otherwise(interpreted(general, text))
    return once(convert, text_of(value))


def compare_values(a: Operand, sign: str, b: Operand, decimal: str = "plain") -> Column:
    """Orders two texts of the same kind, such as two numbers or two times."""
    def test(a: Column, b: Column) -> Column:
        def by_keys(left: Column, right: Column) -> Column:
            return (F.when(left["rank"] == right["rank"], SIGNS[sign](left, right))
                    .when(left.isNull() | right.isNull(), F.when(F.coalesce(left, right)["rank"] == 5, SIGNS[sign](a, b)))
                    .otherwise(fail("value", a, " cannot be compared with ", b)))
        are_short = is_short_number(a, decimal) & is_short_number(b, decimal)
        return F.when(are_short, SIGNS[sign](a.cast("double"), b.cast("double"))).otherwise(
            for_each(lambda text: sort_key(text, decimal), by_keys, a, b))
    return once(test, text_of(a), text_of(b))


def compare_numbers(a: Operand, sign: str, b: Operand) -> Column:
    """Compares two numerals."""
    return SIGNS[sign](number_key(text_of(a)), number_key(text_of(b)))


def equal_numbers(value: Operand, other: Operand, decimal: str = "plain") -> Column:
    """Compares a text with a numeral, to which a word is unequal."""
    return once(lambda text, n: F.when(is_numeral(text, decimal), number_key(ungrouped(text, decimal)) == number_key(n))
                .when(~text.rlike(MISSING_TEXT) & n.isNotNull(), False), text_of(value), text_of(other))


def equal_values(a: Operand, b: Operand, cells: bool = True, decimal: str = "plain") -> Column:
    """True for the same bytes, time or duration. Cells may also be the same number, unless one is a code such as 007."""
    def meaning(text: Column) -> Column:
        is_quantity = is_numeral(text, decimal) & ~text.rlike(r"^0\d") if cells else F.lit(False)
        return F.coalesce(F.when(is_quantity, F.to_json(number_key(ungrouped(text, decimal)))),
                          F.when(F.length(text) > 7, F.unix_micros(try_timestamp(text)).cast("string")),
                          try_microseconds(text).cast("string"))

    def test(a: Column, b: Column) -> Column:
        def by_meaning(left: Column, right: Column) -> Column:
            has_missing = a.rlike(MISSING_TEXT) | b.rlike(MISSING_TEXT) if cells else F.lit(False)
            return F.when(~has_missing | F.coalesce(left, right).isNull(), F.coalesce(left == right, F.lit(False)))
        unlike = F.when(F.concat(a, b).rlike(r"\d"), for_each(meaning, by_meaning, a, b)).otherwise(False)
        return F.when(a == b, True).when(a != b, unlike)
    return once(test, text_of(a), text_of(b))


def extreme_of(choose: Callable, *values: Operand, is_cell: bool = True, decimal: str = "plain") -> Column:
    """Applies F.array_max or F.array_min to texts. Of equal values, the first wins."""
    def candidate(text: Column, i: Column) -> Column:
        return once(lambda order: F.when(order.isNotNull(), F.struct(
            order, i if choose is F.array_min else -i, text.alias("text"))), sort_key(text, decimal, is_cell))
    return choose(F.transform(F.array(*map(text_of, values)), candidate))["text"]


def join_key(value: Operand, decimal: str = "plain", keeps_dates: bool = False) -> Column:
    """Spells equal numbers and equal ISO times alike, so that 7 matches 7.0. A code such as 007 stays as it is."""
    def convert(text: Column) -> Column:
        mark = "," if decimal == "comma" else "[.]"
        shortest = F.regexp_replace(F.regexp_replace(F.translate(text, ",", "."), r"\.0*$|(\.\d*[1-9])0+$", "$1"), "^-0$", "0")
        time = time_text(F.translate(text, ",", ".").try_cast("timestamp"))
        is_respelled = text.rlike(r"^\d{4}-\d\d-\d\d" + "." * keeps_dates)
        return (F.when(text.rlike(rf"^(?:-?(?:0|[1-9]\d*){mark}\d*|-0)\z"), shortest)
                .when(is_respelled & text.rlike(ISO_TIME), F.coalesce(time, text)).otherwise(text))
    return once(convert, text_of(value))


def compare_with_ipv4(value: Operand, sign: str, address: Column) -> Column:
    """Ignores a port, and puts all of IPv6 after IPv4."""
    def compare(text: Column) -> Column:
        is_v6 = text.rlike(r"^\[?(?:[\p{XDigit}:]*::|(?:\p{XDigit}{1,4}:){6})[\p{XDigit}:.]*(?:[%\]].*)?\z")
        return F.when(is_v6, sign.startswith(">")).otherwise(compare_values(text, sign, address))
    return once(compare, F.regexp_replace(text_of(value), r"(?i)^(?:\[?::ffff:)?((?:\d+\.){3}\d+)\]?(?::\d+)?\z", "$1"))
