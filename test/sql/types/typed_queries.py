"""Seeded queries on the typed tables, whose answers SQL defines completely.

Each query lists its features. A feature `USE <- PART` says that a form or a clause applies to a value that is computed with PART,
which is a column such as `csv.day`, a form, or a clause of a subquery. The known differences are patterns of features.
"""
from __future__ import annotations

import random
import re
from dataclasses import dataclass

from sql.types.function_table import Entry
from sql.types.typed_tables import SOURCES, TABLES, kinds_of

KINDS = ("bool", "int", "big", "decimal", "double", "text", "date", "time", "list")
LITERALS = {"bool": ["true", "false"], "int": ["0", "1", "2", "7", "(-3)"], "big": ["3000000000", "7::bigint"],
            "decimal": ["1.10", "2.5", "0.00", "7.000"], "double": ["0.5::double", "1::double", "2.5::double"],
            "text": ["'apple'", "'Pear'", "'b'", "'p'"], "date": ["DATE '2024-03-01'", "DATE '2000-01-01'"],
            "time": ["TIMESTAMP '2024-03-01 10:30:00'", "TIMESTAMP '2024-03-01 00:00:00'"], "list": ["[1]", "[2, 1]", "[3]"],
            "blob": ["'a'::blob", r"'\xF8'::blob", "unhex('00ff')::blob"], "single": ["0.1::real", "2.5::real"],
            "endless_date": ["DATE 'infinity'", "DATE '-infinity'", "DATE '2024-03-01'"],
            "endless_time": ["TIMESTAMP 'infinity'", "TIMESTAMP '-infinity'", "TIMESTAMP '2024-03-01 10:30:00'"],
            "float": ["'nan'::double", "'-infinity'::double", "1.5::double"], "floats": ["['inf'::double, 'nan'::double]"]}

