// A click that no node has acknowledged: how it looks, and that it arrives later.

import { deepEqual, equal, ok } from "node:assert/strict";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { test } from "node:test";

import type { LikeButton } from "likewise/elements";
import type { Page } from "playwright-core";

import { FAST_TIMERS, click, logs, open, recordErrors, screenshots, shows } from "./browser.js";
import { PROXY_ANSWERS, eventually } from "./nodes.js";
import { startSite } from "./site.js";

const button = (post: string, more = "") => `<like-button post="${post}" ${more}></like-button>`;
const VOTES = '<like-reactions post="bread" kinds="vote:up vote:down"></like-reactions>';
const AXE = readFileSync(fileURLToPath(import.meta.resolve("axe-core")), "utf8");

const storedClicks = (page: Page) => page.evaluate(() => Object.entries(localStorage).filter(([key]) => key.startsWith("likewise-click")));
const hasStored = (page: Page, count: number) => eventually(async () => equal((await storedClicks(page)).length, count));
const hasCount = (page: Page) => page.getByRole("img", { name: /Likes: \d/ }).first().waitFor();

test("an unsaved click looks and sounds unsaved in both elements, until it is saved", async (t) => {
  const site = await startSite(t);
  const page = await open(t, site.pageWith(`<p>${button("bread")}</p><p>${VOTES}</p>`));
  await shows(page, "main", "Like Upvote: 0 Downvote: 0");
  site.fail(502);
  await click(page, "like-button", "Like");
  await click(page, "like-reactions", "Upvote");
  await eventually(async () => deepEqual(await page.getByRole("alert").allTextContents(), ["Not saved yet", "Not saved yet"]));
  await page.locator("like-button[state=waiting]").waitFor();
  const borders = () => page.locator("[aria-pressed=true]").evaluateAll((all) => all.map((one) => getComputedStyle(one).borderStyle));
  deepEqual(await borders(), ["dashed", "dashed"]);
  await page.evaluate(AXE);
  for (const width of [1280, 375]) {
    await page.setViewportSize({ width, height: 300 });
    await screenshots(page, `waiting-${width}`);
    deepEqual(await page.evaluate("axe.run().then(({ violations }) => violations.map(({ id }) => id))"), []);
  }
  ok(!JSON.stringify(await storedClicks(page)).includes("eyJ"), "the storage has a token");
  site.fail();
  await eventually(async () => deepEqual(await borders(), ["solid", "solid"]));
  deepEqual([await site.likers("bread"), await site.likers("bread", "vote:up")], [["ann"], ["ann"]]);
  await hasStored(page, 0);
});

test("a click shows after a reload, and arrives from another page", async (t) => {
  const site = await startSite(t);
  const page = await open(t, site.pageWith(button("bread")));
  await hasCount(page);
  site.fail(502);
  await click(page, "like-button", "Like");
  await hasStored(page, 1);
  await page.reload();
  await page.locator("like-button[liked][state=waiting]").waitFor();
  await page.goto("about:blank");
  site.fail();
  await page.goto(site.pageWith(button("soup")));
  await eventually(async () => deepEqual(await site.likers("bread"), ["ann"]));
  await hasStored(page, 0);
});

test("a click waits for its own user, and a refused click holds up no other", async (t) => {
  const site = await startSite(t);
  const page = await open(t, site.pageWith(button("a") + button("draft") + button("z")));
  await hasCount(page);
  site.fail(502);
  for (const post of ["a", "draft", "z"]) await click(page, `[post=${post}]`, "Like");
  await hasStored(page, 3);
  await page.goto("about:blank");
  site.fail();
  site.user = "bob";
  await page.goto(site.pageWith(button("soup")));
  await click(page, "like-button", "Like");
  await eventually(async () => deepEqual(await site.likers("soup"), ["bob"]));
  await hasStored(page, 3);
  site.user = "ann";
  await page.reload();
  await hasStored(page, 0);
  await logs(page, /a click on "draft" was not saved/);
  deepEqual(await Promise.all(["a", "draft", "z"].map((post) => site.likers(post))), [["ann"], [], ["ann"]]);
});

