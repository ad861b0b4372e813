"""An operator as a process: the frames of docs/internals/formats/operator.md under the engine, and plain lines without it."""
from __future__ import annotations

import atexit
import io
import os
import sys
import time
from collections.abc import Iterator
from itertools import chain
from typing import IO, Any

from ._api import Batch, NoKeysError, Operator
from ._step import Step, decode_lines, encode_lines

BUFFER_BYTES = 1 << 16
PACKAGE = os.path.dirname(__file__)


def take_standard_streams() -> tuple[io.BufferedReader, IO[bytes]]:
    """Returns private copies of stdin and stdout. Whatever else writes to stdout, even a child process, then goes to stderr."""
    source: io.BufferedReader = io.BufferedReader(io.FileIO(os.dup(0)), BUFFER_BYTES)
    sink = open(os.dup(1), "wb", BUFFER_BYTES)
    with open(os.devnull, "rb") as nothing:
        os.dup2(nothing.fileno(), 0)
    os.dup2(2, 1)
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(line_buffering=True, errors="backslashreplace")
    return source, sink


def warn_never_run() -> None:
    if not hasattr(sys, "last_value"):  # After an uncaught exception, its traceback is the explanation.
        print("rainstorm: the script ended without calling rainstorm.run(OPERATOR)", file=sys.stderr)


# This happens at import, because a script often prints while it starts, for example when it loads a model.
ENGINE_STREAMS = take_standard_streams() if os.environ.pop("RAINSTORM_OPERATOR", "") == "1" else None
if ENGINE_STREAMS:
    atexit.register(warn_never_run)


def describe(error: Exception) -> str:
    """The traceback, without the frames of this package."""
    import traceback
    report = traceback.TracebackException.from_exception(error)
    report.stack[:] = [frame for frame in report.stack if os.path.dirname(frame.filename) != PACKAGE]
    return "".join(report.format())


def settings(body: bytes) -> dict[str, str]:
    return {name: value for name, _, value in (line.partition("=") for line in decode_lines(body))}


class Session:
    """Answers the engine's frames until its input ends."""

    def __init__(self, operator: Operator[Any], source: IO[bytes], sink: IO[bytes]) -> None:
        self.operator = operator
        self.source = source
        self.sink = sink
        self.stored: dict[str, str] = {}
        self.keyed = False

    def serve(self) -> None:
        frames = self.frames()
        for name, body in frames:
            if name == b"hello":
                self.keyed = settings(body).get("keyed") == "1"
                expire = [f"expire={self.operator.expire_ms}"] if self.operator.expire_ms else []
                rows = ["rows=1"] if self.operator.rows else []
                event_time = ["event_time=1"] if settings(body).get("event_time") == "1" else []
                partial = "partial=1" if self.operator.end_function is None else "partial=until-end"
                self.send_lines(b"ready", ["version=1", *expire, *rows, *event_time, partial])
                self.sink.flush()
            elif name == b"state":
                pairs = decode_lines(body)
                self.stored.update(zip(pairs[0::2], pairs[1::2]))
            elif name == b"clear":
                self.stored.clear()
            elif name == b"forget":
                for key in decode_lines(body):
                    self.stored.pop(key, None)
            elif name == b"step":
                self.step(settings(body), frames)

    def frames(self) -> Iterator[tuple[bytes, bytes]]:
        while True:
            header = self.source.readline()
            if not header.endswith(b"\n"):
                return
            name, size = header.split()
            body = self.source.read(int(size))
            if len(body) < int(size):
                return
            yield name, body

    def step(self, given: dict[str, str], frames: Iterator[tuple[bytes, bytes]]) -> None:
        """After an exception it skips the rest of the step and stays alive, so that a bad line costs no restart."""
        watermark_ms = int(given["watermark"]) if "watermark" in given else None
        step = Step(self.operator, self.stored, int(given["time"]), lambda block: self.send(b"out", block), watermark_ms)
        keys, failed = None, False
        times_us: list[int] = []
        for name, body in frames:
            try:
                if failed:
                    pass
                elif name == b"times":
                    times_us = [int(line) for line in body.split()]
                elif name == b"lines" and step.clock is not None:
                    lines = decode_lines(body)
                    step.process_in_time(lines, lines if keys is None else keys, times_us)
                elif name == b"lines":
                    step.process(Batch(decode_lines(body), keys), self.keyed)
                elif name == b"timers":
                    pairs = decode_lines(body)
                    step.take_timers(list(zip(pairs[0::2], map(int, pairs[1::2]))))
                elif name == b"end":
                    step.end()
                elif name == b"flush":
                    self.send_changes(step)
            except Exception as error:
                failed = True
                if isinstance(error, NoKeysError) and not self.keyed and name != b"end":
                    # No line is to blame, so none may be quarantined. The engine refuses this change, and says what to do.
                    self.send_lines(b"delete", [""])
                else:
                    text = describe(error).encode("utf-8", "backslashreplace")
                    self.send(b"error", encode_lines([step.record or ""]) + text)
                self.sink.flush()
            keys = decode_lines(body) if name == b"keys" else None
            if name == b"flush":
                self.send(b"done", b"")
                sys.stdout.flush()
                self.sink.flush()
                return

    def send_changes(self, step: Step) -> None:
        changed, deleted = step.changes()
        self.send_lines(b"put", list(chain.from_iterable(changed.items())))
        self.send_lines(b"delete", deleted)
        self.send_lines(b"timer", [line for key, at in step.timers.items() for line in (key, "" if at is None else str(at))])
        self.stored.update(changed)
        for key in deleted:
            del self.stored[key]

    def send_lines(self, name: bytes, lines: list[str]) -> None:
        if lines:
            self.send(name, encode_lines(lines))

    def send(self, name: bytes, body: bytes) -> None:
        self.sink.write(b"%b %d\n" % (name, len(body)))
        self.sink.write(body)


