"""One step of an operator: calls its functions, and collects its output and changes. The engine and the tests share this."""
from __future__ import annotations

import pickle
import sys
from binascii import a2b_base64, b2a_base64
from collections.abc import Iterator, Mapping
from functools import cache
from itertools import islice
from typing import Any, Callable

from ._api import Batch, BatchError, Context, EventClock, Operator, OperatorError, Output, RowBatch, RowOutput, foreign_key

FRAME_LINES = 4096  # Output is passed on in pieces of this many lines, so a generator can be of any length.
PICKLED = "p:"
LARGEST_DECIMAL = 1 << 64  # Python limits the number of digits that it converts.


def encode_state(value: object) -> str:
    """One line: the digits of an integer, or else a pickle in Base64."""
    if type(value) is int and -LARGEST_DECIMAL < value < LARGEST_DECIMAL:
        return str(value)
    return PICKLED + b2a_base64(pickle.dumps(value, 4), newline=False).decode()


def decode_state(text: str) -> Any:
    return pickle.loads(a2b_base64(text[len(PICKLED):])) if text.startswith(PICKLED) else int(text)


def decode_lines(block: bytes) -> list[str]:
    """Every line of `block` must end with a newline."""
    lines = block.decode("utf-8", "surrogateescape").split("\n")
    lines.pop()
    return lines


def encode_lines(lines: list[str]) -> bytes:
    return "\n".join([*lines, ""]).encode("utf-8", "surrogateescape")


def output_line(item: object) -> str:
    line = item[1] if isinstance(item, tuple) and len(item) == 2 else item
    if isinstance(line, str):
        return line
    if isinstance(line, bytes):
        return line.decode("utf-8", "surrogateescape")
    if isinstance(line, dict):
        raise BatchError("an operator emits lines of text, not dicts. To take and emit rows, decorate it with @row_operator")
    raise BatchError(f"an operator emits lines of text, not {item!r:.200}. Format it, for example with an f-string")


def encode_output(items: list[Any]) -> bytes:
    try:
        try:
            return encode_lines(items)
        except TypeError:
            pass  # Not all items are strings.
        return encode_lines([output_line(item) for item in items])
    except UnicodeEncodeError as error:
        line = error.object.split("\n")[error.object.count("\n", 0, error.start)]
        raise BatchError(f"this output is not valid Unicode: {line!r:.200}") from None


@cache
def warn_of_newline() -> None:
    print("rainstorm: an output ends with a newline, which adds an empty line; emit lines without one", file=sys.stderr)


