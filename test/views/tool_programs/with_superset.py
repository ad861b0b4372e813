"""Reads the server at the URL of its first argument through Superset, whose pages it opens in the Chromium of the second.

Superset runs in this process, on loopback, and keeps its own data in the working directory.
"""
import contextlib
import json
import os
import secrets
import sys
import threading
from pathlib import Path
from typing import Any

from flask_migrate import upgrade
from playwright.sync_api import Page, sync_playwright
from steps import step
from werkzeug.serving import make_server

URL, CHROMIUM = sys.argv[1:]
PASSWORD = secrets.token_hex()
PATIENCE_MS = 180_000
CHROMIUM_OPTIONS = ["--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
                    "--disable-component-update", "--disable-sync"]
TABLES = ("orders", "customers", "kinds", "spend")
TIME_RANGE = "2026-03-01T12:00:00 : 2026-03-04T00:00:00"
GRAINS = ("PT1S", "PT5S", "PT30S", "PT1M", "PT5M", "PT10M", "PT15M", "PT30M", "PT1H", "P1D", "P1W", "P1M", "P3M", "P1Y")
LAB_QUERIES = ["SELECT * FROM kinds ORDER BY id", "SELECT customer, total FROM spend ORDER BY total DESC LIMIT 3",
               "SELECT note, details -> 'to' AS place FROM orders WHERE note LIKE '50\\%%' ORDER BY id",
               "SELECT 1; SELECT sum(id) / count(*) AS mean FROM orders"]
FILTERS = [("customer", "IN", [1, 2]), ("note", "ILIKE", "gift%"), ("note", "IS NULL", None), ("total", ">=", 50.5),
           ("note", "==", "it's 5"), ("due", "TEMPORAL_RANGE", "2026-03-10 : 2026-03-20")]


def start_superset() -> str:
    """Returns the address of a new Superset, which has the user admin."""
    settings = {"SECRET_KEY": secrets.token_hex(), "SQLALCHEMY_DATABASE_URI": f"sqlite:///{Path.cwd()}/superset.db",
                "TALISMAN_ENABLED": False, "WTF_CSRF_ENABLED": False, "RATELIMIT_ENABLED": False}
    Path("settings.py").write_text("".join(f"{name} = {value!r}\n" for name, value in settings.items()))
    os.environ["SUPERSET_CONFIG_PATH"] = str(Path("settings.py").resolve())
    from superset.app import create_app  # The import reads the settings.
    app = create_app()
    with app.app_context():
        upgrade()
        app.appbuilder.add_permissions(update_perms=True)
        users = app.appbuilder.sm
        users.sync_role_definitions()
        users.add_user("admin", "Ada", "Admin", "admin@example.com", users.find_role("Admin"), PASSWORD)
    server = make_server("127.0.0.1", 0, app, threaded=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.port}"


def api(path: str, body: object = None, method: str = "") -> Any:
    response = page.request.fetch(f"/api/v1/{path}", method=method or ("GET" if body is None else "POST"), data=body,
                                  headers={"Accept": "application/json"}, timeout=PATIENCE_MS)
    if not response.ok:
        raise RuntimeError(f"{response.status} {response.text()}")
    return response.json()


def only(found: dict[str, Any], *names: str) -> dict[str, Any]:
    return {name: found[name] for name in names}


def add_data_set(name: str, **more: str) -> object:
    data_sets[name] = api("dataset/", {"database": 1, "schema": "public", "table_name": name, **more})["id"]
    columns = api(f"dataset/{data_sets[name]}")["result"]["columns"]
    return [only(column, "column_name", "type", "is_dttm") for column in columns]


def in_sql_lab(query: str) -> object:
    return only(api("sqllab/execute/", {"database_id": 1, "schema": "public", "sql": query}), "status", "columns", "data")


def metric(aggregate: str, column: str) -> dict[str, Any]:
    return {"expressionType": "SIMPLE", "aggregate": aggregate, "column": {"column_name": column}, "label": aggregate}


def chart_data(data_set: str, *filters: tuple[str, str, object], **query: object) -> object:
    query["filters"] = [{"col": column, "op": operator, "val": value} for column, operator, value in filters]
    found = api("chart/data", {"datasource": {"id": data_sets[data_set], "type": "table"}, "queries": [query]})
    return only(found["result"][0], "query", "coltypes", "data")


