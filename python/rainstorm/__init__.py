"""RainStorm from Python: queries in SQL, and operators, which are stages with exactly-once state and timers.

    rainstorm.sql("SELECT city, sum(amount) FROM sales WHERE amount > ? GROUP BY city", params=[100], sales=frame).df()

An operator is a program:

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
from typing import TYPE_CHECKING

from ._api import Batch, Context, Operator, OperatorError, Output, Row, RowBatch, RowOutput, operator, row_operator
from ._process import run

if TYPE_CHECKING:
    from ._sql import QueryError, QueryWarning, Result, sql
else:
    def __getattr__(name: str) -> object:
        """Loads the modules for queries on first use, so that they do not delay the start of an operator."""
        if name not in __all__:
            raise AttributeError(f"module 'rainstorm' has no attribute {name!r}")
        from . import _sql
        return getattr(_sql, name)

__all__ = ["Batch", "Context", "Operator", "OperatorError", "Output", "QueryError", "QueryWarning", "Result", "Row", "RowBatch",
           "RowOutput", "operator", "row_operator", "run", "sql"]
