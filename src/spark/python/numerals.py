"""Numbers that are kept as text, and exact arithmetic on them.

A DECIMAL column has one scale, and Spark rounds a product that does not fit. Text keeps the places of each number.
numeral() checks a text, and the arithmetic takes and gives such numerals. The argument `decimal` is the decimal mark of
a column: "point", "comma", "auto" if it is unknown, or "plain" for a point where the meaning of a comma is unknown.
It is "text" outside a table, where numbers have no thousands separators, and only ASCII signs.
"""
from __future__ import annotations

import operator
from decimal import Decimal
from typing import Callable

from pyspark.sql import Column  # type: ignore
from pyspark.sql import functions as F  # type: ignore

from values import JSON_NUMBER_TEXT, MISSING_TEXT, Operand, bound, fail, interpreted, json_cell, json_string, once
from values import subject_of, text_of

THOUSANDS = " '\u00a0\u202f\u2009\u2019"
AMBIGUOUS_NUMBER = {"plain": r"\s*[-+]?[1-9]\d{0,2},\d{3}\s*$", "auto": r"\s*[-+]?[1-9]\d{0,2}[.,]\d{3}\s*$"}
AMOUNT_TEXT = (r"^ *(-?)(?=[$€£¥₹₩₽]|.*[^\d .,a-fA-F]|.*\d *(?:B|bytes?) *$)([$€£¥₹₩₽]?) *(-?[\d.,' ]*\d) *"
               r"([A-Za-z/%\P{ASCII}]{0,6}) *$")


def is_plain_number(text: Column, decimal: str) -> Column:
    """True for the usual spelling of a number, which needs no further checks."""
    return text.rlike(r"^-?\d{1,18}\z" if decimal in ("comma", "auto") else r"^-?\d{1,18}(?:\.\d{1,9})?\z")


def is_numeral(text: Column, decimal: str = "plain") -> Column:
    """True for any spelling of a number. Spark's casts would also accept 5d and 0x1p3."""
    marks = {"comma": [(",", ".")], "auto": [(".", ","), (",", ".")]}.get(decimal, [(".", ",")])
    forms = [rf"(?:\d+|[1-9]\d{{0,2}}(?:[{group}{THOUSANDS}]\d{{3}})+)(?:[{mark}]\d*)?|[{mark}]\d+" for mark, group in marks]
    signs = "-+−"
    if decimal == "text":
        signs, forms = "-+", [r"\d+\.?\d*|\.\d+"]
    return text.rlike(rf"^(?!{AMBIGUOUS_NUMBER.get(decimal, '$')})\s*(?:[{signs}]?(?:{'|'.join(forms)})(?:[eE][-+]?\d{{1,9}})?"
                      r"|[-+]?(?:Infinity|Inf|inf)|NaN|nan)\s*$")


def ungrouped(text: Column, decimal: str = "plain") -> Column:
    """Rewrites a numeral with a decimal point and without thousands separators."""
    if decimal == "auto":
        return F.when(is_numeral(text, "point"), ungrouped(text)).otherwise(ungrouped(text, "comma"))
    return F.translate(text, ("−E,." if decimal == "comma" else "−E.,") + THOUSANDS + "\t\r\n", "-e.")


def no_number(value: Operand, text: Column, decimal: str, kind: str = "number") -> Column:
    """Null if the text is missing, and otherwise an error."""
    problem = F.when(text.rlike("^" + AMBIGUOUS_NUMBER.get(decimal, "$")), fail(
        kind, subject_of(value), text, " is ambiguous; specify decimal=point or decimal=comma"))
    return F.when(~text.rlike(MISSING_TEXT), problem.otherwise(fail(kind, subject_of(value), text, " is not a number")))