# The forms that give each kind. {T} is one kind throughout a form. A `real` is rounded, so nothing computes with it further.
FORMS = {
    "bool": ["{T} = {T}", "{T} <> {T}", "{T} < {T}", "{T} >= {T}", "{T} IS NULL", "{T} IS DISTINCT FROM {T}", "{T} IN ({T}, {T})",
             "{T} BETWEEN {T} AND {T}", "{int} < {decimal}", "{int} = {double}", "{int} = {big}", "{decimal} <= {double}",
             "{date} = {time}", "{date} < {time}", "{bool} = 1", "{bool} AND {bool}", "{bool} OR {bool}", "NOT {bool}",
             "{bool} IS TRUE", "{text} LIKE '%p_e%'", "{text} ILIKE 'a%'", "starts_with({text}, {text})", "{text} > '5'",
             "{text} = '1s'", "regexp_matches({text}, '^[a-z]+$')", "list_contains({list}, {int})", "{int}::boolean"],
    "int": ["{int} + {int}", "{int} - {int}", "{int} * {int}", "{int} // 2", "{int} % 3", "abs({int})", "length({text})",
            "strpos({text}, 'p')", "{date} - {date}", "year({date})", "dayofweek({date})", "month({time})", "hour({time})",
            "date_diff('day', {date}, {date})", "len({list})", "{list}[1]", "{list}[-1]", "{bool}::integer",
            "{decimal}::integer", "{double}::integer", "try_cast({big} AS integer)", "try_cast({text} AS integer)"],
    "big": ["{big} + {int}", "{big} // 7", "{big} % 10", "{int}::bigint", "epoch_ms({time})"],
    "decimal": ["{decimal} + {decimal}", "{decimal} - {int}", "{decimal} * {decimal}", "{decimal} * {int}", "abs({decimal})",
                "round({decimal}, 1)", "floor({decimal})", "coalesce({decimal}, {int})", "{int}::decimal(18,2)",
                "{decimal}::decimal(18,1)", "{double}::decimal(18,3)"],
    "double": ["{double} + {double}", "{double} - {int}", "{double} * 2", "{double} // 2", "{int} / 4", "abs({double})",
               "round({double})", "ceil({double})", "{int}::double", "{decimal}::double", "try_cast({text} AS double)"],
    "real": ["{int} / 7", "{decimal} / 3", "{double} / 3", "{big} / 3", "sqrt(abs({double}))", "ln(abs({decimal}) + 1)",
             "pow({int}, 2)", "epoch({time})"],
    "text": ["upper({text})", "lower({text})", "{text} || {text}", "concat({text}, {int})", "substring({text}, 2, 3)",
             "left({text}, 2)", "replace({text}, 'p', 'b')", "lpad({text}, 6, '*')", "reverse({text})", "{T}::text",
             "strftime({time}, '%d/%m/%Y %H:%M')", "monthname({date})", "array_to_string({list}, '-')"],
    "date": ["{date} + 1", "{date} - 366", "{time}::date", "try_cast({text} AS date)", "try_cast({big}::text AS date)"],
    "time": ["{time} + INTERVAL 90 MINUTE", "{time} - INTERVAL 1 MONTH", "{date} + INTERVAL 1 HOUR", "{date}::timestamp",
             "date_trunc('hour', {time})", "time_bucket(INTERVAL 15 MINUTE, {time})"],
    "list": ["[{int}, {int}]", "{list} || {list}"],
    "blob": ["{blob} || {blob}", "encode({text})::blob", "unhex(hex({blob}))::blob", "from_base64(to_base64({blob}))::blob",
             "{blob}::text::blob", "list_min([{blob}, {blob}])", "({'a': {blob}}).a"],
    "endless_date": ["{endless_date} + 1", "{endless_time}::date", "least({endless_date}, {date})", "{endless_date}::text::date",
                     "[{endless_date}, {date}][1]"],
    "endless_time": ["{endless_time} + INTERVAL 90 MINUTE", "{endless_time} - INTERVAL 1 MONTH", "{endless_date}::timestamp",
                     "date_trunc('hour', {endless_time})", "time_bucket(INTERVAL 15 MINUTE, {endless_time})",
                     "list_max([{endless_time}, {time}])"],
    "float": ["{float} + {float}", "{float} * 2", "-{float}", "{floats}[1]", "({'a': {float}}).a", "{single}::double"],
    "floats": ["[{float}, {float}]", "list_sort({floats})", "{floats}[2:]", "list_concat({floats}, {floats})",
               "list_transform({floats}, lambda x: -x)"],
    "single": ["abs({single})", "{decimal}::real"],
}
FORMS["bool"] += ["{blob} = 'apple'", "{blob} < 'b'", "[{blob}] < [{blob}]", "{endless_date} < {date}",
                  "{endless_date} = {endless_time}", "{endless_time} < 'infinity'", "isfinite({endless_date})", "isnan({float})",
                  "{endless_time} >= {time}", "{single} < 0.1::double"]
FORMS["int"] += ["octet_length({blob})", "year({endless_date})", "date_diff('day', {endless_date}, {date})"]
FORMS["text"] += ["hex({blob})", "md5({blob})", "to_base64({blob})", "strftime({endless_time}, '%Y')"]
FORMS_OF_ANY_KIND = ["coalesce({T}, {T})", "nullif({T}, {T})", "CASE WHEN {bool} THEN {T} ELSE {T} END", "greatest({T}, {T})"]
AGGREGATES = {
    "bool": ["bool_and({bool})", "bool_or({bool})"],
    "int": ["count({T})", "count(DISTINCT {T})", "sum({int})", "sum(DISTINCT {int})", "count(*) FILTER (WHERE {bool})"],
    "big": ["sum({big})"],
    "decimal": ["sum({decimal})"],
    "real": ["sum({double})", "avg({int})", "avg({decimal})", "avg({double})", "median({int})", "median({decimal})",
             "median({double})", "stddev({int})", "var_pop({double})"],
}
AGGREGATES_OF_ANY_KIND = ["min({T})", "max({T})", "quantile_disc({T}, 0.5)"]
# The kinds that stand for the types in the table of functions. T is an integer, and other types need constants.
KINDS_OF_TYPES = {"text": "text", "bytes": "text", "integer": "int", "bigint": "int", "T": "int", "number": "double",
                  "double": "real", "boolean": "bool", "date": "date", "timestamp": "time", "list(T)": "list",
                  "list(number)": "list"}
