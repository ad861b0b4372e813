#!/usr/bin/env python3
"""Adds the column `pause` to each event: the seconds since the previous event of its key.

    rainstorm run 'json:events.jsonl | by user.name | ./pauses.py | where pause > 60 | select user.name,path,pause'
"""
from collections.abc import Iterator
from datetime import datetime

from rainstorm import Context, Row, RowBatch, row_operator, run


@row_operator
def add_pause(batch: RowBatch, ctx: Context[datetime]) -> Iterator[Row]:
    for key, row in batch:
        time = datetime.strptime(row["ts"], "%Y-%m-%dT%H:%M:%S%z")
        row["pause"] = (time - ctx.state[key]).total_seconds() if key in ctx.state else None
        ctx.state[key] = time
        yield row


if __name__ == "__main__":
    run(add_pause)
