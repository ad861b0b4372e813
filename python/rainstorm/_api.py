"""The types that an operator's code sees."""
from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Set
from heapq import heappop, heappush
from typing import Any, Callable, Final, Generic, NoReturn, Optional, TypeVar, Union, overload

State = TypeVar("State")
Item = TypeVar("Item")

# What an operator's functions return or yield: lines without their line ends. Of a (key, line) pair, only the line is emitted.
Output = Optional[Iterable[Union[str, bytes, tuple[str, str]]]]

Row = dict[str, Any]
RowOutput = Optional[Iterable[Union[Mapping[str, Any], tuple[str, Row]]]]  # The same for a row operator.


class OperatorError(Exception):
    """The operator has used this package incorrectly, or has called `Context.fail`."""
    __module__ = "rainstorm"


class NoKeysError(OperatorError):
    """The operator has used state or timers in a stage without keys."""
    __module__ = "rainstorm"


class BatchError(OperatorError):
    """`index` is the line of the batch that caused it. None means that the loop's position says nothing about the cause."""
    __module__ = "rainstorm"

    def __init__(self, reason: str, index: int | None = None) -> None:
        super().__init__(reason)
        self.index = index


class TrackedList(list[Item]):
    """Remembers its latest iterator, so that an exception can be traced to a line at no cost for each line."""
    __slots__ = ("_iterator",)

    def __iter__(self) -> Iterator[Item]:
        self._iterator = super().__iter__()
        return self._iterator

    def position(self) -> int | None:
        """The index of the item that the latest loop is working on, or None if no loop is under way."""
        # A list iterator exposes its position only to pickle, and omits it once the iterator is exhausted.
        reduced = self._iterator.__reduce__() if hasattr(self, "_iterator") else ()
        return int(reduced[2]) - 1 if len(reduced) > 2 and reduced[2] else None


class Batch:
    """Consecutive lines of input, as a sequence of (key, line) pairs.

    `lines` and `keys` are the same data as two lists. Lines have no line end. Bytes that are not valid UTF-8 appear as
    surrogate escapes (PEP 383), and turn back into the same bytes in the output.

    In a stage with `--event-time`, `times` holds the time of each line in seconds since 1970. Otherwise it is empty.
    """
    __slots__ = ("keys", "lines", "times", "_tracked")

    def __init__(self, lines: Iterable[str], keys: list[str] | None = None, times: Iterable[float] = ()) -> None:
        self.times: Final = list(times)
        self._tracked = TrackedList(lines)
        self.lines: Final[list[str]] = self._tracked
        self.keys: Final[list[str]] = self._tracked.copy() if keys is None else keys

    def __len__(self) -> int:
        return len(self.lines)

    def __getitem__(self, index: int) -> tuple[str, str]:
        return self.keys[index], self.lines[index]

    def __iter__(self) -> Iterator[tuple[str, str]]:
        # The spare key makes zip() run off the end of the lines, which marks the loop as finished.
        return zip([*self.keys, ""], self.lines)


class RowBatch:
    """Consecutive rows of input, as a sequence of (key, row) pairs. `rows` and `keys` are the same data as two lists.

    A row is a dict that belongs to the operator, which may change and emit it. In a stage without keys, each key is "".
    `times` is as in `Batch`.
    """
    __slots__ = ("keys", "rows", "times", "_tracked")

    def __init__(self, rows: Iterable[Row], keys: list[str] | None = None, times: Iterable[float] = ()) -> None:
        self.times: Final = list(times)
        self._tracked = TrackedList(rows)
        self.rows: Final[list[Row]] = self._tracked
        self.keys: Final[list[str]] = [""] * len(self.rows) if keys is None else keys

    def __len__(self) -> int:
        return len(self.rows)

    def __getitem__(self, index: int) -> tuple[str, Row]:
        return self.keys[index], self.rows[index]

    def __iter__(self) -> Iterator[tuple[str, Row]]:
        return zip([*self.keys, ""], self.rows)  # See Batch.


