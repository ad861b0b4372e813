#!/usr/bin/env tools/python
"""Measures jobs whose rows change. The contest with Flink needs Maven and Java 25."""
from __future__ import annotations

import argparse
import collections
import contextlib
import json
import os
import random
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from statistics import median

from bench.method.parts import Result, command_line, measure_parts
from bench.method.place import Place, say
from bench.method.report import flattened, labeled, number, spread, table
from bench.nexmark import nexmark_flink
from bench.nexmark.nexmark_answers import output_files
from bench.nexmark.nexmark_inputs import PARTITIONS
from bench.nexmark.nexmark_runs import TIMEOUT, Run
from bench.views.postgres_latency import latency
from harness.checks import check

MESSAGES, WARM_UP_MESSAGES, LIMIT_S = 2_000_000, 200_000, 300
TABLES = {"customers": "id BIGINT, name STRING, country STRING",
          "orders": "id BIGINT, customer BIGINT, total BIGINT, status STRING"}
REVENUE = ("SELECT country, count(*) AS sales, sum(total) AS revenue FROM orders JOIN customers ON customer = customers.id "
           "WHERE status <> 'cancelled' GROUP BY country")
GROUP_STAGES = {"min, max, sum and count_distinct": "stats min(v), max(v), sum(v), count_distinct(v)",
                "median": "stats median(v), max(v)", "top 10": "top 10 v",
                "a moving sum of 10 rows": "set s = sum(v) over (order by v rows 9 preceding)"}
Row = dict[str, int | str]


def write_change_log(directory: Path, messages: int) -> None:
    """Writes Debezium's messages with their old rows, which Flink needs, and the final result as answer.json.

    The first twentieth creates the customers. Of the rest, 60 % create an order, 28 % update one, 10 % delete one, and 2 % move
    a customer to another country."""
    pick = random.Random(1)
    rows: dict[str, dict[int, Row]] = {name: {} for name in TABLES}
    lines: dict[tuple[str, int], list[str]] = collections.defaultdict(list)

    def change(name: str, key: int, after: Row | None) -> None:
        before = rows[name].pop(key, None)
        if after:
            rows[name][key] = after
        message = {"before": before, "after": after, "source": {"connector": "postgresql", "db": "shop", "table": name},
                   "op": "d" if not after else "u" if before else "c", "ts_ms": 1_772_409_500_000}
        lines[name, key % PARTITIONS].append(json.dumps(message, separators=(",", ":")) + "\n")

    customers, orders = messages // 20, 0
    for place in range(messages):
        kind, old = pick.random(), rows["orders"].get(pick.randrange(orders + 1))
        if place < customers or kind < 0.02:
            key = place if place < customers else pick.randrange(customers)
            change("customers", key, {"id": key, "name": f"customer {key}", "country": f"country {pick.randrange(200)}"})
        elif old and kind < 0.4:
            new: Row = {**old, "total": pick.randrange(100_000), "status": pick.choice(["paid", "sent", "sent", "cancelled"])}
            change("orders", int(old["id"]), new if kind < 0.3 else None)
        else:
            change("orders", orders, {"id": orders, "customer": pick.randrange(customers), "total": pick.randrange(100_000),
                                      "status": "new"})
            orders += 1
    for (name, partition), texts in lines.items():
        (directory / name).mkdir(parents=True, exist_ok=True)
        (directory / name / f"part-{partition}.jsonl").write_text("".join(texts))
    totals = collections.defaultdict(list)
    for order in rows["orders"].values():
        if order["status"] != "cancelled":
            totals[rows["customers"][int(order["customer"])]["country"]].append(int(order["total"]))
    (directory / "answer.json").write_text(json.dumps([[country, len(each), sum(each)] for country, each in totals.items()]))


def change_log(place: Place, messages: int) -> Path:
    directory = Path(place.path("data", f"changes-{messages}"))
    if not (directory / "answer.json").exists():
        shutil.rmtree(directory, ignore_errors=True)
        write_change_log(directory, messages)
    return directory


def check_revenue(log: Path, output: Path, engine: str) -> None:
    weights: collections.Counter[tuple[object, ...]] = collections.Counter()
    for path in output_files(output):
        for row in map(json.loads, path.read_text().splitlines()):
            weights[row["country"], row["sales"], row["revenue"]] += row["weight"]
    wanted = {tuple(row): 1 for row in json.loads((log / "answer.json").read_text())}
    check({row: count for row, count in weights.items() if count} == wanted, f"the result of {engine} is wrong")


def our_seconds(binary: str, log: Path, scratch: str) -> float:
    with tempfile.TemporaryDirectory(dir=scratch) as directory:
        script = "".join(f"CREATE TABLE {name} ({columns.replace('STRING', 'text')}, PRIMARY KEY (id)) "
                         f"FROM 'json:tail:{log / name}/*.jsonl changes=debezium until=idle';"
                         for name, columns in TABLES.items())
        start = time.monotonic()
        subprocess.run([*TIMEOUT, binary, "sql", "-q", "--state", "./state", "--memory", "3GiB",
                        f"{script} COPY ({REVENUE}) TO 'out.jsonl changes=weights'"], cwd=directory, check=True)
        seconds = time.monotonic() - start
        check_revenue(log, Path(directory, "out.jsonl"), "RainStorm")
    return seconds


