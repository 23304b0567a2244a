// The elements on pages that a server has rendered: before they know their node, and before the node has answered.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { type TestContext, test } from "node:test";

import { build } from "esbuild";
import { Likewise } from "likewise";
import type { Page } from "playwright-core";

import { click, documentOf, logs, open, serveSite, shows } from "./browser.js";
import { eventually, serve, startNode, startProxy } from "./nodes.js";

const BUTTON = '<like-button post="p" user="ann"></like-button>';

/** Starts a node on which Bob likes the post `p`. */
async function start(t: TestContext) {
  const node = await startNode(t, "--cors-origins", "*");
  const likes = new Likewise(node.url);
  await likes.like("p", "bob");
  return { node, likes };
}

/**
 * Opens a page with the bundled elements and a clock that stands still. Also returns what the page asks of its site.
 * The site passes these requests to the node with the given URL, or answers them with the given status.
 */
async function openBundled(t: TestContext, tags: string, nodeOrStatus: string | number) {
  const contents = 'import { LikeButton } from "likewise/elements"; Object.assign(window, { LikeButton });';
  const script = (await build({ stdin: { contents, resolveDir: process.cwd() }, bundle: true, write: false })).outputFiles[0].text;
  const asked: string[] = [];
  const site = await serve(t, ({ url = "" }, response) => {
    if (url === "/") return void response.end(documentOf(`${tags}<script src="/app.js"></script>`));
    if (url === "/app.js") return void response.end(script);
    if (url !== "/favicon.ico") asked.push(url);
    if (typeof nodeOrStatus === "string") response.writeHead(307, { Location: nodeOrStatus + url }).end();
    else response.writeHead(nodeOrStatus, { "Content-Type": "text/html" }).end();
  });
  const page = await open(t, "about:blank");
  await page.clock.install({ time: 0 });
  await page.clock.pauseAt(60_000);
  await page.goto(site);
  return { page, asked };
}

function hasCounts(page: Page, ...expected: string[]): Promise<void> {
  return eventually(async () => deepEqual(await page.locator("[part=count]").allTextContents(), expected));
}

/** Holds back all requests to the node, until the returned function is called. */
async function holdRequests(page: Page): Promise<() => void> {
  const { promise: released, resolve: release } = Promise.withResolvers<void>();
  await page.route("**/v1/**", (route) => released.then(() => route.continue()));
  return release;
}

/** Lets the elements send their first query and open their stream, and waits until the site has got both requests. */
async function readFirst({ page, asked }: { page: Page; asked: string[] }) {
  await page.clock.runFor(100);
  await eventually(() => equal(asked.length, 2));
}

test("without LikeButton.base, bundled elements use the page's own origin at once", async (t) => {
  const { node, likes } = await start(t);
  const { page } = await openBundled(t, BUTTON, node.url);
  await page.clock.runFor(100);
  await hasCounts(page, "1");
  await page.evaluate(() => document.querySelector("like-button")?.toggle());
  await eventually(async () => equal((await likes.state("p", "ann")).liked, true));
});

for (const status of [200, 401, 404]) {
  test(`bundled elements move to a late LikeButton.base, and report nothing about the site's status ${status}`, async (t) => {
    const { node } = await start(t);
    const tags = `<like-button post="p" count="7"></like-button><like-button post="p" base="${node.url}"></like-button>`;
    const { page, asked } = await openBundled(t, tags, status);
    await readFirst({ page, asked });
    await hasCounts(page, "7", "1");
    deepEqual(await page.locator("[part=message]").allTextContents(), ["", ""]);
    await page.evaluate(`LikeButton.base = "${node.url}"`);
    await page.clock.runFor(100);
    await hasCounts(page, "1", "1");
    equal(asked.length, 2);
  });
}

