"""Parses the files of cases. The docstring of `run` describes their format."""
from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from sql.sql_configurations import CONFIGURATIONS, Script, Table
from sql.sql_records import records

SKIPPABLE = {*CONFIGURATIONS, "duckdb"} - {"plain"}


@dataclass
class Case:
    script: Script
    answer: list[str]  # The rows, or a part of the error's message.
    is_ordered: bool
    error_code: str
    skips: dict[str, str]  # The reason for each configuration.


def cell_value(text: str, kind: str) -> object:
    """Lists become tuples, because rows are counted in dictionaries."""
    if text in ("NULL", "(empty)"):
        return None if text == "NULL" else ""
    if kind in ("text", "date", "timestamp", "interval"):
        return text
    value = json.loads(text)
    return tuple(value) if isinstance(value, list) else value


def table_of(head: str, lines: list[str], directory: Path) -> tuple[str, Table]:
    found = re.fullmatch(r"table (\w+) \((.*)\)", head)
    if not found:
        raise ValueError("expected `table NAME (COLUMN TYPE, ...)`")
    columns = dict(column.split(" ") for column in found[2].split(", "))
    rows = [tuple(cell_value(cell.strip(), kind) for cell, kind in zip(line.split(" | "), columns.values(), strict=True))
            for line in lines]
    table = Table(columns, rows, directory / f"{found[1]}.table.jsonl")
    table.write()
    return found[1], table


def case_of(place: str, head: str, lines: list[str], tables: dict[str, Table], directory: Path) -> Case:
    found = re.fullmatch(r"query( ordered)?( spills)?|error (RS\d{4})", head)
    if not found or "----" not in lines:
        raise ValueError("expected `query [ordered] [spills]` or `error CODE`, and ---- before the answer")
    skips = {}
    while lines[0].startswith("skip "):
        names, _, reason = lines.pop(0).removeprefix("skip ").partition(": ")
        if not reason or not SKIPPABLE.issuperset(names.split(", ")):
            raise ValueError(f"expected `skip CONFIGURATION: REASON`, with some of {sorted(SKIPPABLE)}")
        skips |= dict.fromkeys(names.split(", "), reason)
    if "changes" in skips:
        skips["snapshot_changes"] = skips["changes"]
    end = lines.index("----")
    text = "\n".join(lines[:end])
    definitions, separator, query = text.rpartition(";\n")
    used = {name: tables[name] for name in re.findall(r"\w+", text) if name in tables}
    script = Script(place, query, directory, used, definitions + separator, must_spill=bool(found[2]), must_fail=bool(found[3]))
    return Case(script, lines[end + 1:], bool(found[1]), found[3] or "", skips)


def cases_of(path: Path, directory: Path) -> Iterator[Case]:
    """Creates the directory, and writes the tables and files there."""
    directory.mkdir()
    tables: dict[str, Table] = {}
    for number, (head, *lines) in records(path):
        try:
            if head.startswith("table "):
                name, table = table_of(head, lines, directory)
                if tables.setdefault(name, table) is not table:
                    raise ValueError(f"there is already a table {name}")
            elif head.startswith("file "):
                with open(directory / head.removeprefix("file "), "x", encoding="utf-8") as file:
                    file.writelines(line + "\n" for line in lines)
            else:
                yield case_of(f"{path.name}:{number}", head, lines, tables, directory)
        except (ValueError, FileExistsError) as error:
            raise SystemExit(f"{path}:{number}: {error}") from None
