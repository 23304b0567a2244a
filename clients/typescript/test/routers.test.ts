// The attribute `page` on sites whose scripts change the address, the canonical link and the content without a reload.

import { deepEqual, equal, ok } from "node:assert/strict";
import { type TestContext, test } from "node:test";

import { Likewise } from "likewise";
import type { LikeButton } from "likewise/elements";
import type { Page } from "playwright-core";

import { documentOf, launch, logs, open } from "./browser.js";
import { eventually, serve, startNode } from "./nodes.js";

const BUTTON = '<like-button page="blog/" user="ann"></like-button>';

async function start(t: TestContext) {
  const node = await startNode(t, "--cors-origins", "*");
  let html = "";
  const site = await serve(t, (_, response) => void response.end(html));
  const page = await open(t, "about:blank");
  /** Loads the address /one, with a canonical link if `link` is given. */
  const visit = (tags: string, link = "") => {
    const head = `${link && `<link rel="canonical" href="${link}">`}<script type="module" async src="${node.url}/like-button.js"></script>`;
    html = documentOf(tags).replace("</head>", `${head}</head>`);
    return page.goto(`${site}/one`);
  };
  return { likes: new Likewise(node.url), page, visit };
}

/** What a script changes. An empty `link` removes the link, and `isRedrawn` brings a new title, heading and element. */
interface Change {
  push?: string;
  replace?: string;
  link?: string;
  isRedrawn?: boolean;
}

/** Makes a change, and clicks in the same task. Returns the id of the click. */
function clickAfter(page: Page, change: Change = {}): Promise<string> {
  return page.evaluate(({ push, replace, link, isRedrawn }) => {
    if (push) history.pushState(null, "", push);
    if (replace) history.replaceState(null, "", replace);
    if (link !== undefined) document.querySelector("link")?.remove();
    if (link) document.head.append(Object.assign(document.createElement("link"), { rel: "canonical", href: link }));
    if (isRedrawn) {
      document.title += " and more";
      document.body.innerHTML = `<h1>${document.title}</h1>${document.querySelector("like-button")?.outerHTML}`;
    }
    const button = document.querySelector("like-button") as LikeButton;
    const saved = new Promise<string>((done) => {
      button.addEventListener("like-change", ({ detail }) => detail.source === "here" && done(detail.post));
    });
    button.toggle();
    return saved;
  }, change);
}

test("a click counts for the canonical link, or else for the address, whatever happens to the content", async (t) => {
  const { page, visit } = await start(t);
  // The first link, the change, the path in the id, and whether the console warns.
  const cases: [string, Change, string, boolean][] = [
    ["", { push: "/two" }, "two", false],
    ["", { replace: "/two" }, "two", false],
    ["", { link: "/two", push: "/two" }, "two", false],
    ["/one", { push: "/two", link: "/two" }, "two", false],
    ["/one", { push: "/two", link: "/two.html" }, "two.html", false],
    ["/one", { push: "/two", link: "" }, "two", false],
    ["/one", { replace: "/en/one" }, "one", false],
    ["/one", { push: "/en/one" }, "one", false],
    ["/one", { push: "/one/comments" }, "one", true],
    ["/one", { replace: "/de/eins" }, "one", true],
    ["/one", { link: "/two" }, "two", true],
  ];
  for (const [link, change, path, warns] of cases) {
    for (const isRedrawn of [false, true]) {
      await visit(`<h1>One</h1>${BUTTON}`, link);
      equal(await clickAfter(page, { ...change, isRedrawn }), `blog/${path}`, JSON.stringify({ link, change, isRedrawn }));
      if (warns) await logs(page, /because the canonical link names that path/);
    }
  }
});

test("a page keeps its likes if a script changes the address before the elements load", async (t) => {
  const { likes, page, visit } = await start(t);
  await likes.like("blog/one", "bob");
  await visit(`<script>history.replaceState(null, "", "/en/one")</script>${BUTTON}`, "/one");
  await page.getByRole("img", { name: "Likes: 1" }).waitFor();
  equal(await clickAfter(page), "blog/one");
});

test("a link that may be stale or wrong prints one line with the remedy, unless the element names its page", async (t) => {
  const { page, visit } = await start(t);
  await visit(BUTTON, "/one");
  for (const push of ["/two", "/three"]) equal(await clickAfter(page, { push, isRedrawn: true }), "blog/one");
  await logs(page, /a click at \/two counts for \/one, .* set the link for each page, or remove the link/);
  await visit(BUTTON, "/");
  equal(await clickAfter(page), "blog/");
  await logs(page, /a click at \/one counts for \/,/);
  await visit('<like-button page="blog/" href="/two" user="ann"></like-button>', "/");
  equal(await clickAfter(page), "blog/two");
});

