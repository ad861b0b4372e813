"""Functions of arrays and objects (spark/functions/json.cc). They also accept a text that holds one."""
from __future__ import annotations

from typing import Callable

from pyspark.sql import Column  # type: ignore
from pyspark.sql import functions as F  # type: ignore

from comparisons import equal_values
from numerals import to_integer
from text import text_count
from values import Operand, fail, is_missing, once, subject_of, text_of


def without_json_null(value: Column) -> Column:
    return once(lambda value: F.when(~F.is_variant_null(value), value), value)


def try_json(value: Operand) -> Column:
    """Parses a text that holds an object or an array, and returns null for any other."""
    return F.try_parse_json(F.regexp_extract(text_of(value), r"(?s)\A\s*+([{\[].*[}\]])\s*\z", 1))


def json_if_any(value: Operand) -> Column:
    """Like try_json(), but a text that only begins like an object or an array stops the job."""
    return once(lambda text: F.coalesce(try_json(text), F.when(
        text.rlike(r"\A[{\[]"), fail("value", subject_of(value), text, " is not valid JSON"))), text_of(value))


def json_of_text(value: Operand) -> Column:
    return once(lambda text: F.coalesce(try_json(text), F.when(
        ~is_missing(text), fail("value", subject_of(value), text, " is not a JSON object or array"))), text_of(value))


def with_parsed_string(parse: Callable[[Column], Column], variant: Column) -> Column:
    return once(lambda value: F.when(F.to_json(value).startswith('"'), parse(value)).otherwise(value), variant)


def json_at(variant: Column, *paths: str) -> Column:
    """Returns the value at the first path that exists."""
    return without_json_null(once(lambda value: F.coalesce(
        *(F.variant_get(json, path, "variant") for json in (value, json_if_any(value)) for path in paths)), variant))


def json_array(variant: Column, element_type: str = "string") -> Column:
    """Returns a VARIANT as an ARRAY."""
    array = f"array<{element_type}>"
    return once(lambda value: F.coalesce(value.try_cast(array), try_json(value).try_cast(array),
                                         F.when(value.isNotNull(), fail("value", value, " is not an array"))), variant)


def element_of(array: Column, number: Column) -> Column:
    """Elements count from 1, and -1 is the last."""
    return F.try_element_at(array, once(lambda n: F.when(n != 0, n), number))


def json_element(variant: Column, number: Column) -> Column:
    return without_json_null(element_of(json_array(variant, "variant"), number))


def json_child(variant: Column, key: Column) -> Column:
    """Returns a member of an object, or an element of an array."""
    def pick(value: Column, key: Column) -> Column:
        members = F.coalesce(value.try_cast("map<string,variant>"), try_json(value).try_cast("map<string,variant>"))
        return F.when(members.isNull(), json_element(value, text_count(to_integer(key)))).otherwise(
            without_json_null(F.try_element_at(members, key)))

    return once(pick, variant, key)


def json_list(*json_texts: Column) -> Column:
    return F.parse_json(F.concat(F.lit("["), F.concat_ws(",", *json_texts), F.lit("]")))


def json_length(variant: Column) -> Column:
    """Counts the elements of an array, or the characters of a string or a number."""
    def count(value: Column) -> Column:
        is_object = value.try_cast("map<string,variant>").isNotNull()
        other = F.when(is_object, fail("value", value, " is not an array")).otherwise(F.length(value.cast("string")))
        return F.coalesce(F.size(value.try_cast("array<variant>")), other).cast("long")

    return once(count, variant)


def has_word(texts: Column, word: Column) -> Column:
    return F.when(word.isNotNull(), F.array_position(texts, word) > 0)


def has_only_nulls(texts: Column) -> Column:
    """It is false for an empty array."""
    return once(lambda texts: (F.size(texts) > 0) & F.forall(texts, lambda text: text.isNull()), texts)


def has_equal(texts: Column, wanted: Column) -> Column:
    """Numbers, times and durations are equal however they are spelled."""
    is_found = F.exists(texts, lambda text: F.coalesce(equal_values(text, wanted), F.lit(False)))
    return F.when(wanted.isNotNull(), is_found)


def json_contains(has: Callable[[Column, Column], Column], variant: Column, wanted: Column) -> Column:
    """Looks for an element of an array, or for a part of any other value."""
    return once(lambda value: F.coalesce(has(value.try_cast("array<string>"), wanted),
                                         value.cast("string").contains(wanted)), variant)
