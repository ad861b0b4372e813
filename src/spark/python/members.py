"""Reads and writes records of JSON as Columns."""
from __future__ import annotations

import json

from cells import evaluated, has_text, text_before
from driver import Run
from pyspark.sql import Column, DataFrame  # type: ignore
from pyspark.sql import functions as F  # type: ignore
from values import bound, fail, text_of

JSON_MEMBERS = "MAP<STRING, VARIANT>"


def is_one_object(text: Column) -> Column:
    """Is true, or stops the job. from_json() would ignore all objects of a line but the first."""
    objects = F.from_json(F.concat(F.lit("["), text, F.lit("]")), "ARRAY<STRING>")
    has_several = text.rlike(r"\}[\s,]*\{") & F.coalesce(F.size(objects) != 1, F.lit(True))
    has_one_brace = F.concat(text_before(text, "}"), F.lit("}")) == text
    several = fail("json", "Spark reads one object from each line, but got ", text)
    return F.when(has_one_brace, True).when(has_several, several).otherwise(True)


def json_records(frame: DataFrame) -> DataFrame:
    """Drops blank lines, and checks that each other one looks like an object."""
    line = F.col("line")
    has_braces = (line.startswith("{") & line.endswith("}")) | line.rlike(r"(?s)\A[ \t]*\{.*\}[ \t]*\z")
    incomplete = fail("json", "a record is not a complete JSON object: ", line)
    return frame.where(F.when(has_braces, is_one_object(line)).when(has_text(line), incomplete).otherwise(False))


def quoted_fractions(record: Column) -> Column:
    """Turns the numbers that Spark would round or respell, such as 1.50, into strings."""
    others = r'(?:"(?:[^"\\]++|\\.)*+"|[^"\d-]++|(?!-0)-?\d++(?![.eE]))*+'
    quoted = F.regexp_replace(record, rf"\G({others})(-?(?:0|[1-9]\d*+)(?:\.\d++)?(?:[eE][-+]?\d++)?)", '$1"$2"')
    return F.when(record.rlike(r"[:,\[]\s*+(?:-?\d++[.eE]|-0)"), quoted).otherwise(record)


def json_members(frame: DataFrame, schema: str, text: str | Column = "line", prefix: str = "",
                 exact: bool = False) -> DataFrame:
    """Adds a column for each member that the schema lists. With `exact`, numbers keep their spelling."""
    record = text_of(text)
    options = {"allowSingleQuotes": "false", "columnNameOfCorruptRecord": "_not_an_object"}
    fields = ", ".join(filter(None, [schema, "_not_an_object STRING"]))
    parsed = F.from_json(quoted_fractions(record) if exact else record, fields, options)
    frame, members = evaluated(frame, parsed.alias("_parsed_object")), F.col("_parsed_object")
    malformed = fail("json", record, " is not a JSON object")
    frame = frame.where(F.when(members["_not_an_object"].isNotNull(), malformed).otherwise(True))
    names = frame.schema["_parsed_object"].dataType.names[:-1]
    return frame.select("*", *(members[name].alias(prefix + name) for name in names)).drop("_parsed_object")


def one_step_into(value: Column, step: str | int) -> Column:
    if isinstance(step, str) and not step.replace("_", "").isalnum():
        return value.try_cast(JSON_MEMBERS)[step]
    return F.try_variant_get(value, f"$[{step}]" if isinstance(step, int) else f"$.{step}", "variant")


def json_at_any_split(reached: list[Column], path: tuple[str | int, ...]) -> Column:
    """reached[n] is the array of all values to which the first n steps lead, whichever of them are joined by dots."""
    def found_from(start: int) -> Column:
        step = path[start] if start == end - 1 else ".".join(map(str, path[start:end]))
        return F.transform(reached[start], lambda value: one_step_into(value, step))

    end = len(reached)
    if end > len(path):
        return F.get(reached[-1], 0)
    starts = [end - 1, *(start for start in reversed(range(end - 1)) if all(isinstance(step, str) for step in path[start:end]))]
    found = F.filter(F.concat(*map(found_from, starts)), lambda value: value.isNotNull())
    return bound(lambda values: json_at_any_split([*reached, values], path), found)