test("the first click of a guest arrives, although the guest had no id", async (t) => {
  const site = await startSite(t, "--anonymous");
  site.user = null;
  const page = await open(t, site.pageWith(button("bread", "anonymous")));
  await hasCount(page);
  site.fail(502);
  await click(page, "like-button", "Like");
  await hasStored(page, 1);
  await page.goto("about:blank");
  site.fail();
  await page.goto(site.pageWith(button("soup", "anonymous")));
  await eventually(async () => equal((await site.likers("bread")).length, 1));
});

test("a click that can't be stored rolls back, and an old click ends with an event", async (t) => {
  const site = await startSite(t);
  const page = await open(t, site.pageWith(button("bread") + button("soup")));
  await hasCount(page);
  site.fail(502);
  await click(page, "[post=soup]", "Like");
  await hasStored(page, 1);
  await page.evaluate("Storage.prototype.setItem = () => { throw new Error('full') }; 0");
  await click(page, "[post=bread]", "Like");
  await page.locator("[post=bread][state=saving]").getByText("Saving. Keep this page open.").waitFor();
  await logs(page, /a click on "bread" was not saved/);
  await shows(page, "main", "Like [Like]");
  await page.goto("about:blank");
  site.fail();
  await page.clock.setSystemTime(Date.now() + 8 * 24 * 3_600_000);
  const errors = await recordErrors(page.context());
  await page.goto(site.pageWith(button("cake")));
  await hasStored(page, 0);
  await eventually(() => deepEqual(errors, ["soup: the click has waited for 7 days"]));
  await logs(page, /7 days/);
  deepEqual(await site.likers("soup"), []);
});

test("a click that has waited gives way to a change elsewhere, and its open page says so", async (t) => {
  const site = await startSite(t);
  const page = await open(t, site.pageWith(button("bread")));
  await hasCount(page);
  // A 429 shows that no attempt has arrived.
  site.proxy.faulty = /^PUT/;
  site.fail(429);
  await click(page, "like-button", "Like");
  await page.locator("like-button[state=waiting]").waitFor();
  const attempts = () => site.proxy.requests.filter((line) => line.startsWith("PUT")).length;
  const before = attempts();
  await eventually(() => ok(attempts() > before));
  for (const method of ["PUT", "DELETE"]) await site.asAnn(method, "bread");
  site.fail();
  await page.locator("like-button[state=error]:not([liked])").getByText("Not saved. Try again.").waitFor();
  await logs(page, /the like has changed elsewhere/);
  deepEqual(await site.likers("bread"), []);
});

test("a click outlasts a page of maintenance that asks for a long wait", async (t) => {
  const site = await startSite(t);
  const page = await open(t, site.pageWith(button("bread")));
  await hasCount(page);
  const headers = { "Retry-After": "3600", "Access-Control-Allow-Origin": "*", "Access-Control-Expose-Headers": "*" };
  await page.route("**/likes/ann*", (route) => route.fulfill({ status: 503, headers }));
  await click(page, "like-button", "Like");
  await page.locator("like-button[state=waiting]").waitFor();
  await page.unrouteAll();
  await page.reload();
  await eventually(async () => deepEqual(await site.likers("bread"), ["ann"]));
});

test("a stored click outlasts whatever a proxy answers, on its own page and on the next one", async (t) => {
  const site = await startSite(t);
  const page = await open(t, "about:blank");
  await page.addInitScript(FAST_TIMERS);
  const writes = () => site.proxy.requests.filter((line) => line.startsWith("PUT")).length;
  site.proxy.faulty = /^PUT/;
  for (const [place, answer] of PROXY_ANSWERS.entries()) {
    const post = `p${place}`;
    await page.goto(site.pageWith(button(post)));
    await hasCount(page);
    site.fail(answer);
    await click(page, "like-button", "Like");
    await page.locator("like-button[state=waiting]").waitFor();
    await page.goto(site.pageWith(button("soup")));
    const before = writes();
    await eventually(() => ok(writes() > before + 2, `no replay after ${JSON.stringify(answer)}`));
    site.fail();
    await eventually(async () => deepEqual(await site.likers(post), ["ann"]));
  }
});

