"""Seeded random tables, and jobs on them with the SQL that must give the same rows.

An expression has one text for both engines.
The generator avoids the differences that docs/reference/details/expressions.md lists.
"""
from __future__ import annotations

import csv
import json
import random
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from pathlib import Path
from typing import Any

Row = dict[str, Any]
SQL_TYPES = {"id": "BIGINT", "k": "VARCHAR", "g": "BIGINT", "i": "BIGINT", "d": "DECIMAL(12,2)", "f": "DOUBLE", "s": "VARCHAR",
             "t": "TIMESTAMP", "b": "BOOLEAN", "tags": "VARCHAR[]"}
KEYS = ["oslo", "Köln", "São Paulo", "a,b", 'say "hi"', "two\nlines", "tab\there", "back\\slash", "東京"]
WORDS = ["get", "POST", "/cart", "/search?q=é", "x_y", "it's", "a b", "naïve", "😀", "ab-12", "Zed"]
RATES = {"oslo": (Decimal("1.5"), "north"), "Köln": (Decimal("0.25"), "west"), "a,b": (Decimal(3), None)}


def random_table(seed: int, count: int) -> list[Row]:
    pick = random.Random(seed)
    makers: dict[str, Callable[[], Any]] = {
        "k": lambda: pick.choice(KEYS),
        "g": lambda: pick.randrange(-2, 6),
        "i": lambda: pick.randrange(-50, 10 ** pick.randrange(1, 5)),
        "d": lambda: Decimal(pick.randrange(-9999, 99_999)).scaleb(-2),
        "f": lambda: pick.uniform(-1, 9) * 10.0 ** -pick.randrange(45, 48),  # No decimal holds these.
        "s": lambda: " ".join(pick.choices(WORDS, k=pick.randrange(1, 4))),
        "t": lambda: datetime(2026, 2, 27) + timedelta(seconds=pick.randrange(400_000), milliseconds=pick.choice([0, 0, 250])),
        "b": lambda: pick.random() < 0.4,
        "tags": lambda: pick.choices(WORDS, k=pick.randrange(4))}
    ids = pick.sample(range(count), count)
    return [{"id": each} | {name: None if pick.random() < 0.08 else make() for name, make in makers.items()} for each in ids]


def spelled_time(time: datetime, pick: random.Random) -> str:
    ahead = time.replace(tzinfo=timezone.utc).astimezone(timezone(timedelta(hours=5, minutes=30)))
    return pick.choice([time.isoformat() + "Z", time.isoformat(" "), ahead.isoformat()])


def write_json(table: list[Row], path: Path, seed: int) -> None:
    """Varies the order of keys, the spacing, the escapes, the spelling of times, and whether a null is left out."""
    pick = random.Random(seed)
    with path.open("w", encoding="utf-8") as file:
        for number, row in enumerate(table):
            members = [(name, value) for name, value in row.items() if value is not None or number == 0 or pick.random() < 0.5]
            if pick.random() < 0.1:
                pick.shuffle(members)
            record = {name: float(value) if isinstance(value, Decimal) else
                      spelled_time(value, pick) if isinstance(value, datetime) else value for name, value in members}
            print(json.dumps(record, ensure_ascii=seed % 2 == 0, separators=(",", ":") if seed % 3 else None), file=file)


def write_csv(table: list[Row], path: Path, seed: int) -> None:
    pick = random.Random(seed)
    names = [name for name in SQL_TYPES if name != "tags"]
    with path.open("w", encoding="utf-8", newline="") as file:
        writer = csv.writer(file, delimiter=pick.choice(",\t"), lineterminator=pick.choice(["\n", "\r\n"]))
        writer.writerow(names)
        for row in table:
            writer.writerow(spelled_time(value, pick) if isinstance(value, datetime) else
                            str(value).lower() if isinstance(value, bool) else value for value in map(row.get, names))


def write_rates(path: Path) -> None:
    with path.open("w", encoding="utf-8", newline="") as file:
        csv.writer(file).writerows([("k", "rate", "zone"), *((key, *values) for key, values in RATES.items())])


