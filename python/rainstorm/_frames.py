"""Tables of Arrow and pandas, as inputs and as results. Both packages are imported only when they are used."""
from __future__ import annotations

import datetime
import importlib
import sys
from decimal import Decimal
from pathlib import Path
from typing import Any

from ._rows import encode_exactly
from ._values import (CONVERSIONS, INTEGERS, MISFITS, TEXTS, TIME, Column, Convert, clock_of, converter, instant_of, interval_of,
                      parts_of, text_of, without_decimals)

EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.timezone.utc)


def require(module: str) -> Any:
    try:
        return importlib.import_module(module)
    except ImportError as error:
        package = module.partition(".")[0]
        raise ImportError(f"this needs {package}: pip install {package}", name=package) from error


def quoted(text: str, quote: str) -> str:
    return quote + text.replace(quote, quote * 2) + quote


def define_table(name: str, frame: Any, path: Path) -> str:
    """Writes the frame as Parquet, and returns the statement that gives it its name."""
    pandas = sys.modules.get("pandas")
    is_pandas = pandas is not None and isinstance(frame, pandas.DataFrame)
    if not is_pandas and not hasattr(frame, "__arrow_c_stream__") and not hasattr(frame, "to_batches"):
        raise TypeError(f"{name}= must be a DataFrame, an Arrow table or a result, not {type(frame).__name__}; "
                        "pass a value with params=")
    arrow = require("pyarrow")
    if is_pandas:  # An index is data only if it has a name, as after groupby().
        table = arrow.Table.from_pandas(frame, preserve_index=any(level is not None for level in frame.index.names))
    else:
        table = frame if isinstance(frame, arrow.Table) else arrow.table(frame)
    if table.num_columns == 0:
        raise ValueError(f"the table {name} has no columns")
    plain = [quoted(column, '"') for column in table.column_names]
    selected = plain.copy()
    for place, field in enumerate(table.schema):
        if arrow.types.is_duration(field.type):  # Parquet would keep only the number.
            micros = table[place].cast(arrow.duration("us"), safe=False).cast(arrow.int64()).cast(arrow.string())
            table = table.set_column(place, field.name, micros)
            selected[place] = f"({plain[place]} || 'us')::duration AS {plain[place]}"
    require("pyarrow.parquet").write_table(table, path, store_schema=False)
    view, file = quoted(name, '"'), quoted(str(path), "'")
    return f"CREATE VIEW {view} AS SELECT {'*' if selected == plain else ', '.join(selected)} FROM read_parquet({file});\n"


def epoch_nanos(text: str) -> int:
    instant, nanos = instant_of(text)
    return (instant - EPOCH) // datetime.timedelta(microseconds=1) * 1000 + nanos


def day_nanos(text: str) -> int:
    clock, _, nanos = clock_of(parts_of(TIME, text))
    return (((clock.hour * 60 + clock.minute) * 60 + clock.second) * 1_000_000 + clock.microsecond) * 1000 + nanos


def month_day_nanos(text: str) -> tuple[int, int, int]:
    months, days, micros = interval_of(text)
    return months, days, micros * 1000


# Arrow holds more than Python's own types do, and lacks others, which stay text.
ARROW_CONVERSIONS: dict[str, Convert] = CONVERSIONS | {
    "timestamp_ns": epoch_nanos, "timestamptz_ns": epoch_nanos, "time_ns": day_nanos, "interval": month_day_nanos,
    "hugeint": Decimal, "uuid": text_of, "timetz": text_of, "json": encode_exactly, "union": encode_exactly}


def arrow_type(column: Column) -> Any:
    """Returns None if only the values can tell."""
    arrow = require("pyarrow")
    children = [arrow_type(child) for child in column.children]
    if column.kind in (*TEXTS, "uuid", "timetz", "json", "union"):
        return arrow.string()
    if any(child is None for child in children):
        return None
    if column.kind in ("list", "map"):
        return (arrow.list_ if column.kind == "list" else arrow.map_)(*children)
    if column.kind == "struct":
        return arrow.struct([(child.name, type_) for child, type_ in zip(column.children, children)])
    if column.kind == "decimal":
        return arrow.decimal128(column.precision, column.scale)
    if column.kind in INTEGERS:
        return arrow.type_for_alias(INTEGERS[column.kind])
    return {"boolean": arrow.bool_(), "hugeint": arrow.decimal128(38, 0), "float": arrow.float32(), "double": arrow.float64(),
            "blob": arrow.binary(), "date": arrow.date32(), "time": arrow.time64("us"), "time_ns": arrow.time64("ns"),
            "timestamp": arrow.timestamp("us"), "timestamptz": arrow.timestamp("us", "UTC"),
            "timestamp_ns": arrow.timestamp("ns"), "timestamptz_ns": arrow.timestamp("ns", "UTC"),
            "interval": arrow.month_day_nano_interval(), "duration": arrow.duration("us"), "null": arrow.null()}.get(column.kind)


def has_only_members(column: Column, value: Any) -> bool:
    """False if a struct has a member that the sample lacked, which Arrow would drop."""
    if column.kind == "list" and value:
        return all(has_only_members(column.children[0], element) for element in value)
    if column.kind != "struct" or value is None:
        return True
    return len(value) == len(column.children) and all(has_only_members(child, value[child.name]) for child in column.children)


def arrow_array(column: Column, values: list[Any]) -> Any:
    """`values` are those of JSON. If one does not fit, the column gets a type that holds them all, which may be text."""
    arrow, wanted = require("pyarrow"), arrow_type(column)
    try:
        if wanted is not None:
            typed = list(map(converter(column, ARROW_CONVERSIONS, strict=True), values))
            if not column.children or all(has_only_members(column, value) for value in typed):
                return arrow.array(typed, wanted)
    except (*MISFITS, arrow.ArrowException):
        pass
    for convert in (converter(column), without_decimals):
        try:
            return arrow.array(list(map(convert, values)))
        except (*MISFITS, arrow.ArrowException):
            pass
    return arrow.array([None if value is None else text_of(value) for value in values], arrow.string())


def data_frame(columns: list[Column], table: Any) -> Any:
    """Integers and booleans with nulls get the nullable types of pandas, so that they do not become floats or objects."""
    arrow, pandas = require("pyarrow"), require("pandas")
    series = {}
    for column, values in zip(columns, table.columns):
        if column.kind == "hugeint" and all(number is None or abs(number) < 2**63 for number in values.to_pylist()):
            values = values.cast(arrow.int64())
        if values.type == arrow.month_day_nano_interval():
            parts = values.to_pylist()
            if not any(part and part.months for part in parts):
                micros = [part and part.days * 86_400_000_000 + part.nanoseconds // 1000 for part in parts]
                values = arrow.array(micros, arrow.duration("us"))
        nullable = {}
        if values.null_count > 0 and arrow.types.is_integer(values.type):
            nullable[values.type] = pandas.api.types.pandas_dtype(str(values.type).replace("int", "Int").replace("u", "U"))
        if values.null_count > 0 and arrow.types.is_boolean(values.type):
            nullable[values.type] = pandas.BooleanDtype()
        series[column.name] = values.to_pandas(date_as_object=False, integer_object_nulls=True, types_mapper=nullable.get)
    return pandas.DataFrame(series)
