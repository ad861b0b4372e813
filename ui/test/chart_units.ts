// Tests of the pure functions behind charts, the editor of views and the graph.
import assert from "node:assert/strict";
import { test } from "node:test";

import type { Cells, RowColumn, RowTable } from "../src/api/rows";
import type { GraphNode } from "../src/api/views";
import { categories, endsUnfinished, parseTime, proposeKind, timeSeries } from "../src/charts/shape";
import { place } from "../src/components/layout";
import { chartsIn } from "../src/dashboards/store";
import { exactFigure } from "../src/format";
import { asReplacement, changeIn, chartQueryOf, createdView, dropOf, nodeAt, pathOf, proposeName, unservedInput } from "../src/views/statements";

function table(types: RowColumn["type"][], rows: Cells[]): RowTable {
  return { format: "columns", columns: types.map((type, i) => ({ name: `c${i}`, type })), rows, more: false };
}

const second = (n: number) => `1970-01-01 00:00:0${n}+00`;

void test("the types of the columns decide the chart", () => {
  const kind = (rows: number, ...types: RowColumn["type"][]) => proposeKind(table(types, Array.from({ length: rows }, () => [])));
  assert.deepEqual([kind(0, "time", "number"), kind(9, "time", "time", "text", "number")], ["lines", "lines"]);
  assert.deepEqual([kind(1, "text", "number"), kind(9, "number", "number")], ["bars", "bars"]);
  assert.deepEqual([kind(1, "number"), kind(1, "number", "number")], ["number", "number"]);
  assert.deepEqual([kind(9, "number"), kind(1, "text"), kind(9, "time", "text", "text", "number")], ["table", "table", "table"]);
});

void test("times are read as PostgreSQL writes them", () => {
  const texts = ["1970-01-02", "1970-01-01 00:00:01.25", "1970-01-01 00:00:01+00", "1970-01-01 05:30:00+05:30", "infinity", null];
  assert.deepEqual(texts.map(parseTime), [86400, 1.25, 1, 0, NaN, NaN]);
});

void test("texts, and numbers that act as keys, tell lines apart", () => {
  const rows = [[second(2), "500", "1"], [second(2), "200", "7"], [second(1), "200", "NaN"], [null, "200", "9"]];
  const series = [{ label: "200", values: [null, 7] }, { label: "500", values: [null, 1] }];
  assert.deepEqual(timeSeries(table(["time", "text", "number"], rows), 8), { time: [1, 2], series, total: 2 });
  assert.deepEqual(timeSeries(table(["time", "number", "number"], rows), 1), { time: [1, 2], series: series.slice(0, 1), total: 2 });
  assert.deepEqual(timeSeries(table(["time", "number", "number"], rows.slice(1)), 8).series.map(({ label }) => label), ["c1", "c2"]);
});

void test("the last period is unfinished until it has passed", () => {
  assert.deepEqual([102.5, 103.1, 104].map((now) => endsUnfinished([100, 101, 102], now)), [true, true, false]);
  assert.deepEqual([170, 190].map((now) => endsUnfinished([0, 60, 120], now)), [true, false]);
  assert.deepEqual([[102], [100.5, 101.5, 102.25], [500, 501]].map((time) => endsUnfinished(time, 102.5)), [false, false, false]);
});

void test("a bar is named by the columns that are not numbers, or by the first", () => {
  assert.deepEqual(categories(table(["number", "text"], [["-2", null]])), { measures: ["c0"], bars: [{ label: "null", values: [-2] }] });
  assert.deepEqual(categories(table(["number", "number"], [["404", "3"]])), { measures: ["c1"], bars: [{ label: "404", values: [3] }] });
});

void test("a single number keeps the digits of a large integer", () => {
  assert.deepEqual(["9007199254740993", "1234.567", "0.00012345", "NaN"].map(exactFigure), ["9,007,199,254,740,993", "1,234.57", "0.000123", "NaN"]);
});

