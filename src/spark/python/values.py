"""Errors, missing values, booleans and JSON as Columns (spark/values/value.h).

An argument of the type Operand is the name of a column, a Column, or a number.
"""
from __future__ import annotations

import json
from decimal import Decimal
from typing import Callable, Union

from pyspark.sql import Column  # type: ignore
from pyspark.sql import functions as F  # type: ignore

Operand = Union[str, Column, int, float, Decimal]
ERROR_DETAILS = {"stage": "source"}
MISSING_TEXT = r"^\s*(?:|-|NA|N/A|n/a|NULL|null|None|\\N|#N/A|<NA>)\s*$"
JSON_NUMBER_TEXT = r"^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?\z"


def begin_stage(text: str) -> None:
    """Names the stage in the errors of the Columns that are built from now on."""
    ERROR_DETAILS["stage"] = text


def fail(kind: str, *parts: str | Column) -> Column:
    """Stops the job if a row evaluates it. The parts make up the message, and a Column among them is quoted."""
    texts = [F.lit(part) if isinstance(part, str) else F.format_string('"%.200s"', part.cast("string")) for part in parts]
    message = F.to_json(F.concat(*texts).cast("variant"))
    return F.raise_error(F.concat(F.lit(f'JobError: ["{kind}", '), message, F.lit(", " + json.dumps(ERROR_DETAILS) + "]")))


def subject_of(value: Operand) -> str:
    return f"column {value}: " if isinstance(value, str) else ""


def text_of(value: Operand) -> Column:
    if isinstance(value, (str, Column)):
        return (F.col(value) if isinstance(value, str) else value).cast("string")
    return F.lit(str(value).lower())


def unless_replacing(added: Column, added_text: Column, own_text: Column) -> Column:
    """Returns the value that `lookup` adds, and stops the job if the record has another value under that name."""
    return F.when(own_text.isNull() | own_text.eqNullSafe(added_text), added).otherwise(fail(
        "value", own_text, " would be replaced by the column of that name in the table of `lookup`; "
        "add prefix=t_ before `on` to rename the table's columns"))


def bound(body: Callable, *values: Column, each: Callable = F.transform) -> Column:
    """Returns body(*values), where the values are variables of a lambda. Spark would otherwise compute them for each use."""
    if len(values) == 1:
        return each(F.array(*values), lambda value: body(value))[0]
    fields = F.struct(*(value.alias(f"v{i}") for i, value in enumerate(values)))
    return each(F.array(fields), lambda row: body(*(row[f"v{i}"] for i in range(len(values)))))[0]


def once(body: Callable, *values: Column) -> Column:
    """Like bound(), but short expressions such as columns and constants are used as they are."""
    def with_variables(*variables: Column) -> Column:
        return body(*(variables[long.index(i)] if i in long else value for i, value in enumerate(values)))

    long = [i for i, value in enumerate(values) if len(str(value)) > 120]
    return bound(with_variables, *(values[i] for i in long)) if long else body(*values)


def interpreted(body: Callable, *values: Column) -> Column:
    """Like bound(), for a long body that few rows reach. Spark generates no code for the lambda of zip_with().

    That code would take long to compile, and could make the method for the usual rows too large for Java to optimize."""
    return bound(body, *values, each=lambda items, apply: F.zip_with(items, F.array(), lambda item, _: apply(item)))


def for_each(convert: Callable, body: Callable, *values: Column) -> Column:
    """Returns body(*map(convert, values)), with only one copy of the conversion."""
    return once(lambda items: body(*(items[i] for i in range(len(values)))), F.transform(F.array(*values), lambda x: convert(x)))


def is_missing(value: Operand) -> Column:
    """True for null, and for a cell such as NA."""
    return F.coalesce(text_of(value).rlike(MISSING_TEXT), F.lit(True))


def present(value: Operand) -> Column:
    """Turns a cell such as NA into null."""
    return once(lambda text: F.when(~text.rlike(MISSING_TEXT), text), text_of(value))


def to_boolean(value: Operand, strict: bool = True) -> Column:
    def convert(text: Column) -> Column:
        truth = F.when(text.rlike("(?i)^ *(?:true|t|yes|y|1) *$"), True).when(text.rlike("(?i)^ *(?:false|f|no|n|0) *$"), False)
        problem = fail("value", subject_of(value), text, " is not true or false")
        return truth.when(~text.rlike(MISSING_TEXT), problem) if strict else truth
    return once(convert, text_of(value))


def json_string(value: Operand) -> Column:
    return F.coalesce(F.to_json(text_of(value).cast("variant")), F.lit("null"))


def json_number(value: Operand) -> Column:
    """JSON has no NaN and no infinities."""
    return F.coalesce(F.regexp_replace(text_of(value), "^-?(?:nan|inf)$", "null"), F.lit("null"))


def json_cell(value: Operand) -> Column:
    """A cell is a number if it is spelled as JSON spells numbers. A vertical tab stands for a line break."""
    return once(lambda text: F.when(text.rlike(JSON_NUMBER_TEXT), text)
                .otherwise(json_string(F.replace(text, F.lit("\v"), F.lit("\n")))), text_of(value))


def parsed_json(value: Operand) -> Column:
    return once(lambda text: F.when(text.isNotNull(), F.coalesce(
        F.try_parse_json(text), fail("value", subject_of(value), text, " is not JSON"))), text_of(value))


def json_variant(json_text: Column) -> Column:
    return F.parse_json(F.nullif(json_text, F.lit("null")))


def json_truth(value: Column, strict: bool = True) -> Column:
    """Any number but 0 is true."""
    return once(lambda value: F.when(F.to_json(value).rlike(JSON_NUMBER_TEXT), value.cast("double") != 0)
                .otherwise(to_boolean(value, strict)), value)


def with_booleans_as_digits(value: Column) -> Column:
    return once(lambda value: F.when(F.schema_of_variant(value) == "BOOLEAN", value.cast("int").cast("string"))
                .otherwise(value.cast("string")), value)
