// Takes the README's picture of a dashboard, on four minutes of generated orders.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { SavedChart } from "../src/dashboards/store";
import { launchChromium, openPage, visit, WIDE } from "./browser";
import { eventually } from "./cluster";
import { Server } from "./server";

const SECONDS = 240;
const REGIONS = ["Europe", "Europe", "Europe", "Americas", "Americas", "Asia"];
const PRICES = { Umbrella: 24, Raincoat: 89, Boots: 65, Poncho: 19, Hat: 22, "Dry bag": 31, Socks: 9, Towel: 14 };

const SCRIPT = `
CREATE TABLE orders (ts timestamp, region text, product text, amount bigint) FROM 'json:tail:orders.jsonl';
CREATE MATERIALIZED VIEW revenue AS
  SELECT time_bucket(INTERVAL '5 seconds', ts) AS at, region, sum(amount) AS revenue, count(*) AS orders FROM orders GROUP BY ALL;
CREATE MATERIALIZED VIEW products AS SELECT product, sum(amount) AS revenue FROM orders GROUP BY ALL`;

const CHARTS: SavedChart[] = [
  { title: "Revenue by region", kind: "lines", query: "SELECT at, region, revenue FROM revenue" },
  { title: "Totals", kind: "number", query: 'SELECT sum(revenue) AS revenue, sum(orders) AS orders, sum(revenue)::float / sum(orders) AS "average order" FROM revenue' },
  { title: "Best sellers", kind: "bars", query: "SELECT * FROM products ORDER BY revenue DESC" },
  { title: "Orders in 5 seconds", kind: "bars", query: "SELECT at, sum(orders) AS orders FROM revenue GROUP BY at" },
];

function orders(): string {
  const products = Object.entries(PRICES);
  const start = Math.floor(Date.now() / 5000) * 5 - SECONDS;
  const order = (second: number) => {
    const [product, amount] = products[Math.floor(Math.random() ** 1.6 * products.length)] ?? [];
    const region = REGIONS[Math.floor(Math.random() * REGIONS.length)];
    return `${JSON.stringify({ ts: new Date((start + second) * 1000).toISOString(), region, product, amount })}\n`;
  };
  const rateAt = (second: number) => Math.round(60 + second / 4 + 18 * Math.sin(second / 19));
  return Array.from({ length: SECONDS }, (_, second) => Array.from({ length: rateAt(second) }, () => order(second)).join("")).join("");
}

export async function photograph(binary: string): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "rs-ui-"));
  const server = new Server(binary, directory, "shop", SCRIPT);
  const browser = await launchChromium();
  try {
    writeFileSync(join(directory, "orders.jsonl"), orders());
    await server.start();
    const headers = { Authorization: `Bearer ${new URL(server.url).password}`, "Content-Type": "application/json" };
    const request = { method: "PUT", headers, body: JSON.stringify({ document: { charts: CHARTS } }) };
    await eventually(async () => assert((await fetch(new URL("/api/v1/jobs/j1/dashboards/Shop", server.link), request)).ok));
    const page = await openPage(browser, server.link, []);
    await page.getByRole("link", { name: "Dashboards" }).waitFor();
    await visit(page, "jobs/j1/dashboards/Shop");
    await page.locator(".tile figure").nth(CHARTS.length - 1).waitFor();
    await page.setViewportSize({ ...WIDE, height: await page.evaluate(() => document.body.scrollHeight) });
    await page.screenshot({ path: "docs/ui.png" });
  } finally {
    await Promise.all([browser.close(), server.kill()]);
    rmSync(directory, { recursive: true });
  }
}