class EventClock:
    """The timers that fire during one step of a stage with `--event-time`. Times are milliseconds since 1970."""

    def __init__(self, watermark_ms: int) -> None:
        self.watermark_ms = watermark_ms
        self.now_ms: dict[str, int] = {}  # For each key of the current call, the time of its line or timer.
        self.is_firing = False
        self._due_ms: dict[str, int] = {}
        self._heap: list[tuple[int, str]] = []  # It may also hold timers that have been replaced.

    def schedule(self, key: str, time_ms: int) -> None:
        self._due_ms[key] = time_ms
        heappush(self._heap, (time_ms, key))

    def change(self, key: str, time_ms: int | None) -> None:
        if self.is_firing and time_ms is not None and time_ms <= max(self.now_ms.values()):
            raise OperatorError("a timer that is set in on_timer must be later than the one that has fired")
        self._due_ms.pop(key, None)
        if time_ms is not None and time_ms <= self.watermark_ms:
            self.schedule(key, time_ms)

    def next_ms(self) -> int | None:
        while self._heap and self._due_ms.get(self._heap[0][1]) != self._heap[0][0]:
            heappop(self._heap)
        return self._heap[0][0] if self._heap else None

    def take_next(self) -> str:
        """Requires that next_ms() has just returned a time."""
        time_ms, key = heappop(self._heap)
        del self._due_ms[key]
        self.now_ms = {key: time_ms}
        return key


class Context(Generic[State]):
    """An operator's state, timers and clock. The type parameter is the type of each key's state.

    `state` is a dict that holds the state of the keys that the call has received; in `on_end` it holds all keys of the task.
    Values can be anything that pickle can store, and may be changed in place. Changes commit together with the output.

    `epoch_time` is the time of the current epoch, in seconds since 1970. The expiry uses this clock, and so do timers unless
    the stage has `--event-time`.
    """
    __slots__ = ("state", "epoch_time", "_keys", "_timers", "_clock")

    def __init__(self, epoch_time: float, keys: Set[str], timers: dict[str, int | None] | None,
                 clock: EventClock | None = None) -> None:
        self.state: Final[dict[str, State]] = {}
        self.epoch_time: Final = epoch_time
        self._keys = keys
        self._timers = timers
        self._clock = clock

    @property
    def watermark(self) -> float:
        """With `--event-time`: no line of a later step is older than this. It depends on where epochs end."""
        return self._event_clock().watermark_ms / 1000

    def event_time(self, key: str) -> float:
        """With `--event-time`: the time of this key's line in the current batch, or of the timer that has fired."""
        now_ms = self._event_clock().now_ms
        if key not in now_ms:
            raise foreign_key("timer", key, self._keys)
        return now_ms[key] / 1000

    def set_timer(self, key: str, *, after: float | None = None, at: float | None = None) -> None:
        """Schedules `on_timer` for this key, `after` a number of seconds or `at` a time. This replaces the key's timer.

        With `--event-time`, `after` counts from `event_time(key)`.
        """
        if after is not None and at is None:
            at = (self.epoch_time if self._clock is None else self.event_time(key)) + after
        elif after is not None or at is None:
            raise TypeError("set_timer() takes exactly one of `after` and `at`")
        self._change_timer(key, max(0, round(at * 1000)))

    def cancel_timer(self, key: str) -> None:
        """Cancels the key's timer, if it has one."""
        self._change_timer(key, None)

    def fail(self, index: int, reason: str) -> NoReturn:
        """Fails the batch and names its line number `index` as the cause. Useful when there is no loop over the batch."""
        raise BatchError(reason, index)

    def _change_timer(self, key: str, time_ms: int | None) -> None:
        if self._timers is None:
            raise OperatorError("this operator has no function for timers; define one with @NAME.on_timer")
        if key not in self._keys:
            raise foreign_key("timer", key, self._keys)
        if self._clock is not None:
            self._clock.change(key, time_ms)
        self._timers[key] = time_ms

    def _event_clock(self) -> EventClock:
        if self._clock is None:
            raise OperatorError("this stage does not follow event time; write it as: operator --event-time COLUMN PROGRAM")
        return self._clock