def by_time(grain: str, column: str = "placed", **query: object) -> object:
    axis = {"columnType": "BASE_AXIS", "sqlExpression": column, "label": column, "timeGrain": grain, "expressionType": "SQL"}
    query = {"columns": [axis, *query.get("series_columns", [])], "metrics": [metric("SUM", "total")], **query}
    return chart_data("orders", ("placed", "TEMPORAL_RANGE", TIME_RANGE), orderby=[[metric("SUM", "total"), False]], **query)


def draw_chart() -> object:
    """Returns the rows that the page has got, after it has drawn them."""
    in_range = {"expressionType": "SIMPLE", "clause": "WHERE", "subject": "placed", "operator": "TEMPORAL_RANGE",
                "comparator": TIME_RANGE}
    form = {"viz_type": "echarts_timeseries_bar", "x_axis": "placed", "time_grain_sqla": "P1D", "show_value": True,
            "metrics": [metric("SUM", "total")], "adhoc_filters": [in_range]}
    chart = api("chart/", {"slice_name": "Sales by day", "viz_type": form["viz_type"], "params": json.dumps(form),
                           "datasource_id": data_sets["orders"], "datasource_type": "table"})
    with page.expect_response(lambda response: "/api/v1/chart/data" in response.url) as answer:
        page.goto(f"/explore/?slice_id={chart['id']}")
    page.locator(".chart-container canvas").first.wait_for()
    page.wait_for_timeout(2000)  # The bars grow for a second.
    page.screenshot(path="chart.png")
    return only(answer.value.json()["result"][0], "query", "data")


def type_in_sql_lab() -> object:
    """Returns the cells that the page shows."""
    page.goto("/sqllab/?dbid=1&schema=public&sql=SELECT * FROM spend ORDER BY customer")
    page.get_by_role("button", name="Run").first.click()
    page.get_by_text("7 rows").first.wait_for()
    page.get_by_role("gridcell").first.wait_for()
    page.screenshot(path="sql_lab.png")
    return page.get_by_role("gridcell").all_inner_texts()


def run_steps() -> None:
    database = {"database_name": "shop", "sqlalchemy_uri": URL}
    step("test the connection", lambda: api("database/test_connection/", database))
    step("add the database", lambda: api("database/", database)["id"])
    step("schemas", lambda: sorted(api("database/1/schemas/")["result"]))
    step("tables", lambda: api("database/1/tables/?q=(schema_name:public)")["result"])
    for table in TABLES:
        step(f"metadata of {table}", lambda: api(f"database/1/table_metadata/?schema=public&name={table}"))
        step(f"data set {table}", lambda: add_data_set(table))
    step("virtual data set", lambda: add_data_set("large", sql="SELECT id, placed, total * 2 AS twice FROM orders WHERE id > 40"))
    step("refresh a data set", lambda: api(f"dataset/{data_sets['orders']}/refresh", method="PUT"))
    step("values of a filter", lambda: sorted(api(f"datasource/table/{data_sets['orders']}/column/customer/values/")["result"]))
    for query in LAB_QUERIES:
        step(f"SQL Lab: {query}", lambda: in_sql_lab(query))
    for grain in GRAINS:
        step(f"time grain {grain}", lambda: by_time(grain))
    step("dates by week", lambda: by_time("P1W", "due"))
    step("the largest series", lambda: by_time("P1D", series_columns=["customer"], series_limit=2))
    for each in FILTERS:
        step(f"filter {each}", lambda: chart_data("orders", each, columns=["id"], orderby=[["id", True]]))
    for name in ("COUNT", "COUNT_DISTINCT", "SUM", "AVG", "MIN", "MAX"):
        step(f"metric {name}", lambda: chart_data("orders", metrics=[metric(name, "total")]))
    step("chart of a virtual data set", lambda: chart_data("large", metrics=[metric("SUM", "twice")]))
    step("chart in Chromium", draw_chart)
    step("SQL Lab in Chromium", type_in_sql_lab)


with contextlib.redirect_stdout(sys.stderr):
    address = start_superset()
data_sets: dict[str, int] = {}
with sync_playwright() as playwright:
    browser = playwright.chromium.launch(executable_path=CHROMIUM, args=CHROMIUM_OPTIONS)
    context = browser.new_context(base_url=address, viewport={"width": 1400, "height": 900})
    context.set_default_timeout(PATIENCE_MS)
    context.route(lambda url: not url.startswith(address), lambda route: route.abort())  # The pages report their use.
    page: Page = context.new_page()
    page.request.post("/login/", form={"username": "admin", "password": PASSWORD})
    run_steps()
