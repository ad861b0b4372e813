// Steps in which a user watches a job and the cluster.
import assert from "node:assert/strict";
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync } from "node:fs";
import { join } from "node:path";

import type { Page } from "playwright-core";

import type { Task } from "../src/api/jobs";
import { assertNoMarkup, button, chart, MARKUP, openPage, rows, see, visit } from "./browser";
import { eventually, logLine } from "./cluster";
import type { Context } from "./scene";

const SOME_RATE = /^[1-9][\d.]*k? rows\/s/;

function printedLink(run: ChildProcessWithoutNullStreams): Promise<string> {
  let printed = "";
  run.stderr.on("data", (chunk: Buffer) => (printed += chunk.toString()));
  return eventually(() => Promise.resolve(/http:\S+(?=\s)/.exec(printed)?.[0] ?? assert.fail(printed)));
}

export async function showsTheGraphAndTheHistory({ page, traffic, shoot }: Context) {
  traffic.extraLines += logLine(MARKUP) + `time=never path="${MARKUP}" status=200\n`;
  await page.getByRole("link", { name: "traffic" }).click();
  await see(page.locator(".edge").first(), SOME_RATE);
  await see(page.locator(".edge").nth(2), "by key");
  await see(page.locator(".side-stage"), "Stage 4 stores quarantined and late rows");
  await see(chart(page, "Watermark"), /behind$/);
  await see(chart(page, "Latency"), /^[\d.]+ m?s$/);
  for (const name of ["Throughput", "Lag", "Watermark", "Latency", "State size"]) await chart(page, name).locator("canvas").waitFor();

  await page.getByRole("button", { name: /^Stage 0/ }).click();
  await see(rows(page, "Sample"), /path="\/search"/);
  await shoot("overview");
}

export async function showsRowsAsText({ page, traffic, shoot }: Context) {
  traffic.extraLines += logLine("/very-late", new Date(Date.now() - 3_600_000)).repeat(3);
  await page.getByRole("link", { name: "Results" }).click();
  await see(chart(page, "requests in each window"), "/checkout");
  await button(page.getByRole("group", { name: "Column to chart" }), "errors").click();
  await chart(page, "errors in each window").locator("canvas").waitFor();
  await shoot("results");
  await page.getByLabel("Filter rows").fill("bold");
  await see(rows(page, "Results"), MARKUP);
  await assertNoMarkup(page);

  await page.getByRole("link", { name: "Quarantine" }).click();
  await see(rows(page, "Quarantined rows"), MARKUP);
  await assertNoMarkup(page);
  await shoot("quarantine");
  await page.getByRole("link", { name: "Late rows" }).click();
  await see(rows(page, "Late rows"), "/very-late");
  await page.getByRole("link", { name: "Logs" }).click();
  await see(rows(page, "Log lines"), "leader");
  await shoot("logs");
}

export async function marksTheBottleneckAndExplainsScaling({ page, cluster, traffic, shoot }: Context) {
  await page.getByRole("link", { name: "Scaling" }).click();
  await see(chart(page, "Input per task").first(), "LW 10/s and HW 50/s");
  await see(rows(page, "Changes of Stage 1"), /above/);
  await shoot("scaling");

  traffic.linesPerSecond = 600;
  await page.getByRole("link", { name: "Overview" }).click();
  await see(page.getByRole("button", { name: /geoip/ }), "Bottleneck");
  // The sentence has current figures in it, so the page and the command may need several attempts to agree.
  await eventually(async () => {
    const shown = await page.getByRole("region", { name: "Diagnosis" }).locator("p").first().innerText();
    const withoutFigures = (text: string) => text.replace(/[\d.,]+( [kKM]i?B)?|\s/g, "");
    assert.match(shown, /geoip/);
    assert(withoutFigures(await cluster.run("why", "traffic")).includes(withoutFigures(shown)), shown);
  });
  await shoot("bottleneck");
  traffic.linesPerSecond = 100;
}

export async function showsTheCurrentRowsOfAChangingResult({ page, cluster, browser, faults, shoot }: Context) {
  const stages = "changes=weights | by city | stats total=sum(amount)";
  const cells = (shown: Page, wanted: string[]) =>
    eventually(async () => assert.deepEqual(await rows(shown, "Results").locator("td").allInnerTexts(), wanted));
  cluster.write("orders.csv", "city,amount,weight\nOslo,5,1\nLima,7,1\nRome,1,1\n");
  await cluster.run("fs", "put", "orders.csv", "orders");
  await cluster.run("submit", "--detach", "--name", "current", `csv:tail:hydfs:orders ${stages} > json:stream:totals changes=weights`);
  await visit(page, "jobs/current/results");
  await cells(page, ["Lima", "7", "Oslo", "5", "Rome", "1"]);
  const changes = "Lima,7,-1\nOslo,10,1\n";
  cluster.write("more.csv", changes);
  await cluster.run("fs", "append", "orders", "more.csv");
  await cells(page, ["Oslo", "15", "Rome", "1"]);
  await see(page, "Current rows");
  await shoot("current-rows");
  await cluster.run("stop", "current");

  await visit(page, "new");
  await page.getByLabel("Text of the job").fill(`csv:tail:hydfs:orders ${stages} | top 1 total`);
  await page.getByLabel("Text of the job").press("Control+Enter");
  await see(rows(page, "Preview"), "15");

  const job = `csv:tail:orders.csv ${stages} > csv:- changes=weights`;
  const run = spawn(cluster.binary, ["run", "--ui", job], { cwd: cluster.directory, env: { PATH: process.env.PATH } });
  try {
    const local = await openPage(browser, await printedLink(run), faults);
    await local.getByRole("link", { name: "Results" }).click();
    await cells(local, ["Lima", "7", "Oslo", "5", "Rome", "1"]);
    appendFileSync(join(cluster.directory, "orders.csv"), changes);
    await cells(local, ["Oslo", "15", "Rome", "1"]);
    await local.close();
  } finally {
    run.kill("SIGKILL");
  }
}