# These are not compared. Others that fail in DuckDB for most values, such as asin, count as having no answer.
UNCOMPARED_FUNCTIONS = {
    "initcap", "regexp_count", "string_to_table", "to_utc", "bitwise_and", "bitwise_or", "bitwise_not", "shift_left",
    "shift_right", "width_bucket",  # DuckDB has no functions of these names.
    "unnest", "generate_subscripts", "range",  # They give rows, or take several types.
    "list_distinct", "list_intersect",  # The order of their results is not defined.
    "encode", "decode", "unhex", "from_base64", "to_base64",  # They have forms of their own, with blobs.
    "asin", "acos", "cot", "sinh", "cosh", "exp", "sqrt", "ln", "log10", "log2", "pow", "hamming", "chr", "repeat", "make_date",
    "make_timestamp", "to_timestamp", "geomean", "jaccard", "lpad", "rpad",  # Random arguments are mostly out of their range.
    "first", "last", "arg_min", "arg_max", "mode", "list",  # Ties and the order of the rows decide their results.
    "max",  # The entry is that of max(x, n), whose n is a constant.
    "count_if",  # If no condition is known, DuckDB gives null and not 0.
    "approx_distinct", "count_distinct", "bit_count",  # They depend on the algorithm, or on the width of the type.
}
MORE_FORMS = {"int": ["{int} & {int}", "{int} | {int}", "~{int}", "{int} >> 1", "year(age({date}, {date}))",
                      "day(age({time}, {time}))", "date_sub('month', {time}, {time})", "hour({time} - {time})",
                      "({'a': {int}, 'b': {text}}).a"],
              "text": ["{text}[2:-2]", "printf('%6s|%03d', {text}, {int})", "format('{:.2f}', {double})"],
              "date": ["time_bucket(INTERVAL 2 MONTH, {date})", "make_date(2024, abs({int}) % 12 + 1, 28)"],
              "time": ["{time} + {int} % 99 * INTERVAL '1 month'"],
              "list": ["{list}[2:]", "list_transform({list}, lambda x: x + {int})", "[x FOR x IN {list} IF x > {int}]",
                       "list_sort(list_distinct({list}))"]}
PLACEHOLDER = re.compile(r"\{(\w+)\}")


def add_function_forms(entries: list[Entry]) -> None:
    """Adds a form for each function of the binary's table that takes and gives the kinds of the generator."""
    for kind, forms in MORE_FORMS.items():
        FORMS[kind] += forms
    AGGREGATES.setdefault("list", []).extend(["max({int}, 2)", "min({int}, 3)"])
    for entry in entries:
        kinds = [KINDS_OF_TYPES.get(name, "") for name in (entry.result_type, *entry.required_types)]
        if all(kinds) and re.fullmatch(r"\w+", entry.name) and entry.name not in UNCOMPARED_FUNCTIONS:
            form = f"{entry.name}({', '.join(f'{{{kind}}}' for kind in kinds[1:])})"
            if entry.topic == "Aggregates":
                AGGREGATES.setdefault(kinds[0], []).append(form)
            elif not entry.table:
                FORMS[kinds[0]].append(form)


@dataclass(frozen=True)
class Value:
    text: str
    kind: str
    parts: frozenset[str]


@dataclass
class Query:
    text: str
    tables: list[tuple[str, str]]  # With their sources.
    features: set[str]
    is_ordered: bool = False
    checks_types: bool = False  # The result is written as Parquet, and the types of its columns are compared too.