test("a waiting click outlasts a proxy that also answers for the token URL", async (t) => {
  const site = await startSite(t);
  const page = await open(t, "about:blank");
  for (const status of [401, 403, 404]) {
    const post = `p${status}`;
    await page.goto(site.pageWith(button(post, 'user="ann"')));
    await hasCount(page);
    // The stream stays open, so that only the click asks for further tokens.
    await eventually(() => ok(site.proxy.requests.some((line) => line.startsWith("GET /v1/events") && line.includes(post))));
    Object.assign(site.proxy, { faulty: /^PUT/, faults: Array(100).fill(502) });
    await click(page, "like-button", "Like");
    await page.locator("like-button[state=waiting]").waitFor();
    const askedForPost = () => site.askedPosts.filter((posts) => posts.includes(post)).length;
    const before = askedForPost();
    site.tokenStatus = status;
    site.proxy.faults.fill(401);
    // The replay asks for a token too, so the click has ended its own attempts by the second request.
    await eventually(() => ok(askedForPost() >= before + 2));
    site.tokenStatus = 200;
    site.fail();
    await page.goto(site.pageWith(button("soup", 'user="ann"')));
    await eventually(async () => deepEqual(await site.likers(post), ["ann"]));
  }
});

test("a click arrives although the site clears the storage, and no longer looks as if it outlived the page", async (t) => {
  const site = await startSite(t);
  const page = await open(t, site.pageWith(button("cake")));
  await hasCount(page);
  site.fail(502);
  await click(page, "like-button", "Like");
  await hasStored(page, 1);
  // This page has no element for the first click.
  await page.goto(site.pageWith(button("bread")));
  await click(page, "like-button", "Like");
  await page.locator("like-button[state=waiting]").waitFor();
  await page.evaluate(() => localStorage.clear());
  await page.locator("like-button[liked][state=saving]").getByText("Saving. Keep this page open.").waitFor();
  site.fail();
  await page.locator("like-button[liked][state=idle]").waitFor();
  await eventually(async () => deepEqual([await site.likers("cake"), await site.likers("bread")], [["ann"], ["ann"]]));
  await hasStored(page, 0);
});

test("a click that another tab has ended is not sent again, and its own tab shows the outcome", async (t) => {
  const site = await startSite(t);
  const page = await open(t, "about:blank");
  // A read that is still on its way would tell the page of the clicks on the other device.
  const reads = [page.waitForResponse(/v1\/query/), page.waitForResponse(/v1\/events/)];
  await Promise.all([...reads, page.goto(site.pageWith(button("bread") + button("soup")))]);
  await hasCount(page);
  await page.route("**/v1/**", (route) => route.abort());
  site.proxy.cutStreams();
  for (const method of ["PUT", "DELETE"]) await site.asAnn(method, "soup");
  for (const post of ["bread", "soup"]) await click(page, `[post=${post}]`, "Like");
  await hasStored(page, 2);
  await (await page.context().newPage()).goto(site.pageWith(button("cake")));
  await page.locator("[post=bread][state=idle]").waitFor();
  await page.locator("[post=soup][state=error]:not([liked])").waitFor();
  await logs(page, /"soup" was not saved: the like has changed/, /"soup" was not saved: the like has changed/);
  deepEqual([await site.likers("bread"), await site.likers("soup")], [["ann"], []]);
});

test("clicks that wait for the site's login look as if they ended with the page, and all of them arrive", async (t) => {
  const site = await startSite(t);
  site.tokenStatus = 503;
  const page = await open(t, site.pageWith(`${button("bread")}<like-reactions post="bread" kinds="👍 🎉"></like-reactions>`));
  await click(page, "like-button", "Like");
  for (const kind of ["👍", "🎉"]) await click(page, "like-reactions", kind);
  await page.locator("like-button[state=saving]").getByText("Saving. Keep this page open.").waitFor();
  site.tokenStatus = 200;
  for (const kind of ["like", "👍", "🎉"]) await eventually(async () => deepEqual(await site.likers("bread", kind), ["ann"]));
});

for (const [reason, tokenStatus] of [["is refused", 200], ["has no user yet", 503]] as const) {
  test(`the page hears of a click that ${reason}, and whose element has left`, async (t) => {
    const site = await startSite(t);
    site.tokenStatus = tokenStatus;
    const page = await open(t, "about:blank");
    const errors = await recordErrors(page.context());
    await page.goto(site.pageWith(button("draft")));
    await hasCount(page);
    await page.locator("like-button").evaluate((element: LikeButton) => {
      element.toggle();
      element.remove();
    });
    await eventually(() => equal(errors.length, 1));
    await logs(page, /a click on "draft" was not saved/);
  });
}
