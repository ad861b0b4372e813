"""Aggregates of numbers and other values that are kept as text."""
from __future__ import annotations

from decimal import Decimal
from typing import Callable

from pyspark.sql import Column  # type: ignore
from pyspark.sql import functions as F  # type: ignore

from instants import duration_text, to_duration
from numerals import canonical, fixed_text, float_text, is_numeral, no_number, places_of, scaled
from numerals import digits_after_point, ungrouped, unscaled
from values import MISSING_TEXT, Operand, fail, is_long, once, subject_of, text_of


def summands(value: Operand, text: Column, decimal: str) -> list[Column]:
    """Splits a number into parts that Spark adds exactly. The last item is its number of places.

    A small number is counted in millionths, whose high and low bits are added separately so that no BIGINT overflows.
    Another becomes two DECIMALs, its first nine places and the rest, or a DOUBLE if these cannot hold it."""
    small = text.rlike(r"^-?\d{1,9}\z" if decimal in ("comma", "auto") else r"^-?\d{1,9}(?:\.\d{1,6})?\z")
    millionths = F.coalesce(F.when(small, F.rint(text.cast("double") * 1e6).cast("long")), F.lit(0))
    valid, n = is_numeral(text, decimal), ungrouped(text, decimal)
    places = places_of(n)
    fits = F.abs(n.cast("double")) < F.when(places <= 9, 1e28).when(places <= 18, 1e18).when(places <= 27, 1e10).otherwise(0)
    head = n.cast("decimal(38,9)")
    rest = F.coalesce(*((n.try_cast(wide) - head.try_cast(wide)).cast("decimal(38,27)")
                        for wide in ("decimal(37,27)", "decimal(37,18)")))
    too_long = fail("overflow", subject_of(value), text, " has too many digits for a sum on Spark")
    skip_small = F.when(small, None)
    return [F.shiftright(millionths, 25), millionths.bitwiseAND(2**25 - 1),
            skip_small.when(valid & fits, head),
            skip_small.when(valid & (places > 9) & fits, rest),
            skip_small.when(valid & ~fits, F.when(n.rlike(r"^[-+]?\d{29}"), too_long).otherwise(n.cast("double"))),
            F.when(small, digits_after_point(text)).when(valid, places).otherwise(no_number(value, text, decimal))]


def exact_sum(value: Operand, decimal: str = "plain") -> Column:
    """Adds numerals, and prints as many places as the longest has. The sum is a float if no DECIMAL holds it."""
    def total(head: Column, rest: Column, real: Column, places: Column) -> Column:
        sums = [F.when(places <= scale, head.try_cast(f"decimal(37,{scale})") + rest.cast(f"decimal(37,{scale})")).cast("string")
                for scale in (18, 27)]
        exact = fixed_text(F.coalesce(F.when(places <= 9, head.cast("string")), *sums), places)
        inexact = float_text(head.cast("double") + rest.cast("double") + F.ifnull(real, F.lit(0)))
        return F.when(places.isNotNull(), F.coalesce(F.when(real.isNull(), exact), inexact))

    def added(part: Column, data_type: str) -> Column:
        return F.ifnull(F.sum(part).cast(data_type), F.lit(0).cast(data_type))

    text = text_of(value)
    if is_long(text):
        bound = once(lambda text: F.struct(*summands(value, text, decimal)), text)
        high, low, head, rest, real, places = (bound[f"col{i + 1}"] for i in range(6))
    else:
        high, low, head, rest, real, places = summands(value, text, decimal)
    small = (added(high, "decimal(19,0)") * 2**25 + added(low, "decimal(19,0)")) * Decimal("0.000001")
    head = small.cast("decimal(37,9)") + added(head, "decimal(37,9)")
    return once(total, head, added(rest, "decimal(38,27)"), F.sum(real), F.max(places))


def count_present(value: Operand) -> Column:
    return F.count_if(~text_of(value).rlike(MISSING_TEXT))


