// What readers and the author of a page learn when an element fails.

import { deepEqual, equal, ok } from "node:assert/strict";
import { request } from "node:http";
import { type TestContext, test } from "node:test";

import { Likewise } from "likewise";
import type { Page } from "playwright-core";

import { click, documentOf, logs, open, serveSite, shows } from "./browser.js";
import { eventually, serve, startNode, startProxy } from "./nodes.js";

const BUTTON = '<like-button post="blog/hello" anonymous></like-button>';
const REFUSED = "Not saved. Likes are unavailable.";

async function start(t: TestContext, body: string, ...flags: string[]) {
  const origins = flags.includes("--cors-origins") ? [] : ["--cors-origins", "*"];
  const node = await startNode(t, "--public", "counts", "--anonymous", ...origins, ...flags);
  const proxy = await startProxy(t, node.url);
  return { likes: new Likewise(node.url), proxy, page: await open(t, await serveSite(t, proxy.url, body)) };
}

function alerts(page: Page, ...expected: string[]): Promise<void> {
  return eventually(async () => deepEqual(await page.locator("[part=message]").allTextContents(), expected));
}

test("a refused click does not ask for another one, and the console has the node's reason", async (t) => {
  const labels = ["", 'label-error="Fehler"', 'label-error="Fehler" label-refused="Gesperrt"'];
  const buttons = labels.map((label) => `<like-button post="shop/%c" anonymous ${label}></like-button>`);
  const { page } = await start(t, buttons.join(""), "--visitor-prefixes", "blog/");
  // A later click may dismiss a message or replace a click, so each message is awaited first.
  for (const [place, text] of [REFUSED, "Fehler", "Gesperrt"].entries()) {
    await page.getByRole("button").nth(place).click();
    await eventually(async () => equal(await page.locator("[part=message]").nth(place).textContent(), text));
  }
  await logs(page, ...labels.map(() => /a click on "shop\/%c" was not saved: .*--visitor-prefixes/));
});

test("a reader whose address has no ids left is not asked to try again", async (t) => {
  const { likes, page } = await start(t, BUTTON, "--anonymous-per-day", "1");
  await likes.createVisitor();
  await click(page, "like-button", "Like");
  await alerts(page, REFUSED);
  await logs(page, /--anonymous-per-day/);
});

test("a click from an origin that the node does not allow fails without retries", async (t) => {
  const { proxy, page } = await start(t, BUTTON, "--cors-origins", "https://blog.example");
  await logs(page, /can't read the counts: .* does not allow pages of http:\/\/127.0.0.1:\d+; .*--cors-origins/);
  await click(page, "like-button", "Like");
  await alerts(page, REFUSED);
  await shows(page, "like-button", "Like");
  await logs(page, /was not saved: .* does not allow pages/);
  equal(proxy.preflights.filter((path) => path === "/v1/visitors").length, 1);
});

test("each POST of an element is valid JSON with that type, also the one for a new visitor", async (t) => {
  const { likes, proxy, page } = await start(t, BUTTON);
  await click(page, "like-button", "Like");
  await eventually(async () => equal((await likes.count("blog/hello")).likes, 1));
  ok(proxy.requests.includes("POST /v1/visitors"));
  deepEqual(new Set(proxy.postTypes), new Set(["application/json"]));
});

test("a lost first response is not taken for a wrong origin", async (t) => {
  const { proxy, page } = await start(t, "");
  Object.assign(proxy, { faulty: /^POST \/v1\/query|events/, faults: Array(100).fill("lose") });
  await page.evaluate(() => {
    const button = document.body.appendChild(document.createElement("like-button"));
    button.setAttribute("post", "blog/hello");
  });
  await eventually(() => equal(proxy.requests.includes("HEAD /like-button.js"), true));
  proxy.faults = [];
  await page.getByRole("img", { name: "Likes: 0" }).waitFor();
});

test("a click outlasts an outage behind an Ingress that has only the API and the script", async (t) => {
  const node = await startNode(t, "--cors-origins", "*");
  let isDown = true;
  let refusedClicks = 0;
  const ingress = await serve(t, (incoming, outgoing) => {
    const { method, headers, url = "" } = incoming;
    const isApi = url.startsWith("/v1/");
    if (!isApi && url !== "/like-button.js") return void outgoing.writeHead(404).end();
    if (isApi && isDown) {
      if (url.includes("/likes/")) refusedClicks++;
      return void outgoing.writeHead(503).end();
    }
    const forwarded = request(node.url + url, { method, headers }, (response) => {
      response.on("error", () => outgoing.destroy()).pipe(outgoing.writeHead(response.statusCode ?? 502, response.headers));
    });
    incoming.pipe(forwarded.on("error", () => outgoing.destroy()));
  });
  const page = await open(t, await serveSite(t, ingress, '<like-button post="p" user="ann"></like-button>'));
  await click(page, "like-button", "Like");
  await eventually(() => ok(refusedClicks > 1, "the click is not retried"));
  isDown = false;
  await eventually(async () => equal((await new Likewise(node.url).count("p")).likes, 1));
});

test("a refused query is explained in the console", async (t) => {
  const { page } = await start(t, '<like-button post="blog/hello" kind="Like"></like-button>');
  await logs(page, /can't read the counts: .*write "like"/);
});

test("a base that is not a node is explained in the console", async (t) => {
  const node = await startNode(t);
  const buttons = ["missing", "app"].map((path) => `<like-button post="p" base="/${path}"></like-button>`);
  const html = documentOf(`<script type="module" src="${node.url}/like-button.js"></script>${buttons.join("")}`);
  const site = await serve(t, ({ url }, response) => {
    response.writeHead(url?.startsWith("/missing") ? 404 : 200, { "Content-Type": "text/html" }).end(html);
  });
  await logs(await open(t, site), /status 404; if .*missing.* set LikeButton.base/, /is HTML; if .*app.* set LikeButton.base/);
});

test("an invalid id disables only its own element", async (t) => {
  const buttons = ["é".repeat(256), "é".repeat(257), "cut"].map((post) => `<like-button post="${post}"></like-button>`);
  const { page } = await start(t, buttons.join(""));
  await page.locator("[post=cut]").evaluate((button) => button.setAttribute("post", "🎉".slice(0, 1)));
  await logs(page, /has 514 bytes/, /half of a character/);
  await eventually(async () => deepEqual(await page.locator("[part=count]").allTextContents(), ["0", "", ""]));
  equal(await page.getByRole("button", { disabled: true }).count(), 2);
});
