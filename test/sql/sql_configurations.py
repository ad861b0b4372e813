"""The configurations in which a query must give the same rows. Each method of Runner with such a name runs one."""
from __future__ import annotations

import contextlib
import json
import os
import random
import signal
import subprocess
import tempfile
import threading
from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from harness.binary import run_binary, start_binary
from harness.live_tables import JobFailed, Row, Rows, maintain, wait_until
from harness.real_cluster import Cluster

# How many jobs run at once in each configuration. Those with a state mostly wait.
CONFIGURATIONS = {"plain": 2, "unoptimized": 3, "memory": 2, "kill": 6, "changes": 4, "snapshot": 6, "snapshot_changes": 4,
                  "cluster": 6}
PATIENCE_S = 600  # Only a job that hangs takes this long, even on a loaded machine.
INPUT_LASTS_S = 0.2
FAILPOINTS = ["source.record-durable:2", "durable.before-commit:2", "durable.commit-durable:2", "sink.record-durable:2",
              "sink.mid-pwrite:1"]
LAST_RESORT = "sink.record-durable:1"  # A job with a single epoch passes this too.
STOPS = [(0.5, 2), (2, 1), (10, 1)]  # For how many seconds the input lasts, and after how many epochs the job is stopped.


class NotExercised(Exception):
    """The configuration did not do to the job what it is meant to."""


@dataclass
class Table:
    columns: dict[str, str]  # With their types.
    rows: list[Row]
    file: Path

    def write(self) -> None:
        self.file.write_text("".join(json.dumps(dict(zip(self.columns, row))) + "\n" for row in self.rows), encoding="utf-8")

    def disturbed(self, draw: random.Random) -> Rows:
        """No extra row has a null timestamp, because a window of time refuses that."""
        times = [place for place, kind in enumerate(self.columns.values()) if kind == "timestamp"]
        return Counter({row: weight for row, weight in disturbed(self.rows, draw).items()
                        if row in self.rows or all(row[place] is not None for place in times)})


@dataclass
class Script:
    place: str  # Together with the seed, it determines the kill and the changes.
    query: str
    directory: Path  # The job runs here.
    tables: Mapping[str, Table] = field(default_factory=dict)
    definitions: str = ""  # The statements before the query.
    must_spill: bool = False
    must_fail: bool = False

    def text(self, sink: object = "-") -> str:
        tables = (f"CREATE TABLE {name} ({', '.join(map(' '.join, table.columns.items()))}) FROM '{table.file}';\n"
                  for name, table in self.tables.items())
        return f"{''.join(tables)}{self.definitions}COPY ({self.query}\n) TO 'json:{sink}'"


def rows_of(output: str) -> list[Row]:
    return [tuple(json.loads(line).values()) for line in output.split("\n")[:-1]]


def disturbed(rows: list[Row], draw: random.Random) -> Rows:
    """Omits some rows, and adds copies and mixtures of others, so that the extra rows join and group with the real ones."""
    result = Counter(row for row in rows if draw.random() < 0.8)
    for _ in range(min(len(rows), 10)):
        result[tuple(draw.choice([value, value, value, draw.choice(rows)[column], draw.choice(rows)[column], None])
                     for column, value in enumerate(draw.choice(rows)))] += 1
    if rows:
        result[draw.choice(rows)] += 1
    return result


