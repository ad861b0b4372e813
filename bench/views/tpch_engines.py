"""The processes that maintain views of TPC-H's tables: a job of RainStorm, and the program on differential dataflow."""
from __future__ import annotations

import abc
import json
import re
import subprocess
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from bench.streams.stream_usage import files_in
from bench.views.tpch_changes import KEYS, Answer, Change, comment_of
from harness.servers.clients import require

NOT_FILLED = "55000"
QUIET_WINDOW_S, QUIET_SHARE = 0.05, 0.25


class Unfinished(Exception):
    """The run took longer than its limit."""


class Stopped(Exception):
    """The process has ended, or has answered with an error."""


class Engine(abc.ABC):
    process: subprocess.Popen[str]
    deadline = float("inf")  # On the monotonic clock.

    @abc.abstractmethod
    def start(self) -> None:
        ...

    @abc.abstractmethod
    def await_changes(self, last: Sequence[Change]) -> None:
        """Returns when the views show these changes, each of which is the last of its table."""

    @abc.abstractmethod
    def rows(self, view: str) -> Answer:
        ...

    def disk_bytes(self) -> int:
        return 0

    def kill(self) -> None:
        self.process.kill()
        self.process.communicate()

    def cpu_seconds(self) -> float:
        """Counts all threads of the process, but not its children, which answer the queries of this benchmark."""
        return time.clock_gettime(~self.process.pid << 3 | 2)  # Linux's result of clock_getcpuclockid(3), which Python lacks.

    def memory_bytes(self, field: str) -> int:
        found = re.search(rf"{field}:\s+(\d+)", Path(f"/proc/{self.process.pid}/status").read_text())
        if not found:
            raise Stopped("the process has ended")
        return int(found[1]) * 1024

    def await_quiet(self) -> float:
        """Waits for work that follows a visible change, such as a snapshot, and returns the CPU time at its end."""
        while True:
            before = self.cpu_seconds()
            time.sleep(QUIET_WINDOW_S)
            if self.cpu_seconds() - before < QUIET_WINDOW_S * QUIET_SHARE:
                return self.cpu_seconds()
            if time.monotonic() > self.deadline:
                raise Unfinished


class Job(Engine):
    """Runs a script with a state in `folder`, and reads its views as a client of PostgreSQL."""

    def __init__(self, binary: str, script: str, folder: Path, flags: Sequence[str]) -> None:
        self.command = [binary, "sql", "--state", "./state", "--listen", "0", "--temp-dir", ".", *flags, script]
        self.folder, self.psycopg = folder, require("psycopg")
        self.client: Any = None

    def start(self) -> None:
        with open(self.folder / "messages", "w") as messages:
            self.process = subprocess.Popen(self.command, cwd=self.folder, stdin=subprocess.DEVNULL, stderr=messages, text=True)

    def kill(self) -> None:
        if self.client:
            self.client.close()
        self.client = None
        super().kill()

    def poll(self, holds: Callable[[], bool]) -> None:
        """The pauses grow with the wait, so that asking costs little and adds at most 2 % or 0.5 ms to it."""
        start = time.monotonic()
        while not holds():
            if self.process.poll() is not None:
                raise Stopped(f"exit code {self.process.returncode}: {(self.folder / 'messages').read_text()[-500:]}")
            if time.monotonic() > self.deadline:
                raise Unfinished
            time.sleep(max(0.0005, (time.monotonic() - start) / 50))

    def shows(self, change: Change) -> bool:
        table, row = change.table, change.after or change.before or {}
        query = f"SELECT {comment_of(table)} FROM {table} WHERE " + " AND ".join(f"{key} = {row[key]}" for key in KEYS[table])
        try:
            if not self.client:
                url = re.search(r"serving views at (\S+)\n", (self.folder / "messages").read_text())
                if not url:
                    return False
                self.client = self.psycopg.connect(url[1], sslmode="disable", autocommit=True, prepare_threshold=None)
            return bool(self.client.execute(query).fetchall() == ([(row[comment_of(table)],)] if change.after else []))
        except self.psycopg.Error as error:
            if not self.client or self.client.closed:  # The job has not made its file yet, or has ended.
                self.client = None
            elif error.sqlstate != NOT_FILLED:
                raise Stopped(str(error)) from error
            return False

    def await_changes(self, last: Sequence[Change]) -> None:
        """All tables and views of a job are served at one epoch, so a table tells how far the views are."""
        for change in last:
            self.poll(lambda: self.shows(change))

    def rows(self, view: str) -> Answer:
        try:
            return list(self.client.execute(f"SELECT * FROM {view}").fetchall())
        except self.psycopg.Error as error:
            raise Stopped(f"{view}: {error}") from error

    def disk_bytes(self) -> int:
        return sum(stat.st_blocks * 512 for _, stat in files_in([str(self.folder / "state")]))


class Differential(Engine):
    """Runs bench/peers/tpch_differential on the logs in a directory."""

    def __init__(self, program: str, query: str, logs: Path) -> None:
        self.command = [program, query, str(logs)]

    def start(self) -> None:
        self.process = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def ask(self, command: str) -> Any:
        assert self.process.stdin and self.process.stdout
        print(command, file=self.process.stdin, flush=True)
        line = self.process.stdout.readline()
        if not line:
            raise Stopped(f"exit code {self.process.wait()}")
        return json.loads(line)

    def await_changes(self, last: Sequence[Change]) -> None:
        self.ask("read")

    def await_quiet(self) -> float:
        return self.cpu_seconds()

    def rows(self, view: str) -> Answer:
        return list(self.ask("rows"))