test("each route after the # has an id of its own, whatever its spelling", async (t) => {
  const { page, visit } = await start(t);
  const paths = {
    "#/soup": "one#/soup",
    "#!soup": "one#/soup",
    "#!/soup/": "one#/soup",
    "#/soup?from=feed#comments": "one#/soup",
    "#/caf%C3%A9": "one#/café",
    "#posts/12": "one#/posts/12",
    "#/": "one",
  };
  // All routes of a site often share one canonical link.
  for (const link of ["", "/one"]) {
    await visit(BUTTON, link);
    await page.getByRole("img", { name: "Likes:" }).waitFor();
    for (const [push, path] of Object.entries(paths)) equal(await clickAfter(page, { push }), `blog/${path}`);
  }
  equal(await clickAfter(page, { push: "#/soup", link: "/one#!/bread" }), "blog/one#/bread");
  equal(await clickAfter(page, { push: "/soup#/soup", link: "/soup" }), "blog/soup");
});

test("the count follows a route after the #, and a list shows the count of each route", async (t) => {
  const { likes, page, visit } = await start(t);
  await likes.like("blog/one#/bread", "bob");
  const hasCounts = (...counts: string[]) => eventually(async () => deepEqual(await page.locator("[part=count]").allTextContents(), counts));
  await visit(BUTTON + ["#/bread", "/one#/soup"].map((href) => `<like-button page="blog/" href="${href}"></like-button>`).join(""));
  await hasCounts("0", "1", "0");
  await page.evaluate(() => (location.hash = "/bread"));
  await hasCounts("1", "1", "0");
});

test("the Back button restores a page with a button, and its count is live again", async (t) => {
  const node = await startNode(t, "--cors-origins", "*");
  const site = await serve(t, (_, response) => {
    const script = `<script type="module" src="${node.url}/like-button.js"></script>`;
    response.end(documentOf(`<script>onpageshow = ({ persisted }) => (window.isRestored = persisted)</script>${script}${BUTTON}`));
  });
  const browser = await launch({ ignoreDefaultArgs: ["--disable-back-forward-cache"] });
  t.after(() => browser.close());
  const page = await browser.newPage();
  // Playwright loses track of a page that the browser has restored.
  const tools = await page.context().newCDPSession(page);
  const run = async (expression: string) => (await tools.send("Runtime.evaluate", { expression, awaitPromise: true })).result.value;
  for (const path of ["one", "two"]) {
    await page.goto(`${site}/${path}`);
    await eventually(async () => ok(await run("navigator.locks.query().then(({ held }) => held.length === 1)")));
  }
  await run("history.back()");
  await eventually(async () => equal(await run("`${location.pathname} ${typeof isRestored}`"), "/one boolean"));
  equal(await run("isRestored"), true);
  await eventually(async () => ok(await run("navigator.locks.query().then(({ held }) => held.length === 1)")));
  await new Likewise(node.url).like("blog/one", "bob");
  await eventually(async () => equal(await run('document.querySelector("like-button").likes'), 1));
});

test("an anchor does not change the id, and neither does a route on a page that names its post", async (t) => {
  const { page, visit } = await start(t);
  await visit(`<h2 id="input/output">Input/output</h2>${BUTTON}`);
  await page.getByRole("img", { name: "Likes:" }).waitFor();
  for (const push of ["#comments", "#comment-12", "#fn:1", "#", "#!", "#input/output", "#from=https://feed.example/"]) {
    equal(await clickAfter(page, { push }), "blog/one");
  }
  await page.locator("like-button").evaluate((button) => button.setAttribute("post", "blog/soup"));
  equal(await clickAfter(page, { push: "#/soup" }), "blog/soup");
});

test("the count follows the address, the Back button and the link without a click", async (t) => {
  const { likes, page, visit } = await start(t);
  await likes.write([{ post: "blog/two", user: "bob" }, { post: "blog/three", user: "bob" }, { post: "blog/three", user: "carl" }]);
  const hasCount = (count: number) => page.getByRole("img", { name: `Likes: ${count}` }).waitFor();
  await visit(BUTTON);
  await hasCount(0);
  await page.evaluate(() => history.pushState(null, "", "/two"));
  await hasCount(1);
  await page.goBack();
  await hasCount(0);
  // Next.js may put the link into the body.
  await page.evaluate(() => document.body.insertAdjacentHTML("beforeend", '<link rel="canonical" href="/three">'));
  await hasCount(2);
  await page.locator("link").evaluate((link) => link.setAttribute("href", "/two"));
  await hasCount(1);
});

test("a list shows the count of each page from its link", async (t) => {
  const { likes, page, visit } = await start(t);
  await likes.like("blog/posts/café", "bob");
  const links = ["/posts/caf%C3%A9/", "https://blog.example/posts/café/index.html?from=list", "posts/café", "/posts/other"];
  const buttons = links.map((href) => `<like-button page="blog/" href="${href}"></like-button>`);
  await visit(`${buttons.join("")}<like-button href="/a"></like-button><like-button page="" href="https://"></like-button>`);
  await eventually(async () => deepEqual(await page.locator("[part=count]").allTextContents(), ["1", "1", "1", "0", "", ""]));
  await logs(page, /href needs a prefix/, /is not a URL/);
});

test("the button restores its attributes after a library has morphed the page", async (t) => {
  const { page, visit } = await start(t);
  await visit(BUTTON);
  await clickAfter(page);
  const restored = await page.locator("like-button").evaluate((button) => {
    for (const name of ["liked", "state"]) button.removeAttribute(name);
    return button.matches("[liked][state=idle]");
  });
  equal(restored, true);
});
