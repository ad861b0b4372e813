"""Windows that Spark's window() lacks, and what sorting and ranking need."""
from __future__ import annotations

from pyspark import StorageLevel  # type: ignore
from pyspark.sql import Column, DataFrame, Window, WindowSpec  # type: ignore
from pyspark.sql import functions as F  # type: ignore
from values import fail, is_missing, text_of


def sorted_rows(frame: DataFrame, *order: str | Column) -> DataFrame:
    """orderBy() reads its input twice, so the rows are stored first."""
    return frame.persist(StorageLevel.DISK_ONLY).orderBy(*order)


def nth_taken(value: Column, taken: Column, n: int, in_order: WindowSpec, frame: WindowSpec) -> Column:
    """Returns the value of the n-th row in which `taken` is not null. The frame must begin with the partition."""
    whole = in_order.rowsBetween(Window.unboundedPreceding, Window.unboundedFollowing)
    row = F.nth_value(F.when(taken.isNotNull(), F.struct(value.alias("value"))), n, True).over(whole)
    return F.when(F.count(taken).over(frame) >= n, row["value"])


def count_missing_numbers(value: str | Column) -> Column:
    """Counts nulls, and cells such as NA. Only a text that does not end with a digit is examined."""
    text = text_of(value)
    is_missing_text = F.when(F.right(text, F.lit(1)).between("0", "9"), False).otherwise(is_missing(text))
    return F.count_if(is_missing_text)


def required_time(time: Column, name: str) -> Column:
    return F.coalesce(time, fail("value", f"column {name}: a row has no time"))


def hopping_windows(time: str, size: int, step: int, offset: int) -> Column:
    """Does what window() does, for any number of windows in each row. The numbers are microseconds."""
    micros = F.unix_micros(time)
    last = micros - F.pmod(micros - offset, F.lit(step))
    starts = F.sequence(last - F.expr(f"({size}L - 1 - pmod(unix_micros({time}) - {offset}L, {step}L)) div {step}L") * step,
                        last, F.lit(step))
    return F.explode(F.transform(starts, lambda start: F.struct(
        F.timestamp_micros(start).alias("start"), F.timestamp_micros(start + size).alias("end"))))


def calendar_windows(time: str, size: int, step: int, unit: str, zone: str = "UTC") -> Column:
    """Repeats a row for each of its windows of whole days or months. Weeks start on Monday."""
    origin = F.lit("1970-01-05" if unit == "DAY" and step % 7 == 0 else "1970-01-01").cast("date")
    day = F.from_utc_timestamp(time, zone).cast("date")
    position = F.datediff(day, origin) if unit == "DAY" else (F.year(day) - 1970) * 12 + F.month(day) - 1

    def border(units: Column) -> Column:
        return F.to_utc_timestamp((F.date_add if unit == "DAY" else F.add_months)(origin, units.cast("int")), zone)

    numbers = F.sequence(F.floor((position - size) / step) + 1, F.floor(position / step))
    return F.explode(F.transform(numbers, lambda number: F.struct(
        border(number * step).alias("start"), border(number * step + size).alias("end"))))


def with_sessions(frame: DataFrame, name: str, time: str, gap: int, keys: list) -> DataFrame:
    """Adds the start and the end of each row's session. The gap is in microseconds."""
    micros, in_order = F.unix_micros(time), Window.partitionBy(*keys).orderBy(time)
    begins = F.coalesce(micros - F.lag(micros).over(in_order) >= gap, F.lit(True))
    frame = frame.withColumn(name, begins.cast("int")).withColumn(name, F.sum(name).over(in_order))
    session = Window.partitionBy(*keys, name)
    return frame.withColumn(name, F.struct(F.min(time).over(session).alias("start"),
                                           F.timestamp_micros(F.max(micros).over(session) + gap).alias("end")))


def held_until_closed(frame: DataFrame, window: str) -> DataFrame:
    """Keeps the rows of a stream in Spark's state, and emits all rows of a window when it closes."""
    others = [F.col(f"`{name.replace('`', '``')}`") for name in frame.columns if name != window]
    return frame.groupBy(window).agg(F.collect_list(F.struct(*others)).alias("held")).select(window, F.inline("held"))
