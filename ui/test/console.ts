// What the steps about views, charts and dashboards share.
import assert from "node:assert/strict";

import type { Locator, Page } from "playwright-core";

import { button, chart, MARKUP, openPage } from "./browser";
import { eventually } from "./cluster";
import type { Context } from "./scene";
import { Server } from "./server";

export const TABLE = "CREATE TABLE orders (ts timestamp, product text, amount bigint) FROM 'json:tail:orders.jsonl'";

export const order = (second: number, product: string, amount: number) =>
  `${JSON.stringify({ ts: new Date(Date.UTC(2026, 2, 2, 10, 0, second)).toISOString(), product, amount })}\n`;
export const ORDERS = order(0, "tea", 10) + order(1, MARKUP, 30) + order(2, "=1+1", 20) + order(2, "tea", 5);

export const editor = (page: Page) => page.getByLabel("SQL", { exact: true });
export const card = (page: Page, title: string) => page.getByRole("region", { name: title, exact: true });
export const drawn = (page: Page, name: string, kind: string) => chart(page, name).and(page.locator(`[data-kind=${kind}]`));
export const listed = (page: Page, name: string) => page.getByRole("navigation", { name: "Tables, views and sinks" }).getByTitle(name, { exact: true });
export const holds = (elements: Locator, texts: string[]) => eventually(async () => assert.deepEqual(await elements.allInnerTexts(), texts));

export async function signIn(page: Page, secret: string): Promise<void> {
  await page.getByLabel("or password").fill(secret);
  await button(page, "Sign in").click();
}

export async function run(page: Page, query: string): Promise<void> {
  await editor(page).fill(query);
  await button(page, "Run").click();
}

export async function addToDashboard(page: Page, title: string, dashboard: string): Promise<void> {
  await button(page, "Add to dashboard").click();
  await page.getByLabel("Title").fill(title);
  await page.getByRole("dialog").getByLabel("Dashboard", { exact: true }).fill(dashboard);
  await button(page, "Add chart").click();
  await card(page, title).waitFor();
  await button(page, "Link").waitFor();
}

export async function linkOfDashboard(page: Page): Promise<string> {
  await button(page, "Link").click();
  const link = await page.getByRole("textbox", { name: "Link" }).inputValue();
  await button(page, "Close").click();
  return link;
}

export async function withServer(context: Context, name: string, script: string, play: (server: Server, page: Page) => Promise<void>) {
  const { cluster, browser, faults, shoot } = context;
  const server = new Server(cluster.binary, cluster.directory, name, script);
  let page: Page | undefined;
  cluster.write("orders.jsonl", ORDERS);
  try {
    await server.start();
    page = await openPage(browser, server.link, faults);
    await play(server, page);
  } catch (error) {
    console.log(`The page of the server shows:\n${await page?.innerText("body")}`);
    await shoot("failure-of-server", page);
    throw error;
  } finally {
    await page?.close();
    await server.kill();
  }
}