# By type. A name in braces stands for a random expression of that type.
FORMS = {
    "int": ["({int} + {int})", "({int} - {int})", "({int} * g)", "({int} // nullif(g, 0))", "({int} % 7)", "(- {int})",
            "abs({int})", "length({text})", "strpos({text}, 'a')", "hour({time})", "day({time})", "dayofweek({time})",
            "date_part('minute', {time})", "date_diff('hour', {time}, {time})", "epoch_ms({time}) % 100000",
            "greatest({int}, {int})", "least({int}, {int})", "cast({exact} as bigint)", "try_cast({text} as bigint)"],
    "exact": ["({exact} + {exact})", "({exact} - {int})", "({exact} * g)", "abs({exact})", "round({exact}, 1)", "floor({exact})",
              "ceil({exact})"],
    "real": ["({exact} / 8)", "({int} / nullif(g, 0))", "(f * 1e46)", "sqrt(abs({int}))", "ln(abs({int}) + 1)", "({real} * 3)",
             "cast({int} as double)", "pow(g, 2)"],
    "text": ["lower({text})", "upper(s)", "({text} || '-' || {text})", "concat({text}, ':', {int})", "substring({text}, 2, 4)",
             "left({text}, 3)", "right({text}, 2)", "replace({text}, 'a', 'AA')", "split_part({text}, ' ', 2)",
             "trim({text}, '/g')", "lpad({text}, 6, '.')", "regexp_extract({text}, '([a-z]+)-(\\d+)', 1)",
             "regexp_replace({text}, '[aeiou]', '<\\0>', 'g')", "strftime({time}, '%Y/%m/%d at %H:%M')",
             "('#' || cast({int} as varchar))"],
    "time": ["date_trunc('hour', {time})", "date_trunc('day', {time})", "({time} + interval 90 minute)",
             "({time} - interval '2 days')", "time_bucket(interval '15 minutes', {time})"],
    "bool": ["({int} > {int})", "({int} = g)", "({exact} <= {int})", "({exact} != d)", "(f < 2e-46)", "({text} = {text})",
             "(lower(k) < lower(s))", "({time} >= '2026-03-01 10:30:00')", "({time} < {time})", "({bool} and {bool})",
             "({bool} or {bool})", "(not {bool})", "({int} is null)", "({text} is not null)", "({int} in (1, 2, 3))",
             "({int} not in (0, 5, null))", "(k in ('oslo', 'a,b'))", "({exact} between 0 and 300)", "({text} like '%a_%')",
             "({text} ilike 'p%')", "contains({text}, 'art')", "starts_with({text}, '/')", "regexp_matches({text}, '^[a-z]+$')",
             "({int} is distinct from g)"]}
# A bare number or text is refused where it could mean a column, so the constants are computed.
LEAVES = {"int": ["i", "g", "id", "i", "(1 + 2)", "(1 - 1)"], "exact": ["d", "d", "(1.25 * 2)"], "real": ["(i / 3)"],
          "text": ["s", "k", "s", "lower('AB')"], "time": ["t", "t", "timestamp '2026-03-02 00:00:00'"], "bool": ["b", "(g > 1)"]}
GENERIC = ["coalesce({same}, {same})", "if({bool}, {same}, {same})", "case when {bool} then {same} when {bool} then {same} end"]


class Expressions:
    def __init__(self, pick: random.Random) -> None:
        self.pick = pick

    def of(self, kind: str, depth: int = 3) -> str:
        if depth == 0 or self.pick.random() < 0.15:
            return self.pick.choice(LEAVES[kind])
        first, *rest = self.pick.choice(GENERIC if self.pick.random() < 0.15 else FORMS[kind]).split("{")
        holes = [part.split("}") for part in rest]
        return first + "".join(self.of(kind if hole == "same" else hole, depth - 1) + after for hole, after in holes)

    def aggregate(self) -> tuple[str, str, str]:
        """Returns the aggregate, its SQL, and the kind of comparison."""
        number, kind = self.of(self.pick.choice(["int", "exact", "real"]), 2), self.pick.choice(["int", "exact", "text", "time"])
        value, countable = self.of(kind, 2), self.of(self.pick.choice(["int", "text"]), 2)
        ordered = "lower(s)" if kind == "text" else value
        share, condition = self.pick.choice([0, 0.5, 0.95, 1]), self.of("bool", 2)
        ours, *theirs, comparison = self.pick.choice([
            ("count()", "int"), (f"count({value})", "int"), (f"sum({number})", "real"), (f"avg({number})", "mean"),
            (f"count_if({condition})", f"coalesce(count_if({condition}), 0)", "int"), (f"stddev({number})", "mean"),
            (f"min({ordered})", kind), (f"max({ordered})", kind), ("sum(f)", "tiny"),
            (f"count_distinct({countable})", f"count(distinct {countable})", "int"),
            (f"approx_distinct({countable})", f"count(distinct {countable})", "estimate"),
            (f"quantile({number}, {share})", f"quantile_disc({number}, {share})", "quantile"),
            (f"arg_min({value}, id)", kind), (f"arg_max({value}, id)", kind), ("sum(d) / count()", "mean")])
        return ours, theirs[0] if theirs else ours, comparison


