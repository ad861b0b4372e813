"""Runs a SQL query as a live job on tables whose rows change, and sums the weighted rows of its result."""
from __future__ import annotations

import json
import subprocess
import tempfile
import time
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

Row = tuple[object, ...]
Rows = Counter[Row]  # The weight of each row.
Tables = Mapping[str, Rows]
TIMEOUT_SECONDS = 60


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
             history: Sequence[Tables]) -> list[Row]:
    """Changes the tables to each of their contents in `history`, and returns the rows of the query after the last.

    `columns` has the names and types of each table. The job also copies each table to a file. The next change is written
    only when the previous one has reached that file, so no two share an epoch. In the end a mark from a further source is
    added to the result, which shows that all earlier epochs are there."""
    with tempfile.TemporaryDirectory() as scratch:
        directory = Path(scratch)
        result, marks, errors = directory / "result", directory / "marks", directory / "errors"
        marks.touch()
        script = "CREATE TABLE marks (is_mark boolean) FROM 'json:tail:marks';\n"
        for name, types in columns.items():
            (directory / f"{name}.in").touch()
            declared = ", ".join(f'"{column}" {kind}' for column, kind in types.items())
            script += (f"CREATE TABLE {name} ({declared}) FROM 'json:tail:{name}.in changes=weights';\n"
                       f"COPY {name} TO 'json:{name}.seen changes=weights';\n")
        script += (f"{definitions}COPY (SELECT *, false AS is_mark FROM ({query}\n) UNION ALL BY NAME SELECT * FROM marks)\n"
                   "TO 'json:result changes=weights'")
        with errors.open("wb") as messages:
            job = subprocess.Popen([str(Path(binary).resolve()), "sql", "-q", "--state", "./state", script], cwd=directory,
                                   stdin=subprocess.DEVNULL, stdout=messages, stderr=messages)
        try:
            feed(job, directory, columns, history)
            marks.write_text('{"is_mark": true}\n', encoding="utf-8")
            wait_until(job, lambda: any(row[-1] for row, _ in weighted_rows(result)) or b"held back" in errors.read_bytes())
            if b"held back" in errors.read_bytes():
                raise JobFailed(errors.read_text(encoding="utf-8")[:1500])
            if job.poll() is not None:
                raise JobFailed(f"exit {job.returncode}: {errors.read_text(encoding='utf-8')[:1500]}")
        finally:
            job.kill()
            job.wait()
        sums: Rows = Counter()
        for row, weight in weighted_rows(result):
            sums[row[:-1]] += 0 if row[-1] else weight
        if -sums:
            raise JobFailed(f"the result has negative weights: {dict(-sums)}")
        return list(sums.elements())


def feed(job: subprocess.Popen[bytes], directory: Path, columns: Mapping[str, Mapping[str, str]],
         history: Sequence[Tables]) -> None:
    written: Counter[str] = Counter()
    present: dict[str, Rows] = {name: Counter() for name in columns}
    for tables in history:
        for name, types in columns.items():
            change = Counter(tables.get(name, ()))
            change.subtract(present[name])
            present[name].update(change)
            lines = (json.dumps({**dict(zip(types, row)), "weight": weight}) + "\n" for row, weight in change.items() if weight)
            with (directory / f"{name}.in").open("ab", buffering=0) as file:
                file.write("".join(lines).encode())
            written[name] += sum(map(abs, change.values()))
        wait_until(job, lambda: all(sum(abs(weight) for _, weight in weighted_rows(directory / f"{name}.seen")) == count
                                    for name, count in written.items()))


def wait_until(job: subprocess.Popen[bytes], condition: Callable[[], bool]) -> None:
    """Also returns if the job has exited."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while job.poll() is None and not condition():
        if time.monotonic() > deadline:
            raise JobFailed("the job made no progress")
        time.sleep(0.01)
