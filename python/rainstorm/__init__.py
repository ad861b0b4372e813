"""Operators for RainStorm: Python stages with exactly-once state and timers.

    #!/usr/bin/env python3
    from rainstorm import operator, run

    @operator
    def count(batch, ctx):
        for key, line in batch:
            ctx.state[key] = ctx.state.get(key, 0) + 1
            yield f"{key}\\t{ctx.state[key]}"

    if __name__ == "__main__":
        run(count)

Use it as a stage: `rainstorm run 'file:access.log | by 7 | ./count.py'`. `rainstorm.testing` runs it without the engine.
With `@row_operator`, the function gets and yields rows as dicts instead. `rainstorm help operators` has an overview.
"""
from ._api import Batch, Context, Operator, OperatorError, Output, Row, RowBatch, RowOutput, operator, row_operator
from ._process import run

__all__ = ["Batch", "Context", "Operator", "OperatorError", "Output", "Row", "RowBatch", "RowOutput", "operator",
           "row_operator", "run"]
