"""The tables of TPC-H as logs of Debezium's messages, the changes that follow their first load, and DuckDB's answers."""
from __future__ import annotations

import json
import random
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import date, timedelta
from decimal import Decimal
from pathlib import Path
from typing import Any

from harness.oracles import duckdb_oracle

KEYS = {"region": ["r_regionkey"], "nation": ["n_nationkey"], "supplier": ["s_suppkey"], "customer": ["c_custkey"],
        "part": ["p_partkey"], "partsupp": ["ps_partkey", "ps_suppkey"], "orders": ["o_orderkey"],
        "lineitem": ["l_orderkey", "l_linenumber"]}
SAMPLED_ROWS = 10_000  # Changes concern a random sample of each table, and the lines of the sampled orders.
LOADED_MS = 1_772_409_500_000

Row = dict[str, Any]  # Decimals and dates are texts, as in the messages.
Answer = list[Sequence[Any]]


def comment_of(table: str) -> str:
    return KEYS[table][0].split("_")[0] + "_comment"


def source_of(table: str) -> dict[str, str]:
    return {"connector": "postgresql", "db": "tpch", "table": table}


@dataclass
class Change:
    table: str
    before: Row | None
    after: Row | None
    number: int = 0

    def message(self) -> str:
        operation = "d" if not self.after else "u" if self.before else "c"
        return json.dumps({"before": self.before, "after": self.after, "source": source_of(self.table), "op": operation,
                           "ts_ms": LOADED_MS + self.number}, separators=(",", ":")) + "\n"


class Tables:
    """The tables at one scale factor. `directory` gets a log for each, which holds its first load."""

    def __init__(self, parquet: str, directory: Path) -> None:
        self.directory, self.database = directory, duckdb_oracle.connect()
        self.columns: dict[str, str] = {}  # As in CREATE TABLE.
        self.counts: dict[str, int] = {}
        self.last_rows: dict[str, Row] = {}
        self.samples: dict[str, list[Row]] = {}
        self.loaded_bytes: dict[str, int] = {}
        self.database.execute("CREATE SCHEMA loaded; CREATE SCHEMA printed")
        for table in KEYS:
            self.load(table, f"{parquet}/{table}.parquet")

    def log(self, table: str) -> Path:
        return self.directory / f"{table}.jsonl"

    def rows(self, table: str, clauses: str) -> list[Row]:
        found = self.database.execute(f"SELECT to_json(t) FROM printed.{table} t {clauses}").fetchall()
        return [json.loads(text) for text, in found]

    def load(self, table: str, path: str) -> None:
        key, sql = ", ".join(KEYS[table]), self.database.execute
        # At small scale factors, the generator repeats some keys of partsupp.
        sql(f"CREATE TABLE loaded.{table} AS SELECT DISTINCT ON ({key}) * FROM '{path}' ORDER BY {key}, {comment_of(table)}")
        types = {name: kind for name, kind, *_ in sql(f"DESCRIBE loaded.{table}").fetchall()}
        printed = (name if "INT" in kind else f"{name}::text AS {name}" for name, kind in types.items())
        sql(f"CREATE VIEW printed.{table} AS SELECT {', '.join(printed)} FROM loaded.{table}")
        sql(f"COPY (SELECT NULL AS before, t AS after, {source_of(table)} AS source, 'r' AS op, {LOADED_MS} AS ts_ms "
            f"FROM printed.{table} t) TO '{self.log(table)}' (FORMAT json)")
        self.columns[table] = ", ".join(f"{name} {kind}" for name, kind in types.items())
        self.counts[table] = sql(f"SELECT count(*) FROM loaded.{table}").fetchone()[0]
        self.loaded_bytes[table] = self.log(table).stat().st_size
        self.last_rows[table], = self.rows(table, f"OFFSET {self.counts[table] - 1}")
        if table == "lineitem":
            orders = f"SELECT o_orderkey FROM loaded.orders ORDER BY hash(o_orderkey) LIMIT {SAMPLED_ROWS}"
            self.samples[table] = self.rows(table, f"WHERE l_orderkey IN ({orders}) ORDER BY {key}")
        else:
            self.samples[table] = self.rows(table, f"ORDER BY hash({key}), {key} LIMIT {SAMPLED_ROWS}")

    def apply(self, names: Sequence[str], changes: Sequence[Change]) -> None:
        """Defines these tables in DuckDB as their first load with the changes, which DuckDB takes from the messages."""
        for table in names:
            path, key, row = self.directory / "applied.json", ", ".join(KEYS[table]), f"STRUCT({self.columns[table]})"
            path.write_text("".join(change.message() for change in changes if change.table == table))
            messages = f"read_json('{path}', format = 'newline_delimited', columns = " \
                       f"{{before: '{row}', after: '{row}', ts_ms: 'BIGINT'}})"
            self.database.execute(f"""
                CREATE OR REPLACE TABLE last_{table} AS
                    FROM (SELECT unnest(coalesce(after, before)), after IS NULL AS is_deleted, ts_ms FROM {messages})
                    QUALIFY row_number() OVER (PARTITION BY {key} ORDER BY ts_ms DESC) = 1;
                CREATE OR REPLACE VIEW {table} AS FROM loaded.{table} ANTI JOIN last_{table} USING ({key})
                    UNION ALL SELECT * EXCLUDE (is_deleted, ts_ms) FROM last_{table} WHERE NOT is_deleted""")

    def answer(self, query: str) -> Answer:
        return list(self.database.execute(query.replace("create view", "create or replace view")).fetchall())