def blocks_of_lines(source: io.BufferedReader) -> Iterator[bytes]:
    """Yields complete lines as soon as they have arrived."""
    while block := source.read1(1 << 20):
        if not block.endswith(b"\n"):
            block += source.readline()
        yield block if block.endswith(b"\n") else block + b"\n"


def run_alone(operator: Operator[Any]) -> None:
    from .testing import Harness
    field = os.environ.get("RAINSTORM_BY")
    try:
        harness = Harness(operator, by=field or str, time=time.time())
    except ValueError as error:
        sys.exit(f"RAINSTORM_BY: {error}")
    source, sink = take_standard_streams()
    try:
        for block in blocks_of_lines(source):
            sink.write(encode_lines(harness._advance(max(0, time.time() - harness.time))))
            sink.write(encode_lines(harness._epoch(decode_lines(block))))
            sink.flush()
        sink.write(encode_lines(harness._epoch([], is_last=True)))
        sink.flush()
        if not field and harness.state:
            print("rainstorm: each line was its own key; to use a field, set RAINSTORM_BY, for example to csv:2", file=sys.stderr)
    except BrokenPipeError:  # The reader has left, as `head` does.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sink.fileno())
        sys.exit(141)
    except Exception as error:
        sys.exit(describe(error).rstrip("\n"))


def run(operator: Operator[Any]) -> None:
    """Runs the operator until its input ends. Call it last in the script, under `if __name__ == "__main__"`.

    Without the engine, as in `python op.py < sample`, it reads and writes plain lines and keeps the state in memory. The
    variable RAINSTORM_BY then stands in for the job's `by`: `RAINSTORM_BY=csv:2 python op.py < sample`. By default, each
    line is its own key. A row operator reads and writes JSON Lines, and RAINSTORM_BY names a column.
    """
    atexit.unregister(warn_never_run)
    if not isinstance(operator, Operator):
        raise TypeError(f"run() takes a function that is decorated with @operator, not {operator!r}")
    # Freeing a large block raises glibc's thresholds for returning memory to the kernel (see M_MMAP_THRESHOLD in mallopt(3)).
    # Otherwise the buffers of every batch would be faulted in anew.
    bytes(16 << 20)
    if ENGINE_STREAMS:
        Session(operator, *ENGINE_STREAMS).serve()
    else:
        run_alone(operator)