def flink_run(flink: nexmark_flink.Flink, log: Path, backend: str, limit_s: int) -> Run:
    statements = [f"CREATE TABLE {name} ({columns}, PRIMARY KEY (id) NOT ENFORCED) WITH ('connector' = 'filesystem', "
                  f"'path' = '{log / name}', 'format' = 'debezium-json')" for name, columns in TABLES.items()]
    statements.append(f"CREATE TABLE results WITH ({nexmark_flink.file_sink(flink.output, True)}) AS {REVENUE}")
    run = flink.execute(";\n".join(statements), backend, limit_s)
    if run.finished:
        check_revenue(log, flink.output, "Flink")
    return run


def debezium(options: argparse.Namespace) -> Result:
    """A join and an aggregate over a change log, against Flink"""
    place, messages = Place(options.binary, options.folder, options.short), WARM_UP_MESSAGES if options.short else MESSAGES
    log, small, version = change_log(place, messages), change_log(place, WARM_UP_MESSAGES), nexmark_flink.install(place)
    samples = {"RainStorm": [our_seconds(options.binary, log, place.path("scratch")) for _ in range(options.runs)]}
    say(f"  RainStorm {spread(samples['RainStorm'])} s")
    with contextlib.closing(nexmark_flink.Flink(place)) as flink:
        series = nexmark_flink.runs_with_better_backend(
            lambda backend, limit: flink_run(flink, log, backend, limit),
            lambda backend: flink_run(flink, small, backend, nexmark_flink.WARM_UP_LIMIT_S),
            list(nexmark_flink.BACKENDS), options.runs, LIMIT_S)
    check(all(run.finished for run in series.runs), "Flink did not finish")
    samples["Flink"] = [run.seconds for run in series.runs]
    ratio = median(samples["Flink"]) / median(samples["RainStorm"])
    return Result(f"{messages:,} messages. RainStorm is {number(ratio)} times as fast as Flink {version}, whose better state "
                  f"backend was {series.backend}. Flink's times {'settled' if series.has_settled else 'had not settled'} after "
                  f"{series.warm_ups} warm-ups on {WARM_UP_MESSAGES:,} messages and {series.discarded} on all.\n\n"
                  + table(["engine", "runs", "s"], [[name, str(options.runs), spread(each)] for name, each in samples.items()]),
                  labeled("s", samples))


def change_milliseconds(binary: str, stage: str, rows: int, changes: int, scratch: str) -> float:
    """Loads one group, and returns the median time from appending a change until its result has been printed."""
    with tempfile.TemporaryDirectory(dir=scratch) as directory, open(Path(directory, "in.csv"), "ab", buffering=0) as log:
        log.write(b"g,v,weight\n" + b"".join(b"a,%d,1\n" % value for value in range(rows)))
        job = f"csv:tail:in.csv changes=weights | by g | {stage} > csv:- changes=weights"
        with subprocess.Popen([*TIMEOUT, binary, "run", "-q", job], cwd=directory, stdout=subprocess.PIPE) as process:
            assert process.stdout
            times = []
            for greatest in range(rows, rows + changes + 1):
                start, text = time.monotonic(), b""
                log.write(b"a,%d,1\na,%d,-1\n" % (greatest, greatest - rows))
                while b",%d," % greatest not in text:
                    more = os.read(process.stdout.fileno(), 1 << 20)
                    check(more != b"", "the job has ended")
                    text = text[-20:] + more
                times.append(time.monotonic() - start)
            process.terminate()
    return median(times[1:]) * 1000


def group(options: argparse.Namespace) -> Result:
    """One change in a large group against one in a small group"""
    scratch = Place(options.binary, options.folder, options.short).path("scratch")
    sizes, changes = (1000, 10_000 if options.short else 1_000_000), 40
    found = {name: {f"{size:,} rows": [change_milliseconds(options.binary, stage, size, changes, scratch)
                                       for _ in range(options.runs)]
                    for size in sizes} for name, stage in GROUP_STAGES.items()}
    rows = [[name, spread(small), spread(large), number(median(large) / median(small))]
            for name, runs in found.items() for small, large in [runs.values()]]
    return Result("One update is appended to a followed file, and the time runs until the new result is on standard output. "
                  f"It includes the polling of the file and a whole epoch. Each of {options.runs} runs gives the median of "
                  f"{changes} updates.\n\n"
                  + table(["stage", *(f"{size:,} rows, ms" for size in sizes), "ratio"], rows), flattened("ms", found))


def main() -> int:
    options = command_line("changes", __doc__, [debezium, group, latency]).parse_args()
    options.runs = 1 if options.short else 3
    return measure_parts("changes", options)


if __name__ == "__main__":
    sys.exit(main())