test("a site without a node and without LikeButton.base learns the remedy at a click, and at the next query", async (t) => {
  const { page, asked } = await openBundled(t, BUTTON, 404);
  await readFirst({ page, asked });
  await page.evaluate(() => document.querySelector("like-button")?.toggle());
  await logs(page, /a click waits: status 404; if .* is not your node, set LikeButton.base/);
  await page.clock.fastForward(30_000);
  await logs(page, /can't read the counts: status 404; if .* is not your node, set LikeButton.base/);
});

test("the refusal of a node at the page's own origin is logged at the first read", async (t) => {
  const node = await startNode(t, "--cors-origins", "*");
  const { page } = await openBundled(t, `<like-button post="p" kind="${"x".repeat(600)}"></like-button>`, node.url);
  // The stream would log a second refusal.
  await page.route("**/v1/events*", () => {});
  await page.clock.runFor(100);
  await logs(page, /can't read the counts: .*kind/);
});

test("a rendered count shows until the node has answered", async (t) => {
  const { node } = await start(t);
  const tags = `<like-button post="p" user="ann" count="7">7</like-button>
    <like-reactions post="p" kinds="🎉 like" count="0 7" picker></like-reactions>
    <like-button post="p" count=""></like-button>
    <like-button post="p" count="1,000"></like-button>
    <like-reactions post="p" kinds="🎉 like" count="7"></like-reactions>`;
  const page = await open(t, "about:blank");
  const release = await holdRequests(page);
  await page.goto(await serveSite(t, node.url, tags));
  await hasCounts(page, "7", "0", "7", "", "", "", "");
  await shows(page, "[picker]", "Add a reaction Like: 7");
  await logs(page, /count="1,000" does not fit/, /count="7" does not fit the kinds "🎉 like"; write one whole number for each kind/);
  await click(page, "[user=ann]", "Like");
  await page.locator("[picker]").evaluate((element) => element.setAttribute("count", "3 7"));
  await hasCounts(page, "8", "3", "7", "", "", "", "");
  release();
  await hasCounts(page, "2", "0", "2", "2", "2", "0", "2");
});

test("a count stays while the user changes, but not when the post changes", async (t) => {
  const { node, likes } = await start(t);
  const tags = '<like-button post="p" count="7"></like-button><like-reactions post="p" kinds="like"></like-reactions>';
  const page = await open(t, await serveSite(t, node.url, tags));
  const setAll = (name: string, value: string) =>
    page.locator("[post]").evaluateAll((all, [name, value]) => all.forEach((element) => element.setAttribute(name, value)), [name, value]);
  await hasCounts(page, "1", "1");
  const release = await holdRequests(page);
  for (const user of ["ann", "bob", ""]) {
    await setAll("user", user);
    await hasCounts(page, "1", "1");
  }
  await setAll("post", "other");
  await hasCounts(page, "", "");
  await likes.like("other", "carl");
  release();
  await hasCounts(page, "1", "1");
});

test("the count that stays at a logout has no click that the node has not confirmed", async (t) => {
  const { node } = await start(t);
  const page = await open(t, await serveSite(t, node.url, BUTTON));
  await hasCounts(page, "1");
  await holdRequests(page);
  await click(page, "like-button", "Like");
  await hasCounts(page, "2");
  await page.locator("like-button").evaluate((element) => element.removeAttribute("user"));
  await hasCounts(page, "1");
});

test("no script tag of the manual holds up the page while the node hangs", async (t) => {
  const { node } = await start(t);
  const proxy = await startProxy(t, node.url);
  const folder = `${process.env.DOCS}/building`;
  const files = [`${process.env.DOCS}/../README.md`, ...readdirSync(folder).map((name) => `${folder}/${name}`)];
  const tags = files.flatMap((file) => readFileSync(file, "utf8").match(/<script[^>]*>.*?<\/script>/gs) ?? []);
  const loaders = tags.filter((tag) => tag.includes("/like-button.js"));
  ok(loaders.length >= 4, `only ${loaders.length} tags were found`);
  for (const tag of loaders) {
    match(tag, /^<script[^>]* async/);
    proxy.faults = ["hang"];
    const own = '<script type="module">document.title = "ran"</script>';
    const html = documentOf(tag.replace(/(?<=")[^"]*(?=\/like-button.js)/, proxy.url) + BUTTON + own);
    const page = await open(t, "about:blank");
    await page.goto(await serve(t, (_, response) => void response.end(html)), { waitUntil: "domcontentloaded" });
    await eventually(() => deepEqual(proxy.faults, []));
    equal(await page.title(), "ran");
    await page.close();
  }
});
