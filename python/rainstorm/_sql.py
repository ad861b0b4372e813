"""Runs a query with the installed binary, and reads its result (docs/internals/formats/python.md)."""
from __future__ import annotations

import itertools
import json
import os
import select
import shlex
import shutil
import signal
import subprocess
import sysconfig
import tempfile
import time
import warnings
import weakref
from collections import deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from ._frames import arrow_array, data_frame, define_table, quoted, require
from ._preview import SHOWN_ROWS, Preview
from ._values import Column, converter, encode_parameter, record_decoder

QUARANTINED, INTERRUPTED = 10, 128 + signal.SIGINT  # Exit codes.
GRACE_S = 2  # For a query to stop, before it is killed.
PREVIEW_S = 1  # For the first rows of a live result, when it is shown.
OMISSIONS = {"quarantined": "were quarantined", "late_rows": "came late, and were dropped",
             "missing_numbers": "had no number, and were left out of an aggregate"}


class QueryError(Exception):
    """A query has failed. `code` is such as "RS1027", which `rainstorm explain` describes, or None if the binary was killed."""
    __module__ = "rainstorm"

    def __init__(self, message: str, code: str | None = None, hint: str = "", details: Mapping[str, str] | None = None) -> None:
        super().__init__(message, code, hint, details)
        self.message, self.code, self.hint, self.details = message, code, hint, dict(details or {})

    def __str__(self) -> str:
        lines = [f"{self.code}: {self.message}" if self.code else self.message]
        lines += [f"{name}: {text}" for name, text in self.details.items()]
        return "\n".join(lines + [f"next: {self.hint}"] * bool(self.hint))


class QueryWarning(UserWarning):
    """The result may be wrong or incomplete."""
    __module__ = "rainstorm"


def find_binary() -> str:
    """The one that pip has installed with this package comes first, also if its environment is not activated."""
    found = shutil.which("rainstorm", path=sysconfig.get_path("scripts")) or shutil.which("rainstorm")
    if found is None:
        raise FileNotFoundError("the program `rainstorm` is not in PATH; install the wheel or the package of RainStorm")
    return found


class Run:
    """One process of the binary, and the directory with its inputs and messages."""

    def __init__(self) -> None:
        self.directory = Path(tempfile.mkdtemp(prefix="rainstorm-sql-"))
        self.process: subprocess.Popen[bytes] | None = None
        self.is_closed = False
        self._owner = os.getpid()
        self._heard_bytes = 0
        self._error: QueryError | None = None
        self._other_output = ""

    def start(self, query: str, bindings: dict[str, Any], options: Iterable[str]) -> None:
        (self.directory / "query").write_bytes(query.encode())
        (self.directory / "bindings").write_bytes(json.dumps(bindings, ensure_ascii=False).encode())
        command = [find_binary(), "sql", "--json", "-q", "--format=python", f"--bind={self.directory / 'bindings'}", *options]
        with open(self.directory / "query", "rb") as script, open(self.directory / "messages", "wb") as messages:
            self.process = subprocess.Popen([*command, "-f", "-"], stdin=script, stdout=subprocess.PIPE, stderr=messages)

    def blocks(self) -> Iterator[bytes]:
        """Yields the output in whole lines as it comes, and then raises the query's error, if it has one."""
        assert self.process is not None and self.process.stdout is not None
        pending = bytearray()
        while not self.is_closed and (block := os.read(self.process.stdout.fileno(), 1 << 20)):
            self._read_messages()
            lines, line_end, rest = block.rpartition(b"\n")
            if line_end:
                yield b"".join((pending, lines, line_end))
                pending.clear()
            pending += rest
        if self.is_closed:
            return
        code = self.process.wait()
        self._read_messages()
        if code in (INTERRUPTED, -signal.SIGINT):
            raise KeyboardInterrupt
        if code not in (0, QUARANTINED):
            ending = f"was stopped by signal {abs(code) % 128}" if code < 0 or code > 128 else f"has exited with code {code}"
            raise self._error or QueryError(f"rainstorm {ending}\n{self._other_output}".strip())

    def has_output(self, timeout_s: float) -> bool:
        assert self.process is not None and self.process.stdout is not None
        poll = select.poll()
        poll.register(self.process.stdout, select.POLLIN)
        return bool(poll.poll(max(timeout_s, 0) * 1000))

    def close(self) -> None:
        if self.is_closed or os.getpid() != self._owner:  # A forked copy of this process must leave the query alone.
            return
        self.is_closed = True
        try:
            if self.process is not None and self.process.stdout is not None:
                self.process.stdout.close()
                self.process.terminate()
                self.process.wait(GRACE_S)
        except subprocess.TimeoutExpired:
            pass
        finally:
            if self.process is not None:
                self.process.kill()
                self.process.wait()
            shutil.rmtree(self.directory, ignore_errors=True)

    def _read_messages(self) -> None:
        with open(self.directory / "messages", "rb") as file:
            file.seek(self._heard_bytes)
            lines = [line for line in file if line.endswith(b"\n")]
        self._heard_bytes += sum(map(len, lines))
        for line in lines:
            try:
                message = dict(json.loads(line))
            except (TypeError, ValueError):  # A program of the job has written it.
                self._other_output = (self._other_output + line.decode(errors="replace"))[-2000:]
                continue
            error = message.get("error")
            if isinstance(error, dict) and "code" in error:
                self._error = QueryError(error.get("message", ""), error["code"], error.get("hint", ""), error.get("details"))
            texts = [f"rows that {fate}: {message[name]}" for name, fate in OMISSIONS.items() if message.get(name)]
            for text in [message["note"]] if message.get("warning") and "note" in message else texts:
                warnings.warn(text, QueryWarning, stacklevel=5)