def float_mean(value: Operand, decimal: str = "plain") -> Column:
    """Divides two whole numbers, so that the mean is rounded only once."""
    def mean(total: Column, count: Column) -> Column:
        whole, unit = scaled(total, places_of(total)).cast("double"), F.pow(10, places_of(total))
        return F.when(whole.between(-2.0 ** 53, 2.0 ** 53), whole / (count * unit)).otherwise(total.cast("double") / count)
    return once(mean, exact_sum(value, decimal), F.nullif(count_present(value), F.lit(0)))


def exact_mean(value: Operand, decimal: str = "plain") -> Column:
    """Rounds half away from zero, to at most six more places than the sum has."""
    def mean(total: Column, count: Column) -> Column:
        def nearest(i: Column) -> Column:
            carry = F.when(2 * F.abs(i % count) >= count, F.signum(i).cast("int")).otherwise(0)
            return F.try_divide(i - i % count, count).cast("decimal(38,0)") + carry
        places = places_of(total) + 6
        exact = F.regexp_replace(unscaled(once(nearest, scaled(total, places)), places), r"\.?0{1,6}$", "")
        return F.coalesce(exact, float_text(total.cast("double") / count))
    return once(mean, exact_sum(value, decimal), F.nullif(count_present(value), F.lit(0)))


def approximate_quantile(x: Column, fraction: float) -> Column:
    """The result is printed as a whole number if all values are whole."""
    return once(lambda found, whole: F.when(whole & (F.abs(found) <= 2.0 ** 53), found.cast("long").cast("string"))
                .otherwise(float_text(found)), F.percentile_approx(x, fraction), F.bool_and(x % 1 == 0))


def approximate_median(x: Column) -> Column:
    """The mean of the two middle values. F.median() would keep all different values in memory."""
    return (F.percentile_approx(x, 0.5) - F.percentile_approx(-x, 0.5)) / 2


def approximate_distinct(value: Operand) -> Column:
    """A sketch skips the empty text, so each text gets a prefix."""
    return F.hll_sketch_estimate(F.hll_sketch_agg(F.concat(F.lit("."), text_of(value)), 14))


def extreme(choose: Callable, value: Column, order: Column) -> Column:
    """Applies F.min_by or F.max_by. Of equal values the longer spelling wins, so 1.50 is preferred to 1.5."""
    def rank(order: Column, text: Column) -> Column:
        return F.when(order.isNotNull(), F.struct(order, F.octet_length(text) * (-1 if choose is F.min_by else 1), text))
    return choose(value, once(rank, order, text_of(value)))


def extreme_by(choose: Callable, value: Column, order: Column) -> Column:
    """Returns the value of the row that F.min_by or F.max_by chooses. Among equal rows, the least value wins."""
    def rank(order: Column, text: Column) -> Column:
        size = F.when(is_numeral(text), ungrouped(text).cast("double")).otherwise(float("inf"))
        reversed_text = F.concat(F.translate(F.hex(text), "0123456789ABCDEF", "FEDCBA9876543210"), F.lit("G"))
        ties = (size, text) if choose is F.min_by else (-size, reversed_text)
        return F.when(order.isNotNull() & text.isNotNull(), F.struct(order, *ties))
    return choose(value, once(rank, order, text_of(value)))


def canonical_cell(cell: Column, decimal: str = "plain", keeps_codes: bool = False) -> Column:
    """Prints an exact number as a computed one. With `keeps_codes`, 007 stays as it is."""
    def convert(text: Column) -> Column:
        is_changed = is_numeral(text, decimal) & ~text.rlike(r"^0\d") if keeps_codes else is_numeral(text, decimal)
        exact = once(lambda n: F.when(~n.rlike("[en]"), n), canonical(ungrouped(text, decimal)))
        return F.coalesce(F.when(is_changed, exact), text)
    return once(convert, cell)


def of_numbers_or_durations(value: Column, of_numbers: Callable, of_durations: Callable) -> Column:
    """Aggregates a difference, which is a duration if its operands were times."""
    is_duration = value.rlike("[hms]$")
    length = of_durations(to_duration(F.when(is_duration, value)))
    return F.coalesce(duration_text(length), of_numbers(F.when(~is_duration, value)))
