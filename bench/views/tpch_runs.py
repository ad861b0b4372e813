"""One run of views on TPC-H's changing tables: its phases, its figures, and the comparison of its rows with DuckDB's."""
from __future__ import annotations

import math
import os
import re
import time
from collections.abc import Sequence
from dataclasses import dataclass, field
from decimal import Decimal
from statistics import median
from typing import Any

from bench.views.tpch_changes import KEYS, Answer, Change, Shop, Tables
from bench.views.tpch_engines import Engine, Stopped, Unfinished

PHASES = ("batch", "lone", "restart")  # They follow the load, in this order.
MEASURES = {"load": "first load, µs of CPU for each row", "batch": "a change in a batch, µs of CPU",
            "restart": "restart, µs of CPU for each row", "memory": "memory, MB", "peak": "peak of resident memory, MB",
            "disk": "disk, MB", "lone": "a lone change, ms of CPU", "visible": "until a lone change is visible, ms",
            "after load": "the same just after the load, ms", "wall": "wall time of the load and the batches, s"}
Figures = dict[str, float]  # By the keys of MEASURES.


@dataclass(frozen=True)
class Schedule:
    phases: tuple[str, ...]
    batches: int
    batch_size: int
    lone_changes: int
    limit_s: float  # For a whole run.


@dataclass
class Outcome:
    """A run that is refused, unfinished or stopped has no figures."""
    figures: Figures = field(default_factory=dict)
    remark: str = ""
    is_failure: bool = False  # The engine has stopped, or its rows are wrong.
    empty_views: list[str] = field(default_factory=list)


def tables_of(queries: Sequence[str]) -> list[str]:
    return [table for table in KEYS if any(re.search(rf"(?:from|join|,)\s+{table}\b", query) for query in queries)]


def script_of(tables: Tables, views: dict[str, str]) -> str:
    """A query may begin with the definitions of plain views."""
    statements = [f"CREATE TABLE {table} ({tables.columns[table]}, PRIMARY KEY ({', '.join(KEYS[table])})) "
                  f"FROM 'json:tail:{tables.log(table)} changes=debezium'" for table in tables_of(list(views.values()))]
    for name, query in views.items():
        *definitions, last = query.split(";")
        statements += [*definitions, f"CREATE MATERIALIZED VIEW {name} AS {last}"]
    return "".join(f"{statement};\n" for statement in statements)


def difference(ours: Answer, theirs: Answer) -> str:
    """A view has no order. Integers and decimals must be equal, and a float must agree in ten digits."""
    def is_number(value: Any) -> bool:
        return isinstance(value, (int, float, Decimal))

    def same(a: Any, b: Any) -> bool:
        if not is_number(a) or not is_number(b):
            return not is_number(a) and not is_number(b) and str(a) == str(b)
        return math.isclose(a, b, rel_tol=1e-10) if isinstance(a, float) or isinstance(b, float) else bool(a == b)

    def order(row: Sequence[Any]) -> tuple[list[str], list[float]]:
        return [str(value) for value in row if not is_number(value)], [float(value) for value in row if is_number(value)]
    if len(ours) != len(theirs):
        return f"{len(ours)} rows, but DuckDB has {len(theirs)}"
    pairs = zip(sorted(ours, key=order), sorted(theirs, key=order))
    return next((f"{a}, but DuckDB has {b}" for a, b in pairs if len(a) != len(b) or not all(map(same, a, b))), "")