def json_within(value: str | Column, *path: str | int) -> Column:
    """Returns the VARIANT at a path of names and indexes. A key such as "http.method" may stand for several names."""
    parent = F.col(value) if isinstance(value, str) else value
    if not path:
        return parent
    if len(path) > 5:  # Each further step would double the number of choices.
        return json_at_any_split([F.array(parent)], path)
    choices = [json_within(one_step_into(parent, path[0]), *path[1:])]
    for end in range(2, len(path) + 1):
        if all(isinstance(step, str) for step in path[:end]):
            choices.append(json_within(one_step_into(parent, ".".join(map(str, path[:end]))), *path[end:]))
    return F.coalesce(*choices) if len(choices) > 1 else choices[0]


def json_or_null(value: str | Column, *path: str | int) -> Column:
    """Is like json_within(), but a null of JSON becomes a null of SQL."""
    found = json_within(value, *path)
    return F.when(~F.is_variant_null(found), found)


def elements_of(array: Column, name: str) -> Column:
    not_an_array = fail("value", f"column {name}: ", array, " is not an array")
    return F.when(array.isNotNull(), F.coalesce(array.try_cast("ARRAY<VARIANT>"), not_an_array))


def is_json_string(value: Column) -> Column:
    return F.to_json(value).startswith('"')


def json_key(text: str, is_string: str) -> Column:
    """Gives the key of a group, which is compared as text, its type in JSON back."""
    return F.when(F.col(is_string), F.col(text).cast("variant")).when(F.col(text) != "", F.parse_json(text))


def json_map(text: str | Column) -> Column:
    """Returns the members of an object in their order, or none if the text is null."""
    return F.from_json(F.coalesce(text_of(text), F.lit("{}")), JSON_MEMBERS)


def with_member(members: Column, name: str, text: Column) -> Column:
    """Replaces a member in its place, or appends it. A name such as user.id refers to a member of `user`."""
    def put(members: Column, name: str) -> Column:
        outer, dot, rest = name.partition(".")
        flat = F.map_concat(members, F.create_map(F.lit(name), F.parse_json(text)))
        if not dot:
            return flat
        inner = members[outer].try_cast(JSON_MEMBERS)
        nested = F.map_concat(members, F.create_map(F.lit(outer), F.to_variant_object(put(inner, rest))))
        return F.when(inner.isNull() | F.map_contains_key(members, name), flat).otherwise(nested)
    return put(members, name)


def merged_members(left: Column, right: Column, prefix: str, keys: list[str]) -> Column:
    """Merges the records of a join. A name that both have gets the prefix on the right, unless it is a key."""
    def merge(pair: Column) -> Column:
        kept = F.map_filter(pair.right, lambda name, _: ~(name.isin(keys) & F.map_contains_key(pair.left, name)))
        return F.map_concat(pair.left, F.transform_keys(
            kept, lambda name, _: F.when(F.map_contains_key(pair.left, name), F.concat(F.lit(prefix), name)).otherwise(name)))
    return F.transform(F.array(F.struct(left.alias("left"), right.alias("right"))), merge)[0]


def json_of_values(members: dict[str, Column]) -> Column:
    return F.to_json(F.struct(*(value.alias(name) for name, value in members.items())), {"ignoreNullFields": "false"})


def json_of_texts(members: dict[str, Column]) -> Column:
    """Writes an object whose values are already spelled as JSON."""
    parts = [F.concat(F.lit(json.dumps(name, ensure_ascii=False) + ":"), text) for name, text in members.items()]
    return F.concat(F.lit("{"), F.concat_ws(",", *parts), F.lit("}"))


def table_of(run: Run, arrays: str, names: list[str], variants: tuple | list = ()) -> DataFrame:
    """Makes a DataFrame of a text with one JSON array of strings for each row."""
    lines = run.spark.range(1).select(F.explode(F.split(F.lit(arrays.strip()), "\n")).alias("line")).where("line != ''")
    cells = lines.select(F.from_json("line", "ARRAY<STRING>").alias("cells"))
    table = cells.select(*(F.col("cells")[position].alias(name) for position, name in enumerate(names)))
    return table.withColumns({name: F.parse_json(name) for name in variants})
