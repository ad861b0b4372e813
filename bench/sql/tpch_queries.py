#!/usr/bin/env tools/python
"""Runs the 22 queries of TPC-H in RainStorm's SQL and in DuckDB, and compares the answers.

The results are derived from TPC-H, and are not comparable with published ones. The queries are not in this repository: Cargo
fetches the crate tpchgen, which has their templates. The tables are generated once, into data/ of the working directory.
"""
from __future__ import annotations

import argparse
import json
import math
import os
import re
import subprocess
import sys
import time
from pathlib import Path
from statistics import geometric_mean, median

from bench.method.job_times import scratch
from bench.method.parts import Result, command_line, measure_parts
from bench.method.place import Place, say
from bench.method.report import flattened, labeled, number, spread, table
from bench.sql.tpch import DUCKDB, GENERATOR, PROGRAMS, install
from harness.checks import check
from harness.paths import ROOT

MEMORY = "512MiB"
# For each query, the parameters with which the specification validates it, and the number of rows that it asks for.
PARAMETERS = {
    1: "90", 2: "15|BRASS|EUROPE", 3: "BUILDING|1995-03-15", 4: "1993-07-01", 5: "ASIA|1994-01-01", 6: "1994-01-01|0.06|24",
    7: "FRANCE|GERMANY", 8: "BRAZIL|AMERICA|ECONOMY ANODIZED STEEL", 9: "green", 10: "1993-10-01", 11: "GERMANY|0.0001",
    12: "MAIL|SHIP|1994-01-01", 13: "special|requests", 14: "1995-09-01", 15: "1996-01-01",
    16: "Brand#45|MEDIUM POLISHED|49|14|23|45|19|3|36|9", 17: "Brand#23|MED BOX", 18: "300",
    19: "Brand#12|Brand#23|Brand#34|1|10|20", 20: "forest|1994-01-01|CANADA", 21: "SAUDI ARABIA", 22: "13|31|23|29|30|18|17"}
LIMITS = {2: 100, 3: 10, 10: 20, 18: 100, 21: 100}


def queries(place: Place) -> dict[int, str]:
    crates = Path(os.environ.get("CARGO_HOME", Path.home() / ".cargo"), "registry", "src")
    pattern = f"*/tpchgen-{GENERATOR}/src/q_and_a/queries.rs"
    if not any(crates.glob(pattern)):
        subprocess.run(["cargo", "info", f"tpchgen@{GENERATOR}"], cwd=place.folder, stdout=subprocess.DEVNULL, check=True)
    found = {}
    for digits, template in re.findall(r'const Q(\d+): &str = r#"(.*?)"#', next(crates.glob(pattern)).read_text(), re.DOTALL):
        values = PARAMETERS[int(digits)].split("|")
        text = re.sub(r":(\d+)", lambda place: values[int(place[1]) - 1], template.replace(":s", ""))
        text = re.sub(r"drop view.*", "", text.replace("day (3)", "day")).strip().rstrip(";")
        found[int(digits)] = text + (f" limit {LIMITS[int(digits)]}" if int(digits) in LIMITS else "")
    return found


def generated(place: Place, scale: float, kind: str) -> str:
    """Returns the directory of the tables, after reading those of this kind into the page cache."""
    directory = place.path(f"data/tpch-queries-{scale:g}")
    if not os.path.exists(directory):
        for each in ("csv", "parquet"):
            subprocess.run([place.path(PROGRAMS, "tpchgen-cli"), each, "--quiet", f"--scale-factor={scale}",
                            f"--output-dir={place.path('scratch/tables')}"], check=True)
        os.rename(place.path("scratch/tables"), directory)
        os.sync()
    subprocess.run(["cat", *Path(directory).glob(f"*.{kind}")], stdout=subprocess.DEVNULL, check=True)
    return str(directory)


def run_ours(place: Place, directory: str, kind: str, query: str, flags: list[str]) -> tuple[float, float]:
    """Returns the seconds of the whole process, and its peak of resident memory in MB."""
    *views, last = query.split(";")
    tables = [f"CREATE TABLE {path.stem} FROM '{path}'" for path in sorted(Path(directory).glob(f"*.{kind}"))
              if re.search(rf"\b{path.stem}\b", query)]
    script = ";".join([*tables, *views, f"COPY ({last}) TO '{place.path('scratch/ours.jsonl')}'"])
    start = time.monotonic()
    process = subprocess.Popen([place.binary, "sql", "-q", "--temp-dir", place.path("scratch"), *flags, script],
                               stdin=subprocess.DEVNULL, cwd=place.folder)
    _, status, usage = os.wait4(process.pid, 0)
    check(status == 0, f"RainStorm ended with status {status}")
    return time.monotonic() - start, usage.ru_maxrss * 1024 / 1e6


def run_theirs(place: Place, directory: str, kind: str, query: str) -> float:
    peer = [place.path(PROGRAMS, "python"), os.path.join(ROOT, "bench", "peers", "duckdb_tpch_query.py")]
    return float(subprocess.check_output([*peer, directory, kind, query, place.path("scratch/theirs.jsonl")], text=True))


