// The elements on a static blog: public counts and anonymous visitors, without a back end.

import { deepEqual, equal, notEqual, ok } from "node:assert/strict";
import { readFileSync } from "node:fs";
import { type TestContext, test } from "node:test";

import { Likewise, type Visitor } from "likewise";
import type { Page } from "playwright-core";

import { click, documentOf, logs, open, screenshots, serveSite, shows } from "./browser.js";
import { eventually, serve, startNode, startProxy } from "./nodes.js";

const PAGE_IDS = `${process.env.CLIENTS}/page-ids.json`;
const FLAGS = ["--public", "counts", "--anonymous", "--cors-origins", "*"];
const BLOG = `<h1>My blog</h1><p>A static page.</p>
  <p><like-button post="blog/hello" anonymous></like-button></p>
  <p><like-reactions post="blog/hello" kinds="👍 ❤️ 🎉" anonymous></like-reactions></p>`;

async function start(t: TestContext, body = BLOG) {
  const node = await startNode(t, ...FLAGS);
  const proxy = await startProxy(t, node.url);
  return { node, proxy, site: await serveSite(t, proxy.url, body) };
}

function stored(page: Page): Promise<Visitor[]> {
  return page.evaluate(() => Object.values(localStorage).map((text) => JSON.parse(text)));
}

async function waitForLikes(url: string, likes: number) {
  await eventually(async () => equal((await new Likewise(url).count("blog/hello", { kind: "*" })).likes, likes));
}

test("the attribute `page` gives all spellings of a path one id", async (t) => {
  const { proxy } = await start(t);
  const button = '<like-button page="blog/"></like-button>';
  const canonical = (href: string) => `<link rel="canonical" href="${href}">${button}`;
  const cases = [
    ["/posts/hello", button, "blog/posts/hello"],
    ["/posts/hello/?from=feed#top", button, "blog/posts/hello"],
    ["/posts/h%65llo/index.html", button, "blog/posts/hello"],
    ["/", button, "blog/"],
    ["/index.html", button, "blog/"],
    ["/my-index.html", button, "blog/my-index.html"],
    ["/caf%c3%a9 长/", button, "blog/café 长"],
    ["/100%/%ff", button, "blog/100%/%FF"],
    ["/copy", canonical("https://blog.example/posts/café/"), "blog/posts/café"],
    ["/posts/hello/print", canonical("./"), "blog/posts/hello"],
    ["/broken", canonical("https://"), "blog/broken"],
    ["/list", '<like-button page="blog/" post="other"></like-button>', "other"],
  ];
  let body = "";
  const site = await serve(t, (_, response) => {
    response.end(documentOf(`<script type="module" src="${proxy.url}/like-button.js"></script>${body}`));
  });
  const page = await open(t, "about:blank");
  for (const [path, tags, id] of cases) {
    body = tags;
    const [query] = await Promise.all([page.waitForRequest(/v1\/query/), page.goto(site + path)]);
    deepEqual(query.postDataJSON().posts, [id], path);
  }
});

test("the attribute `href` gives the ids of the table that `likewise merge post --page` is tested with", async (t) => {
  const table: { address: string; id: string | null }[] = JSON.parse(readFileSync(PAGE_IDS, "utf8"));
  ok(table.length >= 40, `the table has only ${table.length} rows`);
  const page = await open(t, (await start(t)).site);
  const ids = await page.evaluate((addresses) => {
    return addresses.map((address) => {
      const button = document.createElement("like-button");
      button.setAttribute("page", "blog/");
      button.setAttribute("href", address);
      document.body.append(button);
      // The click of a guest names the post, and an element without a post ignores the click.
      let id: string | null = null;
      button.addEventListener("like-login", ({ detail }) => (id = detail.post));
      button.toggle();
      button.remove();
      return id;
    });
  }, table.map(({ address }) => address));
  deepEqual(table.map(({ address }, row) => ({ address, id: ids[row] })), table);
  await logs(page, ...table.filter(({ id }) => id === null).map(() => /is not a URL/));
});