def numeral(value: Operand, decimal: str = "plain", error: str | None = "number") -> Column:
    """Returns a number as text that Spark can cast. Other text is an error of the given kind, or else null."""
    def convert(text: Column) -> Column:
        spelled = F.when(is_numeral(text, decimal), ungrouped(text, decimal))
        return spelled.otherwise(no_number(value, text, decimal, error)) if error else spelled
    return once(lambda text: F.when(is_plain_number(text, decimal), text).otherwise(interpreted(convert, text)), text_of(value))


def with_point(value: Operand, decimal: str) -> Column:
    """Rewrites the numbers of a column with a decimal point, and leaves other text as it is."""
    return once(lambda text: F.when(is_numeral(text, decimal), ungrouped(text, decimal))
                .when(is_numeral(text, "point"), no_number(value, text, decimal)).otherwise(text), text_of(value))


def with_decimal_mark(value: Operand, mark: str, decimal: str = "plain") -> Column:
    """Spells the numbers of a column with this decimal mark, and leaves other text as it is."""
    other = "." if mark == "," else ","
    if decimal == ("comma" if mark == "," else "point"):
        return text_of(value)
    has_other_mark = r"^(?!(?:[^.]*\.){3}[^.,]*$).*[.,]" if decimal in ("comma", "point") else f"^[^{other}]*[{other}][^.,]*$"
    return once(lambda text: F.when(text.rlike(has_other_mark) & is_numeral(text, decimal),
                                    F.translate(ungrouped(text, decimal), ".", mark)).otherwise(text), text_of(value))


def with_decimal_comma(value: Operand, json_text: Operand) -> Column:
    """Replaces the point of a value that is a number in JSON."""
    return F.when(text_of(json_text).rlike(r"^-?\d"), F.translate(text_of(value), ".", ",")).otherwise(text_of(value))


def to_float(value: Operand, decimal: str = "plain", error: str | None = "number") -> Column:
    return numeral(value, decimal, error).cast("double")


def to_integer(value: Operand, decimal: str = "plain") -> Column:
    return once(lambda n: F.when(n.cast("double") % 1 == 0, n.cast("decimal(38,0)").cast("long")).when(
        n.isNotNull(), fail("value", subject_of(value), n, " is not a whole number")), numeral(value, decimal, "value"))


def to_decimal(value: Operand, decimal: str = "plain") -> Column:
    return once(lambda n: F.when(n.isNotNull(), F.coalesce(
        F.when(places_of(n) <= 18, n.try_cast("decimal(38,18)")),
        fail("overflow", subject_of(value), n, " does not fit DECIMAL(38,18)"))), numeral(value, decimal))


def cast_number(text: Column, data_type: str) -> Column:
    return once(lambda n: F.when(n.isNotNull(), F.coalesce(
        n.try_cast(data_type), fail("value", n, " is out of range for the type"))), text)


def exponent_of(n: Column) -> Column:
    return F.when(n.contains("e"), F.substring_index(n, "e", -1).cast("int")).otherwise(0)


def digits_after_point(text: Column) -> Column:
    return F.when(text.contains("."), F.octet_length(text) - F.instr(text, ".")).otherwise(0)


def places_of(n: Column) -> Column:
    """The number of digits after the point."""
    return F.greatest(digits_after_point(F.substring_index(n, "e", 1)) - exponent_of(n), F.lit(0))


def scaled(n: Column, places: Column) -> Column:
    """Returns n * 10^places, rounded to a whole number. It is null if 38 digits do not hold it."""
    shifted = F.concat(F.substring_index(n, "e", 1), F.lit("e"), (exponent_of(n) + places).cast("string"))
    return F.when(places <= 38, shifted.try_cast("decimal(38,0)"))


def unscaled(whole: Column, places: Column) -> Column:
    """The inverse of scaled()."""
    def spell(sign: Column, digits: Column) -> Column:
        before = F.greatest(F.length(digits) - places, F.lit(1))
        pointed = F.overlay(F.lpad(digits, before + places, "0"), F.lit("."), before + 1, 0)
        return F.concat(sign, F.when(places == 0, digits).when(places <= 38, pointed))
    # Spark's abs() would round a DECIMAL to 34 digits.
    return once(lambda text: spell(F.when(text.startswith("-"), "-").otherwise(""), F.substring_index(text, "-", -1)),
                whole.cast("string"))


