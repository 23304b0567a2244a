// A guest on a site whose counts are not public: the elements read with the JWT that the site gives to guests.

import { deepEqual, equal, ok } from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import type { Page, Route } from "playwright-core";

import { click, looksClosed, open, shows } from "./browser.js";
import { eventually } from "./nodes.js";
import { startPrivateSite, startSite } from "./site.js";

const buttons = (posts: string[], more = "") => posts.map((post) => `<like-button post="${post}" ${more}></like-button>`).join("");

function hasCounts(page: Page, ...counts: string[]): Promise<void> {
  return eventually(async () => deepEqual(await page.locator("[part=count]").allTextContents(), counts));
}

for (const [user, attribute] of [["bob", ""], [null, ""], [null, 'user=""']] as const) {
  test(`the page of ${user ?? `a guest with <like-button ${attribute}>`} takes one JWT, one query and one stream`, async (t) => {
    const site = await startPrivateSite(t);
    const posts = ["bread", "old", "draft"];
    for (const post of posts) await site.asAnn("PUT", post);
    site.user = user;
    const page = await open(t, site.pageWith(buttons(posts, attribute)));
    await hasCounts(page, "1", "1", "");
    await site.asAnn("DELETE", "bread");
    await hasCounts(page, "0", "1", "");
    deepEqual(site.askedPosts, [posts]);
    deepEqual(site.proxy.requests.map((line) => line.split("?")[0]).sort(), ["GET /like-button.js", "GET /v1/events", "POST /v1/query"]);
    await looksClosed(page, false, true, user !== null);
  });
}

test("a guest is asked to log in unless the post is closed, and sends no write", async (t) => {
  const site = await startPrivateSite(t);
  site.user = null;
  const posts = ["bread", "old", "draft"];
  const page = await open(t, site.pageWith(buttons(posts)));
  await hasCounts(page, "0", "0", "");
  for (const post of posts) await click(page, `[post=${post}]`, "Like");
  deepEqual(await page.getByRole("alert").allTextContents(), ["Log in to like this", "Likes are closed", "Log in to like this"]);
  ok(!site.proxy.requests.some((line) => line.startsWith("PUT")));
});

test("a guest who clicks before the JWT has arrived still sees the request to log in", async (t) => {
  const site = await startPrivateSite(t);
  Object.assign(site, { user: null, tokenStatus: 503 });
  const page = await open(t, site.pageWith(buttons(["bread"], 'user=""')));
  await click(page, "[post=bread]", "Like");
  site.tokenStatus = 200;
  await hasCounts(page, "0");
  deepEqual(await page.getByRole("alert").allTextContents(), ["Log in to like this"]);
});

test("a guest's JWT that the node refuses is replaced", async (t) => {
  const site = await startPrivateSite(t);
  site.user = null;
  const page = await open(t, "about:blank");
  const forge = async (route: Route) => {
    const answer = await (await route.fetch()).json();
    await route.fulfill({ json: { ...answer, guest: answer.guest.replace(/[^.]+$/, "forged") } });
  };
  await page.route(/token/, forge, { times: 1 });
  await page.goto(site.pageWith(buttons(["bread"])));
  await hasCounts(page, "0");
  equal(site.askedPosts.length, 2);
});

test("a guest gets a JWT for a later post, and the user's likes after a login", async (t) => {
  const site = await startPrivateSite(t);
  await site.asAnn("PUT", "late");
  site.user = null;
  const page = await open(t, site.pageWith(buttons(["bread"])));
  await hasCounts(page, "0");
  await page.locator("main").evaluate((main, html) => main.insertAdjacentHTML("beforeend", html), buttons(["late"]));
  await hasCounts(page, "0", "1");
  equal(site.askedPosts.length, 2);
  site.user = "ann";
  await page.evaluate(() => dispatchEvent(new Event("focus")));
  await shows(page, "main", "Like [Like]");
});

// `open` fails a test whose console has a line that the test has not expected.
test("a guest's counts appear after an outage of the site's route, without a line in the console", async (t) => {
  const site = await startPrivateSite(t);
  Object.assign(site, { user: null, tokenStatus: 503 });
  const page = await open(t, site.pageWith(buttons(["bread"])));
  await eventually(() => ok(site.proxy.requests.filter((line) => line.startsWith("GET /v1/events")).length > 1));
  site.tokenStatus = 200;
  await hasCounts(page, "0");
});

test("the refusal of a read without a token prints no line if it arrives just after the guest's JWT", async (t) => {
  const site = await startPrivateSite(t);
  site.user = null;
  const page = await open(t, "about:blank");
  // The elements hear of the JWT in a timer without a delay. This script makes the time until then long.
  await page.addInitScript("{ const wait = setTimeout; globalThis.setTimeout = (call, ms = 1500) => wait(call, ms); }");
  const [query, answer] = [page.waitForRequest(/v1\/query/), page.waitForResponse(/token/)];
  await page.route(/token/, (route) => query.then(() => route.continue()));
  await page.route(/v1\/query/, async (route) => {
    if (!route.request().headers().authorization) await answer.then(() => sleep(200));
    await route.continue();
  });
  await page.goto(site.pageWith(buttons(["bread"])));
  await hasCounts(page, "0");
});

test("a page with only hidden posts asks neither for another JWT nor for another stream", async (t) => {
  const site = await startPrivateSite(t);
  site.user = null;
  const page = await open(t, "about:blank");
  await page.clock.install();
  const refusal = page.waitForResponse(/v1\/events/);
  await page.goto(site.pageWith(buttons(["draft"])));
  equal((await refusal).status(), 403);
  const count = (start: string) => site.proxy.requests.filter((line) => line.startsWith(start)).length;
  await eventually(async () => {
    await page.clock.runFor(5000);
    ok(count("POST /v1/query") > 2);
  });
  deepEqual([site.askedPosts.length, count("GET /v1/events")], [1, 1]);
});

test("a site that gives guests no JWT is asked only once", async (t) => {
  const site = await startSite(t);
  site.user = null;
  const page = await open(t, site.pageWith(buttons(["bread"])));
  await hasCounts(page, "0");
  await page.locator("main").evaluate((main, html) => main.insertAdjacentHTML("beforeend", html), buttons(["late"]));
  await hasCounts(page, "0", "0");
  equal(site.askedPosts.length, 1);
});
