"""Aggregates of values that are kept as text, except for those of sums.py."""
from __future__ import annotations

from typing import Callable

from pyspark.sql import Column  # type: ignore
from pyspark.sql import functions as F  # type: ignore

from instants import to_duration
from numerals import canonical, float_text, is_numeral, ungrouped
from values import MISSING_TEXT, Operand, interpreted, once, text_of


def count_present(value: Operand) -> Column:
    return F.count_if(~text_of(value).rlike(MISSING_TEXT))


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
    return interpreted(convert, cell)


def only_duration(difference: Column) -> Column:
    """A difference is a duration if its operands were times."""
    return to_duration(F.when(difference.rlike("[hms]$"), difference))


def unless_duration(difference: Column) -> Column:
    return F.when(~difference.rlike("[hms]$"), difference)