def foreign_key(what: str, key: object, received: Set[str]) -> OperatorError:
    if not received:
        return NoKeysError(f"cannot change the {what} of {key!r}: this stage has no keys. "
                           "Put `by FIELD` before it in the job, or use Harness(..., by=FIELD) in a test")
    return OperatorError(f"cannot change the {what} of {key!r}, which is not the key of a line or timer in this call. "
                         "Use the keys of the batch, and choose them with `by` in the job")


BatchFunction = Callable[[Batch, Context[State]], Output]
RowFunction = Callable[[RowBatch, Context[State]], RowOutput]
TimerFunction = Callable[[str, Context[State]], Union[Output, RowOutput]]
EndFunction = Callable[[Context[State]], Union[Output, RowOutput]]


class Operator(Generic[State]):
    """A function for batches, and optionally functions for timers and for the end of the input. `@operator` creates one."""

    def __init__(self, function: BatchFunction[State] | RowFunction[State], expire: float | None = None, *,
                 rows: bool = False, decimals: bool = False) -> None:
        if expire is not None and not expire >= 0.001:
            raise ValueError(f"expire must be a positive number of seconds, not {expire!r}")
        self.batch_function: Callable[[Any, Context[State]], Output | RowOutput] = function
        self.rows = rows
        self.decimals = decimals
        self.timer_function: TimerFunction[State] | None = None
        self.end_function: EndFunction[State] | None = None
        self.expire_ms = None if expire is None else round(expire * 1000)
        self.__doc__ = function.__doc__

    def on_timer(self, function: TimerFunction[State]) -> TimerFunction[State]:
        """Decorates `function(key, ctx)`, which is called when a key's timer fires. All timers fire at the end of the input."""
        self.timer_function = function
        return function

    def on_end(self, function: EndFunction[State]) -> EndFunction[State]:
        """Decorates `function(ctx)`, which each task calls at the end of the input, with the state of all its keys."""
        self.end_function = function
        return function


@overload
def operator(function: BatchFunction[State]) -> Operator[State]:
    ...


@overload
def operator(*, expire: float | None = None) -> Callable[[BatchFunction[State]], Operator[State]]:
    ...


def operator(function: BatchFunction[State] | None = None, *,
             expire: float | None = None) -> Operator[State] | Callable[[BatchFunction[State]], Operator[State]]:
    """Decorates `function(batch, ctx)`, which returns or yields any number of lines.

    With `@operator(expire=SECONDS)`, a key's state is deleted when it has had no line and no timer for that long.
    """
    if function is None:
        return lambda decorated: Operator(decorated, expire)
    if not callable(function):
        raise TypeError("operator() takes a function; for an expiry, write @operator(expire=SECONDS)")
    return Operator(function, expire)


@overload
def row_operator(function: RowFunction[State]) -> Operator[State]:
    ...


@overload
def row_operator(*, expire: float | None = None, decimals: bool = False) -> Callable[[RowFunction[State]], Operator[State]]:
    ...


def row_operator(function: RowFunction[State] | None = None, *, expire: float | None = None,
                 decimals: bool = False) -> Operator[State] | Callable[[RowFunction[State]], Operator[State]]:
    """Decorates `function(batch, ctx)`, which gets rows as dicts, and returns or yields any number of dicts.

    A number with a point or an exponent arrives as a float, or with `decimals=True` as an exact `decimal.Decimal`.
    `expire` is as for `operator`.
    """
    if function is None:
        return lambda decorated: Operator(decorated, expire, rows=True, decimals=decimals)
    if not callable(function):
        raise TypeError("row_operator() takes a function; for an expiry, write @row_operator(expire=SECONDS)")
    return Operator(function, expire, rows=True, decimals=decimals)
