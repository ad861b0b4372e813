// Tests of the page's pure functions.
import "./chart_units";

import assert from "node:assert/strict";
import { test } from "node:test";

import type { History } from "../src/api/jobs";
import type { RowTable } from "../src/api/rows";
import { asTyped, steps, tokenize } from "../src/components/job_text";
import { completionAt } from "../src/editor/completion";
import { errorRange, withSource, withStage } from "../src/editor/draft";
import { bytes, compact, dateTime, duration, rate } from "../src/format";
import { appendHistory } from "../src/job/history";
import { failuresIn, logEntries } from "../src/job/log_entries";
import { queryBehind } from "../src/job/query";
import { averageFlow, movingAverage } from "../src/job/smoothing";
import { measureColumns, newestFirst, windowSeries } from "../src/job/windows";

function history(time: number[], stages = [0]): History {
  const series = { rate: time, rate_out: time, lag_bytes: time, watermark: time, latency_seconds: time, state_bytes: time };
  return { time, ...series, stages: stages.map((stage) => ({ stage, tasks: time, rate: time, busy: time })) };
}

const WINDOWS: RowTable = {
  format: "columns",
  columns: [
    { name: "window_start", type: "time", key: true },
    { name: "window_end", type: "time", key: true },
    { name: "status", type: "number", key: true },
    { name: "n", type: "number" },
  ],
  window: { start: 0, end: 1 },
  rows: [
    ["1970-01-01T00:00:10Z", "1970-01-01T00:00:20Z", "200", "7"],
    ["1970-01-01T00:00:10Z", "1970-01-01T00:00:20Z", "404", "1"],
    ["1970-01-01T00:00:20Z", "1970-01-01T00:00:30Z", "500", "9"],
    ["1970-01-01T00:00:20Z", "1970-01-01T00:00:30Z", "200", null],
  ],
  more: false,
};

void test("rounding carries into the next unit", () => {
  assert.deepEqual([999, 999.6, 1234, 999_999].map(compact), ["999", "1k", "1.23k", "1M"]);
  assert.deepEqual([0, 1500, 2e15].map(bytes), ["0 B", "1.5 kB", "2 PB"]);
  assert.deepEqual([0.04, 0.25, 12.4].map(rate), ["0/s", "0.3/s", "12/s"]);
  assert.deepEqual([0.0123, 0.9999, 59.7, 3599.8, 90_000].map(duration), ["12.3 ms", "1 s", "1 min 0 s", "1 h 0 min", "1 d 1 h"]);
  assert.equal(dateTime(1e18), "–");
});

void test("history takes each point once, and keeps ten minutes", () => {
  assert.deepEqual(appendHistory(history([1, 2]), history([2, 3])), history([1, 2, 3]));
  assert.deepEqual(appendHistory(history([1, 2]), history([])), history([1, 2]));
  let all = history([]);
  for (let second = 1; second <= 2000; second++) all = appendHistory(all, history([second]));
  assert.deepEqual(all, history(Array.from({ length: 600 }, (_, i) => 1401 + i)));
});

void test("history has a gap where nothing is known", () => {
  const joined = appendHistory(history([1]), history([20], [0, 1]));
  assert.deepEqual(joined.rate, [1, null, 20]);
  assert.deepEqual(joined.stages[1]?.tasks, [null, null, 20]);
});

void test("an edge's rate is the mean of the samples that have the edge", () => {
  const sample = (to: number, rate: number) => ({
    rate_out: rate,
    stages: [],
    edges: [{ from: 0, to, routing: "hash" as const, quarantine: false, rate, byte_rate: rate }],
  });
  assert.deepEqual(averageFlow([sample(2, 600), sample(1, 300), sample(1, 0)]), { ...sample(1, 150), rate_out: 300 });
});

void test("a moving average spreads a batch over five seconds, and keeps gaps", () => {
  assert.deepEqual(movingAverage([0, 0, 0, 0, 50, 0, 0, 0, 0, 0, null, 8]), [0, 0, 0, 0, 10, 10, 10, 10, 10, 0, null, 2]);
});

void test("a chart of windows has the largest keys, and no value for a missing row", () => {
  assert.deepEqual(measureColumns(WINDOWS), [3]);
  const series = [
    { label: "200", values: [7, null] },
    { label: "500", values: [null, 9] },
  ];
  assert.deepEqual(windowSeries(WINDOWS, 3, 2), { time: [10, 20], series, keys: 3 });
});

void test("the newest window comes first, with its rows in order", () => {
  assert.deepEqual(newestFirst(WINDOWS).map((row) => row[2]), ["500", "200", "200", "404"]);
});

void test("the place of an error counts code points", () => {
  const marked = (text: string, line: number, column: number, length: number) =>
    text.slice(...(errorRange(text, { code: "", message: "", line, column, length }) ?? []));
  assert.equal(marked("grep 🌧🌧 | wher x", 1, 11, 4), "wher");
  assert.equal(marked("🌧\n🌧 é🌧 x", 2, 3, 2), "é🌧");
  assert.equal(marked("grep |", 1, 7, 0), "");
  assert.equal(errorRange("grep", { code: "", message: "" }), undefined);
});

void test("steps end at pipes and at the sink, but not inside an expression", () => {
  assert.deepEqual(steps(`grep 'a|b' | where a || b > 1 > stream:out`), ["grep 'a|b'", "where a || b > 1", "stream:out"]);
  const compiled = ["SELECT k, a || 'it... (query:1:8)", "GROUP BY k (query:2:10)"];
  assert.deepEqual(steps(compiled.join(" | ")), compiled);
});

