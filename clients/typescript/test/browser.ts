// Pages in Chromium.

import { deepEqual, ok } from "node:assert/strict";
import { join } from "node:path";
import { type TestContext, after } from "node:test";

import { type Browser, type BrowserContext, type BrowserContextOptions, type LaunchOptions, type Page, chromium } from "playwright-core";

import { eventually, serve } from "./nodes.js";

let browser: Promise<Browser> | undefined;
after(async () => (await browser)?.close());

/** The errors in the console of each profile that no test has expected so far. */
const errorsOf = new WeakMap<BrowserContext, string[]>();
/** What the browser itself logs about a failed request. */
const FAILED_REQUEST = /^Failed to load resource|^Access to fetch at .* has been blocked by CORS policy/;

/** A script that shortens the waits between attempts. The timeouts of requests stay. */
export const FAST_TIMERS = "{ const wait = setTimeout; globalThis.setTimeout = (call, ms) => wait(call, ms < 9000 ? ms / 10 : ms); }";

export function launch(options?: LaunchOptions): Promise<Browser> {
  return chromium.launch({ executablePath: process.env.CHROMIUM || "/usr/bin/chromium", ...options });
}

/** Opens a page in a profile of its own. The test fails if the page logs an unexpected error other than a failed request. */
export async function open(t: TestContext, url: string, device?: BrowserContextOptions): Promise<Page> {
  browser ??= launch();
  const viewport = { width: 640, height: 480 };
  const context = await (await browser).newContext({ viewport, reducedMotion: "reduce", ignoreHTTPSErrors: true, ...device });
  const errors: string[] = [];
  errorsOf.set(context, errors);
  context.on("weberror", (error) => errors.push(String(error.error().stack)));
  context.on("console", (message) => {
    if (["error", "warning"].includes(message.type()) && !FAILED_REQUEST.test(message.text())) {
      errors.push(message.text());
    }
  });
  t.after(async () => {
    await context.close();
    deepEqual(errors, []);
  });
  const page = await context.newPage();
  await page.goto(url);
  return page;
}

/** Waits until the console has an error for each pattern. These errors then don't fail the test. */
export async function logs(page: Page, ...patterns: RegExp[]): Promise<void> {
  const errors = errorsOf.get(page.context()) ?? [];
  for (const pattern of patterns) {
    await eventually(() => {
      const place = errors.findIndex((error) => pattern.test(error));
      ok(place >= 0, `the console lacks ${pattern}: ${errors.join("\n")}`);
      errors.splice(place, 1);
    });
  }
}

/** Records the event `like-error` in all pages that a profile loads from now on, as "post: message". */
export async function recordErrors(context: BrowserContext): Promise<string[]> {
  const errors: string[] = [];
  await context.exposeFunction("noteError", (line: string) => errors.push(line));
  await context.addInitScript('addEventListener("like-error", ({ detail }) => noteError(`${detail.post}: ${detail.message}`))');
  return errors;
}

/** Serves a page of another origin that loads the node's script, under the policy of docs/reference/elements.md. */
export function serveSite(t: TestContext, node: string, body: string): Promise<string> {
  const { origin } = new URL(node);
  const policy = `default-src 'none'; script-src ${origin}; connect-src ${origin}; require-trusted-types-for 'script'`;
  const html = documentOf(`<script type="module" src="${node}/like-button.js"></script>${body}`);
  return serve(t, (_, response) => {
    response.writeHead(200, { "Content-Type": "text/html", "Content-Security-Policy": policy }).end(html);
  });
}

export function documentOf(body: string): string {
  const head = '<meta charset="utf-8"><meta name="color-scheme" content="light dark"><title>Test</title>';
  return `<!doctype html><html lang="en"><head>${head}</head><body>${body}</body></html>`;
}

/** Waits until the visible buttons of an element have these names, in brackets if they are pressed. */
export function shows(page: Page, selector: string, expected: string): Promise<void> {
  const describe = (buttons: Element[]) =>
    buttons.map(({ ariaLabel, ariaPressed }) => (ariaPressed === "true" ? `[${ariaLabel}]` : ariaLabel)).join(" ");
  return eventually(async () => deepEqual(await page.locator(`${selector} button:visible`).evaluateAll(describe), expected));
}

/** Waits until just these buttons are faint, and tell screen readers that their post is closed. */
export function looksClosed(page: Page, ...expected: boolean[]): Promise<void> {
  const describe = (buttons: Element[]) => buttons.map((button) => [getComputedStyle(button).opacity, button.getAttribute("aria-description")]);
  const looks = expected.map((isClosed) => (isClosed ? ["0.6", "Likes are closed"] : ["1", null]));
  return eventually(async () => deepEqual(await page.locator("button:visible").evaluateAll(describe), looks));
}

export function click(page: Page, selector: string, name: string): Promise<void> {
  return page.locator(selector).getByRole("button", { name }).click();
}

/** Saves the page in both themes, if SCREENSHOTS names a folder. */
export async function screenshots(page: Page, name: string): Promise<void> {
  const folder = process.env.SCREENSHOTS;
  if (!folder) return;
  for (const colorScheme of ["dark", "light"] as const) {
    await page.emulateMedia({ colorScheme });
    await page.screenshot({ path: join(folder, `${name}-${colorScheme}.png`) });
  }
}