class Run:
    def __init__(self, engine: Engine, tables: Tables, views: dict[str, str], schedule: Schedule) -> None:
        self.engine, self.tables, self.views, self.schedule = engine, tables, views, schedule
        self.names = tables_of(list(views.values()))
        self.shop, self.loaded_rows = Shop(tables, self.names), sum(tables.counts[table] for table in self.names)
        self.figures: Figures = {}
        self.fed: list[Change] = []
        self.readings: list[tuple[int, dict[str, Answer]]] = []  # The rows of the views, after so many changes.

    def append(self, step: list[Change]) -> tuple[float, list[Change]]:
        """Returns the time at which the writing began, and the last change of each table."""
        last = {change.table: change for change in step}
        texts = {table: "".join(change.message() for change in step if change.table == table).encode() for table in last}
        self.fed += step
        start = time.monotonic()
        for table, text in texts.items():
            with open(self.tables.log(table), "ab") as log:
                log.write(text)
        return start, list(last.values())

    def feed(self, step: list[Change]) -> float:
        """Returns the seconds until the changes are visible."""
        start, last = self.append(step)
        self.engine.await_changes(last)
        return time.monotonic() - start

    def load(self) -> None:
        """The CPU time includes the start of the process, and the one change that follows at once."""
        first, start = self.shop.step(1), time.monotonic()
        self.engine.await_changes([Change(table, None, self.tables.last_rows[table]) for table in self.names])
        self.figures["wall"] = time.monotonic() - start
        self.figures["after load"] = self.feed(first) * 1e3
        self.figures["load"] = self.engine.await_quiet() / self.loaded_rows * 1e6

    def batch(self) -> None:
        steps = [self.shop.step(self.schedule.batch_size) for _ in range(self.schedule.batches)]
        before = self.engine.cpu_seconds()
        self.figures["wall"] += sum(map(self.feed, steps))
        self.figures["batch"] = (self.engine.await_quiet() - before) / sum(map(len, steps)) * 1e6

    def lone(self) -> None:
        """Each change is written as soon as the one before it is visible."""
        steps = [self.shop.step(1) for _ in range(self.schedule.lone_changes)]
        before = self.engine.cpu_seconds()
        self.figures["visible"] = median(map(self.feed, steps)) * 1e3
        self.figures["lone"] = (self.engine.cpu_seconds() - before) / len(steps) * 1e3

    def restart(self) -> None:
        """A job may serve its old file while it recovers, so the restart lasts until a new change is visible."""
        self.engine.kill()
        _, last = self.append(self.shop.step(1))
        self.engine.start()
        self.engine.await_changes(last)
        self.figures["restart"] = self.engine.await_quiet() / self.loaded_rows * 1e6

    def read_views(self) -> None:
        self.readings.append((len(self.fed), {name: self.engine.rows(name) for name in self.views}))

    def measure(self) -> None:
        self.load()
        for phase in (self.batch, self.lone):
            if phase.__name__ in self.schedule.phases:
                phase()
        sizes = {"memory": self.engine.memory_bytes("RssAnon"), "peak": self.engine.memory_bytes("VmHWM"),
                 "disk": self.engine.disk_bytes()}
        self.figures |= {measure: size / 1e6 for measure, size in sizes.items() if size}
        self.read_views()
        if "restart" in self.schedule.phases:
            self.restart()
            self.read_views()

    def verdict(self) -> Outcome:
        for count, views in self.readings:
            self.tables.apply(self.names, self.fed[:count])
            wrong = [f"{name} has {found}" for name, rows in views.items()
                     if (found := difference(rows, self.tables.answer(self.views[name])))]
            if wrong:
                return Outcome(remark=f"wrong after {count} changes: {'; '.join(wrong)}", is_failure=True)
        return Outcome(self.figures, empty_views=[name for name, rows in views.items() if rows in ([], [(None,)])])

    def outcome(self) -> Outcome:
        for table in self.names:
            os.truncate(self.tables.log(table), self.tables.loaded_bytes[table])
        self.engine.deadline = time.monotonic() + self.schedule.limit_s
        self.engine.start()
        try:
            self.measure()
        except Unfinished:
            return Outcome(remark=f"did not finish in {self.schedule.limit_s:g} s")
        except Stopped as error:
            return Outcome(remark=f"stopped: {error}", is_failure=True)
        finally:
            self.engine.kill()
        return self.verdict()
