// Steps in which a user builds views, charts and dashboards.
import assert from "node:assert/strict";
import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";

import type { Page } from "playwright-core";

import type { ViewGraph } from "../src/api/views";
import { assertNoMarkup, button, chart, MARKUP, NARROW, openPage, rows, see, visit } from "./browser";
import { eventually } from "./cluster";
import { addToDashboard, card, drawn, editor, holds, linkOfDashboard, listed, order, ORDERS, run, signIn, TABLE, withServer } from "./console";
import type { Context } from "./scene";
import type { Server } from "./server";

const PER_SECOND = "SELECT date_trunc('second', ts) AS at, sum(amount) AS revenue\nFROM orders GROUP BY 1";

async function becomesOwnerAndChartsAQuery({ cluster, shoot }: Context, server: Server, page: Page) {
  await see(card(page, "orders"), "json:tail:orders.jsonl");
  await editor(page).fill(PER_SECOND);
  await see(page, "so this query needs a view");
  await shoot("server-first", page);
  await button(page, "Create view").click();
  await signIn(page, "wrong");
  await see(page.getByRole("dialog"), "not the owner's password");
  await signIn(page, server.readPassword);
  await see(page.getByRole("dialog"), "can only read");
  await shoot("server-sign-in", page);
  await signIn(page, server.url);

  const lines = drawn(page, "Result", "lines");
  await lines.locator("canvas").waitFor();
  await holds(lines.locator(".legend b"), ["25"]);
  appendFileSync(join(cluster.directory, "orders.jsonl"), order(3, "tea", 1200));
  await holds(lines.locator(".legend b"), ["1,200"]);
  await see(card(page, "Definition"), "date_trunc");
  await shoot("server-lines", page);
  await addToDashboard(page, "Revenue", MARKUP);
}

async function chartsBarsAndANumber({ shoot }: Context, page: Page) {
  await page.getByRole("link", { name: "Views" }).click();
  await editor(page).fill("SELECT sum(amuont) FROM orders");
  await button(page, "Create view").click();
  await see(page.getByRole("alert"), /^There is no column amuont/);
  await editor(page).fill("SELECT product, sum(amount) AS sold FROM orders GROUP BY 1");
  await editor(page).press("Control+Enter");
  await button(card(page, "Plan"), "Apply change").click();
  await holds(drawn(page, "Result", "bars").locator("li > :first-child"), ["tea", MARKUP, "=1+1"]);
  await assertNoMarkup(page);
  await shoot("server-bars", page);
  const [download] = await Promise.all([page.waitForEvent("download"), button(page, "Download CSV").click()]);
  assert.equal(download.suggestedFilename(), "sold.csv");
  assert.deepEqual(readFileSync(await download.path(), "utf8").trim().split("\n").sort(), ["'=1+1,20", `${MARKUP},30`, "product,sold", "tea,1215"]);
  await button(page, "Table").click();
  await see(rows(page, "Result"), MARKUP);
  await button(page, "Bars").click();
  await addToDashboard(page, MARKUP, MARKUP);

  await page.getByRole("link", { name: "Views" }).click();
  await run(page, "SELECT sum(revenue) AS total, count(*) AS seconds FROM revenue");
  await holds(drawn(page, "Result", "number").locator("dd"), ["1,265", "4"]);
  await addToDashboard(page, "Total", MARKUP);
}

/** Reverses the first charts of a dashboard, as another user might. */
async function reverseCharts(server: Server, dashboard: string, count: number) {
  const url = new URL(`/api/v1/jobs/shop/dashboards/${encodeURIComponent(dashboard)}`, server.link);
  const headers = { Authorization: `Bearer ${new URL(server.url).password}`, "Content-Type": "application/json" };
  const { document } = (await (await fetch(url, { headers })).json()) as { document: { charts: unknown[] } };
  document.charts.unshift(...document.charts.splice(0, count).reverse());
  assert((await fetch(url, { method: "PUT", headers, body: JSON.stringify({ document }) })).ok);
}