class Generator:
    """Makes one query."""

    def __init__(self, draw: random.Random) -> None:
        self.draw = draw
        self.tables: list[tuple[str, str]] = []
        self.features: set[str] = set()
        self.source = draw.choice(SOURCES)

    def use(self, use: str, *values: Value) -> frozenset[str]:
        """Records the features, and returns the parts of the result."""
        parts = frozenset().union(*(value.parts for value in values))
        self.features.update(f"{use} <- {part}" for part in parts)
        return parts | {use}

    def table(self) -> tuple[str, list[Value]]:
        """The second table of a query often has another source."""
        name, source = TABLES[len(self.tables)], self.source
        self.tables.append((name, source))
        self.source = self.draw.choice([source, self.draw.choice(SOURCES)])
        return f"{name}_{source} AS {name}", [Value(f"{name}.{column}", kind, frozenset([f"{source}.{column}"]))
                                              for column, kind in kinds_of(source).items()]

    def kind(self, columns: list[Value]) -> str:
        return self.draw.choice(columns).kind

    def apply(self, form: str, kind: str, columns: list[Value], depth: int) -> Value:
        operands: list[Value] = []

        def operand(found: re.Match[str]) -> str:
            operands.append(self.value(found[1], columns, depth, may_be_literal=bool(operands)))
            return operands[-1].text
        form = form.replace("{T}", f"{{{self.kind(columns)}}}")
        text = PLACEHOLDER.sub(operand, form)
        use = {"{endless_time}::text": "{time}::text", "{floats}::text": "{list}::text"}.get(form, form)  # They print alike.
        return Value(f"({text})", kind, self.use(PLACEHOLDER.sub(r"\1", use), *operands))

    def value(self, kind: str, columns: list[Value], depth: int, may_be_literal: bool = False) -> Value:
        if kind == "real" or (depth > 0 and self.draw.random() < 0.6):
            general = [form.replace("{T}", f"{{{kind}}}") for form in FORMS_OF_ANY_KIND if kind != "real"]
            return self.apply(self.draw.choice(FORMS[kind] + general), kind, columns, max(depth - 1, 0))
        matching = [column for column in columns if column.kind == kind]
        if matching and not (may_be_literal and self.draw.random() < 0.3):
            return self.draw.choice(matching)
        return Value(f"({self.draw.choice(LITERALS[kind])})", kind, frozenset([f"literal.{kind}"]))

    def key(self, use: str, kind: str, columns: list[Value]) -> Value:
        value = self.value(kind, columns, self.draw.choice([0, 0, 1]))
        return Value(value.text, kind, self.use(f"{use} {kind}", value))

    def aggregate(self, columns: list[Value]) -> Value:
        kind = self.draw.choice([self.kind(columns), *AGGREGATES][:self.draw.choice([1, None])])
        general = [form.replace("{T}", f"{{{kind}}}") for form in AGGREGATES_OF_ANY_KIND if kind != "real"]
        return self.apply(self.draw.choice(AGGREGATES.get(kind, []) + general), kind, columns, self.draw.choice([0, 1]))

    def expressions(self, columns: list[Value], depth: int) -> list[Value]:
        kinds = [self.kind(columns), self.draw.choice([*KINDS, "real"])]
        return [self.value(kind, columns, depth) for kind in kinds]

    def filtered(self) -> tuple[str, list[Value]]:
        text, columns = self.table()
        if self.draw.random() < 0.3:
            condition = self.value("bool", columns, self.draw.choice([1, 2]))
            self.use("WHERE", condition)
            text += f" WHERE {condition.text}"
        return f"FROM {text}", columns

    def plain(self) -> tuple[list[Value], str]:
        body, columns = self.filtered()
        return [columns[0], *self.expressions(columns, 2)], body

    def grouped(self) -> tuple[list[Value], str]:
        body, columns = self.filtered()
        keys = [self.key("GROUP BY", self.kind(columns), columns) for _ in range(self.draw.choice([0, 1, 1, 2]))]
        places = ", ".join(str(place + 1) for place in range(len(keys)))
        return [*keys, self.aggregate(columns), self.aggregate(columns)], body + (f" GROUP BY {places}" if keys else "")

    def joined(self) -> tuple[list[Value], str]:
        (first, left), (second, right) = self.table(), self.table()
        kind, join = self.kind(left), self.draw.choice(["JOIN", "LEFT JOIN", "FULL JOIN", "IN", "NOT IN"])
        a, b = self.key("JOIN", kind, left), self.key("JOIN", kind, right)
        if "JOIN" not in join:
            return [left[0]], f"FROM {first} WHERE {a.text} {join} (SELECT {b.text} FROM {second} WHERE b.id < 5)"
        return [left[0], right[0], self.draw.choice(right)], f"FROM {first} {join} {second} ON {a.text} = {b.text}"

    def combined(self) -> tuple[list[Value], str]:
        (first, left), (second, right) = self.filtered(), self.filtered()
        kind, operator = self.kind(left), self.draw.choice(["UNION", "UNION ALL", "INTERSECT", "EXCEPT", "EXCEPT ALL"])
        a, b = self.key(operator, kind, left), self.key(operator, kind, right)
        return [Value("v", kind, a.parts | b.parts)], f"FROM (SELECT {a.text} AS v {first} {operator} SELECT {b.text} {second})"

    def windowed(self) -> tuple[list[Value], str]:
        body, columns = self.filtered()
        partition, order = (self.key(use, self.kind(columns), columns) for use in ("PARTITION BY", "ORDER BY"))
        moved = self.key("lag", self.kind(columns), columns)
        rank = Value(f"rank() OVER (PARTITION BY {partition.text} ORDER BY {order.text})", "int", frozenset(["rank"]))
        return [columns[0], rank, Value(f"lag({moved.text}) OVER (ORDER BY a.id)", moved.kind, moved.parts)], body

    def query(self) -> Query:
        shapes = [self.plain, self.plain, self.plain, self.grouped, self.grouped, self.joined, self.combined, self.windowed]
        shape = self.draw.choice(shapes)
        items, body = shape()
        if shape != self.plain and self.draw.random() < 0.3:  # A type must survive the steps that move rows.
            columns = [Value(f"c{place}", item.kind, item.parts) for place, item in enumerate(items) if item.kind != "real"]
            if columns:
                items, body = self.expressions(columns, 1), f"FROM ({select(items, body)})"
        query = Query(select(items, body), self.tables, self.features)
        for item in items:
            self.use(f"SELECT {item.kind}", item)
        if self.draw.random() < 0.2 and all(item.kind != "real" for item in items):
            places = self.draw.sample(range(len(items)), len(items))
            for place in places:
                self.use(f"ORDER BY {items[place].kind}", items[place])
            keys = ", ".join(f"{place + 1}{self.draw.choice(['', ' DESC', ' NULLS FIRST'])}" for place in places)
            query.text, query.is_ordered = f"{query.text} ORDER BY {keys}{self.draw.choice(['', ' LIMIT 4'])}", True
        # JSON has no NaN, no infinity, and only the shortest text of a REAL. An endless time as text casts to an infinity.
        casts_infinity = any(each.startswith("try_cast(text AS double) <- ") and "endless" in each for each in query.features)
        if self.draw.random() < 0.25 or casts_infinity or any(item.kind in ("float", "floats", "single") for item in items):
            query.checks_types = True
            self.use("COPY TO parquet", *items)
        return query


def select(items: list[Value], body: str) -> str:
    return f"SELECT {', '.join(f'{item.text} AS c{place}' for place, item in enumerate(items))} {body}"
