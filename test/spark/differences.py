"""The ways in which Spark may differ from the embedded engine.

docs/reference/details/spark-differences.md states each of them.
"""
from __future__ import annotations

import json
import math
import re
from collections.abc import Mapping
from decimal import Context, Decimal

# Words of the messages of RS1500 that a comparison accepts. Any other refusal is a failure.
REFUSALS = ["hydfs:", "stream:", "--on-error", "--emit", "--max-line", "--batch-timeout", "backslash escapes",
            "each row's fate depends", "in a zone with summer time", "only rows move its watermark",
            "Spark needs fixed columns", "the columns of `pivot`", "`unpivot`", "no order in which to count",
            "no equivalent of \\B", "depend on the order of the input",
            "the order of a finite input", "the function typeof", "round cannot run", "the comparison with",
            "Spark does not infer the year", "Spark does not flatten", "a Spark query has one sink",
            "in a live job", "the function hash", "a window of rows", "offset= needs windows",
            "fill= has no equivalent", "need an order that a shuffle loses",
            "a conversion to", "the time of day", "the interval P", "the function concat_lists",
            "a lookup with reload="]
# Messages of a job that stops at a value which the embedded engine can process.
VALUE_ERRORS = ["Spark reads one object from each line", "has no order on Spark", "a form that Spark does not read",
                "a time of syslog has no year", "has months, which"]
# A test whose name holds one of these shows a difference, and is left out.
TESTS = ["a longer line fails", "a long line in standard input", "a line longer than the bound",  # Lines have no limit.
         "remembers earlier lines", "can tell trials", "if a retry succeeds",  # Spark has no trials, and its own retries.
         "a clock, random numbers", "2-16x is refused", "the windows at the ends of the calendar are cut"]
# The relative errors of estimates, and of sums of floats, which depend on the order of their terms.
ESTIMATES = {"approx_distinct": 0.05, "quantile": 0.0101, "median": 0.0101}
FLOAT_ERROR = 1e-9
LIBRARY_ERROR = 1e-14  # Java and the C library may round a logarithm or a power in different directions.
NUMBER = re.compile(rb"(?<![\w.])(-?\d+(?:\.\d+)?(?:e[-+]?\d+)?)")


def keeps_order(job: str) -> bool:
    """Results by key, and rows in a directory, come in another order, unless a `sort` or a `top` of all rows follows."""
    ordered, keyed = not re.search(r"> *\S+/(\s|$)", job), False
    verbs = "by|window|join|union|dedup|stats|count|distinct|sum|avg|min|max|top|sort|pivot"
    for verb in re.findall(rf"(?:^|\|)\s*(?:\d+x )?({verbs})\b", job):
        if verb in ("by", "window"):
            keyed = True
        elif verb in ("join", "union", "dedup"):
            ordered = False
        else:
            ordered = verb == "sort" or (verb == "top" and not keyed)
            keyed = False
    return ordered and not (re.search(r"\bwindow\b", job) and not re.search(r"\bsort\b", job))


def respells_json(job: str, files: Mapping[str, object]) -> bool:
    """Whether the job rewrites whole records of JSON, or reads a member that is a boolean, an array or an object."""
    source = re.search(r"json:([^\s|]+)", job)
    records = files.get(source[1]) if source else None
    members = set(re.findall(rb'"(\w+)": ?(?:true|false|[\[{])', records)) if isinstance(records, bytes) else set()
    rewrites = "json" in job and re.search(r"\| *(\d+x )?(set|join)\b", job) and not re.search(r"\| *(select|stats)\b", job)
    return bool(rewrites) or any(re.search(rf"\b{member.decode()}\b", job) for member in members)


def respelled_json(text: bytes) -> bytes:
    """Numbers lose their trailing zeros, and nested objects have their keys sorted."""
    def marked(number: Decimal) -> str:
        return f"number {number.normalize(Context(99)):f}"  # It must differ from a text with the same digits.

    def plain(line: bytes) -> bytes:
        try:
            record = json.loads(line, parse_float=Decimal, parse_int=Decimal)
            return repr([(name, json.dumps(value, sort_keys=True, default=marked)) for name, value in record.items()]).encode()
        except (ValueError, AttributeError):
            return line

    return b"\n".join(map(plain, text.split(b"\n")))


def nearly_equal(job: str, got: bytes, wanted: bytes) -> bool:
    """Allows for estimates, logarithms and aggregates of floats. In JSON, only the column of an estimate has its tolerance."""
    estimates = {name: ESTIMATES[call] for name, call in re.findall(rf"(?:(\w+) ?= ?)?\b({'|'.join(ESTIMATES)})\(", job)}
    adds = bool(re.search(r"\b(sum|avg|stddev)[( ]", job))
    rounds = bool(re.search(r"\b(ln|log|log2|log10|exp|pow)\(", job))

    def close(before: bytes, one: bytes, other: bytes) -> bool:
        column = re.search(rb'"(\w+)":$', before)
        error = estimates.get(column[1].decode(), 0) if column and "" not in estimates else max(estimates.values(), default=0)
        if (adds or rounds) and max(len(one), len(other)) > 15 and b"." in one + other and not error:
            error = FLOAT_ERROR if adds else LIBRARY_ERROR
        return one == other or (error > 0 and math.isclose(float(one), float(other), rel_tol=error))

    def same_line(one: bytes, other: bytes) -> bool:
        ours, theirs = NUMBER.split(one), NUMBER.split(other)
        return ours[::2] == theirs[::2] and all(map(close, ours[::2], ours[1::2], theirs[1::2]))

    lines, left, in_order = got.split(b"\n"), wanted.split(b"\n"), keeps_order(job)
    if not (estimates or adds or rounds) or len(lines) != len(left):
        return False
    for line in lines:
        match = next((index for index, other in enumerate(left[:1] if in_order else left) if same_line(line, other)), None)
        if match is None:
            return False
        del left[match]
    return True
