// A step that watches a server with live input and an alert, which has the name of a view.
import assert from "node:assert/strict";

import { see } from "./browser";
import { card, drawn, withServer } from "./console";
import type { Context } from "./scene";

const WATCHED_SHOP = `CREATE TABLE orders FROM 'sample:orders';
  CREATE MATERIALIZED VIEW revenue AS SELECT date_trunc('second', ts) AS at, sum(amount) AS revenue FROM orders GROUP BY 1;
  CREATE ALERT revenue FROM (SELECT count(*) AS seconds FROM revenue HAVING count(*) > 1) TO 'json:alerts.jsonl'`;

export const showsAnAlertAndAnUnfinishedSecond = (context: Context) =>
  withServer(context, "watched", WATCHED_SHOP, async (_, page) => {
    await page.getByRole("heading", { name: "watched", level: 1 }).waitFor();
    assert.equal(await page.title(), "watched · RainStorm");
    await see(drawn(page, "Result", "lines"), "○ not finished");
    await see(card(page, "revenue"), /([6-9]|\d\d) rows/);
    await context.shoot("server-unfinished", page);
    await page.getByRole("link", { name: "Overview" }).click();
    const alert = page.locator(".node.is-sink");
    await see(alert, "firing for 1 key");
    await see(alert, "1 message sent");
    await context.shoot("graph-alert", page);
    await alert.click();
    await see(card(page, "revenue"), "CREATE ALERT");
  });