export const chartsAQueryAndSurvivesAKill = (context: Context) =>
  withServer(context, "shop", TABLE, async (server, page) => {
    const { cluster, browser, faults, shoot } = context;
    await becomesOwnerAndChartsAQuery(context, server, page);
    await chartsBarsAndANumber(context, page);
    await button(page, "Edit").click();
    await button(card(page, "Total"), "Move earlier").click();
    await holds(page.locator(".tile h2"), ["Revenue", "Total", MARKUP]);
    await shoot("dashboard-editing", page);
    await button(page, "Done").click();
    await assertNoMarkup(page);

    const link = await linkOfDashboard(page);
    assert.equal(link.replace("/jobs/shop/", "/jobs/j1/"), `${new URL(server.link).origin}/#/jobs/j1/dashboards/${encodeURIComponent(MARKUP)}`);
    const download = page.waitForRequest((request) => request.postData()?.includes('"format":"csv"') ?? false);
    await Promise.all([page.waitForEvent("download"), button(card(page, "Revenue"), "Download CSV").click()]);
    assert.deepEqual((await download).postDataJSON(), { text: "SELECT * FROM revenue", format: "csv" });
    await holds(chart(page, "Total").locator("dd"), ["1,265", "4"]);
    await server.kill();
    await see(page, "The server has not responded");
    await see(card(page, "Total"), "not updating");
    await shoot("dashboard-away", page);
    appendFileSync(join(cluster.directory, "orders.jsonl"), order(4, "tea", 35));
    await server.start();
    await holds(chart(page, "Total").locator("dd"), ["1,300", "5"]);
    await holds(chart(page, "Revenue").locator(".legend b"), ["35"]);
    await page.getByText("has not responded").waitFor({ state: "hidden" });
    await shoot("dashboard", page);

    const guest = await openPage(browser, link, faults);
    await signIn(guest, server.readPassword);
    await holds(chart(guest, "Total").locator("dd"), ["1,300", "5"]);
    await button(guest, "Edit").click();
    await guest.getByRole("dialog", { name: "Sign in to edit" }).waitFor();
    await guest.close();

    // The owner's login has survived too.
    await button(page, "Edit").click();
    await button(card(page, "Total"), "Remove chart").click();
    await reverseCharts(server, MARKUP, 2);
    await holds(page.locator(".tile h2"), ["Total", "Revenue", MARKUP]);
    await button(page, "Remove").click();
    await holds(page.locator(".tile h2"), ["Revenue", MARKUP]);
    await button(page, "Delete dashboard").click();
    await button(page, "Delete").click();
    await see(page, "No dashboards yet");
  });

// The name of a view cannot have a slash.
const MARKED_NAME = "<img src=x onerror=alert(1)><b>bold";
const THIRTY_VIEWS = [
  TABLE,
  "CREATE MATERIALIZED VIEW sold AS SELECT product, sum(amount) AS amount FROM orders GROUP BY 1",
  `CREATE MATERIALIZED VIEW "${MARKED_NAME}" AS SELECT count(*) AS "${MARKUP}" FROM sold`,
  "CREATE MATERIALIZED VIEW broken AS SELECT product, 100 // (amount - 30) AS share FROM sold",
  ...Array.from({ length: 27 }, (_, i) => `CREATE MATERIALIZED VIEW over_${i} AS FROM ${i < 6 ? "sold" : `over_${i % 6}`} WHERE amount > ${i}`),
  "COPY (FROM over_0) TO 'json:file:sold.jsonl changes=weights'",
].join(";\n");

/** Returns the numbers of the boxes at which each arrow of the graph starts and ends, or -1 where it touches none. */
function endsOfArrows(page: Page): Promise<number[][]> {
  return page.locator(".graph").evaluate((graph) => {
    const boxes = [...graph.querySelectorAll<HTMLElement>(".box")];
    const boxAt = ({ x, y }: DOMPoint) =>
      boxes.findIndex(({ offsetLeft: left, offsetTop: top, offsetWidth: width, offsetHeight: height }) => {
        return Math.abs(x - left - width / 2) <= width / 2 + 1 && Math.abs(y - top - height / 2) <= height / 2 + 1;
      });
    return [...graph.querySelectorAll<SVGPathElement>(".arrow")].map((path) => [0, path.getTotalLength()].map((at) => boxAt(path.getPointAtLength(at))));
  });
}

