"""Exact sums and means of numbers that are kept as text. Their argument names a column that summand() has made."""
from __future__ import annotations

from typing import Callable

from pyspark.sql import Column, WindowSpec  # type: ignore
from pyspark.sql import functions as F  # type: ignore

from numerals import digits_after_point, exponent_of, float_text, is_numeral, no_number, ungrouped, unscaled
from values import Operand, bound, interpreted, once, text_of

# summand() pads a number to 40 digits on each side of the point, and cuts it into groups of eight with these powers of
# ten. Group 4 has the units. A BIGINT holds the sum of 92 billion groups.
DIGIT_GROUPS = range(32, -48, -8)


def summand(value: Operand, decimal: str = "plain") -> Column:
    """Prepares a number for exact_sum(). It is null if the value is missing.

    No DECIMAL type holds every number of 38 digits, and Spark adds wide ones slowly. A number therefore becomes groups
    of digits, which are added separately. One with more than 38 digits becomes a DOUBLE."""
    def term(groups: Column, places: Column, real: Column = F.lit(None)) -> Column:
        return F.struct(groups.alias("groups"), places.alias("places"), real.cast("double").alias("real"))

    def of_short(whole: Column, fraction: Column, places: Column) -> Column:
        """Fills only groups 3 to 5. The others are null, by which of_sum() knows that all terms were short."""
        return term(F.array(*[F.lit(None)] * 3, F.call_function("div", whole, F.lit(10**8)), whole % 10**8, fraction), places)

    def of_long(n: Column, digits: Column, scale: Column) -> Column:
        padded = F.lpad(F.concat(digits, F.repeat(F.lit("0"), 40 - scale)), 80, "0")
        groups = F.regexp_extract_all(padded, F.lit(".{8}"), 0).cast("array<long>")
        signed = F.transform(groups, lambda group: F.when(n.startswith("-"), -group).otherwise(group))
        is_exact = n.rlike(r"\d") & (F.greatest(F.length(digits), F.length(digits) - scale, scale) <= 38)
        return (F.when(is_exact, term(signed, F.greatest(scale, F.lit(0))))
                .otherwise(term(F.lit(None).cast("array<long>"), F.lit(0), n)))

    def of_numeral(n: Column) -> Column:
        scale = digits_after_point(F.substring_index(n, "e", 1)) - exponent_of(n)
        return interpreted(of_long, n, F.regexp_replace(n, r"^[-+0.]+|\.|e.*", ""), scale)

    def of_other(text: Column) -> Column:
        return F.when(is_numeral(text, decimal), interpreted(of_numeral, ungrouped(text, decimal))).otherwise(
            no_number(value, text, decimal))

    def convert(text: Column) -> Column:
        is_short = text.rlike(r"^-?\d{1,15}\z" if decimal in ("comma", "auto") else r"^-?\d{1,9}+(?:\.\d{1,6}|\d{0,6})\z")
        with_fraction = bound(lambda x: of_short(x.cast("long"), F.rint((x - x.cast("long")) * 1e6).cast("long") * 100,
                                                 F.octet_length(text) - F.instr(text, ".")), text.cast("double"))
        short = F.when(text.contains("."), with_fraction).otherwise(of_short(text.cast("long"), F.lit(0), F.lit(0)))
        return F.when(is_short, short).when(text.isNotNull(), interpreted(of_other, text))
    return once(convert, text_of(value))


def of_sum(summands: str, of_exact: Callable, of_float: Callable, window: WindowSpec | None) -> Column:
    """Returns of_exact(sum * 10^places, places, terms), where `places` are those of the longest term.

    If a term is a float, 38 digits are too few or that result is null, it returns of_float(sum, terms)."""
    def finish(groups: Column, places: Column, real: Column, terms: Column) -> Column:
        def added(shift: Column | int, data_type: str) -> Column:
            parts = F.transform(groups, lambda group, i: F.when(group != 0, F.concat_ws(
                "e", group, i * DIGIT_GROUPS.step + DIGIT_GROUPS.start + shift)))
            return F.aggregate(F.array_compact(parts), F.lit(0).cast(data_type),
                               lambda so_far, part: F.try_add(so_far, part.try_cast(data_type)))
        short = F.when((places == 0) & groups[0].isNull(), F.try_add(F.try_multiply(groups[3], F.lit(10**8)), groups[4]))
        exact = bound(lambda whole: of_exact(whole, places, terms), F.coalesce(short, added(places, "decimal(38,0)")))
        inexact = of_float(added(0, "double") + F.ifnull(real, F.lit(0)), terms)
        return F.when(terms > 0, F.coalesce(F.when(real.isNull(), exact), inexact))

    term = F.col(summands)
    totals = [F.sum(F.get(term["groups"], i)) for i in range(len(DIGIT_GROUPS))]
    totals += [F.max(term["places"]), F.sum(term["real"]), F.count(term)]
    *sums, places, real, terms = (total if window is None else total.over(window) for total in totals)
    return interpreted(finish, F.array(*sums), places, real, terms)


def exact_sum(summands: str, window: WindowSpec | None = None) -> Column:
    return of_sum(summands, lambda whole, places, _: F.when(places == 0, whole.cast("string")).otherwise(unscaled(whole, places)),
                  lambda real, _: float_text(real), window)


def float_mean(summands: str, window: WindowSpec | None = None) -> Column:
    """Divides two whole numbers if a DOUBLE holds them, so that the mean is rounded only once."""
    def mean(whole: Column, places: Column, terms: Column) -> Column:
        return (F.when(whole.between(-2**53, 2**53), whole.cast("double") / (terms * F.pow(10, places)))
                .otherwise(unscaled(whole, places).cast("double") / terms))
    return of_sum(summands, mean, lambda real, terms: real / terms, window)


def exact_mean(summands: str) -> Column:
    """Rounds half away from zero, to at most six more places than the sum has."""
    def mean(whole: Column, places: Column, terms: Column) -> Column:
        def nearest(i: Column) -> Column:
            carry = F.when(2 * F.abs(i % terms) >= terms, F.signum(i).cast("int")).otherwise(0)
            return F.try_divide(i - i % terms, terms).cast("decimal(38,0)") + carry
        return F.regexp_replace(unscaled(bound(nearest, F.try_multiply(whole, F.lit(10**6))), places + 6), r"\.?0{1,6}$", "")
    return of_sum(summands, mean, lambda real, terms: float_text(real / terms), None)