def fixed_text(exact: Column, places: Column) -> Column:
    """Prints a DECIMAL that has at most so many places."""
    return once(lambda text, n: F.concat(F.substring_index(text, ".", 1), F.when(n == 0, "").otherwise(
        F.concat(F.lit("."), F.rpad(F.regexp_replace(text, r"^[^.]*\.?", ""), n, "0")))), exact.cast("string"), places)


def float_text(real: Column) -> Column:
    """Prints a DOUBLE as Python does: 2.0, 1e-05, nan."""
    def spell(x: Column) -> Column:
        text = x.cast("string")
        fixed = F.regexp_replace(text.cast("decimal(38,21)").cast("string"), r"(?<!\.)0+$", "")
        scientific = F.regexp_replace(F.regexp_replace(F.lower(text), r"e(?=\d)", "e+"), r"(?<=e-)(?=\d$)", "0")
        return (F.when(~text.rlike("[EN-]|I"), text).when(x == 0, text).when((F.abs(x) >= 1e-4) & (F.abs(x) < 1e16), fixed)
                .otherwise(F.regexp_replace(scientific, r"\.0(?=e)|inity", "")))
    return once(spell, real)


def canonical(n: Column) -> Column:
    """Prints a numeral as a computed number, so that 1e3 is 1000."""
    return once(lambda n: F.coalesce(once(lambda p: unscaled(scaled(n, p), p), places_of(n)), float_text(n.cast("double"))), n)


def exact_numeral(n: Column, strict: bool) -> Column:
    """The same, but a number that needs a float is 0 if it is tiny, and otherwise an error or null."""
    return once(lambda n: F.when(~n.rlike("[en]"), n).when(F.abs(n.cast("double")) < 1e-21, "0").when(
        n.isNotNull() & strict, fail("value", n, " is out of range for the type")), canonical(n))


def marked_json_cell(value: Operand, decimal: str) -> Column:
    """Writes a cell as JSON where a comma may be the decimal mark, so that 1.234 is not the number that JSON would read."""
    def convert(text: Column) -> Column:
        has_mark = text.rlike("[.,]") if decimal == "comma" else text.contains(".") & text.rlike(JSON_NUMBER_TEXT)
        return (F.when(has_mark & is_numeral(text, decimal), canonical(ungrouped(text, decimal)))
                .when(has_mark, json_string(text)).otherwise(json_cell(text)))
    return once(convert, text_of(value))


def calculated(a: Operand, b: Operand, exact: Callable, inexact: Callable, small: Callable | None = None,
               places: Callable | None = None) -> Column:
    """Applies an operator to two numerals. The result is a float if 38 digits do not hold it.

    `small` is a shortcut for whole numbers of up to nine digits; by default it is `inexact`. `places` gives the places of
    the result from those of the operands, and allows the shortcut result_via_double()."""
    def general(a: Column, b: Column) -> Column:
        return F.coalesce(exact(a, b), float_text(inexact(a.cast("double"), b.cast("double"))))

    def apply(a: Column, b: Column) -> Column:
        result = F.when(a.rlike(r"^-?\d{1,9}$") & b.rlike(r"^-?\d{1,9}$"),
                        (small or inexact)(a.cast("long"), b.cast("long")).cast("string")).otherwise(interpreted(general, a, b))
        return F.coalesce(result_via_double(a, b, inexact, places), result) if places else result
    return once(apply, text_of(a), text_of(b))