async function showsTheGraphAndItsTasks({ shoot }: Context, server: Server, page: Page) {
  await page.getByRole("link", { name: "Overview" }).click();
  const graph = page.getByRole("group", { name: "Graph" });
  await see(graph.getByTitle("broken"), "0 cannot be a divisor");
  await see(graph.getByTitle("sold", { exact: true }), /3 rows · .*\/s · lag/);
  const names = await graph.locator(".node b").allInnerTexts();
  const arrows = (await endsOfArrows(page)).map((ends) => ends.map((box) => names[box]).join(" > "));
  assert.deepEqual([names.length, arrows.length], [32, 31]);
  for (const arrow of ["orders > sold", `sold > ${MARKED_NAME}`, "over_2 > over_26"]) assert(arrows.includes(arrow), arrow);
  assert.doesNotMatch(await page.innerText("main"), /sql_\d|> view:/);
  await assertNoMarkup(page);
  await shoot("graph", page);

  await page.getByRole("link", { name: "Show the tasks" }).click();
  const headers = { Authorization: `Bearer ${server.readPassword}` };
  await eventually(async () => {
    const response = await fetch(new URL("/api/v1/jobs/j1/metrics", server.link), { headers });
    const { edges } = (await response.json()) as { edges: { from: number; to: number; quarantine: boolean }[] };
    const stages = await page.getByRole("group", { name: "Stages" }).locator(".stage-head b").allInnerTexts();
    const wanted = edges.filter((edge) => !edge.quarantine).map(({ from, to }) => `Stage ${from} > Stage ${to}`);
    const labels = await page.locator(".edge").allInnerTexts();
    const drawnEdges = (await endsOfArrows(page)).flatMap((ends, i) => {
      return Array<string>(Number(/(\d+) edges/.exec(labels[i] ?? "")?.[1] ?? 1)).fill(ends.map((box) => stages[box]).join(" > "));
    });
    assert(wanted.length > 30);
    assert.deepEqual(drawnEdges.sort(), wanted.sort());
  });
  await shoot("graph-tasks", page);
}

// A real fill may end between two polls, so this holds the statement back and adds a fill to the server's graph.
async function appliesAndShowsTheFill({ shoot }: Context, page: Page) {
  let release = () => {};
  const released = new Promise<void>((resolve) => (release = resolve));
  let left = 4_000_000;
  await page.route("**/query", async (route) => {
    if (route.request().postData()?.includes("may_change")) await released;
    await route.fallback();
  });
  await page.route("**/graph", async (route) => {
    const { nodes, edges } = (await (await route.fetch()).json()) as ViewGraph;
    const filling = nodes.map((node) => (node.name === "broken" ? { ...node, rebuilding: { rows: 1200 }, behind_bytes: left } : node));
    await route.fulfill({ json: { nodes: filling, edges, fill_rows: 5000 } });
  });
  await button(page, "Apply change").click();
  await see(page, "Filling broken: 1,200 rows so far, 4 MB of input left");
  await see(page, "Reading what the job has kept: 5,000 rows so far");
  left = 1_000_000;
  await page.locator("progress[value='3000000'][max='4000000']").waitFor();
  await shoot("fill", page);
  release();
  await page.locator("progress").waitFor({ state: "detached" });
  await page.unrouteAll({ behavior: "ignoreErrors" });
}