test("two blogs with a prefix each keep their counts apart, as in the recipe", async (t) => {
  const section = readFileSync(`${process.env.DOCS}/building/blog.md`, "utf8").split("## Several blogs on one node")[1];
  const prefixes: string[] = JSON.parse(/^visitor-prefixes = (.*)/m.exec(section)?.[1] ?? "");
  const node = await startNode(t, ...FLAGS, "--visitor-prefixes", prefixes.join(","));
  for (const prefix of prefixes) {
    const page = await open(t, `${await serveSite(t, node.url, `<like-button page="${prefix}" anonymous></like-button>`)}/about/`);
    await click(page, "like-button", "Like");
    await page.getByRole("status").getByText("Likes:").waitFor();
  }
  const posts = await new Likewise(node.url).query(["blog/about", "travel/about"]);
  deepEqual(posts.map(({ likes }) => likes), [1, 1]);
});

test("the button and the reactions look alike, and follow the custom properties", async (t) => {
  const page = await open(t, (await start(t)).site);
  const looks = (selector: string) =>
    page.locator(`${selector} button:visible`).first().evaluate((button) => {
      const { height, borderColor, borderRadius, backgroundColor, boxShadow } = getComputedStyle(button);
      return { height, borderColor, borderRadius, backgroundColor, boxShadow };
    });
  deepEqual(await looks("like-button"), await looks("like-reactions"));
  await page.evaluate(() => {
    document.querySelector("like-button")?.toggle();
    document.querySelector("like-reactions")?.toggle("👍");
  });
  deepEqual(await looks("like-button"), await looks("like-reactions"));
  await page.evaluate(() => {
    const properties = { color: "rgb(1, 2, 3)", size: "50px", radius: "4px" };
    for (const [name, value] of Object.entries(properties)) document.body.style.setProperty(`--like-${name}`, value);
  });
  for (const selector of ["like-button", "like-reactions"]) {
    const { height, borderColor, borderRadius } = await looks(selector);
    deepEqual([height, borderColor, borderRadius], ["50px", "rgb(1, 2, 3)", "4px"]);
  }
});

test("a reader becomes a visitor at the first click, and stays one", async (t) => {
  const { node, proxy, site } = await start(t);
  const [page, stranger] = [await open(t, site), await open(t, site)];
  const tab = await page.context().newPage();
  await tab.goto(site);
  await shows(page, "like-reactions", "👍: 0 ❤️: 0 🎉: 0");
  deepEqual(await stored(page), []);
  await page.evaluate(() => {
    document.querySelector("like-button")?.toggle();
    document.querySelector("like-reactions")?.toggle("🎉");
  });
  await waitForLikes(node.url, 2);
  for (const own of [page, tab]) await shows(own, "body", "[Like] 👍: 0 ❤️: 0 [🎉: 1]");
  await shows(stranger, "body", "Like 👍: 0 ❤️: 0 🎉: 1");
  equal(proxy.requests.filter((line) => line === "POST /v1/visitors").length, 1);
  await click(stranger, "like-reactions", "🎉");
  await page.reload();
  await shows(page, "body", "[Like] 👍: 0 ❤️: 0 [🎉: 2]");
  await screenshots(page, "blog");
  await click(page, "like-button", "Like");
  await waitForLikes(node.url, 2);
});

test("the first like of a visitor is sent right after the id has arrived, because the reader may be leaving", async (t) => {
  const { node, proxy, site } = await start(t);
  const page = await open(t, site);
  await shows(page, "like-reactions", "👍: 0 ❤️: 0 🎉: 0");
  await click(page, "like-button", "Like");
  await waitForLikes(node.url, 1);
  deepEqual(proxy.requests.filter((line) => line.includes("/likes/")).map((line) => line.split(" ")[0]), ["PUT"]);
});

/** Makes the page's visitor one from before release 0.10.0, which has no seed. */
async function removeSeed(page: Page) {
  await page.evaluate(() => {
    const key = Object.keys(localStorage).find((key) => key.startsWith("likewise-visitor")) ?? "";
    localStorage[key] = JSON.stringify({ ...JSON.parse(localStorage[key]), seed: undefined });
    dispatchEvent(new StorageEvent("storage", { key }));
  });
}

