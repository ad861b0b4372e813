"""Runs a SQL query as a live job on tables whose rows change, and sums the weighted rows of its result."""
from __future__ import annotations

import json
import subprocess
import tempfile
import time
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path

from harness.binary import start_binary

Row = tuple[object, ...]
Rows = Counter[Row]  # The weight of each row.
Tables = Mapping[str, Rows]
TIMEOUT_SECONDS = 60
GRACE = f"--grace={TIMEOUT_SECONDS}s"  # A job that is cut off within an epoch has no snapshot.


class JobFailed(Exception):
    pass


def hashable(value: object) -> object:
    """Returns a list or an object as its text in JSON."""
    return json.dumps(value, separators=(",", ":")) if isinstance(value, list | dict) else value


def weighted_rows(path: Path) -> list[tuple[Row, int]]:
    text = path.read_text(encoding="utf-8") if path.exists() else ""
    rows = (tuple(map(hashable, json.loads(line).values())) for line in text.split("\n")[:-1])
    return [(row[:-1], row[-1]) for row in rows]


def maintain(binary: str, columns: Mapping[str, Mapping[str, str]], definitions: str, query: str,
             history: Sequence[Tables], moves: bool = False, expects_error: bool = False) -> list[Row]:
    """Changes the tables to each of their contents in `history`, and returns the rows of the query after the last.

    `columns` has the names and types of each table. The job also copies each table to a file. The next change is written
    only when the previous one has reached that file, so no two share an epoch. In the end a mark from a further source is
    added to the result, which shows that all earlier epochs are there. With `moves`, the job is restored from a snapshot
    before each change but the first.

    A row with an error holds the output back until a later change deletes that row. So the warning about it ends the job only
    with `expects_error`, and otherwise the mark must still arrive."""
    with tempfile.TemporaryDirectory() as scratch:
        directory = Path(scratch)
        result, marks, errors = directory / "result", directory / "marks", directory / "errors"
        marks.touch()
        script = "CREATE TABLE marks (is_mark boolean) FROM 'json:tail:marks';\n"
        for name, types in columns.items():
            (directory / f"{name}.in").touch()
            declared = ", ".join(f'"{column}" {kind}' for column, kind in types.items())
            source = f"'json:tail:{name}.in changes=weights'"
            script += (f"CREATE TABLE {name} ({declared}) FROM {source};\n"
                       f"COPY (SELECT fed_id FROM {source}) TO 'json:{name}.seen changes=weights';\n")
        script += (f"{definitions}COPY (SELECT *, false AS is_mark FROM ({query}\n) UNION ALL BY NAME SELECT * FROM marks)\n"
                   "TO 'json:result changes=weights'")

        def start(*words: str) -> subprocess.Popen[bytes]:
            with errors.open("ab") as messages:
                return start_binary(str(Path(binary).resolve()), *words, "-q", cwd=directory, stdout=messages, stderr=messages)

        def is_held_back() -> bool:
            messages = errors.read_bytes()
            return messages.rfind(b"held back") > messages.rfind(b"taken back")

        def has_mark() -> bool:
            return any(row[-1] for row, _ in weighted_rows(result))

        job = start("sql", GRACE, "--state", "./state0", script)
        try:
            for step, has_arrived in enumerate(feed(directory, columns, history), 1):
                state = directory / f"state{step - 1 if moves else 0}"
                wait_until(job, lambda: has_arrived() and (state / "job").exists())
                if moves and step < len(history) and job.poll() is None:
                    if start("snapshot", "--state", str(state), "--stop", f"snapshot{step}").wait(TIMEOUT_SECONDS) != 0:
                        raise JobFailed("the snapshot failed")
                    job.wait()
                    job = start("run", GRACE, "--state", f"./state{step}", "--from-snapshot", f"snapshot{step}")
            marks.write_text('{"is_mark": true}\n', encoding="utf-8")
            wait_until(job, lambda: has_mark() or (expects_error and is_held_back()))
            if job.poll() is not None:
                raise JobFailed(f"exit {job.returncode}")
            if not has_mark():
                raise JobFailed("the result is incomplete")
        except JobFailed as failure:
            raise JobFailed(f"{failure}: {errors.read_text(encoding='utf-8')[:1500]}") from None
        finally:
            job.kill()
            job.wait()
        sums: Rows = Counter()
        for row, weight in weighted_rows(result):
            sums[row[:-1]] += 0 if row[-1] else weight
        if -sums:
            raise JobFailed(f"the result has negative weights: {dict(-sums)}")
        return list(sums.elements())


def feed(directory: Path, columns: Mapping[str, Mapping[str, str]], history: Sequence[Tables]) -> Iterator[Callable[[], bool]]:
    """Writes one change at a time, and yields the condition that the job has copied it.

    The copy has only an id of each row, because two spellings of the same values would cancel each other there."""
    ids: dict[Row, int] = {}
    written: Counter[str] = Counter()
    present: dict[str, Rows] = {name: Counter() for name in columns}
    for tables in history:
        for name, types in columns.items():
            change = Counter(tables.get(name, ()))
            change.subtract(present[name])
            present[name].update(change)
            lines = (json.dumps({**dict(zip(types, row)), "fed_id": ids.setdefault(row, len(ids)), "weight": weight}) + "\n"
                     for row, weight in change.items() if weight)
            with (directory / f"{name}.in").open("ab", buffering=0) as file:
                file.write("".join(lines).encode())
            written[name] += sum(map(abs, change.values()))
        yield lambda: all(sum(abs(weight) for _, weight in weighted_rows(directory / f"{name}.seen")) == count
                          for name, count in written.items())


def wait_until(job: subprocess.Popen[bytes], condition: Callable[[], bool]) -> None:
    """Also returns if the job has exited."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while job.poll() is None and not condition():
        if time.monotonic() > deadline:
            raise JobFailed("the job made no progress")
        time.sleep(0.01)