def difference(place: Place, is_ordered: bool = True) -> str:
    """Describes how the last answers differ. DuckDB computes quotients as floats, so numbers need to agree in ten digits."""
    def same(a: object, b: object) -> bool:
        if isinstance(a, (int, float)) and isinstance(b, (int, float)):
            return math.isclose(a, b, rel_tol=1e-10)
        return a == b

    def order(row: list[object]) -> list[str]:
        return [f"{value:.7g}" if isinstance(value, (int, float)) else str(value) for value in row]

    def values(line: str) -> list[object]:
        """JSON has no NaN and no infinity. DuckDB writes them nevertheless, whereas RainStorm writes null."""
        return list(json.loads(line, parse_constant=lambda _: None).values())
    ours, theirs = (list(map(values, Path(place.path(f"scratch/{name}.jsonl")).open())) for name in ("ours", "theirs"))
    if len(ours) != len(theirs):
        return f"{len(ours)} rows, but DuckDB has {len(theirs)}"
    pairs = zip(ours, theirs) if is_ordered else zip(sorted(ours, key=order), sorted(theirs, key=order))
    return next((f"{a}, but DuckDB has {b}" for a, b in pairs if len(a) != len(b) or not all(map(same, a, b))), "")


def difference_beyond_ties(place: Place, directory: str, kind: str, query: str) -> str:
    """Ties may come in any order, and a limit may cut them anywhere. Such answers are compared again, whole and unordered."""
    if not difference(place):
        return ""
    whole = re.sub(r"(?i)\blimit \d+\s*$", "", query)
    run_ours(place, directory, kind, whole, [])
    run_theirs(place, directory, kind, whole)
    return difference(place, is_ordered=False)


def race_queries(place: Place, directory: str, kind: str, texts: dict[str, str], runs: int, data: str,
                 has_ties: bool = False) -> Result:
    """Each file of this kind in the directory is a table. `data` describes them in the result."""
    wrong: list[str] = []
    races: dict[str, dict[str, list[float]]] = {}
    for name, text in texts.items():
        pairs = [(run_ours(place, directory, kind, text, [])[0], run_theirs(place, directory, kind, text)) for _ in range(runs)]
        if found := difference_beyond_ties(place, directory, kind, text) if has_ties else difference(place):
            wrong.append(f"{name}: {found}")
        races[name] = {"RainStorm": [pair[0] for pair in pairs], f"DuckDB {DUCKDB}": [pair[1] for pair in pairs]}
        say(f"  {name}: {' s against '.join(map(spread, races[name].values()))} s")
    check(not wrong, "\n".join(wrong))
    ratios = {name: median(ours) / median(theirs) for name, race in races.items() for ours, theirs in [race.values()]}
    worst = max(ratios, key=lambda name: ratios[name])
    rows = [[name, *map(spread, race.values()), number(ratios[name])] for name, race in races.items()]
    return Result(f"{data}, runs of each query: {runs}. In the geometric mean, RainStorm takes "
                  f"**{number(geometric_mean(ratios.values()))} times DuckDB's time**. The worst query is {worst}, with "
                  f"{number(ratios[worst])}.\n\n"
                  + table(["query", "RainStorm, s", f"DuckDB {DUCKDB}, s", "RainStorm ÷ DuckDB"], rows), flattened("s", races),
                  min_runs=1)


def contest(options: argparse.Namespace, kind: str) -> Result:
    with scratch(options) as place:
        install(place)
        chosen = {f"q{query}": text for query, text in queries(place).items() if query in options.queries}
        directory = generated(place, options.scale, kind)
        return race_queries(place, directory, kind, chosen, options.runs, f"Scale factor {options.scale:g}")


def csv(options: argparse.Namespace) -> Result:
    """The queries on CSV files"""
    return contest(options, "csv")


def parquet(options: argparse.Namespace) -> Result:
    """The queries on Parquet files"""
    return contest(options, "parquet")


def memory(options: argparse.Namespace) -> Result:
    """The queries on CSV files with little memory"""
    runs = {}
    with scratch(options) as place:
        install(place)
        directory = generated(place, options.scale, "csv")
        for query, text in queries(place).items():
            if query in options.queries:
                runs[f"q{query}"] = run_ours(place, directory, "csv", text, ["--memory", MEMORY])
                run_theirs(place, directory, "parquet", text)
                found = difference(place)
                check(not found, f"q{query}: {found}")
    slowest, largest = (max(runs, key=lambda name: runs[name][column]) for column in (0, 1))
    return Result(f"With `--memory {MEMORY}`, in one run each from CSV, all {len(runs)} queries give DuckDB's answer. "
                  f"The slowest is {slowest} with {number(runs[slowest][0])} s, and the largest {largest} with a peak of "
                  f"{number(runs[largest][1])} MB of resident memory.",
                  labeled("s", {name: [run[0]] for name, run in runs.items()})
                  | labeled("MB", {name: [run[1]] for name, run in runs.items()}), min_runs=1)


def main() -> int:
    parser = command_line("tpch", __doc__, [csv, parquet, memory])
    parser.add_argument("--scale", type=float, default=0, help="scale factor (1)")
    parser.add_argument("--runs", type=int, default=0, help="runs of each query in each engine (3)")
    parser.add_argument("--queries", type=lambda text: set(map(int, text.split(","))), default=set(PARAMETERS), metavar="1,2")
    options = parser.parse_args()
    options.scale = options.scale or (0.01 if options.short else 1)
    options.runs = options.runs or (1 if options.short else 3)
    return measure_parts("tpch", options, (options.scale, options.queries) == (1, set(PARAMETERS)))


if __name__ == "__main__":
    sys.exit(main())
