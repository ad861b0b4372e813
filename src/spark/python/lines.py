"""The verbs on plain lines, and patterns. A STRING may hold any bytes, but Java's patterns see only valid UTF-8."""
from __future__ import annotations

import json
from typing import Any, Callable

from pyspark import StorageLevel  # type: ignore
from pyspark.sql import Column, DataFrame  # type: ignore
from pyspark.sql import functions as F  # type: ignore
from values import fail, once

PLAIN_CSV_FIELD = r'(?:"(?:[^"]++|"")*+"|(?!"))[^,]*+'


def byte_view(text: Column) -> Column:
    """Has one character for each byte."""
    return F.decode(text.cast("binary"), "ISO-8859-1")


def from_byte_view(view: Column) -> Column:
    return F.encode(view, "ISO-8859-1").cast("string")


def keeping_bytes(function: Callable, text: Column, *arguments: Any) -> Column:
    """Calls one of Spark's functions on patterns. It sees a text that is not UTF-8 as Latin-1."""
    return once(lambda text: F.when(F.is_valid_utf8(text), function(text, *arguments))
                .otherwise(from_byte_view(function(byte_view(text), *arguments))), text)


def valid_text(text: Column) -> Column:
    return once(lambda text: F.when(~F.is_valid_utf8(text), fail(
        "value", text, " is not UTF-8, so Spark cannot apply a pattern outside ASCII to it")).otherwise(text), text)


def has_match(text: Column, pattern: str, if_invalid: str) -> Column:
    """Java sees U+FFFD in place of bytes that are not UTF-8. Nothing in the second pattern matches that."""
    return once(lambda text: F.when(F.is_valid_utf8(text), text.rlike(pattern)).otherwise(text.rlike(if_invalid)), text)


def any_true(*tests: Column) -> Column:
    if len(tests) == 1:
        return tests[0]
    return any_true(*tests[:len(tests) // 2]) | any_true(*tests[len(tests) // 2:])


def replace_bytes(line: Column, pattern: str, replacement: bytes) -> Column:
    return from_byte_view(F.regexp_replace(byte_view(line), pattern, replacement.decode("latin-1")))


def each_of(split: Callable, text: Column) -> Column:
    """Makes a row of each piece that `split` finds with an ASCII pattern."""
    return F.explode(F.when(F.is_valid_utf8(text), split(text)).otherwise(F.transform(split(byte_view(text)), from_byte_view)))


def each_word(line: Column) -> Column:
    return each_of(lambda text: F.regexp_extract_all(text, F.lit(r"\S+"), 0), line)


def cut_bytes(line: Column, ranges: list[tuple]) -> Column:
    """A range is its first and last position, counted from 1. The last may be None."""
    pieces = (F.substring(line.cast("binary"), first, (last or 1 << 30) - first + 1) for first, last in ranges)
    return F.concat(*pieces).cast("string")


def cut_fields(line: Column, delimiter: bytes, ranges: list[tuple]) -> Column:
    """A range is its first and last field, counted from 1. A line without the delimiter stays as it is."""
    def is_kept(_: Column, index: Column) -> Column:
        return any_true(*(index.between(first - 1, (last or 1 << 30) - 1) for first, last in ranges))

    def cut(line: Column) -> Column:
        fields = F.filter(F.split(byte_view(line), r"\x" + delimiter.hex()), is_kept)
        kept = from_byte_view(F.array_join(fields, delimiter.decode("latin-1")))
        return F.when(line.contains(F.lit(delimiter).cast("string")), kept).otherwise(line)
    return once(cut, line)


def plain_csv(line: Column) -> Column:
    """A view of the line without a byte-order mark and a final CR, and with a comma after each field."""
    return F.concat(F.regexp_replace(byte_view(line), r"^\xef\xbb\xbf|\r\z", ""), F.lit(","))


def is_closed_csv(line: Column, stage: str) -> Column:
    """Stops the job at a line that ends within quotes."""
    details = F.to_json(F.struct(F.lit(stage).alias("stage"), F.substring(line, 1, 200).alias("tuple")))
    start = "JobError: " + json.dumps(["csv", "unterminated quoted field at the end of the line"])[:-1]
    is_closed = ~line.contains('"') | plain_csv(line).rlike(rf"^(?:{PLAIN_CSV_FIELD},)*+\z")
    return F.when(is_closed, True).otherwise(F.raise_error(F.concat(F.lit(start + ", "), details, F.lit("]"))))


def csv_columns(line: Column, columns: list[int]) -> Column:
    """Keeps these columns, counted from 1, and quotes them only where that is needed."""
    def requoted(field: Column) -> Column:
        inner, rest = (F.regexp_extract(field, r'(?s)^(?:"((?:[^"]++|"")*+)")?(.*)', group) for group in (1, 2))
        text = F.concat(inner, F.replace(rest, F.lit('"'), F.lit('""')))
        return F.when(~field.rlike(r'["\r]'), field).when(text.rlike(r'[,"\r]'), F.format_string('"%s"', text)).otherwise(text)

    def pick(fields: Column) -> Column:
        picked = F.array(*(F.coalesce(F.get(fields, column - 1), F.lit("")) for column in columns))
        return F.array_join(F.transform(picked, requoted), ",")

    fields = F.regexp_extract_all(plain_csv(line), F.lit(f"({PLAIN_CSV_FIELD}),"), 1)
    return F.concat(from_byte_view(once(pick, fields)), F.when(line.endswith("\r"), "\r").otherwise(""))


def sort_lines(rows: DataFrame, ascending: bool = True) -> DataFrame:
    """Sorting reads its input twice, so that is stored first."""
    return rows.persist(StorageLevel.DISK_ONLY).orderBy("line", ascending=ascending)
