// Debian's Chromium, with a record of everything that a correct page never does.
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";

import { type Browser, chromium, type Locator, type Page } from "playwright-core";

import { PATIENCE_MS } from "./cluster";

export const WIDE = { width: 1360, height: 890 };
export const NARROW = { width: 390, height: 800 };

const NO_BACKGROUND_TRAFFIC = [
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];

export function launchChromium(): Promise<Browser> {
  const onPath = (process.env.PATH ?? "").split(":").map((directory) => join(directory, "chromium"));
  const executablePath = process.env.CHROMIUM ?? onPath.find((path) => existsSync(path));
  assert(executablePath, "chromium is not on PATH; install it, or set CHROMIUM");
  return chromium.launch({ executablePath, args: ["--disable-gpu", "--disable-lcd-text", ...NO_BACKGROUND_TRAFFIC] });
}

/** Opens `link` in a new profile. Script errors, violations of the CSP and foreign requests are added to `faults`. */
export async function openPage(browser: Browser, link: string, faults: string[]): Promise<Page> {
  const page = await browser.newPage({ viewport: WIDE, colorScheme: "light", ignoreHTTPSErrors: true });
  const { origin } = new URL(link);
  page.setDefaultTimeout(PATIENCE_MS);
  page.on("pageerror", (error) => faults.push(`script error: ${error.stack ?? error.message}`));
  page.on("console", (message) => {
    if (message.type() === "error" && !message.text().startsWith("Failed to load resource")) faults.push(message.text());
  });
  page.on("request", (request) => {
    const url = new URL(request.url());
    const isOwn = url.origin === origin && /^\/($|healthz$|ui\/|manual\/|api\/v1\/)/.test(url.pathname);
    if (!isOwn) faults.push(`request for ${request.url()}`);
  });
  await page.goto(link);
  return page;
}

/** Waits until an element in `scope` shows the text. */
export function see(scope: Page | Locator, text: string | RegExp): Promise<void> {
  return scope.getByText(text).filter({ visible: true }).first().waitFor();
}

export const MARKUP = "<img src=x onerror=alert(1)><b>bold</b>";

export async function assertNoMarkup(page: Page): Promise<void> {
  assert.equal(await page.locator("main img, main b:text-is('bold')").count(), 0, "text from a user became HTML");
}

export const button = (scope: Page | Locator, name: string) => scope.getByRole("button", { name, exact: true });
export const chart = (page: Page, name: string) => page.getByRole("figure", { name });
export const rows = (page: Page, table: string) => page.getByRole("table", { name: table, exact: true }).locator("tbody tr");

export async function visit(page: Page, path: string): Promise<void> {
  await page.evaluate((hash) => (location.hash = hash), `#/${path}`);
}
