#!/usr/bin/env python3
"""The operators of python_operators.py: operators.py map|parse|count|mark."""
import sys
from collections.abc import Iterator
from typing import Any

from loops import record
from rainstorm import Batch, Context, Operator, operator, run


@operator
def upper(batch: Batch, ctx: Context[None]) -> Iterator[str]:
    for line in batch.lines:
        yield line.upper()


@operator
def parse(batch: Batch, ctx: Context[None]) -> Iterator[str]:
    for line in batch.lines:
        yield record(line)


@operator
def count(batch: Batch, ctx: Context[int]) -> Iterator[str]:
    state = ctx.state
    for key in batch.keys:
        state[key] = total = state.get(key, 0) + 1
        yield f"{key}\t{total}"


@operator
def mark(batch: Batch, ctx: Context[int]) -> Iterator[str]:
    """Counts by key, but emits the line itself, so that the benchmark can tell when each one arrives."""
    for key, line in batch:
        ctx.state[key] = ctx.state.get(key, 0) + 1
        yield line.upper()


if __name__ == "__main__":
    operators: dict[str, Operator[Any]] = {"map": upper, "parse": parse, "count": count, "mark": mark}
    run(operators[sys.argv[1]])