void test("the field names of a job file are marked", () => {
  const marked = tokenize("apiVersion: rainstorm/v1\nstages:\n  - run: [grep, 'a: b']").filter(({ kind }) => kind === "verb");
  assert.deepEqual(marked.map(({ text }) => text), ["apiVersion:", "stages:", "run:"]);
});

void test("SQL has its keywords, strings and comments marked, and a pipeline is not taken for it", () => {
  const query = "-- it's new\nselect a || '|' From 'stream:x | grep from' /* 🌧";
  assert.equal(tokenize(query).map(({ text }) => text).join(""), query);
  const marked = (wanted: string) => tokenize(query).filter(({ kind }) => kind === wanted).map(({ text }) => text);
  assert.deepEqual(marked("verb"), ["select", "From"]);
  assert.deepEqual(marked("comment"), ["-- it's new", "/* 🌧"]);
  assert.deepEqual(steps("select a | count"), ["select a", "count"]);
});

void test("a job shows the latest query that was compiled to its text", () => {
  const long = "x".repeat(4087);
  const entries = [["old", "a | b"], ["new", "a | b"], ["other", "a"], ["long", `${long}\uFFFD`]] as const;
  const behind = (text: string) => queryBehind(text, entries.map(([query, text]) => ({ query, text })));
  assert.deepEqual(["a | b", "a | c", `${long}é and more`].map(behind), ["new", undefined, "long"]);
});

void test("the guide's sources go after FROM in a query", () => {
  assert.equal(withSource("SELECT a", "stream:a"), "SELECT a FROM 'stream:a'");
  assert.equal(withSource("SELECT a from ", "stream:a"), "SELECT a FROM 'stream:a'");
  assert.equal(withSource("SELECT a FROM 'it''s' WHERE b", "hydfs:'x y'"), "SELECT a FROM 'hydfs:''x y''' WHERE b");
});

void test("the guide's sources and stages go where they belong", () => {
  assert.equal(withSource("", "stream:a"), "stream:a");
  assert.equal(withSource("hydfs:'x y' | count", "stream:a"), "stream:a | count");
  assert.equal(withSource("count", "stream:a"), "stream:a | count");
  assert.equal(withStage("stream:a > stream:b", "count"), "stream:a\n  | count > stream:b");
});

// The caret is at the caret sign. Returns the text after each of the choices.
function completed(marked: string): string[] {
  const columns = (types: Record<string, string>) => Object.entries(types).map(([name, type]) => ({ name, type }));
  const user = 'STRUCT(id DECIMAL(9,2), "home, town" STRUCT(zip VARCHAR))';
  const sources = [
    { name: "json:stream:a", aliases: ["a"], columns: columns({ id: "BIGINT", order: "BIGINT", 'o"dd': "ANY", user }) },
    { name: "items", aliases: [], columns: columns({ id: "BIGINT", Item: "VARCHAR" }) },
  ];
  const text = marked.replace("^", "");
  const { range = [0, 0], choices = [] } = completionAt(text, marked.indexOf("^"), sources) ?? {};
  return choices.map(({ spelled }) => text.slice(0, range[0]) + spelled + text.slice(range[1]));
}

void test("a column is completed once, in its own case, and with the quotes that it needs", () => {
  assert.deepEqual(completed("SELECT i^x, 1"), ["SELECT id, 1", "SELECT Item, 1"]);
  assert.deepEqual(completed("SELECT o^"), ['SELECT "order"', 'SELECT "o""dd"']);
  assert.deepEqual(completed('SELECT "o""^" FROM'), ['SELECT "o""dd" FROM']);
  assert.deepEqual(completed("json:stream:a | where o^"), ["json:stream:a | where `order`", 'json:stream:a | where `o"dd`']);
});

void test("a table or a struct before a dot limits the columns", () => {
  assert.deepEqual(completed("SELECT A.i^"), ["SELECT A.id"]);
  assert.deepEqual(completed("SELECT items.^"), ["SELECT items.id", "SELECT items.Item"]);
  assert.deepEqual(completed("SELECT user.^"), ["SELECT user.id", 'SELECT user."home, town"']);
  assert.deepEqual(completed('SELECT a.user."home, town".^'), ['SELECT a.user."home, town".zip']);
});

void test("no column is offered in a string, a comment or an address, or in place of a verb", () => {
  for (const text of ["SELECT 'i^", "SELECT -- i^", "SELECT /* i^ */", "SELECT 1^", "stream:a | u^", "stream:a > stream:i^", "i^"]) {
    assert.deepEqual(completed(text), [], text);
  }
});

void test("an error appears once, in its order and with real line breaks", () => {
  const quoted = 'reason="stage \\"x\\" failed\\nstderr: Traceback\\nKeyError: 1\\nnext: fix it"';
  const error = 'stage "x" failed\nstderr: Traceback\nKeyError: 1\nnext: fix it';
  const of = (task: string, text: string, level?: string) => ({ node: "n1", task, text, ...(level && { time: "T", level }) });
  const entries = logEntries([
    of("x.0", "one"),
    of("x.0", "two"),
    of("x.0", `task failed ${quoted}`, "error"),
    ...error.split("\n").map((line) => of("x.0", line)),
    of("leader", `task is replaced ${quoted}`, "info"),
    of("leader", 'task is replaced reason="its node failed"', "info"),
  ]);
  assert.deepEqual(entries.map(({ text, reason }) => reason ?? text), ["one\ntwo", error, 'stage "x" failed', "its node failed"]);
  assert.deepEqual(failuresIn(entries).map(({ reason }) => reason), [error, "its node failed"]);
});

void test("only the operator of a where loses its quotes", () => {
  assert.equal(asTyped("read | where status '>=' 500 | grep '>' x"), "read | where status >= 500 | grep '>' x");
});
