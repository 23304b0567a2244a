// The main tests of the buttons, in Firefox. verify/applications/clients/firefox runs this file.

import { deepEqual, equal } from "node:assert/strict";
import { type TestContext, after, test } from "node:test";

import { type Page, launch } from "puppeteer-core";

import { eventually } from "./nodes.js";
import { startSite } from "./site.js";

const browser = await launch({ browser: "firefox", executablePath: process.env.FIREFOX });
after(() => browser.close());

const button = (post: string, more = "") => `<like-button post="${post}" ${more}></like-button>`;

/** Opens a page in a profile of its own. */
async function open(t: TestContext, url: string): Promise<Page> {
  const context = await browser.createBrowserContext();
  const errors: string[] = [];
  t.after(async () => {
    await context.close();
    deepEqual(errors, []);
  });
  const page = await context.newPage();
  page.on("pageerror", (error) => errors.push(String(error)));
  await page.goto(url);
  return page;
}

/** Waits until the buttons have these counts, in brackets if they are pressed, and with a question mark if they look unsaved. */
function shows(page: Page, expected: string): Promise<void> {
  const describe = (buttons: Element[]) => buttons.filter((button) => button.checkVisibility()).map((button) => {
    const count = button.querySelector("[part=count]") ?? button.nextElementSibling;
    const text = `${count?.textContent}${getComputedStyle(button).borderStyle === "dashed" ? "?" : ""}`;
    return button.getAttribute("aria-pressed") === "true" ? `[${text}]` : text;
  });
  return eventually(async () => equal((await page.$$eval("main >>> button", describe)).join(" "), expected));
}

const click = async (page: Page, place = 0) => (await page.$$("main >>> button[aria-pressed]"))[place].click();

test("a user likes and unlikes, and sees the changes of another device", async (t) => {
  const site = await startSite(t);
  const page = await open(t, site.pageWith(button("bread")));
  await shows(page, "0");
  await click(page);
  await eventually(async () => deepEqual(await site.likers("bread"), ["ann"]));
  await site.asAnn("DELETE", "bread");
  await shows(page, "0");
  await site.asAnn("PUT", "bread");
  await shows(page, "[1]");
  await click(page);
  await eventually(async () => deepEqual(await site.likers("bread"), []));
});

test("the keyboard switches a vote", async (t) => {
  const site = await startSite(t);
  const page = await open(t, site.pageWith('<like-reactions post="bread" kinds="vote:up vote:down"></like-reactions>'));
  await shows(page, "0 0");
  await click(page);
  await shows(page, "[1] 0");
  for (const key of ["ArrowRight", "Enter"] as const) await page.keyboard.press(key);
  await shows(page, "0 [1]");
  await eventually(async () => deepEqual([await site.likers("bread", "vote:up"), await site.likers("bread", "vote:down")], [[], ["ann"]]));
});

test("an anonymous reader keeps the like after a reload", async (t) => {
  const site = await startSite(t, "--anonymous");
  site.user = null;
  const page = await open(t, site.pageWith(button("bread", "anonymous")));
  await shows(page, "0");
  await click(page);
  await eventually(async () => equal((await site.likers("bread")).length, 1));
  await page.reload();
  await shows(page, "[1]");
});

test("a guest is asked to log in", async (t) => {
  const site = await startSite(t);
  site.user = null;
  const page = await open(t, site.pageWith(button("bread")));
  await shows(page, "0");
  await click(page);
  await eventually(async () => equal(await page.$eval("main >>> [role=alert]", (alert) => alert.textContent), "Log in to like this"));
});

test("a click during an outage looks unsaved, and arrives from another page", async (t) => {
  const site = await startSite(t);
  const page = await open(t, site.pageWith(button("bread")));
  await shows(page, "0");
  site.fail(502);
  await click(page);
  await shows(page, "[1?]");
  await page.goto("about:blank");
  site.fail();
  await page.goto(site.pageWith(button("soup")));
  await eventually(async () => deepEqual(await site.likers("bread"), ["ann"]));
});

test("a click outlasts a proxy's 404 and a cleared storage", async (t) => {
  const site = await startSite(t);
  const page = await open(t, site.pageWith(button("bread")));
  await shows(page, "0");
  site.fail(404);
  await click(page);
  await shows(page, "[1?]");
  await page.evaluate(() => localStorage.clear());
  site.fail();
  await shows(page, "[1]");
  deepEqual(await site.likers("bread"), ["ann"]);
});