class Result:
    """The rows of a query. A finite result is complete, and waits in a temporary file. A live one is read as it comes.

    Iterating yields tuples. Leaving the loop over a live result ends its query, as `close()` and the end of `with` do.
    Printing a result, or showing it in a notebook, takes none of its rows away.
    If `changes` is true, the last column is `weight`: a positive one inserts the row, and a negative one takes it back.
    """
    __module__ = "rainstorm"

    def __init__(self, run: Run) -> None:
        self._run = run
        self._spool = tempfile.TemporaryFile()
        weakref.finalize(self, run.close)
        weakref.finalize(self, self._spool.close)
        self._blocks = run.blocks()
        line, _, first_block = next(self._blocks, b"{}\n").partition(b"\n")  # A script of COPY prints nothing.
        self._unread = deque([first_block])  # The blocks that have left the process, and that no loop has seen.
        self._failure: QueryError | None = None  # It follows those blocks.
        header = json.loads(line)
        self.is_live: bool = header.get("live", False)
        self.changes: bool = header.get("changes", False)
        self._ends: bool = header.get("ends", True)
        self._columns = [Column.described_by(description) for description in header.get("columns", [])]
        self._is_spooled = False
        if not self.is_live:
            self._read_to_end()

    @property
    def columns(self) -> list[str]:
        """The names. With `SELECT *` on JSON, reading a record that has a new key adds one."""
        return [column.name for column in self._columns]

    @property
    def types(self) -> list[str]:
        """The types, as DESCRIBE shows them."""
        return [column.sql for column in self._columns]

    def __iter__(self) -> Iterator[tuple[Any, ...]]:
        try:
            for records in self._records(self._all_blocks()):
                yield from self._tuples(records)
        finally:
            self.close()

    def rows(self) -> list[tuple[Any, ...]]:
        """Returns all rows, as tuples of Python's own types."""
        self._read_to_end()
        rows = list(self)
        width = len(self._columns)
        return rows if not rows or len(rows[0]) == width else [row + (None,) * (width - len(row)) for row in rows]

    def fetchall(self) -> list[tuple[Any, ...]]:
        """The same as `rows()`."""
        return self.rows()

    def arrow(self) -> Any:
        """Returns a `pyarrow.Table`."""
        arrow = require("pyarrow")
        self._read_to_end()
        values: dict[str, list[Any]] = {name: [] for name in self.columns}
        count = 0
        for records in self._records(self._all_blocks()):
            for name in self.columns:
                if name not in values:
                    values[name] = [None] * count
                values[name] += [record.get(name) for record in records]
            count += len(records)
        return arrow.table({column.name: arrow_array(column, values.pop(column.name)) for column in self._columns})

    def df(self) -> Any:
        """Returns a `pandas.DataFrame`."""
        require("pandas")
        table = self.arrow()
        return data_frame(self._columns, table)

    def close(self) -> None:
        """Ends the query if it still runs."""
        self._run.close()

    def __enter__(self) -> Result:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def __repr__(self) -> str:
        return self._preview().text()

    def _repr_html_(self) -> str:
        return self._preview().html()

    def _preview(self) -> Preview:
        if self._is_spooled:
            blocks: Iterable[bytes] = self._spooled_blocks()
            count = sum(block.count(b"\n") for block in self._spooled_blocks())
            summary = f"{count:,} row{'s' * (count != 1)}" + f", {SHOWN_ROWS} shown" * (count > SHOWN_ROWS)
        elif self._run.is_closed:
            blocks, summary = [], "a live result whose query has been ended"
        else:
            self._read_ahead()
            blocks = self._unread
            summary = f"the query has failed with {self._failure.code}" if self._failure else "the next rows of a live result"
        lines = itertools.islice((line for block in blocks for line in block.splitlines(keepends=True)), SHOWN_ROWS)
        rows = list(self._tuples(next(self._records([b"".join(lines)]))))
        return Preview(self.columns, self.types, rows, summary)

    def _read_ahead(self) -> None:
        """Takes the rows that are ready, and waits a moment if there are none."""
        end = time.monotonic() + PREVIEW_S
        while (count := sum(block.count(b"\n") for block in self._unread)) < SHOWN_ROWS:
            try:
                if not self._run.has_output(0 if count else end - time.monotonic()):
                    return
                self._unread.append(next(self._blocks))
            except StopIteration:
                return
            except QueryError as error:
                self._failure = error

    def _define_table(self, name: str, path: Path) -> str:
        """Copies the rows to a file, and returns the statement that gives it its name."""
        self._read_to_end()
        typed = [column for column in self._columns if column.can_be_declared()]
        for records in self._records(self._spooled_blocks()):  # This also finds the columns that only later records have.
            typed = [column for column in typed if column.can_be_declared([record.get(column.name) for record in records])]
        if not self._columns:
            raise ValueError(f"the table {name} has no columns")
        with open(path, "wb") as file:
            file.writelines(self._spooled_blocks())
        columns = ", ".join(quoted(column.name, '"') + f" {column.sql}" * (column in typed)
                            for column in self._columns if column.name)
        table, source = quoted(name, '"'), quoted("json:" + shlex.quote(str(path)), "'")
        return f"CREATE TABLE {table} ({columns}) FROM {source};\n"

    def _take_blocks(self) -> Iterator[bytes]:
        if self._run.is_closed:
            raise ValueError("this live query has been ended, and its rows were not kept; run it again")
        while (block := self._unread.popleft() if self._unread else next(self._blocks, None)) is not None:
            yield block
        if self._failure is not None:
            raise self._failure

    def _read_to_end(self) -> None:
        if self._is_spooled:
            return
        if not self._ends:
            way = ("read only what the input has now: omit `tail:`, or add until=end to a topic, a stream or a view"
                   if self.changes else "end the outermost query with LIMIT")
            raise ValueError(f"this result is live and never ends; iterate over it, or {way}")
        try:
            self._spool.writelines(self._take_blocks())
            self._spool.flush()
            self._is_spooled = True
        finally:
            self.close()

    def _spooled_blocks(self) -> Iterator[bytes]:
        offset = 0
        while True:
            self._spool.seek(offset)  # Another loop may have moved it.
            block = self._spool.read(1 << 20) + self._spool.readline()
            if not block:
                return
            offset += len(block)
            yield block

    def _all_blocks(self) -> Iterator[bytes]:
        return self._spooled_blocks() if self._is_spooled else self._take_blocks()

    def _tuples(self, records: list[dict[str, Any]]) -> Iterator[tuple[Any, ...]]:
        conversions = [(column.name, converter(column)) for column in self._columns]
        return (tuple([convert(record.get(name)) for name, convert in conversions]) for record in records)

    def _records(self, blocks: Iterable[bytes]) -> Iterator[list[dict[str, Any]]]:
        decode = record_decoder(self._columns)
        for block in blocks:
            records = decode("[" + block[:-1].decode(errors="replace").replace("\n", ",") + "]")
            known = set(self.columns)
            if not known.issuperset(set().union(*records)):
                names = dict.fromkeys(name for record in records for name in record if name not in known)
                self._columns += map(Column, names)
            yield records


