"""Tests an operator without the engine.

    def test_counts_each_path():
        job = Harness(count, by=2)
        assert job.send("GET /a", "GET /b", "PUT /a") == ["/a\\t1", "/b\\t1", "/a\\t2"]
        assert job.state == {"/a": 2, "/b": 1}
"""
from __future__ import annotations

import csv
import json
import re
from typing import Any, Callable, Generic

from ._api import Batch, Operator, OperatorError, State
from ._rows import decode_rows, encode_row
from ._step import Step, decode_lines, decode_state

__all__ = ["Harness"]


class Harness(Generic[State]):
    """One task of an operator, with a clock that moves only when you advance it.

    `by` stands in for the job's `by`. It is a field such as 3, "csv:2", "tsv:2" or "json:.user.name", or a function that returns
    the key of a line. Without it the operator has no state, as in a job. `time` is the clock's start, in seconds since 1970.

    For a row operator, input and output are dicts, and `by` lists columns such as "user.name,path" or is a function of the row.

    With `event_time=True` the clock is event time, as in a stage with `--event-time`: it is both the time of the lines that
    are sent and the watermark.

    Each call is an epoch, and state is serialized between epochs as it is in a job. An exception from the operator
    propagates, and discards the changes of its epoch.
    """

    def __init__(self, operator: Operator[State], by: int | str | Callable[[Any], str] | None = None, time: float = 0, *,
                 event_time: bool = False) -> None:
        if event_time and by is None:
            raise ValueError("an operator that follows event time needs `by`")
        self._operator = operator
        self._event_time = event_time
        self._key_of: Callable[[str], str] | None = None
        if by is not None:
            self._key_of = row_key_function(by) if operator.rows else by if callable(by) else key_function(str(by))
        self._time_ms = round(time * 1000)
        self._stored: dict[str, str] = {}
        self._timers: dict[str, int] = {}
        self._used_ms: dict[str, int] = {}  # When each key last had a line or a timer. Only kept for an expiry.
        self._finished = False

    @property
    def time(self) -> float:
        return self._time_ms / 1000

    @property
    def state(self) -> dict[str, State]:
        """A copy of the committed state."""
        return {key: decode_state(text) for key, text in self._stored.items()}

    @property
    def timers(self) -> dict[str, float]:
        """When each pending timer is due."""
        return {key: time_ms / 1000 for key, time_ms in self._timers.items()}

    def send(self, *lines: Any) -> list[Any]:
        """Passes the lines or rows to the operator as one batch, after any timers that are due, and returns the output."""
        if self._operator.rows:
            return self._decoded(self._epoch([encode_row(row) for row in lines]))
        if any("\n" in line for line in lines):
            raise ValueError("a line cannot contain a newline")
        return self._epoch(list(lines))

    def advance(self, seconds: float) -> list[Any]:
        """Moves the clock forward. Timers fire at their own times on the way, and state expires. Returns the output."""
        return self._decoded(self._advance(seconds))

    def finish(self) -> list[Any]:
        """Ends the input, which fires all remaining timers and calls `on_end`. Returns the output."""
        return self._decoded(self._epoch([], is_last=True))

    def _decoded(self, lines: list[str]) -> list[Any]:
        if self._operator.rows:
            return decode_rows(lines, self._operator.decimals)
        return lines

    def _advance(self, seconds: float) -> list[str]:
        if seconds < 0:
            raise ValueError("the clock cannot go back")
        output, target_ms = [], self._time_ms + round(seconds * 1000)
        while True:
            next_timer_ms = min(self._timers.values(), default=target_ms)
            self._time_ms = min(target_ms, max(next_timer_ms, self._time_ms + 1))
            output += self._epoch([])
            if self._time_ms == target_ms:
                return output

    def _epoch(self, lines: list[str], is_last: bool = False) -> list[str]:
        if self._finished:
            raise OperatorError("the input has already ended")
        self._expire()
        due = sorted((at, key) for key, at in self._timers.items() if is_last or at <= self._time_ms)
        batch = Batch(lines, None if self._key_of is None else [self._key_of(line) for line in lines])
        blocks: list[bytes] = []
        step = Step(self._operator, self._stored, self._time_ms, blocks.append, self._time_ms if self._event_time else None)
        try:
            step.take_timers([(key, at) for at, key in due])
            if self._event_time:
                step.process_in_time(lines, batch.keys, [self._time_ms * 1000] * len(lines))
            elif lines:
                step.process(batch, keyed=self._key_of is not None)
            if is_last:
                step.end()
            changed, deleted = step.changes()
        except Exception as error:
            if step.record is not None and hasattr(error, "add_note"):  # Python 3.11 and later.
                error.add_note(f"record: {step.record!r}")
            raise
        self._stored.update(changed)
        for key in deleted:
            del self._stored[key]
        for _, key in due:
            del self._timers[key]
        for key, at in step.timers.items():
            if at is None or is_last:
                self._timers.pop(key, None)
            else:
                self._timers[key] = at
        if self._operator.expire_ms:
            self._used_ms.update(dict.fromkeys(step.keys, self._time_ms))
        self._finished = is_last
        return decode_lines(b"".join(blocks))

    def _expire(self) -> None:
        oldest_ms = self._time_ms - (self._operator.expire_ms or 0)
        for key in [key for key, used_ms in self._used_ms.items() if used_ms <= oldest_ms and key not in self._timers]:
            del self._used_ms[key]
            self._stored.pop(key, None)


def key_function(field: str) -> Callable[[str], str]:
    """The common forms of `by`. A field that a line does not have is empty."""
    if re.fullmatch(r"json:(\.[^.\[\]\"]+|\[\d+\])+", field):
        path = [name or int(index) for name, index in re.findall(r"\.([^.\[]+)|\[(\d+)\]", field)]
        return lambda line: json_field(line, path)
    splitters: dict[str, Callable[[str], list[str]]] = {
        "": re.compile(r"[^ \t]+").findall, "tsv": lambda line: line.split("\t"), "csv": lambda line: next(csv.reader([line]))}
    kind, _, column = field.rpartition(":")
    if kind not in splitters or not column.isdigit() or int(column) == 0:
        raise ValueError(f"{field!r} is not a field such as 3, csv:2, tsv:2 or json:.user.name")
    split, index = splitters[kind], int(column) - 1
    return lambda line: "".join(split(line)[index:index + 1])


def row_key_function(by: int | str | Callable[[Any], str]) -> Callable[[str], str]:
    """The values of several columns are joined by tabs."""
    if callable(by):
        function = by
        return lambda line: function(decode_rows([line], decimals=False)[0])
    columns = [key_function("json:." + name.strip().removeprefix("json:.")) for name in str(by).split(",")]
    return lambda line: "\t".join(column(line) for column in columns)


def json_field(line: str, path: list[Any]) -> str:
    value = json.loads(line)
    try:
        for name in path:
            value = value[name]
    except (LookupError, TypeError):
        return ""
    return value if isinstance(value, str) else "" if value is None else json.dumps(value, separators=(",", ":"))
