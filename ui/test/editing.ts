// A step in which a user writes a query with the keyboard alone.
import assert from "node:assert/strict";

import { button, rows, see, visit } from "./browser";
import type { Context } from "./scene";

const SALES = [["Oslo", 5], ["Lima", 30], ["Oslo", 2], ["Graz", 9]] as const;

export async function completesColumnsAndPreviewsAnAggregate({ page, cluster, shoot }: Context) {
  const editor = page.getByLabel("Text of the job");
  const options = page.getByRole("listbox", { name: "Columns" }).getByRole("option");
  const selectedOption = async () => page.locator(`#${await editor.getAttribute("aria-activedescendant")}`).textContent();
  cluster.write("sales", SALES.map(([city, price]) => `${JSON.stringify({ city, "net price": price, note: "<b>" })}\n`).join(""));
  await cluster.run("stream", "create", "sales");
  await cluster.run("stream", "append", "sales", "sales");
  await visit(page, "new");
  await editor.fill("SELECT \nFROM 'json:stream:sales' s GROUP BY");
  const listed = page.getByRole("region", { name: "Columns of json:stream:sales" }).getByRole("button");
  await listed.first().waitFor();
  assert.deepEqual(await listed.allTextContents(), ["city VARCHAR", "net price BIGINT", "note VARCHAR"]);

  await page.keyboard.type(" ci");
  await options.first().waitFor();
  await page.keyboard.press("Tab");
  await page.keyboard.type(" ORDER BY total DESC");
  for (const key of ["Control+Home", "End", "Control+Space"]) await page.keyboard.press(key);
  await options.nth(2).waitFor();
  assert.equal(await selectedOption(), "city VARCHAR");
  await page.keyboard.press("Enter");
  await page.keyboard.type(", sum(s.n");
  await options.first().waitFor();
  for (const key of ["ArrowUp", "ArrowDown"]) await page.keyboard.press(key);
  assert.equal(await selectedOption(), "net price BIGINT");
  await shoot("editor-completion");
  await page.keyboard.press("Enter");
  await page.keyboard.type(") AS total");
  const query = `SELECT city, sum(s."net price") AS total\nFROM 'json:stream:sales' s GROUP BY city ORDER BY total DESC`;
  assert.equal(await editor.inputValue(), query);

  await see(page, "The query is valid for a preview");
  assert(await button(page, "Submit").isDisabled());
  await page.keyboard.press("Control+Enter");
  await see(page, "This result covers all of stream:sales (4 lines).");
  assert.deepEqual(await rows(page, "Preview").locator("td").allInnerTexts(), ["Lima", "30", "Graz", "9", "Oslo", "7"]);
  await shoot("editor-aggregate");

  // Escape closes only the list, and without a selection Enter begins a line.
  await page.keyboard.type(", no");
  await options.first().waitFor();
  await page.keyboard.press("Escape");
  await options.first().waitFor({ state: "detached" });
  await page.keyboard.type("t");
  await options.first().waitFor();
  await page.keyboard.press("Enter");
  await listed.last().click();
  assert.equal(await editor.inputValue(), query.replace("\n", ", not\nnote\n"));
}