test("a visitor without a seed is replaced once the node has another secret", async (t) => {
  const { proxy, site } = await start(t);
  const page = await open(t, site);
  await click(page, "like-reactions", "👍");
  await page.getByRole("status").getByText("👍: 1").waitFor();
  await removeSeed(page);
  const [before] = await stored(page);
  proxy.target = (await startNode(t, ...FLAGS)).url;
  await click(page, "like-reactions", "🎉");
  await waitForLikes(proxy.target, 1);
  await shows(page, "like-reactions", "👍: 0 ❤️: 0 [🎉: 1]");
  notEqual((await stored(page))[0].user, before.user);
});

/** A reader without a seed likes a post, and opens the page again after a node with another secret has taken over. */
async function returnToOtherSecret(t: TestContext) {
  const { node, proxy, site } = await start(t);
  const page = await open(t, site);
  await click(page, "like-reactions", "👍");
  await page.getByRole("status").getByText("👍: 1").waitFor();
  await removeSeed(page);
  const visitors = await stored(page);
  proxy.target = (await startNode(t, ...FLAGS)).url;
  await page.reload();
  await shows(page, "like-reactions", "👍: 0 ❤️: 0 🎉: 0");
  deepEqual(await stored(page), visitors);
  await logs(page, /can't use the page's token/);
  return { node, proxy, page };
}

test("a visitor who only reads is recognized again once the node has its old secret", async (t) => {
  const { node, proxy, page } = await returnToOtherSecret(t);
  proxy.target = node.url;
  await page.reload();
  await shows(page, "like-reactions", "[👍: 1] ❤️: 0 🎉: 0");
});

test("a page does not send the refused token of a visitor again and again", async (t) => {
  const { proxy, page } = await returnToOtherSecret(t);
  await page.clock.install();
  await page.reload();
  await shows(page, "like-reactions", "👍: 0 ❤️: 0 🎉: 0");
  await logs(page, /can't use the page's token/);
  const tokens: (string | undefined)[] = [];
  page.on("request", (request) => tokens.push(request.headers().authorization));
  await page.clock.runFor("05:00");
  const { user, token } = (await (await fetch(`${proxy.target}/v1/visitors`, { method: "POST" })).json()) as Visitor;
  await new Likewise(proxy.target, { token }).like("blog/hello", user, { kind: "🎉" });
  await page.clock.runFor("01:00");
  await shows(page, "like-reactions", "👍: 0 ❤️: 0 🎉: 1");
  deepEqual(tokens.filter(Boolean), []);
});

test("a visitor whose token was refused for a read can still like", async (t) => {
  const { proxy, page } = await returnToOtherSecret(t);
  await page.evaluate(() => {
    document.querySelector("like-button")?.toggle();
    document.querySelector("like-reactions")?.toggle("🎉");
  });
  await waitForLikes(proxy.target, 2);
  await shows(page, "body", "[Like] 👍: 0 ❤️: 0 [🎉: 1]");
});

test("a first click outlasts a proxy that answers in place of the node's new visitor", async (t) => {
  const { proxy, site } = await start(t);
  Object.assign(proxy, { faulty: /visitors/, faults: [404, { status: 200, type: "application/json", body: "{}" }] });
  const page = await open(t, site);
  await click(page, "like-reactions", "👍");
  await waitForLikes(proxy.target, 1);
  await shows(page, "like-reactions", "[👍: 1] ❤️: 0 🎉: 0");
});

test("a user without a token sees the public counts, and their own like once the token is set", async (t) => {
  const { node, site } = await start(t, '<like-reactions post="blog/hello" kinds="👍 🎉"></like-reactions>');
  const { user, token } = await new Likewise(node.url).createVisitor();
  await new Likewise(node.url, { token }).like("blog/hello", user, { kind: "👍" });
  const page = await open(t, site);
  await page.locator("like-reactions").evaluate((element, user) => element.setAttribute("user", user), user);
  await shows(page, "like-reactions", "👍: 1 🎉: 0");
  await page.locator("like-reactions").evaluate((element, token) => void Object.assign(element, { token }), token);
  await shows(page, "like-reactions", "[👍: 1] 🎉: 0");
});