def result_via_double(a: Column, b: Column, operation: Callable, places: Callable) -> Column:
    """Below 10^8, the error of a DOUBLE cannot reach the sixth place. It is null unless the result has one to six places."""
    def spell(x: Column, y: Column, kept: Column) -> Column:
        exact = F.rint(operation(x, y) * 1e6).cast("long").cast("decimal(15,0)") * Decimal("0.000001")
        return F.when(F.abs(x) + F.abs(y) + F.abs(operation(x, y)) < 1e8,
                      bound(lambda text: F.left(text, F.octet_length(text) - 6 + kept), exact.cast("string")))
    return bound(lambda kept: F.when(kept.between(1, 6) & ~a.contains("e") & ~b.contains("e"),
                                     bound(spell, a.cast("double"), b.cast("double"), kept)),
                 places(digits_after_point(a), digits_after_point(b)))


def aligned(operation: Callable) -> Callable:
    return lambda a, b: once(lambda p: unscaled(operation(scaled(a, p), scaled(b, p)), p), F.greatest(places_of(a), places_of(b)))


def add(a: Operand, b: Operand) -> Column:
    return calculated(a, b, aligned(F.try_add), operator.add, places=F.greatest)


def subtract(a: Operand, b: Operand) -> Column:
    return calculated(a, b, aligned(F.try_subtract), operator.sub, places=F.greatest)


def multiply(a: Operand, b: Operand) -> Column:
    def exact(a: Column, b: Column) -> Column:
        return once(lambda p, q: unscaled(F.try_multiply(scaled(a, p), scaled(b, q)), p + q), places_of(a), places_of(b))
    return calculated(a, b, exact, operator.mul, places=operator.add)


def negated(value: Operand) -> Column:
    return multiply(value, -1)


def absolute(value: Operand) -> Column:
    return F.regexp_replace(canonical(text_of(value)), "^-", "")


def sign_of(x: Column) -> Column:
    return once(lambda x: F.when(F.isnan(x), 0).otherwise(F.signum(x)).cast("long"), x)


def is_nan(x: Column) -> Column:
    """Spark's isnan() is false for null."""
    return x == float("nan")


def is_finite(x: Column) -> Column:
    return F.abs(x) < float("inf")


def divisor(y: Column) -> Column:
    return once(lambda y: F.when(y == 0, fail("value", "0 cannot be a divisor; use nullif(DIVISOR, 0)")).otherwise(y), y)


def remainder(a: Operand, b: Operand) -> Column:
    return calculated(a, b, aligned(lambda x, y: x % divisor(y)), float_remainder, lambda x, y: x % divisor(y))


def float_remainder(x: Column, y: Column) -> Column:
    return once(lambda x, y: F.when(y == 0, x * float("nan")).otherwise(x % y), x, y)


def quotient(a: Operand, b: Operand) -> Column:
    """Truncates the quotient of two whole numbers, and gives a float for others."""
    def exact(a: Column, b: Column) -> Column:
        whole = once(lambda x, y: F.try_divide(x - x % divisor(y), y), scaled(a, F.lit(0)), scaled(b, F.lit(0)))
        return F.when(places_of(a) + places_of(b) == 0, whole.cast("decimal(38,0)").cast("string"))
    return calculated(a, b, exact, lambda x, y: x / divisor(y), lambda x, y: F.call_function("div", x, divisor(y)))


def divide(x: Column, y: Column) -> Column:
    """Divides floats. Spark refuses to divide by zero."""
    return once(lambda x, y: F.when(y == 0, x * float("inf")).otherwise(x / y), x, y)


def float_rounded(x: Column, places: int) -> Column:
    """Rounds half away from zero."""
    unit = 10.0 ** abs(places)
    return once(lambda x: F.when(F.abs(x) >= 2.0 ** 53 / 10.0 ** places, x).otherwise(
        F.signum(x) * (F.round(F.abs(x) * unit) / unit if places >= 0 else F.round(F.abs(x) / unit) * unit)), x)