class Shop:
    """Makes the changes of a business that takes, amends and drops orders. The same tables always get the same changes.

    Each written row ends its comment with the number of the change, as a column with the time of the last update would. A
    client can therefore tell when a change has arrived."""

    def __init__(self, tables: Tables, names: Sequence[str]) -> None:
        self.tables, self.names, self.pick = tables, names, random.Random(1)
        self.rows = {table: list(rows) for table, rows in tables.samples.items()}
        self.lines: dict[int, list[Row]] = {}
        for line in self.rows["lineitem"]:
            self.lines.setdefault(line["l_orderkey"], []).append(line)
        self.last_order: int = tables.last_rows["orders"]["o_orderkey"]
        self.written = 0
        self.changes = self.generate()

    def step(self, size: int) -> list[Change]:
        """Returns the next changes. No table ends a batch with a deletion, whose row may be absent before the batch too."""
        step: list[Change] = []
        last: dict[str, Change] = {}
        while len(step) < size or (size > 1 and not all(change.after for change in last.values())):
            step.append(next(self.changes))
            last[step[-1].table] = step[-1]
        return step

    def generate(self) -> Iterator[Change]:
        both = {"orders", "lineitem"}
        events: list[tuple[Callable[[], list[Change]], set[str], float]] = [
            (self.take_order, both, 14), (self.drop_order, both, 14), (self.amend_order, {"orders"}, 20),
            (self.amend_line, {"lineitem"}, 35), (self.add_line, {"lineitem"}, 4), (self.drop_line, {"lineitem"}, 4),
            (self.amend_customer, {"customer"}, 4), (self.amend_stock, {"partsupp"}, 3), (self.amend_part, {"part"}, 1.5),
            (self.amend_supplier, {"supplier"}, 0.5)]
        makers, weights = zip(*((make, weight) for make, changed, weight in events if changed & set(self.names)))
        kinds, number = random.Random(2), 0  # The kinds of events do not depend on the size of the tables.
        while True:
            for change in kinds.choices(makers, weights)[0]():
                if change.table in self.names:
                    change.number = number = number + 1
                    yield change

    def rewritten(self, table: str, row: Row, **values: Any) -> Row:
        self.written += 1
        comment = comment_of(table)
        return row | values | {comment: f"{row[comment].partition('#')[0]}#{self.written}"}

    def amend(self, table: str, rows: list[Row], **values: Any) -> list[Change]:
        place = self.pick.randrange(len(rows))
        before, rows[place] = rows[place], self.rewritten(table, rows[place], **values)
        return [Change(table, before, rows[place])]

    def values(self, table: str, *columns: str) -> Row:
        """Returns the columns of a random row of the first load, so that changes keep the distribution of the values."""
        row = self.pick.choice(self.tables.samples[table])
        return {column: row[column] for column in columns}

    def amend_one_of(self, table: str, *choices: str) -> list[Change]:
        return self.amend(table, self.rows[table], **self.values(table, *self.pick.choice(choices).split()))

    def amend_customer(self) -> list[Change]:
        return self.amend_one_of("customer", *3 * ["c_acctbal"], "c_mktsegment", "c_nationkey c_phone c_address")

    def amend_supplier(self) -> list[Change]:
        return self.amend_one_of("supplier", *4 * ["s_acctbal"], "s_nationkey s_phone s_address")

    def amend_part(self) -> list[Change]:
        return self.amend_one_of("part", "p_retailprice", "p_container p_size", "p_brand p_mfgr", "p_name p_type")

    def amend_stock(self) -> list[Change]:
        return self.amend_one_of("partsupp", *3 * ["ps_availqty"], "ps_supplycost")

    def amend_order(self) -> list[Change]:
        return self.amend_one_of("orders", *3 * ["o_orderstatus"], "o_orderpriority", "o_totalprice", "o_custkey")

    def lines_of_an_order(self) -> list[Row]:
        return self.lines[self.pick.choice(self.rows["orders"])["o_orderkey"]]

    def amend_line(self) -> list[Change]:
        columns = self.pick.choice(["l_quantity l_extendedprice", "l_discount", "l_returnflag l_linestatus",
                                    "l_shipmode l_shipdate l_commitdate l_receiptdate"])
        return self.amend("lineitem", self.lines_of_an_order(), **self.values("lineitem", *columns.split()))

    def new_line(self, order: int, number: int, day: str, times: int = 1) -> Row:
        """`day` is that of the order, and `times` multiplies the quantity."""
        line = self.pick.choice(self.tables.samples["lineitem"])
        shipped = date.fromisoformat(day) + timedelta(self.pick.randint(1, 121))
        days = {"l_shipdate": shipped, "l_commitdate": date.fromisoformat(day) + timedelta(self.pick.randint(30, 90)),
                "l_receiptdate": shipped + timedelta(self.pick.randint(1, 30))}
        return self.rewritten("lineitem", line, l_orderkey=order, l_linenumber=number,
                              **{column: str(value) for column, value in days.items()},
                              **{column: str(Decimal(line[column]) * times) for column in ("l_quantity", "l_extendedprice")})

    def add_line(self) -> list[Change]:
        order = self.pick.choice(self.rows["orders"])
        lines = self.lines[order["o_orderkey"]]
        lines.append(self.new_line(order["o_orderkey"], lines[-1]["l_linenumber"] + 1, order["o_orderdate"]))
        return [Change("lineitem", None, lines[-1])]

    def drop_line(self) -> list[Change]:
        lines = self.lines_of_an_order()
        return [Change("lineitem", lines.pop(self.pick.randrange(len(lines))), None)] if len(lines) > 1 else []

    def take_order(self) -> list[Change]:
        """One order in twenty is three times as large as usual, so that the changes reach the result of q18."""
        self.last_order += 1
        model, times = self.pick.choice(self.tables.samples["orders"]), 3 if self.pick.random() < 0.05 else 1
        lines = [self.new_line(self.last_order, number + 1, model["o_orderdate"], times)
                 for number in range(self.pick.randint(1, 7))]
        order = self.rewritten("orders", model, o_orderkey=self.last_order, **self.values("orders", "o_custkey"),
                               o_totalprice=str(sum(Decimal(line["l_extendedprice"]) for line in lines)))
        self.rows["orders"].append(order)
        self.lines[self.last_order] = lines
        return [Change("orders", None, order), *(Change("lineitem", None, line) for line in lines)]

    def drop_order(self) -> list[Change]:
        order = self.rows["orders"].pop(self.pick.randrange(len(self.rows["orders"])))
        return [*(Change("lineitem", line, None) for line in self.lines.pop(order["o_orderkey"])), Change("orders", order, None)]
