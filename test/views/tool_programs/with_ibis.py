"""Reads the server at the URL of its argument through ibis."""
import sys
from datetime import date, datetime, timezone
from typing import Any

import ibis
from ibis import _
from steps import step

server = ibis.connect(sys.argv[1])


def orders() -> Any:
    return server.table("orders")


def rows(table: Any) -> object:
    found = table.to_pyarrow()
    return str(found.schema), found.to_pylist()


def column(expression: Any) -> object:
    return rows(orders().select("id", answer=expression).order_by("id").limit(12))


FILTERS = {
    "in": _.id.isin([3, 5, 99]), "contains": _.note.contains("%_"), "like": _.note.ilike("gift%"), "null": _.note.isnull(),
    "regular expression": _.note.re_search(r"^\d+%"), "dates": _.due >= date(2026, 4, 15),
    "times": _.placed.between(datetime(2026, 3, 2, tzinfo=timezone.utc), datetime(2026, 3, 3, tzinfo=timezone.utc))}
COLUMNS = {
    "quotient": _.id / 4, "floor": _.id // 4, "rounding": (_.total / 50).round(2), "text": _.note.upper().substr(1, 4) + "!",
    "split": _.note.split(" "), "day": _.placed.truncate("D"), "hour": _.placed.hour(), "weekday": _.due.day_of_week.index(),
    "strftime": _.placed.strftime("%Y-%m-%d %H:%M"), "epoch": _.placed.epoch_seconds(), "later": _.placed + ibis.interval(days=2),
    "bucket": _.placed.bucket(hours=6), "case": (_.total > 5).ifelse("large", "small"), "JSON": _.details["to"]["city"].str,
    "running sum": _.total.sum().over(ibis.cumulative_window(group_by="customer", order_by="id"))}
AGGREGATES = {
    "count": _.count(), "sum": _.total.sum(), "mean": _.total.mean().round(2), "distinct": _.note.nunique(),
    "last": _.placed.max(), "filtered": _.id.sum(where=_.total > 30), "median": _.id.median(),
    "deviation": _.id.std().round(6), "collect": _.id.collect(order_by="id")}

step("tables", lambda: sorted(server.list_tables()))
step("databases", lambda: (server.current_catalog, server.current_database, "public" in server.list_databases()))
for name in ("orders", "customers", "kinds", "spend"):
    step(f"schema of {name}", lambda: repr(server.table(name).schema()))
    step(f"rows of {name}", lambda: server.table(name).order_by(server.table(name).columns[0]).execute().to_csv())
for name, expression in FILTERS.items():
    step(f"filter {name}", lambda: rows(orders().filter(expression).select("id").order_by("id")))
for name, expression in COLUMNS.items():
    step(f"select {name}", lambda: column(expression))
for name, expression in AGGREGATES.items():
    step(f"aggregate {name}", lambda: rows(orders().group_by("customer").aggregate(answer=expression).order_by("customer")))
step("join", lambda: rows(server.table("customers").left_join(server.table("spend"), [("id", "customer")]).order_by("id")))
step("value_counts", lambda: rows(orders().customer.value_counts().order_by("customer")))
step("batches", lambda: [batch.num_rows for batch in orders().select("id").to_pyarrow_batches(chunk_size=20)])
step("sql with a schema", lambda: rows(server.sql("SELECT max(id) AS last FROM orders", schema={"last": "int64"})))
step("sql", lambda: rows(server.sql("SELECT customer, total FROM spend").order_by("customer")))
