// Pages that are the same for all readers: the user and the allowed posts come from the site's JWT.

import { deepEqual, equal, ok } from "node:assert/strict";
import { test } from "node:test";
import { gzipSync } from "node:zlib";

import { click, logs, looksClosed, open, screenshots, shows } from "./browser.js";
import { eventually } from "./nodes.js";
import { startSite } from "./site.js";

const button = (post: string, more = "") => `<like-button post="${post}" ${more}></like-button>`;
const SCRIPT_BYTES_MAX = 31_999;

test("a page finds its user, and follows a logout and a login in another tab", async (t) => {
  const site = await startSite(t);
  await site.asAnn("PUT", "bread");
  const page = await open(t, site.pageWith(button("bread")));
  await shows(page, "main", "[Like]");
  site.user = null;
  await page.evaluate(() => dispatchEvent(new Event("focus")));
  await shows(page, "main", "Like");
  await click(page, "like-button", "Like");
  await page.getByText("Log in to like this").waitFor();
  site.user = "bob";
  await page.evaluate(() => dispatchEvent(new Event("focus")));
  await click(page, "like-button", "Like");
  await eventually(async () => deepEqual(await site.likers("bread"), ["ann", "bob"]));
});

test("a click from before the site has answered does not count for a reader who logs in later", async (t) => {
  const site = await startSite(t);
  const page = await open(t, "about:blank");
  await page.route("**/like-token*", (route) => route.fulfill({ status: 503 }));
  await page.goto(site.pageWith(button("bread") + button("soup")));
  await click(page, "[post=bread]", "Like");
  await shows(page, "main", "[Like] Like");
  site.user = "bob";
  await page.evaluate(() => dispatchEvent(new Event("focus")));
  await logs(page, /a click on "bread" was not saved: the site has not said in time who is logged in/);
  await page.unrouteAll();
  await click(page, "[post=soup]", "Like");
  await eventually(async () => deepEqual(await site.likers("soup"), ["bob"]));
  deepEqual(await site.likers("bread"), []);
});

test("after a logout within a page that named its user, new elements without `user` are a guest's", async (t) => {
  const site = await startSite(t);
  await site.asAnn("PUT", "bread");
  const page = await open(t, site.pageWith(button("bread", 'user="ann"')));
  await shows(page, "main", "[Like]");
  site.user = null;
  await page.locator("main").evaluate((main, html) => (main.innerHTML = html), button("bread"));
  await click(page, "like-button", "Like");
  await page.getByText("Log in to like this").waitFor();
  deepEqual(await site.likers("bread"), ["ann"]);
});

test("50 buttons ask the site once, a later button asks again, and a draft is refused", async (t) => {
  const site = await startSite(t);
  const posts = [...Array.from({ length: 49 }, (_, number) => `p${number}`), "draft"];
  const page = await open(t, site.pageWith(posts.map((post) => button(post)).join("")));
  for (const post of ["p48", "p0"]) {
    await click(page, `[post=${post}]`, "Like");
    await eventually(async () => deepEqual(await site.likers(post), ["ann"]));
  }
  deepEqual(site.askedPosts, [posts]);
  await page.locator("main").evaluate((main, html) => main.insertAdjacentHTML("beforeend", html), button("late"));
  await click(page, "[post=late]", "Like");
  await eventually(async () => deepEqual(await site.likers("late"), ["ann"]));
  await click(page, "[post=draft]", "Like");
  await logs(page, /the JWT is not for post "draft"/);
  await shows(page, "[post=draft]", "Like");
});

test("a post that the JWT leaves out looks closed before a click, and its user can still take a like back", async (t) => {
  const site = await startSite(t);
  await site.asAnn("PUT", "old");
  const page = await open(t, site.pageWith(`${button("bread")}${button("draft")}<like-reactions post="old" kinds="like 🎉"></like-reactions>`));
  await looksClosed(page, false, true, false, true);
  await screenshots(page, "closed");
  await click(page, "like-reactions", "Like");
  await looksClosed(page, false, true, true, true);
  await eventually(async () => equal((await site.asAnn("GET", "old")).liked, false));
  await click(page, "[post=draft]", "Like");
  await page.getByRole("alert").getByText("Likes are closed").waitFor();
  await logs(page, /a click on "draft" was not saved/);
});

test("the posts of a long page are asked for in several requests", async (t) => {
  const site = await startSite(t);
  const page = await open(t, site.pageWith(""));
  const posts = Array.from({ length: 120 }, (_, number) => `${"long/".repeat(16)}${number}`);
  await page.locator("main").evaluate((main, html) => main.insertAdjacentHTML("beforeend", html), posts.map((post) => button(post)).join(""));
  for (const post of [posts[119], posts[0]]) {
    await click(page, `[post="${post}"]`, "Like");
    await eventually(async () => deepEqual(await site.likers(post), ["ann"]));
  }
  ok(site.askedPosts.every((asked) => asked.map(encodeURIComponent).join("&post=").length < 4000));
});

test("a guest keeps the id after the node has lost its secret", async (t) => {
  const site = await startSite(t, "--anonymous");
  site.user = null;
  const page = await open(t, site.pageWith(button("bread", "anonymous") + button("soup", "anonymous")));
  await click(page, "[post=bread]", "Like");
  await page.getByRole("status").getByText("Likes: 1").waitFor();
  const before = await site.likers("bread");
  await site.replaceNode();
  await click(page, "[post=soup]", "Like");
  await eventually(async () => deepEqual(await site.likers("soup"), before));
});

test("a link that names its page only by the query keeps that query in the id", async (t) => {
  const site = await startSite(t);
  const ids = { "/?p=12": "blog/?p=12", "/post.php?id=3#top": "blog/post.php?id=3", "/bread/?lang=de": "blog/bread", "/?": "blog/" };
  await open(t, site.pageWith(Object.keys(ids).map((href) => `<like-button page="blog/" href="${href}"></like-button>`).join("")));
  await eventually(() => deepEqual(site.askedPosts, [Object.values(ids)]));
  await open(t, site.pageWith('<link rel="canonical" href="/?p=13"><like-button page="blog/"></like-button>'));
  await eventually(() => deepEqual(site.askedPosts[1], ["blog/?p=13"]));
});

test("the script has less than 32 kB in gzip", async (t) => {
  const { proxy } = await startSite(t);
  const response = await fetch(`${proxy.url}/like-button.js`);
  equal(response.status, 200);
  const bytes = gzipSync(await response.arrayBuffer()).length;
  t.diagnostic(`${bytes} bytes`);
  ok(bytes <= SCRIPT_BYTES_MAX, `${bytes} bytes`);
});
