// What a page shows while a click is interrupted, and afterwards.

import { deepEqual, equal } from "node:assert/strict";
import { type TestContext, test } from "node:test";

import { Likewise } from "likewise";

import { click, logs, open, serveSite, shows } from "./browser.js";
import { type Fault, eventually, startNode, startProxy } from "./nodes.js";

const BUTTON = '<like-button id="a" post="p" user="ann"></like-button>';

async function start(t: TestContext, body: string) {
  const node = await startNode(t, "--cors-origins", "*");
  const proxy = await startProxy(t, node.url);
  const page = await open(t, await serveSite(t, proxy.url, body));
  await eventually(() => equal(proxy.requests.filter((line) => line.includes("/events")).length, 1));
  return { likes: new Likewise(node.url), node, proxy, page };
}

/** A node's response after which a click fails at once. */
const UNAVAILABLE = {
  status: 429,
  contentType: "application/problem+json",
  headers: { "Retry-After": "3600", "Access-Control-Allow-Origin": "*", "Access-Control-Expose-Headers": "*" },
  body: JSON.stringify({ type: "/problems/over-budget", detail: "the budget is used up" }),
};

test("the message of a failed click goes away when the click turns out to have arrived", async (t) => {
  const { likes, page } = await start(t, BUTTON);
  await page.route("**/likes/ann*", (route) => route.fulfill(UNAVAILABLE));
  await click(page, "#a", "Like");
  await page.locator("#a[state=error]:not([liked])").waitFor();
  await logs(page, /was not saved/);
  await likes.like("p", "ann");
  await page.locator("#a[state=idle][liked]").waitFor();
  equal(await page.locator("#a [part=message]").textContent(), "");
});

test("a click that the stream has shown is saved, although its response is an error", async (t) => {
  const { likes, page } = await start(t, `${BUTTON}<like-button id="b" post="p" user="ann"></like-button>`);
  await page.route("**/likes/ann*", async (route) => {
    await likes.like("p", "ann");
    await page.locator("#b[liked]").waitFor();
    await route.fulfill(UNAVAILABLE);
  });
  await click(page, "#a", "Like");
  await page.locator("#a[state=idle][liked]").waitFor();
});

test("a click waits while the browser is offline", async (t) => {
  const { likes, page } = await start(t, BUTTON);
  await page.clock.install();
  let attempts = 0;
  page.on("requestfailed", (request) => void (attempts += Number(request.method() === "PUT")));
  await page.context().setOffline(true);
  await click(page, "#a", "Like");
  await eventually(() => equal(attempts, 1));
  // Each turn has time for one more attempt, and together they have time for all.
  for (let turn = 0; turn < 10; turn++) await page.clock.fastForward(20_000);
  deepEqual([attempts, await page.locator("#a").getAttribute("state")], [1, "waiting"]);
  await page.context().setOffline(false);
  await page.locator("#a[state=idle][liked]").waitFor();
  equal((await likes.count("p")).likes, 1);
});

test("a click on one button beats the slow click on another button of the group", async (t) => {
  const button = (kind: string) => `<like-button id="${kind}" post="p" user="ann" kind="vote:${kind}" label="${kind}"></like-button>`;
  const { likes, node, proxy, page } = await start(t, button("up") + button("down"));
  Object.assign(proxy, { faulty: /^PUT/, faults: ["hang"] satisfies Fault[] });
  await click(page, "#up", "up");
  await eventually(() => deepEqual(proxy.faults, []));
  await click(page, "#down", "down");
  await page.locator("#down[state=idle][liked]").waitFor();
  const slow = proxy.requests.find((line) => line.startsWith("PUT"));
  await fetch(`${node.url}${slow?.slice("PUT ".length)}`, { method: "PUT" });
  equal((await likes.state("p", "ann", { kind: "vote:" })).choice, "vote:down");
});

test("two clicks at once remove a vote, although the first one is never sent", async (t) => {
  const { likes, page } = await start(t, '<like-reactions id="a" post="p" user="ann" kinds="vote:up vote:down"></like-reactions>');
  await likes.like("p", "ann", { kind: "vote:up" });
  await shows(page, "#a", "[Upvote: 1] Downvote: 0");
  await page.getByRole("button", { name: "Downvote" }).evaluate((button: HTMLElement) => {
    button.click();
    button.click();
  });
  await eventually(async () => equal((await likes.count("p", { kind: "vote:" })).likes, 0));
});

test("the page of a post takes a second click while the first one hangs", async (t) => {
  const node = await startNode(t);
  const proxy = await startProxy(t, node.url);
  const page = await open(t, `${proxy.url}/ui/post.html?post=p#write`);
  await page.locator("[data-test=user]").fill("ann");
  Object.assign(proxy, { faulty: /^PUT/, faults: ["hang"] satisfies Fault[] });
  await page.locator("[data-test=like]").click();
  await eventually(() => deepEqual(proxy.faults, []));
  await page.locator("[data-test=like]").click();
  await page.getByText("Saved.").waitFor();
  await fetch(`${node.url}/v1/posts/p/likes/ann?seen=0`, { method: "PUT" });
  equal((await new Likewise(node.url).count("p")).likes, 0);
});
