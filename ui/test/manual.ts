// A step in which a user reads the manual that a node serves.
import assert from "node:assert/strict";

import { NARROW, openPage, see, WIDE } from "./browser";
import type { Context } from "./scene";

export async function readsAndSearchesTheManual({ page, browser, faults, shoot }: Context) {
  const address = await page.getByRole("link", { name: "Help" }).evaluate((link: HTMLAnchorElement) => link.href);
  const manual = await openPage(browser, address, faults);
  await manual.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await shoot("manual", manual);
  await manual.getByRole("textbox", { name: "Search" }).pressSequentially("watermarks");
  const result = manual.locator('.md-search-result a[href*="concepts/time.html"]').first();
  await result.waitFor();
  await shoot("manual-search", manual);
  await result.click();
  await see(manual.getByRole("heading"), "Late rows");
  await shoot("manual-time", manual);

  await manual.locator("pre").first().scrollIntoViewIfNeeded(); // The theme adds a button when its block is visible.
  await manual.getByTitle("Copy to clipboard").first().click();
  const copied = await manual.evaluate(() => navigator.clipboard.readText());
  assert.match(copied, /^printf [^]*\nrainstorm run .*'\n?$/, "the button copies the commands without prompts or output");

  await manual.setViewportSize(NARROW);
  assert(await manual.evaluate(() => document.documentElement.scrollWidth <= innerWidth), "the page fits a narrow screen");
  await shoot("manual-narrow", manual);
  await manual.setViewportSize(WIDE);
  await manual.locator(".md-sidebar--primary label", { hasText: "Reference" }).first().click();
  await manual.getByRole("link", { name: "Functions", exact: true }).click();
  await see(manual, "Window functions");
  await shoot("manual-functions", manual);
  await manual.close();
}