export const showsAndChangesThirtyViews = (context: Context) =>
  withServer(context, "many", THIRTY_VIEWS, async (server, page) => {
    const { shoot } = context;
    await showsTheGraphAndItsTasks(context, server, page);
    await button(page, "Sign in to edit").click();
    await signIn(page, new URL(server.url).password);
    await button(page, "Sign out").waitFor();
    await page.getByRole("link", { name: "Views" }).click();
    await listed(page, MARKED_NAME).click();
    await holds(drawn(page, "Result", "number").locator("dt, dd"), [MARKUP, "3"]);
    await assertNoMarkup(page);

    await listed(page, "broken").click();
    await see(card(page, "broken"), "0 cannot be a divisor");
    await button(page, "Edit").click();
    const statement = await editor(page).inputValue();
    assert.match(statement, /^CREATE OR REPLACE MATERIALIZED VIEW broken AS SELECT product, 100 \/\//);
    await editor(page).fill(statement.replace("- 30", "- 10"));
    await button(page, "Show plan").click();
    await see(card(page, "Plan"), "Rebuild the view broken");
    await shoot("plan", page);
    await appliesAndShowsTheFill(context, page);
    await holds(drawn(page, "Result", "bars").locator("b"), ["20", "10", "5"]);

    await listed(page, MARKED_NAME).click();
    await card(page, MARKED_NAME).waitFor();
    await button(page, "Drop").click();
    await see(card(page, "Plan"), /^Drop the view/);
    await assertNoMarkup(page);
    await button(page, "Apply change").click();
    await listed(page, MARKED_NAME).waitFor({ state: "detached" });

    await editor(page).fill("CREATE MATERIALIZED VIEW typed AS\nSELECT max(amount) AS most FROM sold");
    await editor(page).press("Control+Enter");
    await button(page, "Apply change").click();
    await holds(card(page, "typed").locator("dd"), ["30"]);
    assert.match(page.url(), /views\/typed$/);

    await listed(page, "sold").click();
    await card(page, "sold").waitFor();
    await addToDashboard(page, "Sold", "Shop");
    await page.emulateMedia({ colorScheme: "dark" });
    const tabs = { "views/sold": ".bars", dashboards: ".tile .bars", overview: ".node", tasks: ".stage" };
    for (const size of ["dark", "narrow"]) {
      if (size === "narrow") await page.setViewportSize(NARROW);
      for (const [path, content] of Object.entries(tabs)) {
        await visit(page, `jobs/j1/${path}`);
        await page.locator(content).first().waitFor();
        await shoot(`${size}-server-${path.replace("/sold", "")}`, page);
        assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), page.viewportSize()?.width, `${path} is too wide`);
      }
    }
  });

export async function servesViewsAndADashboardOnTheCluster({ page, cluster, browser, faults, shoot }: Context) {
  cluster.write("orders.jsonl", ORDERS);
  await cluster.run("stream", "create", "orders");
  await cluster.run("stream", "append", "orders", "orders.jsonl");
  await page.getByRole("link", { name: "New job" }).click();
  await page.getByLabel("Text of the job").fill("CREATE MATERIALIZED VIEW sold AS\nSELECT product, sum(amount) AS amount FROM 'json:stream:orders' GROUP BY 1");
  await see(page, "The job is valid, and serves its views");
  await button(page, "Submit").click();
  await page.getByLabel("Name").fill("store");
  await page.keyboard.press("Enter");
  await holds(drawn(page, "Result", "bars").locator("b"), ["30", "20", "15"]);
  await assertNoMarkup(page);

  // The view divides whole numbers as its query did.
  await run(page, "SELECT sum(amount)::int / 2 AS half FROM sold");
  await holds(chart(page, "Result").locator("dd"), ["32"]);
  await button(page, "Create view").click();
  await holds(card(page, "half").locator("dd"), ["32"]);
  await shoot("cluster-views");
  await addToDashboard(page, "Half", "Shop");

  const { hash } = new URL(await linkOfDashboard(page));
  const atOtherNode = new URL(hash, await cluster.run("ui", "--print", "--node", "n2")).href;
  for (const [name, ...rights] of [["wall", "--views", "store"], ["auditor", "--read-only"]] as const) {
    const guest = await openPage(browser, atOtherNode, faults);
    const secret = await cluster.run("token", "create", "-q", "--node", "n2", name, ...rights);
    await signIn(guest, secret);
    await holds(chart(guest, "Half").locator("dd"), ["32"]);
    assert.equal(await button(guest, "Edit").count(), 0);
    await visit(guest, "jobs/traffic/dashboards/Shop");
    await (name === "wall" ? guest.getByRole("alert") : guest.getByRole("heading", { name: "traffic" })).waitFor();
    assert.equal(await chart(guest, "Half").count(), 0);
    await guest.close();
  }
  await visit(page, "jobs");
  await cluster.run("stop", "store");
}
