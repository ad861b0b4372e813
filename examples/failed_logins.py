#!/usr/bin/env python3
"""Raises an alert when a user fails to log in five times within ten minutes, and clears it after ten quiet minutes.

    rainstorm run 'file:logins.log | by 1 | ./failed_logins.py'

A line is `USER ok|failed ADDRESS`. Times are those at which the lines arrive, so this is meant for a live source.
"""
from collections.abc import Iterator
from dataclasses import dataclass, field

from rainstorm import Batch, Context, operator, run

LIMIT = 5
WINDOW_S = 600


@dataclass
class User:
    failures: list[float] = field(default_factory=list)
    alerted: bool = False


@operator(expire=WINDOW_S)
def alert(batch: Batch, ctx: Context[User]) -> Iterator[str]:
    for name, line in batch:
        _, result, address = line.split()
        if result != "failed":
            continue
        user = ctx.state.setdefault(name, User())
        recent = [time for time in user.failures if time > ctx.epoch_time - WINDOW_S]
        user.failures = [*recent, ctx.epoch_time][-LIMIT:]
        if len(user.failures) == LIMIT and not user.alerted:
            user.alerted = True
            yield f"ALERT {name}: {LIMIT} failed logins, the last from {address}"
        if user.alerted:
            ctx.set_timer(name, after=WINDOW_S)


@alert.on_timer
def clear(name: str, ctx: Context[User]) -> Iterator[str]:
    del ctx.state[name]
    yield f"CLEAR {name}"


if __name__ == "__main__":
    run(alert)