def sql(query: str, /, params: Sequence[Any] | Mapping[str, Any] | None = None, *, options: Sequence[str] = (),
        **frames: Any) -> Result:
    """Runs a script of SQL, and returns when it has finished or, if its result is live, when it has started.

    `params` has the values of `?` and `$1` as a list, or those of `$name` as a dict. They are never read as SQL.
    Each further keyword is a table of that name: a DataFrame of pandas, a table of Arrow, or an earlier result.
    `options` are those of `rainstorm sql`, such as ["--memory", "1GiB"]. Ctrl-C ends the query.
    """
    if isinstance(params, (str, bytes)) or isinstance(options, str):
        raise TypeError("params takes a list or a dict, and options a list, but not one text")
    named = params.items() if isinstance(params, Mapping) else enumerate(() if params is None else params, 1)
    parameters = {str(name): encode_parameter(value) for name, value in named}
    run = Run()
    try:
        definitions = [frame._define_table(name, run.directory / f"table{place}.jsonl") if isinstance(frame, Result)
                       else define_table(name, frame, run.directory / f"table{place}.parquet")
                       for place, (name, frame) in enumerate(frames.items())]
        run.start(query, {"parameters": parameters, "definitions": "".join(definitions)}, options)
        return Result(run)
    except BaseException:
        run.close()
        raise