@dataclass
class Case:
    stages: list[str] = field(default_factory=list)
    sql: str = "SELECT * FROM t"  # The table t also has the column `position`, the order of the input.
    kinds: dict[str, str] = field(default_factory=dict)  # How each column of the result is compared.
    keys: list[str] = field(default_factory=list)        # The columns that identify a row; none if the order counts.

    def add(self, stage: str, sql: str) -> None:
        self.stages.append(stage)
        self.sql = sql.replace("FROM <", f"FROM ({self.sql})")

    def select(self, kinds: dict[str, str]) -> None:
        self.kinds = kinds
        self.stages.append("select " + ", ".join(kinds))


def add_stats(case: Case, pick: random.Random, columns: dict[str, str]) -> None:
    case.keys = pick.sample([name for name in columns if name in ("k", "g", "tags", "zone")], pick.randrange(3))
    aggregates = {f"a{number}": Expressions(pick).aggregate() for number in range(pick.randrange(1, 5))}
    aggregates["n"] = ("count()", "count(*)", "int")
    if case.keys:
        case.stages.append("by " + ", ".join(case.keys))
    case.add("stats " + ", ".join(f"{name} = {ours}" for name, (ours, _, _) in aggregates.items()),
             "SELECT " + ", ".join([*case.keys, *(f"{theirs} AS {name}" for name, (_, theirs, _) in aggregates.items())])
             + " FROM < GROUP BY ALL")
    case.kinds = {key: columns[key] for key in case.keys} | {name: kind for name, (_, _, kind) in aggregates.items()}
    if pick.random() < 0.3:
        case.add("where n * 2 > 5", "SELECT * FROM < WHERE n * 2 > 5")


def add_choice(case: Case, pick: random.Random, verb: str) -> None:
    """Adds a stage that keeps or orders whole rows. The column id breaks every tie."""
    keys, order = ", ".join(pick.sample(["k", "g"], pick.randrange(1, 3))), pick.choice(["i", "d", "f", "t"])
    direction, limit = pick.choice(["asc", "desc"]), pick.randrange(1, 9)
    ranked = f"ORDER BY {order} {direction} NULLS LAST, id"
    if verb == "dedup":
        keep = pick.choice(["", " keep=last"])
        case.add(f"dedup {keys}{keep}",
                 f"SELECT * FROM < QUALIFY row_number() OVER (PARTITION BY {keys} ORDER BY position {'DESC' * bool(keep)}) = 1")
    elif verb == "top by":
        case.add(f"by {keys} | top {limit} {order} {direction}, id asc",
                 f"SELECT * FROM < QUALIFY row_number() OVER (PARTITION BY {keys} {ranked}) <= {limit}")
    elif verb == "top":
        case.add(f"top {limit} {order} {direction}, id asc", f"SELECT * FROM < {ranked} LIMIT {limit}")
    else:
        case.add(f"sort {order} {direction}, id asc", f"SELECT * FROM < {ranked}")
    case.keys = ["id"] if verb in ("dedup", "top by") else []


def random_case(seed: int, is_json: bool, rates: Path) -> Case:
    pick, case = random.Random(seed), Case()
    expressions, columns = Expressions(pick), {"id": "int", "k": "text", "g": "int"}
    verb = pick.choice(["stats"] * 4 + ["rows"] * 3 + ["dedup", "top", "top by", "sort"])
    if pick.random() < 0.6:
        condition = expressions.of("bool")
        case.add(f"where ({condition})", f"SELECT * FROM < WHERE {condition}")
    for number in range(pick.randrange(1, 5) if verb != "stats" else 0):
        name, kind = f"x{number}", pick.choice(list(FORMS))
        value, columns[name] = expressions.of(kind), kind
        case.add(f"{pick.choice(['', '', '', '3x '])}set {name} = {value}", f"SELECT *, {value} AS {name} FROM <")
    if pick.random() < 0.2:
        case.add(f"lookup csv:{rates} on k", "SELECT * FROM < LEFT JOIN rates USING (k)")
        columns |= {"rate": "exact", "zone": "text"}
    if is_json and verb == "stats" and pick.random() < 0.25:
        case.add("unnest tags", "SELECT * REPLACE (unnest(tags) AS tags) FROM <")
        columns["tags"] = "text"
    if verb == "stats":
        add_stats(case, pick, columns)
        return case
    case.keys = ["id"]
    if verb != "rows":
        add_choice(case, pick, verb)
    case.select(columns)
    return case