// A thousand processes do not fit into CI, so the node's response is replaced by copies of a real task.
export async function staysResponsiveWithAThousandTasks({ page, cluster, shoot }: Context) {
  const [real] = (await cluster.run("tasks", "traffic", "--json")).split("\n").map((line) => JSON.parse(line) as Task);
  const copy = (_: unknown, i: number) => ({ ...real, task: i + 1, node: `n${(i % 16) + 1}`, busy: i === 700 ? 1 : Math.random() * 0.9 });
  await page.route("**/api/v1/tasks?*", (route) => route.fulfill({ json: { tasks: Array.from({ length: 1000 }, copy) } }));
  await visit(page, "jobs/traffic/tasks");
  await see(page, "1–25 of 1,000");
  assert.equal(await page.locator(".node-tasks i").count(), 1000);

  // Other processes share the machine, so this measures the page's CPU time instead of the elapsed time.
  const devtools = await page.context().newCDPSession(page);
  await devtools.send("Performance.enable", { timeDomain: "threadTicks" });
  const cpuMs = async () => 1000 * ((await devtools.send("Performance.getMetrics")).metrics.find(({ name }) => name === "TaskDuration")?.value ?? NaN);
  const before = await cpuMs();
  await page.locator("th button", { hasText: "Busy" }).click();
  await page.waitForResponse("**/api/v1/tasks?*");
  await see(rows(page, "Tasks").first(), /\.701$/);
  const used = (await cpuMs()) - before;
  console.log(`         sorting and refreshing 1,000 tasks took ${Math.round(used)} ms of CPU time`);
  assert(used < 1000);

  await shoot("thousand-tasks");
  await page.getByRole("button", { name: /^n16/ }).click();
  await see(page, "1–25 of 62");
  await page.unrouteAll();
}

export async function showsAKilledNode({ page, cluster, traffic, shoot }: Context) {
  const replicasOf = (table: string, name: string) => rows(page, table).filter({ hasText: name }).locator(".replicas");
  cluster.write("notes", "some text\n");
  await cluster.run("fs", "put", "notes", "<b>bold</b>");
  await visit(page, "cluster");
  await see(page, "3 of 3 nodes alive");
  for (const node of ["n1", "n2", "n3"]) await see(rows(page, "Nodes").filter({ hasText: node }), /^\d+\.\d+\.\d+(?![.\d])/);
  await see(rows(page, "Nodes").filter({ hasText: "n3" }), /^\d+%$/);
  await see(rows(page, "Streams").filter({ hasText: "web" }), /^2 ?h/);
  await see(replicasOf("Streams", "web"), "n3");
  await see(replicasOf("Files", "<b>bold</b>"), "n3");
  await assertNoMarkup(page);

  await cluster.run("dev", "kill", "n3");
  await see(rows(page, "Nodes").filter({ hasText: "n3" }), "failed");
  await see(rows(page, "Suspicions").filter({ hasText: "n3" }), "failed");
  await see(rows(page, "Repairs"), "2 of 3");
  await shoot("cluster");

  traffic.extraLines += logLine("/after-the-kill");
  await visit(page, "jobs/traffic/results");
  await see(page.getByLabel("Nodes that are down"), "Node n3 has been down");
  await page.getByLabel("Filter rows").fill("after");
  await see(rows(page, "Results"), "/after-the-kill");
  await page.getByRole("link", { name: "Tasks" }).click();
  await eventually(async () => assert.deepEqual(await page.locator(".node-tasks b").allInnerTexts(), ["n1", "n2"]));
  await shoot("tasks");
}

export async function reportsTheLossOfItsOwnNode({ page, cluster, shoot }: Context) {
  await cluster.run("dev", "kill", "n1");
  await see(page, "Node n1 has not responded");
  await rows(page, "Tasks").first().waitFor();
  await shoot("disconnected");
  await cluster.run("dev", "start", "n1");
  await page.getByText("has not responded").waitFor({ state: "hidden" });
  await visit(page, "cluster");
  await see(page, "2 of 3 nodes alive");
}

export async function showsARunInOneProcess({ cluster, browser, faults, shoot }: Context) {
  // Without a display or BROWSER, the command prints the link.
  const options = { cwd: cluster.directory, env: { PATH: process.env.PATH } };
  const run = spawn(cluster.binary, ["run", "--ui", "grep rain | replace rain storm"], options);
  try {
    run.stdin.write("rain one\nsun\nrain two\n");
    const page = await openPage(browser, await printedLink(run), faults);
    await see(page.locator(".graph"), "replace");
    assert.equal(await page.getByRole("link", { name: "Cluster" }).count(), 0);
    await shoot("run", page);
    await page.getByRole("link", { name: "Results" }).click();
    await see(rows(page, "Results"), "storm two");
    const exited = once(run, "exit");
    run.stdin.end();
    await see(page, "The run has ended");
    assert.deepEqual(await exited, [0, null]);
  } finally {
    run.kill();
  }
}
