#!/usr/bin/env python3
"""AggregateByKey: prints a key's running count for each of its lines.

    rainstorm run 'file:sales.csv | by csv:2 | ./aggregate_by_key.py'
    rainstorm shell -c 'RainStorm 2 3 grep 2026 ./aggregate_by_key.py csv:2 sales.csv counts true false 100'
"""
from collections.abc import Iterator

from rainstorm import Batch, Context, operator, run


@operator
def aggregate(batch: Batch, ctx: Context[int]) -> Iterator[str]:
    for key, line in batch:
        ctx.state[key] = ctx.state.get(key, 0) + 1
        yield f"{key}\t{ctx.state[key]}"


if __name__ == "__main__":
    run(aggregate)
