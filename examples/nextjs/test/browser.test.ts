// A production build of the site in Chromium, against a real node.

import type { ChildProcess } from "node:child_process";
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { type Browser, chromium } from "playwright-core";
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from "vitest";
import { readToken } from "./key";
import { Reader } from "./reader";
import { siteUrl, startNode, startSite, stop, storedLikes } from "./servers";

const FEED = "Small things, written down";
const BREAD = "Bread that waits for you";
const TRAIN = "The night train to the coast";
const NO_REACTIONS = "Like: 0 🎉: 0 💡: 0";

let site: ChildProcess;
let node: ChildProcess;
let browser: Browser;

beforeAll(async () => {
  site = await startSite();
  browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium" });
});
afterAll(async () => {
  await stop(site);
  await browser?.close();
});
beforeEach(async () => {
  node = await startNode();
});
afterEach(() => stop(node));

const expectStored = (...likes: string[]) => expect.poll(storedLikes).toEqual(likes);
const feedHtml = async () => (await fetch(siteUrl)).text();

/** Returns Ann, who has the first post open and likes that post. */
async function annLikesBread(): Promise<Reader> {
  const ann = await Reader.open(browser, "/posts/sourdough");
  await ann.seesReactions(NO_REACTIONS);
  await ann.logIn("Ann");
  await ann.click("Like");
  await expectStored("post/3 ann like");
  await ann.seesReactions("[Like: 1] 🎉: 0 💡: 0");
  return ann;
}

/** Returns the milliseconds of the fastest of three runs. A busy machine delays some runs, but a fault delays all. */
async function fastestOfThree(what: string, run: (round: number) => Promise<void>): Promise<number> {
  const times = [];
  for (const round of [0, 1, 2]) {
    const start = performance.now();
    await run(round);
    times.push(Math.round(performance.now() - start));
  }
  console.log(`${what}: ${times.join(", ")} ms`);
  return Math.min(...times);
}

test("a reader who is logged out sees the counts, and is asked to log in after a click", async () => {
  await annLikesBread();
  await expect.poll(feedHtml).toContain(">1 reaction<");

  const reader = await Reader.open(browser, "/");
  await reader.seesFeedCounts("1 reaction", "0 reactions", "0 reactions");
  await reader.saveScreenshots("feed");
  await reader.follow(BREAD);
  await reader.seesReactions("Like: 1 🎉: 0 💡: 0");
  await reader.click("Like");
  await reader.page.getByText("Log in to like this").waitFor();
  await expectStored("post/3 ann like");
  expect(reader.errors).toEqual([]);
});

test("the page of a guest makes the same requests as that of a user", async () => {
  const guest = await Reader.open(browser, "/");
  const ann = await Reader.open(browser, "/");
  await ann.logIn("Ann");
  for (const reader of [guest, ann]) {
    await reader.follow(BREAD);
    await reader.seesReactions(NO_REACTIONS);
    await expect.poll(() => reader.requestsForLikes.toSorted()).toEqual(["/api/like-token", "/v1/events", "/v1/query"]);
  }
});

test("no browser gets the token of the server", async () => {
  const entries = readdirSync(".next/static", { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
  const published = [await feedHtml(), ...files.map((file) => readFileSync(file, "utf8"))].join("\n");
  // This text shows that the search covers the site's own scripts.
  expect(published.includes("/api/like-token")).toBe(true);
  expect(published.includes(readToken)).toBe(false);
});

test("a like survives a reload, and a second click removes the like", async () => {
  const ann = await annLikesBread();
  await ann.page.reload();
  await ann.seesReactions("[Like: 1] 🎉: 0 💡: 0");
  await ann.saveScreenshots("post");
  await ann.click("Like");
  await expectStored();
  expect(ann.errors).toEqual([]);
});

test("each like belongs to the post on the screen, after a link and after the Back button", async () => {
  const ann = await Reader.open(browser, "/");
  await ann.logIn("Ann");
  await ann.follow(BREAD);
  await ann.click("Like");
  await expectStored("post/3 ann like");

  await ann.follow(TRAIN);
  await ann.seesReactions(NO_REACTIONS);
  await ann.click("🎉");
  await expectStored("post/2 ann 🎉", "post/3 ann like");

  await ann.goBackTo(BREAD);
  await ann.seesReactions("[Like: 1] 🎉: 0 💡: 0");
  await ann.click("💡");
  await expectStored("post/2 ann 🎉", "post/3 ann like", "post/3 ann 💡");

  await ann.goBackTo(FEED);
  await ann.seesFeedCounts("2 reactions", "1 reaction", "0 reactions");
  expect(ann.errors).toEqual([]);
});

test("each like belongs to the account that is logged in, without a reload", async () => {
  const reader = await annLikesBread();
  await reader.follow(TRAIN);
  await reader.logIn("Bob");
  await reader.click("Like");
  await expectStored("post/2 bob like", "post/3 ann like");

  // Next.js has kept this page from Ann's visit.
  await reader.goBackTo(BREAD);
  await reader.seesReactions("Like: 1 🎉: 0 💡: 0");
  await reader.click("Like");
  await reader.seesReactions("[Like: 2] 🎉: 0 💡: 0");
  await expectStored("post/2 bob like", "post/3 ann like", "post/3 bob like");

  await reader.logOut();
  await reader.seesReactions("Like: 2 🎉: 0 💡: 0");
  await reader.click("🎉");
  await reader.page.getByText("Log in to like this").waitFor();
  await expectStored("post/2 bob like", "post/3 ann like", "post/3 bob like");
  expect(reader.pageLoads).toBe(1);
  expect(reader.errors).toEqual([]);
});

test("a reader sees another reader's like within two seconds", async () => {
  const reader = await Reader.open(browser, "/posts/sourdough");
  await reader.seesReactions(NO_REACTIONS);
  const bob = await Reader.open(browser, "/posts/sourdough");
  await bob.logIn("Bob");
  const time = await fastestOfThree("from a click to another reader's page", async (round) => {
    const label = ["Like", "🎉", "💡"][round];
    await bob.click(label);
    await reader.page.getByRole("button", { name: `${label}: 1` }).waitFor();
  });
  expect(time).toBeLessThan(2000);
  await expectStored("post/3 bob like", "post/3 bob 🎉", "post/3 bob 💡");
});

// A stopped node refuses connections. A frozen node accepts connections, and never answers.
test.for([
  { state: "stopped", breakNode: () => stop(node) },
  { state: "frozen", breakNode: () => node.kill("SIGSTOP") },
])("pages render quickly while the node is $state", async ({ state, breakNode }) => {
  await breakNode();
  const time = await fastestOfThree(`the whole feed with a ${state} node`, async () => {
    const html = await feedHtml();
    expect(html).toContain(BREAD);
    expect(html).not.toContain('class="count"');
  });
  expect(time).toBeLessThan(1500);

  const reader = await Reader.open(browser, "/");
  await reader.logIn("Ann");
  await reader.follow(BREAD);
  await reader.seesReactions("Like 🎉 💡");
});