class Step:
    """Works on decoded copies of the stored state, which it never changes. A failed step is simply dropped.

    Each step decodes the state of its keys anew, so an operator sees the same values whether or not it was restarted. At the
    end it encodes them all again, which is how it notices values that were changed in place.
    """

    def __init__(self, operator: Operator[Any], stored: Mapping[str, str], time_ms: int, emit: Callable[[bytes], object],
                 watermark_ms: int | None = None) -> None:
        self.operator = operator
        self.stored = stored
        self.emit = emit
        self.keys: set[str] = set()               # The keys that this step may change.
        self.timers: dict[str, int | None] = {}   # Changed timers; None cancels one.
        self.clock = None if watermark_ms is None else EventClock(watermark_ms)
        timers = self.timers if operator.timer_function else None
        self.context: Context[Any] = Context(time_ms / 1000, self.keys, timers, self.clock)
        self.record: str | None = None            # After an exception: the line or key that caused it, if that is known.
        self.ended = False

    def process(self, batch: Batch, keyed: bool) -> None:
        if keyed:
            self.load(set(batch.keys) - self.keys)
        given: Batch | RowBatch = batch
        try:
            if self.operator.rows:
                from ._rows import decode_rows  # Operators on lines start faster without it.
                given = RowBatch(decode_rows(batch.lines, self.operator.decimals), batch.keys if keyed else None, batch.times)
            self.send(self.operator.batch_function(given, self.context))
        except BatchError as error:
            self.record = None if error.index is None else batch.lines[error.index]
            raise
        except Exception:
            index = 0 if len(batch) == 1 else given._tracked.position()
            self.record = batch.lines[index] if index is not None and index < len(batch) else None
            raise

    def fire(self, keys: list[str]) -> None:
        function = self.operator.timer_function
        if function is None:  # The timers were set by an earlier version of the operator.
            return
        self.load(set(keys) - self.keys)
        for key in keys:
            self.record = key
            self.send(function(key, self.context))
        self.record = None

    def take_timers(self, timers: list[tuple[str, int]]) -> None:
        """Fires the timers that are due. In event time each waits for its place among the lines."""
        if self.clock is None:
            self.fire([key for key, _ in timers])
            return
        for key, time_ms in timers:
            self.clock.schedule(key, time_ms)

    def process_in_time(self, lines: list[str], keys: list[str], times_us: list[int]) -> None:
        """A batch ends before a timer and before a second line of any key, so each key sees its lines and timers in order."""
        clock, begin = self.clock, 0
        assert clock is not None
        while begin < len(lines):
            self.fire_until(times_us[begin] // 1000)
            timer_ms, end = clock.next_ms(), begin
            now_ms: dict[str, int] = {}
            clock.now_ms = now_ms
            while end < len(lines) and keys[end] not in now_ms and (timer_ms is None or times_us[end] < timer_ms * 1000):
                now_ms[keys[end]] = times_us[end] // 1000
                end += 1
            self.process(Batch(lines[begin:end], keys[begin:end], [us / 1e6 for us in times_us[begin:end]]), keyed=True)
            begin = end

    def fire_until(self, until_ms: float) -> None:
        clock = self.clock
        while clock is not None and (time_ms := clock.next_ms()) is not None and time_ms <= until_ms:
            key = clock.take_next()
            if key in self.timers:
                self.timers[key] = None
            clock.is_firing = True
            self.fire([key])
            clock.is_firing = False

    def end(self) -> None:
        self.fire_until(float("inf"))
        self.check_keys()
        self.ended = True
        if self.operator.end_function is None:
            return
        self.load(self.stored.keys() - self.keys)
        state = self.context.state
        for key in sorted(state):  # This makes the order of the dict independent of batches and restarts.
            state[key] = state.pop(key)
        self.send(self.operator.end_function(self.context))

    def changes(self) -> tuple[dict[str, str], list[str]]:
        """Ends the step. Returns the encoded values that have changed, and the keys whose state was deleted."""
        if self.ended:
            return {}, []
        if self.clock is not None:
            self.fire_until(self.clock.watermark_ms)
        self.check_keys()
        state, stored, changed = self.context.state, self.stored, {}
        for key, value in state.items():
            try:
                text = encode_state(value)
            except Exception as error:
                raise OperatorError(f"the state of {key!r} cannot be pickled: {error}") from None
            if text != stored.get(key):
                changed[key] = text
        return changed, [key for key in self.keys - state.keys() if key in stored]

    def check_keys(self) -> None:
        for key in self.context.state.keys() - self.keys:
            raise foreign_key("state", key, self.keys)

    def load(self, keys: set[str]) -> None:
        state, stored = self.context.state, self.stored
        if not state.keys().isdisjoint(keys):
            self.check_keys()
        self.keys |= keys
        for key in keys:
            text = stored.get(key)
            if text is not None:
                try:
                    state[key] = decode_state(text)
                except Exception as error:
                    raise OperatorError(f"the stored state of {key!r} cannot be loaded: {error}") from None

    def send(self, output: Output | RowOutput) -> None:
        if output is None:
            return
        items: Iterator[Any] = iter(output)
        if self.operator.rows:
            from ._rows import encode_row
            if isinstance(output, Mapping):
                raise BatchError("a row operator returns a list of rows or yields them, but this one returned a single dict")
            items = map(encode_row, items)  # Each row is encoded at once, because the operator may reuse its dict.
        elif isinstance(output, (str, bytes)):
            raise BatchError("an operator returns a list of lines or yields them, but this one returned a single string")
        while lines := list(islice(items, FRAME_LINES)):
            # Checking every line would be slow, and this mistake usually affects all of them.
            if isinstance(lines[0], str) and lines[0].endswith("\n"):
                warn_of_newline()
            self.emit(encode_output(lines))