class Runner:
    """Any number of threads may use it. A job that fails raises JobFailed, with its message."""

    def __init__(self, binary: str, seed: int) -> None:
        self.binary, self.seed = os.path.abspath(binary), seed
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("RAINSTORM_")}
        self.nodes: Cluster | None = None
        self.events: Counter[str] = Counter()  # What has happened to the jobs, for the summary.
        self.lock = threading.Lock()

    @contextlib.contextmanager
    def prepared_for(self, configuration: str) -> Iterator[None]:
        self.events.clear()
        self.nodes = Cluster(self.binary) if configuration == "cluster" else None
        try:
            if self.nodes:
                self.nodes.start(3).await_all_alive()
            yield
        finally:
            if self.nodes:
                self.nodes.end(keep=False)

    def note(self, event: str) -> None:
        with self.lock:
            self.events[event] += 1

    def rainstorm(self, script: Script, *words: str, failpoint: str = "") -> str | None:
        """Returns the standard output, or None if the process has killed itself at the failpoint."""
        done = run_binary(self.binary, *words, wanted=None, cwd=script.directory, env=self.environment, failpoint=failpoint,
                          timeout=PATIENCE_S)
        if failpoint and done.returncode == -signal.SIGKILL:
            return None
        if done.returncode != 0:
            raise JobFailed(f"exit {done.returncode}: {done.stderr[:1500]}")
        return done.stdout

    def plain(self, script: Script) -> list[Row]:
        return rows_of(self.rainstorm(script, "sql", "-q", script.text()) or "")

    def unoptimized(self, script: Script) -> list[Row]:
        """The state turns off the key filters of joins, and the early end of the aggregates before them."""
        with tempfile.TemporaryDirectory() as scratch:
            self.rainstorm(script, "sql", "-q", "--no-chain", "--state", f"{scratch}/state",
                           "SET enable_optimizer = false;\n" + script.text(f"{scratch}/out"))
            return rows_of(Path(scratch, "out").read_text(encoding="utf-8"))

    def memory(self, script: Script) -> list[Row]:
        """Each task gets the least budget that there is, 256 KiB. Smaller states do not spill."""
        with tempfile.TemporaryDirectory() as scratch:
            summary = self.rainstorm(script, "sql", "-q", "--json", "--memory", "512KiB", "--temp-dir", scratch,
                                     script.text(f"{scratch}/out"))
            if json.loads(summary or "")["spilled_bytes"] > 0:
                self.note("spilled")
            elif script.must_spill:
                raise NotExercised("the job has not spilled")
            return rows_of(Path(scratch, "out").read_text(encoding="utf-8"))

    def kill(self, script: Script) -> list[Row]:
        """A rate spreads the input over several epochs, and the process sends itself SIGKILL at a failpoint."""
        with tempfile.TemporaryDirectory() as scratch:
            def run(name: str, *words: str, failpoint: str = "") -> str | None:
                return self.rainstorm(script, "sql", "-q", "--json", "--state", f"{scratch}/{name}.state", *words,
                                      script.text(f"{scratch}/{name}"), failpoint=failpoint)

            rate = round(max(json.loads(run("whole") or "")["tuples_in"], 5) / INPUT_LASTS_S)
            chosen = random.Random(f"{self.seed} {script.place}").choice(FAILPOINTS)
            for name, failpoint in (("first", chosen), ("second", LAST_RESORT)):
                if run(name, f"--rate={rate}/s", failpoint=failpoint) is not None:
                    continue
                if json.loads(run(name) or "")["state"] == "finished":  # Otherwise it had finished before the kill.
                    self.note(f"killed at {failpoint}")
                    return rows_of(Path(scratch, name).read_text(encoding="utf-8"))
        raise NotExercised("no kill has landed before the job finished")

    def snapshot(self, script: Script) -> list[Row]:
        """The job is stopped within its input. A new state gets only the snapshot, and completes the same output."""
        with tempfile.TemporaryDirectory() as scratch:
            summary = self.rainstorm(script, "sql", "-q", "--json", "--state", f"{scratch}/whole.state",
                                     script.text(f"{scratch}/whole"))
            tuples = json.loads(summary or "")["tuples_in"]
            for seconds, epochs in STOPS:
                out = f"{scratch}/{seconds}-{epochs}"
                self.stop_after(epochs, script, out, max(tuples, 1) / seconds)
                if Path(f"{out}.state/finished").exists():
                    continue
                self.rainstorm(script, "snapshot", "--state", f"{out}.state", "--stop", f"{out}.snapshot")
                self.rainstorm(script, "run", "-q", "--state", f"{out}.new", "--from-snapshot", f"{out}.snapshot", "--rate=none")
                self.note("restored")
                return rows_of(Path(out).read_text(encoding="utf-8"))
            if tuples > 1:
                raise NotExercised("the job has finished before each stop")
            self.note("not restored, because the input ends with its first row")
            return rows_of(Path(scratch, "whole").read_text(encoding="utf-8"))

    def stop_after(self, epochs: int, script: Script, out: str, rate: float) -> None:
        """The process suspends itself when it has recorded so many epochs, and finds a SIGTERM when it continues."""
        words = ["sql", "-q", "--state", f"{out}.state", f"--rate={rate:.2f}/s", script.text(out)]
        with start_binary(self.binary, *words, cwd=script.directory, env=self.environment, stderr=subprocess.DEVNULL,
                          failpoint=f"source.record-durable:{epochs}:hold") as job:
            try:
                os.waitid(os.P_PID, job.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
                if not (record := Path(f"{out}.state/job")).exists():  # PIVOT first runs a job that finds its columns.
                    job.send_signal(signal.SIGCONT)
                    wait_until(job, record.exists)
                job.terminate()
                job.send_signal(signal.SIGCONT)
                job.wait(PATIENCE_S)
            finally:
                job.kill()

    def snapshot_changes(self, script: Script) -> list[Row]:
        return self.changes(script, moves=True)

    def changes(self, script: Script, moves: bool = False) -> list[Row]:
        """The tables first lack some rows and have extra ones, which later epochs insert and delete. The result has no order."""
        if not script.tables:
            raise NotExercised("the query reads no table that could change")
        draw = random.Random(f"{self.seed} {script.place}")
        history = [{name: table.disturbed(draw) for name, table in script.tables.items()} for _ in range(2)]
        history.append({name: Counter(table.rows) for name, table in script.tables.items()})
        columns = {name: table.columns for name, table in script.tables.items()}
        return maintain(self.binary, columns, script.definitions, script.query, history, moves, script.must_fail)

    def cluster(self, script: Script) -> list[Row]:
        assert self.nodes, "the runner is prepared for this configuration"
        return rows_of(self.rainstorm(script, "submit", "-q", "--cluster", self.nodes.folder, script.text()) or "")
