// The recipe "List the most liked posts" of docs/building/blog.md as it is written. recipe.ts also runs it behind the proxies.

import { deepEqual, equal } from "node:assert/strict";
import { join } from "node:path";
import { type TestContext, test } from "node:test";

import { Likewise } from "likewise";
import type { Page } from "playwright-core";

import { documentOf, logs, open } from "./browser.js";
import { codeOf, inlineCode } from "./manual.js";
import { serve, startNode, startProxy } from "./nodes.js";
import { openShell } from "./shell.js";

const PAGE = "building/blog.md";
const HEADING = "List the most liked";
const [RECIPE] = codeOf(PAGE)(HEADING);

const escape = (text: string) => text.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`);
const likesOf = (post: string, length: number, more = {}) => Array.from({ length }, (_, user) => ({ post, user, ...more }));

async function start(t: TestContext) {
  const { folder, bash } = openShell(t);
  const token = bash("likewise token like --add-to tokens").trim();
  const flags = ["--public", "counts", "--anonymous", "--cors-origins", "*", "--tokens-file", join(folder, "tokens")];
  bash("likewise token read --add-to tokens > read.token");
  const node = await startNode(t, ...flags);
  const proxy = await startProxy(t, node.url);
  /** Opens a page with the recipe, and returns it. */
  const publish = async (recipe: string) => {
    const html = documentOf(recipe.replace("https://likes.example", proxy.url));
    return open(t, await serve(t, (_, response) => response.end(html)));
  };
  return { node, proxy, bash, publish, owner: new Likewise(node.url, { token }) };
}

/** Waits until the script has finished, and returns the titles in the list. */
async function titles(page: Page): Promise<string[]> {
  await page.locator("#most-liked:not([hidden])").waitFor({ state: "attached" });
  return page.getByRole("link").allTextContents();
}

test("the list leaves out posts without likes, and ids that the site does not have", async (t) => {
  const { publish, owner } = await start(t);
  await owner.write(likesOf("blog/invented", 9));
  const page = await publish(RECIPE);
  deepEqual(await titles(page), []);
  await owner.like("blog/posts/soup", "ann");
  await page.reload();
  deepEqual(await titles(page), ["Soup"]);
});

test("the list has the five posts with the most likes and reactions, and ties keep the site's order", async (t) => {
  const { publish, owner } = await start(t);
  const posts = [
    { id: "blog/last", likes: 1, reactions: 0 },
    { id: "blog/z, the first of a tie", likes: 2, reactions: 0 },
    { id: 'blog/"><img src=x>&amp;', likes: 9, reactions: 0 },
    { id: "blog/a, the second of a tie", likes: 1, reactions: 1 },
    { id: "blog/café 长/100%?#\\", likes: 0, reactions: 3 },
    { id: "blog/misses the list by a tie", likes: 2, reactions: 0 },
    { id: "blog/", likes: 5, reactions: 5 },
  ];
  await owner.write(posts.flatMap(({ id, likes, reactions }) => [...likesOf(id, likes), ...likesOf(id, reactions, { kind: "🎉" })]));
  const items = posts.map(({ id }) => `<li data-post="${escape(id)}"><a href="/">${escape(id)}</a></li>`);
  const page = await publish(RECIPE.replace(/<li.*<\/li>/s, () => items.join("\n")));
  deepEqual(await titles(page), [6, 2, 4, 1, 3].map((index) => posts[index].id));
  equal(await page.locator("img").count(), 0);
});

test("the list stays hidden if the request fails, and the console has the cause", async (t) => {
  const { node, proxy, publish, owner } = await start(t);
  await owner.like("blog/posts/soup", "ann");
  proxy.faults = [502];
  const page = await publish(RECIPE);
  await logs(page, /can't list the most liked posts: 502/);
  equal(await page.locator("#most-liked").isVisible(), false);
  await node.kill();
  await page.reload();
  await logs(page, /Failed to fetch/);
  equal(await page.locator("#most-liked").isVisible(), false);
});

test("a site's build gets the most liked posts of a period with a `read` token", async (t) => {
  const { node, bash, owner } = await start(t);
  const at = new Date(Date.now() - 31 * 86_400_000).toISOString();
  await owner.write([...likesOf("blog/old", 5, { at }), ...likesOf("blog/bread", 1), ...likesOf("blog/soup", 2, { kind: "🎉" })]);
  const output = bash(`${inlineCode(PAGE, HEADING, "likewise top")} --url ${node.url} --token-file read.token`);
  const rows = output.trim().split("\n").map((line) => JSON.parse(line));
  deepEqual(rows.map(({ post, likes }) => [post, likes]), [["blog/soup", 2], ["blog/bread", 1]]);
});