def exactly_rounded(x: Column, places: int) -> Column:
    """Rounds like float_rounded, but toward zero if only the error of the product has made it a half."""
    unit, splitter = 10.0 ** places, 2.0 ** 27 + 1
    unit_high = unit * splitter - (unit * splitter - unit)

    def rounded_size(size: Column) -> Column:
        # Each factor is split into halves whose products are exact (Dekker's method), which gives the error.
        high, product = size * splitter - (size * splitter - size), size * unit
        low, unit_low = size - high, unit - unit_high
        error = high * unit_high - product + high * unit_low + low * unit_high + low * unit_low
        return F.when((product % 1 == 0.5) & (error < 0), (product - 0.5) / unit).otherwise(float_rounded(size, places))
    return once(lambda x: F.signum(x) * once(rounded_size, F.abs(x)), x)


def rounded(value: Operand, places: int = 0) -> Column:
    """Rounds half away from zero, and adds no places."""
    def exact(n: Column) -> Column:
        if places < 0:
            whole = F.try_multiply(scaled(n, F.lit(places)), F.lit(f"1e{-places}").cast("decimal(38,0)"))
            return F.when(places_of(n) <= 38, whole.cast("string"))
        return once(lambda p: F.when(p <= 38, once(lambda p: unscaled(scaled(n, p), p), F.least(p, F.lit(places)))), places_of(n))
    return once(lambda n: F.coalesce(exact(n), float_text(float_rounded(n.cast("double"), places))), text_of(value))


def float_whole_part(x: Column, direction: int) -> Column:
    """Rounds down if the direction is -1, up if it is 1, and toward zero if it is 0. Spark's floor() gives a BIGINT."""
    def down(x: Column) -> Column:
        return F.when(F.rint(x) > x, F.rint(x) - 1).otherwise(F.rint(x))
    return once(lambda x: down(x) if direction < 0 else -down(-x) if direction > 0 else F.signum(x) * down(F.abs(x)), x)


def whole_part(value: Operand, direction: int) -> Column:
    """The same for a numeral."""
    def convert(n: Column) -> Column:
        real = n.cast("double")
        step = F.when(n.rlike(r"\.\d*[1-9]") & (real * direction > 0), direction).otherwise(0)
        exact = (F.substring_index(n, ".", 1).cast("decimal(38,0)") + step).cast("string")
        return F.when(n.rlike("[en]"), float_text(float_whole_part(real, direction))).otherwise(exact)
    return once(convert, canonical(text_of(value)))


def logarithm(function: Callable, x: Column) -> Column:
    """Spark's logarithms are null unless the argument is positive."""
    return once(lambda x: F.when(x == 0, float("-inf")).when(x < 0, float("nan")).otherwise(function(x)), x)


def amount_in(value: Operand, decimal: str = "plain") -> Column:
    """Returns the number in $95.00 or 12%, or the bytes in 1.5GB."""
    factors = {prefix + suffix: (1024 if "i" in suffix else 1000) ** max("kKMGTP".index(prefix), 1)
               for prefix in "kKMGTP" for suffix in ("", "B", "i", "iB")}
    by_unit = F.from_json(F.lit(str(factors)), "map<string, bigint>")

    def convert(text: Column) -> Column:
        sign, currency, digits, unit = (F.regexp_extract(text, AMOUNT_TEXT, group) for group in (1, 2, 3, 4))
        number_part = numeral(digits, decimal, "value")
        if decimal in ("plain", "auto"):
            english = currency.isin("$", "£") | ~(text.contains("€") | digits.contains(","))
            number_part = F.when(english, numeral(digits, "point", "value")).otherwise(numeral(digits, "auto", "value"))
        is_amount = text.rlike(AMOUNT_TEXT) & ~unit.rlike("^(?:[mun]?s|[mhdw]|min|sec|hrs?|days?)$")
        return (F.when(is_numeral(text, decimal), canonical(ungrouped(text, decimal)))
                .when(is_amount, multiply(number_part, F.concat(sign, F.coalesce(by_unit[unit], F.lit(1)).cast("string"))))
                .when(~text.rlike(MISSING_TEXT), fail("value", subject_of(value), text, " is not an amount")))
    return once(convert, text_of(value))
