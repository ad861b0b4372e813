"""Seeded tables and queries whose answers SQL defines completely, so that two engines must agree on them."""
from __future__ import annotations

import random
from dataclasses import dataclass
from datetime import date, datetime, timedelta
from typing import Any

TYPES = {"id": "bigint", "k": "bigint", "n": "bigint", "price": "decimal(10,2)", "word": "varchar", "day": "date",
         "ts": "timestamp", "ok": "boolean"}
KINDS = {"id": "int", "k": "int", "n": "int", "price": "decimal", "word": "text", "day": "date", "ts": "time", "ok": "bool"}
# The verbs would compare several of these by what they spell.
WORDS = ["a", "b", "B", "ab", "9", "10", "10.0", "1s", "1000ms", "NA", "", "it's", "x|y", "2026-03-01"]
TABLES = ("a", "b", "c")


def random_table(rng: random.Random, size: int) -> list[dict[str, Any]]:
    """`id` is unique and never null, and so is `ts`, so that as-of joins have no ties."""
    seconds = rng.sample(range(3 * size + 10), size)
    rows = []
    for number in range(size):
        row = {"k": rng.randrange(max(5, size // 4)), "n": rng.randrange(-9, 10), "price": rng.randrange(-400, 400) / 4,
               "word": rng.choice(WORDS), "day": str(date(2026, 2, 25) + timedelta(rng.randrange(8))), "ok": rng.random() < 0.5}
        rows.append({"id": number, **{name: None if rng.random() < 0.12 else value for name, value in row.items()},
                     "ts": str(datetime(2026, 3, 1) + timedelta(seconds=seconds[number]))})
    return rows


@dataclass
class Column:
    text: str
    kind: str


class Generator:
    """With `is_large`, every join and subquery has an equality, so that the work stays linear."""

    def __init__(self, seed: int, is_large: bool = False) -> None:
        self.rng, self.is_large, self.aliases = random.Random(seed), is_large, 0

    def pick(self, *choices: Any) -> Any:
        return self.rng.choice(choices)

    def table(self) -> tuple[str, str, list[Column]]:
        self.aliases += 1
        alias = f"t{self.aliases}"
        name = self.pick(*TABLES)
        if self.rng.random() < 0.15:
            name = f"(SELECT * FROM {name} WHERE {self.test([Column(*each) for each in KINDS.items()])})"
        return f"{name} AS {alias}", alias, [Column(f"{alias}.{name}", kind) for name, kind in KINDS.items()]

    def column(self, columns: list[Column], kind: str) -> str:
        return str(self.pick(*(column.text for column in columns if column.kind == kind)))

    def literal(self, kind: str) -> str:
        return str({"int": self.rng.randrange(-2, 6), "decimal": f"{self.rng.randrange(-200, 200) / 4:.2f}",
                    "text": "'" + self.pick(*WORDS).replace("'", "''") + "'", "bool": self.pick("true", "false"),
                    "date": f"date '2026-03-0{self.rng.randrange(1, 4)}'",
                    "time": f"timestamp '2026-03-01 00:00:{self.rng.randrange(10, 60)}'"}[kind])

    def value(self, columns: list[Column], kind: str, depth: int = 2) -> str:
        if depth == 0 or self.rng.random() < 0.5:
            return self.column(columns, kind)

        def of(wanted: str = kind) -> str:
            return self.value(columns, wanted, depth - 1)
        forms = {"int": [lambda: f"({of()} {self.pick('+', '-', '*')} {of()})", lambda: f"length({of('text')})",
                         lambda: f"({of()} {self.pick('//', '%')} nullif({of()}, 0))",
                         lambda: f"({of('date')} - {of('date')})", lambda: f"extract(day FROM {of('date')})"],
                 "decimal": [lambda: f"({of()} {self.pick('+', '-')} {of()})", lambda: f"({of()} * {of('int')})",
                             lambda: f"abs({of()})"],
                 "text": [lambda: f"upper({of()})", lambda: f"({of()} || {of()})", lambda: f"substring({of()} FROM 2)",
                          lambda: f"CAST({of('int')} AS varchar)"],
                 "date": [lambda: f"({of()} + {self.rng.randrange(40)})", lambda: f"CAST({of('time')} AS date)"],
                 "time": [lambda: f"({of()} + INTERVAL {self.rng.randrange(9)} SECOND)", lambda: f"date_trunc('minute', {of()})"],
                 "bool": [lambda: f"({self.test(columns, depth - 1)})"]}[kind]
        forms += [lambda: f"coalesce({of()}, {self.literal(kind)})", lambda: f"nullif({of()}, {of()})",
                  lambda: f"CASE WHEN {self.test(columns, depth - 1)} THEN {of()} ELSE {of()} END",
                  lambda: f"greatest({of()}, {of()})"]
        return str(self.pick(*forms)())

    def kind(self) -> str:
        return str(self.pick("int", "int", "decimal", "text", "text", "date", "time", "bool"))

    def test(self, columns: list[Column], depth: int = 1) -> str:
        kind = self.kind()
        left = self.value(columns, kind, depth)
        right = self.pick(self.literal(kind), self.value(columns, kind, depth))
        if depth > 0 and self.rng.random() < 0.25:
            return f"({self.test(columns, depth - 1)} {self.pick('AND', 'OR', 'OR NOT')} {self.test(columns, depth - 1)})"
        return str(self.pick(f"{left} {self.pick('=', '<>', '<', '<=', '>', '>=')} {right}", f"{left} <> {right}",
                             f"{left} IS {self.pick('', 'NOT ', 'NOT ')}NULL", f"{left} IS DISTINCT FROM {right}",
                             f"{left} {self.pick('', 'NOT ')}IN ({right}, {self.literal(kind)})"))

    def link(self, left: list[Column], right: list[Column]) -> str:
        """A condition between two tables."""
        def compare(kind: str, sign: str) -> str:
            return f"{self.column(left, kind)} {sign} {self.column(right, kind)}"
        keyed = f"{left[1].text} = {right[1].text}" if self.is_large else compare(self.pick("int", "int", "text", "date"), "=")
        unequal = compare(self.kind(), self.pick("<", ">=", "<>"))
        return str(self.pick(keyed, keyed, f"{keyed} AND {unequal}", f"{keyed} AND {self.test(left)}",
                             f"{keyed} AND {self.test(right)}", *([] if self.is_large else [unequal, f"({keyed} OR {unequal})"])))

    def joined(self) -> tuple[str, list[Column]]:
        text, first, columns = self.table()
        for _ in range(self.pick(0, 0, 1, 1, 2)):
            table, alias, own = self.table()
            kind = self.pick("INNER", "LEFT", "LEFT", "RIGHT", "FULL", "SEMI", "ANTI", "ASOF", "ASOF LEFT")
            if kind.startswith("ASOF"):
                condition = f"{first}.k = {alias}.k AND {first}.ts {self.pick('>=', '>', '<=', '<')} {alias}.ts"
            else:
                condition = self.link(columns, own)
            text += f" {kind} JOIN {table} ON {condition}"
            columns = columns if kind in ("SEMI", "ANTI") else columns + own
        return text, columns

    def aggregate(self, columns: list[Column]) -> str:
        number, anything = self.value(columns, self.pick("int", "decimal"), 1), self.value(columns, self.kind(), 1)
        call = self.pick("count(*)", f"count({anything})", f"sum({number})", f"avg({number})", f"min({anything})",
                         f"max({anything})", f"count(DISTINCT {anything})", f"sum(DISTINCT {number})",
                         f"median({self.value(columns, 'int', 1)})", f"quantile_disc({number}, 0.25)",
                         f"bool_or({self.test(columns, 0)})")
        return call + (f" FILTER (WHERE {self.test(columns, 0)})" if self.rng.random() < 0.2 else "")

    def subquery_body(self, outer: list[Column], depth: int) -> tuple[str, list[Column]]:
        table, _, own = self.table()
        is_linked = self.rng.random() < 0.8
        conditions = [self.link(outer, own) if is_linked else self.test(own)]
        if depth > 0 and self.rng.random() < 0.3:
            lacks_equality = self.is_large and not is_linked  # Then it must not depend on the enclosing query at all.
            conditions.append(self.subquery_test(own if lacks_equality else own + outer, depth - 1))
        return f"FROM {table} WHERE {' AND '.join(conditions)}", own

    def subquery_test(self, outer: list[Column], depth: int = 1) -> str:
        body, own = self.subquery_body(outer, depth)
        kind, negation = self.kind(), self.pick("", "NOT ")
        left, listed = self.value(outer, kind, 1), self.value(own, kind, 1)
        forms = [f"{negation}EXISTS (SELECT 1 {body})", f"{left} {negation}IN (SELECT {listed} {body})",
                 f"{left} {self.pick('<', '=', '>=')} (SELECT {self.pick('min', 'max')}({listed}) {body})"]
        if not self.is_large:
            forms.append(f"{left} {self.pick('<', '>=', '<>', '=')} {self.pick('ANY', 'ALL')} (SELECT {listed} {body})")
        return str(self.pick(*forms))

    def scalar_subquery(self, outer: list[Column]) -> str:
        body, own = self.subquery_body(outer, 1)
        return str(self.pick(f"(SELECT {self.aggregate(own)} {body})", f"(SELECT count(*) + 1 {body})",
                             f"(SELECT {self.value(own, self.kind(), 1)} {body} ORDER BY {own[6].text} DESC LIMIT 1)",
                             f"({self.subquery_test(outer)})"))

    def window_function(self, columns: list[Column]) -> str:
        """Where the order of peers matters, the keys of all tables break the ties."""
        partition = self.pick("", f"PARTITION BY {self.value(columns, self.kind(), 1)} ")
        order = f"ORDER BY {self.value(columns, self.kind(), 1)} {self.pick('', 'DESC', 'NULLS FIRST', 'DESC NULLS FIRST')}"
        total = order + "".join(f", {column.text}" for column in columns if column.text.endswith(".id"))
        number, anything = self.value(columns, self.pick("int", "decimal"), 1), self.value(columns, self.kind(), 1)
        summary = self.pick(f"sum({number})", f"avg({number})", f"min({anything})", f"max({anything})", "count(*)")
        frame = self.pick("2 PRECEDING AND CURRENT ROW", "1 PRECEDING AND 3 FOLLOWING", "UNBOUNDED PRECEDING AND 1 PRECEDING")
        return str(self.pick(
            f"{self.pick('rank', 'dense_rank', 'percent_rank', 'cume_dist')}() OVER ({partition}{order})",
            f"{self.pick('row_number()', 'ntile(3)', f'lag({anything})', f'lead({number}, 2, 0)')} OVER ({partition}{total})",
            f"{summary} OVER ({partition}{self.pick('', order)})", f"{summary} OVER ({partition}{total} ROWS BETWEEN {frame})",
            f"{summary} OVER ({partition}ORDER BY {self.column(columns, 'int')} RANGE BETWEEN 2 PRECEDING AND 1 FOLLOWING)",
            f"{summary} OVER ({partition}ORDER BY {self.column(columns, 'time')} RANGE INTERVAL 9 SECOND PRECEDING)",
            f"last_value({anything} IGNORE NULLS) OVER ({partition}{total})"))

    def rows(self) -> tuple[str, list[Column]]:
        text, columns = self.joined()
        tests = [self.test(columns) for _ in range(self.pick(0, 1, 1))]
        tests += [self.subquery_test(columns) for _ in range(self.pick(0, 0, 1))]
        return f"FROM {text}" + (f" WHERE {' AND '.join(tests)}" if tests else ""), columns

    def grouped(self) -> tuple[list[str], str]:
        body, columns = self.rows()
        keys = list(dict.fromkeys(self.value(columns, self.kind(), self.pick(0, 0, 1)) for _ in range(self.pick(0, 1, 1, 2))))
        listed = ", ".join(keys)
        items = keys + [self.aggregate(columns) for _ in range(self.pick(1, 2, 3))]
        if keys:
            form = self.pick(listed, listed, "ALL", f"ROLLUP ({listed})", f"CUBE ({listed})", f"GROUPING SETS (({listed}), ())")
            items += [f"grouping({listed})"] if form[:4] in ("ROLL", "CUBE") else []
            body += f" GROUP BY {form}"
        return items, body + self.pick("", "", " HAVING count(*) > 1")

    def combined(self) -> tuple[int, str]:
        kinds, parts = [self.kind() for _ in range(self.pick(1, 2))], []
        for _ in range(self.pick(2, 2, 3)):
            body, columns = self.rows()
            parts.append(f"SELECT {', '.join(self.value(columns, kind, 1) for kind in kinds)} {body}")
            parts.append(self.pick("UNION", "INTERSECT", "EXCEPT") + self.pick("", " ALL"))
        return len(kinds), " ".join(parts[:-1])

    def select(self) -> tuple[int, str]:
        """Returns the number of columns, and the query."""
        shape = self.pick("plain", "plain", "subquery", "group", "group", "window", "window", "set", "qualify", "lateral")
        if shape == "set":
            return self.combined()
        if shape == "group":
            items, body = self.grouped()
        elif shape == "lateral":
            table, _, columns = self.table()
            inner, own = self.subquery_body(columns, 0)
            items = [columns[0].text, "best.n"]
            body = (f"FROM {table} {self.pick('', 'LEFT')} JOIN LATERAL (SELECT {own[2].text} {inner} "
                    f"ORDER BY {own[0].text} LIMIT 2) AS best ON true")
        else:
            body, columns = self.rows()
            items = [self.value(columns, self.kind()) for _ in range(self.pick(1, 2, 3))]
            items += [self.scalar_subquery(columns)] if shape == "subquery" else []
            items += [self.window_function(columns) for _ in range(self.pick(1, 2) if shape == "window" else 0)]
            if shape == "qualify":
                body += (f" QUALIFY rank() OVER (PARTITION BY {self.column(columns, 'int')} "
                         f"ORDER BY {self.column(columns, self.kind())} DESC) {self.pick('= 1', '<= 2', '> 1')}")
        distinct = "DISTINCT " if shape == "plain" and self.rng.random() < 0.3 else ""
        return len(items), f"SELECT {distinct}{', '.join(f'{item} AS c{i}' for i, item in enumerate(items))} {body}"

    def query(self) -> tuple[str, bool]:
        """Returns a query, and whether it fixes the order of its rows."""
        width, text = self.select()
        if self.rng.random() < 0.7 or "avg(" in text:
            return text, False
        keys = ", ".join(f"{i + 1} {self.pick('', 'DESC', 'NULLS FIRST')}" for i in range(width))
        return f"{text} ORDER BY {keys}{self.pick('', ' LIMIT 5', ' LIMIT 4 OFFSET 2', ' OFFSET 3')}", True


class DerivedKeyGenerator(Generator):
    """Its joins and subqueries have conditions that are no plain equalities, but for which SQL derives keys or ranges."""

    def link(self, left: list[Column], right: list[Column]) -> str:
        kind = self.kind()
        first, second = self.rng.sample([left, right], 2)
        a, b, c = self.column(first, kind), self.column(second, self.alike(kind)), self.value(second, kind, 1)
        exact = self.pick("int", "int", "decimal", "date")
        difference = f"{self.column(first, exact)} - {self.column(second, exact)}"
        bound = f"{a} {self.pick('<', '<=', '>', '>=')} {b}"
        condition = self.pick(
            f"{a} IS NOT DISTINCT FROM {self.pick(b, c)}", f"({a} = {b} OR ({b} IS NULL AND {a} IS NULL))",
            f"{a} IN ({b}, {c}{self.pick('', ', NULL', ', ' + self.literal(kind))})",
            f"{a} = ANY ([{self.column(second, kind)}, {c}, {c}])", f"{difference} = {self.literal('int')}",
            f"{self.column(left, 'int')} = {difference} + 1", bound, bound, bound)
        key = self.pick("int", "text", "bool")
        keyed = f"{self.column(left, key)} = {self.column(right, key)}"
        return str(self.pick(condition, condition, f"{keyed} AND {condition}", f"{condition} AND {self.test(left + right)}"))

    def alike(self, kind: str) -> str:
        """Returns a kind that can be compared with this one."""
        return str(self.pick(kind, kind, {"int": "decimal", "decimal": "int", "date": "time", "time": "date"}.get(kind, kind)))

    def subquery_test(self, outer: list[Column], depth: int = 1) -> str:
        body, own = self.subquery_body(outer, depth)
        kind = self.kind()
        left, listed = self.value(outer, kind, 1), self.value(own, self.alike(kind), 1)
        sign = self.pick("<", "<=", ">", ">=", "<>", "=")
        return str(self.pick(f"{left} {sign} {self.pick('ANY', 'ALL')} (SELECT {listed} {body})",
                             f"{left} {sign} (SELECT {self.pick('min', 'max')}({listed}) {body})",
                             f"{self.pick('', 'NOT ')}EXISTS (SELECT 1 {body})"))

    def select(self) -> tuple[int, str]:
        if self.rng.random() < 0.4:
            body, columns = self.rows()
            return 2, f"SELECT {columns[0].text} AS c0, {columns[-8].text} AS c1 {body}"
        table, _, columns = self.table()
        return 2, f"SELECT {columns[0].text} AS c0, {self.scalar_subquery(columns)} AS c1 FROM {table}"