void test("statements are told from queries, and rewritten for an edit", () => {
  assert.deepEqual(["-- a\ndrop view v", "EXPLAIN ALTER x", "EXPLAIN SELECT 1", "SELECT 'create'"].map(changeIn), ["-- a\ndrop view v", " ALTER x", undefined, undefined]);
  assert.equal(asReplacement("-- create\ncreate view if not exists v AS FROM t"), "-- create\ncreate OR REPLACE view v AS FROM t");
  assert.equal(asReplacement("CREATE OR REPLACE VIEW v AS FROM t"), "CREATE OR REPLACE VIEW v AS FROM t");
  assert.equal(dropOf({ id: "", kind: "view", name: 'a"; b', sql: "create\nmaterialized view x" }), 'DROP MATERIALIZED VIEW "a""; b"');
  assert.equal(dropOf({ id: "", kind: "sink", name: "file:x", sql: "COPY v TO 'file:x'" }), undefined);
  const scripts = ["CREATE VIEW a AS FROM t; create materialized view if not exists B AS FROM a", 'CREATE OR REPLACE VIEW "C d" AS FROM t', "DROP VIEW a"];
  assert.deepEqual(scripts.map(createdView), ["b", "C d", undefined]);
  assert.equal(proposeName("SELECT a AS b, sum(c) AS Total FROM t", ["total"]), "total_2");
  assert.equal(chartQueryOf("order", [{ name: "User", type: "time" }]), 'SELECT * FROM "order" ORDER BY "User" DESC LIMIT 300');
});

void test("a query needs a view if it reads rows that are not kept", () => {
  const nodes: GraphNode[] = [{ id: "1", name: "orders", kind: "table" }, { id: "2", name: "spend", kind: "materialized view" }];
  const queries = ["FROM spend JOIN Orders USING (id)", "FROM tumble(orders, ts, x)", "FROM 'json:x'", "SELECT orders, extract(day FROM orders) FROM spend"];
  assert.deepEqual(queries.map((query) => unservedInput(query, nodes)), ["orders", "orders", "'json:x'", undefined]);
});

void test("a change after a query gets a plan too", () => {
  assert.deepEqual(["SELECT 1; DROP VIEW v", "SELECT '; drop'"].map(changeIn), ["SELECT 1; DROP VIEW v", undefined]);
});

void test("names are found in any case and with quotes, and each node has a path of its own", () => {
  const kinds = [["table", "Orders"], ["alert", "late"], ["materialized view", "Late"]];
  const nodes: GraphNode[] = kinds.map(([kind = "", name = ""]) => ({ id: `${kind}:${name}`, name, kind }));
  assert.deepEqual(nodes.map((node) => nodeAt(pathOf(node, nodes), nodes)), nodes);
  assert.deepEqual(["FROM orders", "FROM late"].map((query) => unservedInput(query, nodes)), ["orders", undefined]);
  assert.equal(proposeName("SELECT 1 AS late FROM t", ["Late"]), "late_2");
  assert.equal(createdView('CREATE VIEW "a""b" AS FROM t'), 'a"b');
});

void test("a dashboard of another client is read as far as it makes sense", () => {
  assert.deepEqual([null, { charts: "x" }, { charts: [null, { title: "t" }] }].map(chartsIn), [[], [], []]);
  assert.deepEqual(chartsIn({ charts: [{ query: "q", title: {}, kind: "pie" }] }), [{ title: "", query: "q", kind: "table" }]);
});

void test("the layout follows the edges, not the order of the boxes, and keeps parallel ones apart", () => {
  const boxes = ["views", "source", "join"].map((id) => ({ id, width: 100, height: 50 }));
  const arrows = [["source", "join"], ["source", "join"], ["join", "views"]].map(([from = "", to = ""]) => ({ from, to, width: 80, height: 30 }));
  const placed = place({ boxes, arrows }, false);
  assert.deepEqual([...placed.boxes].sort(([, a], [, b]) => a.x - b.x).map(([id]) => id), ["source", "join", "views"]);
  assert.equal(new Set(placed.arrows.map(({ path }) => path)).size, 3);
});
