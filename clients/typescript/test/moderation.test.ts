// The recipes of docs/building/moderation.md as they are written, on a node with tokens.

import { deepEqual, equal, rejects, throws } from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { type TestContext, test } from "node:test";

import { type BulkLine, Likewise } from "likewise";
import type { Page } from "playwright-core";

import { click, documentOf, open, serveSite, shows } from "./browser.js";
import { jwtOf, writeKeys } from "./jwt.js";
import { codeOf } from "./manual.js";
import { serve, startNode } from "./nodes.js";
import { openShell } from "./shell.js";

const blocksOf = codeOf("building/moderation.md");
const FLAGS = ["--public", "counts", "--anonymous", "--cors-origins", "*"];
const BUTTON = '<like-button post="blog/hello" anonymous></like-button>';

const hoursAgo = (hours: number) => new Date(Date.now() - hours * 3_600_000).toISOString();
const postsUpTo = (length: number) => Array.from({ length }, (_, number) => `blog/${number}`);
const parseLines = (text: string): BulkLine[] => text.split("\n").filter(Boolean).map((line) => JSON.parse(line));

/** Likes of several kinds, on posts whose ids an import could mistake for a number or for a missing value. */
const LIKES_OF_ANN = [
  { post: "7.0", user: "ann", at: hoursAgo(900) },
  { post: "NA", user: "ann", kind: "🎉", at: hoursAgo(800) },
  { post: "blog/hello", user: "ann", kind: "vote:down", at: hoursAgo(700) },
];

async function start(t: TestContext, settings = "") {
  const { folder, bash } = openShell(t);
  const token = bash("likewise token admin --add-to tokens | tee admin.token").trim();
  const config = join(folder, "likewise.toml");
  writeFileSync(config, settings);
  const { url } = await startNode(t, ...FLAGS, "--config", config, "--tokens-file", join(folder, "tokens"), "--jwks-file", writeKeys(folder));
  const variables = blocksOf("# Moderation")[0].replace("http://127.0.0.1:8080", url).replace("/etc/likewise", folder);
  const shell = (commands: string) => bash(variables + commands);
  /** All likes, each with its user, post, kind and time. */
  const stored = () => {
    const lines = parseLines(shell("likewise export -")).filter(({ liked }) => liked);
    return lines.map(({ user, post, kind = "like", at }) => `${user} ${post} ${kind} ${at}`).sort();
  };
  return { url, folder, shell, stored, token, owner: new Likewise(url, { token }) };
}

async function likeAndWait(page: Page, count: number) {
  await click(page, "like-button", "Like");
  await page.getByRole("status").getByText(`Likes: ${count}`).waitFor();
}

const [LIST_SPAMMERS, ERASE_SPAMMERS] = codeOf("operating/memory.md")("Erasing spammers");
const likesOf = (user: string, posts: number, hours: number) => postsUpTo(posts).map((post) => ({ post, user, at: hoursAgo(hours) }));

test("the likes of test users and old likes are counted, and stay", async (t) => {
  const { shell, stored, owner } = await start(t);
  await owner.write([...likesOf("test-1", 3, 1), ...likesOf("tester", 2, 6 * 365 * 24), ...LIKES_OF_ANN]);
  const before = stored();
  deepEqual(shell(blocksOf("Remove likes")[0]).match(/would remove \d+/g), ["would remove 3", "would remove 2"]);
  deepEqual(stored(), before);
});

test("a wave of anonymous bots is removed, and the printed command brings the likes back", async (t) => {
  const { shell, stored, owner } = await start(t);
  await owner.write([...likesOf("bob", 3, 51), ...likesOf("anon:early", 3, 53), ...likesOf("anon:late", 3, 49)]);
  const real = stored();
  await owner.write(["anon:1", "anon:2"].flatMap((bot) => likesOf(bot, 3, 51)));
  const withBots = stored();
  const output = shell(blocksOf("Find and remove")[0]);
  deepEqual(stored(), real);
  shell(output.match(/likewise import .*/)![0]);
  deepEqual(stored(), withBots);
});

test("spammers are erased, and a reader who was taken for one gets her likes back", async (t) => {
  const { shell, stored, owner } = await start(t);
  await owner.write(likesOf("bob", 1000, 51));
  const withoutAnn = stored();
  await owner.write([...LIKES_OF_ANN, ...likesOf("ann", 1001, 51)]);
  await owner.unlike("blog/0", "ann");
  const real = stored();
  const bots = ["anon:bot", "--likes", "not bob", "it's \"a\" \\ bot", "bot\nbob"];
  equal((await owner.write(bots.flatMap((bot) => likesOf(bot, 1001, 51)))).rejected, 0);

  shell(LIST_SPAMMERS + ERASE_SPAMMERS + ERASE_SPAMMERS);
  deepEqual(stored(), withoutAnn);
  for (const bot of bots) await rejects(owner.like("blog/0", bot), { status: 410 });
  shell(blocksOf("Find and remove")[1] + blocksOf("Restore")[0]);
  deepEqual(stored(), real);
});

test("a bot can't get a reader erased by ending its id with a NUL and the reader's id", async (t) => {
  const { shell, stored, owner } = await start(t);
  await owner.write(LIKES_OF_ANN);
  const real = stored();
  await owner.write(likesOf("bot\0ann", 1001, 51));
  shell(LIST_SPAMMERS + ERASE_SPAMMERS);
  await owner.eraseUser("bot\0ann");
  deepEqual(stored(), real);
});

test("each suspension removes a user's likes, and each restore brings back exactly those", async (t) => {
  const { shell, stored, owner } = await start(t);
  const [suspend] = blocksOf("Suspend");
  const [restore] = blocksOf("Restore");
  await owner.like("7.0", "bob");
  const withoutAnn = stored();
  await owner.write(LIKES_OF_ANN);
  for (const kind of ["vote:up", "vote:down"]) {
    await owner.like("blog/hello", "ann", { kind });
    const before = stored();
    shell(suspend + suspend);
    deepEqual(stored(), withoutAnn);
    await rejects(owner.like("blog/new", "ann"), { status: 410 });
    shell(restore);
    deepEqual(stored(), before);
    await owner.unlike("7.0", "ann");
  }
  const withoutPost = stored().filter((like) => !like.startsWith("ann NA "));
  shell(`${suspend} likewise delete NA`);
  throws(() => shell(restore), /deleted/);
  deepEqual(stored(), withoutPost);
});

test("the data of a user has the likes and the unlikes of only that user", async (t) => {
  const { shell, owner } = await start(t);
  await owner.write([...LIKES_OF_ANN, { post: "ann", user: "anna" }]);
  await owner.unlike("7.0", "ann");
  const lines = parseLines(shell(`${blocksOf("Answer")[0]} cat ann-data.jsonl`));
  const summary = lines.map(({ post, kind, liked, at }) => [post, kind, liked, Boolean(at)]);
  deepEqual(summary.sort(), [["7.0", undefined, false, false], ["NA", "🎉", true, true], ["blog/hello", "vote:down", true, true]]);
});

test("a guest's likes move to the account at a login, and the guest can like again", async (t) => {
  const { url, stored, token, owner } = await start(t);
  const [inBrowser, inBackEnd] = blocksOf("Keep a guest").map((code) => code.replace(/https:..likes.example|http:..127.0.0.1:8080/g, url));
  const code = inBackEnd.replace('"likewise"', `"${import.meta.resolve("likewise")}"`).replace("process.env.LIKES_TOKEN", `"${token}"`);
  const { keepGuestLikes } = await import(`data:text/javascript,${encodeURIComponent(code)}`);
  const likablePosts = (_: string, posts: string[]) => posts.filter((post) => post.startsWith("blog/"));
  const html = documentOf(`<script type="module">${inBrowser} Object.assign(window, { sendGuest, LikeButton });</script>${BUTTON}`);
  const site = await serve(t, async (request, response) => {
    if (request.method === "POST") await keepGuestLikes(await json(request), "ann", likablePosts);
    response.end(html);
  });
  const page = await open(t, site);
  const keepLikes = () => page.evaluate("sendGuest()");
  await keepLikes();
  await likeAndWait(page, 1);
  const [guest] = stored()[0].split(" ");
  // The list of these likes has three pages.
  await owner.write(postsUpTo(250).map((post) => ({ post, user: guest, kind: "vote:down", at: hoursAgo(5) })));
  const moved = stored().map((like) => like.replace(guest, "ann"));
  await owner.write([{ post: "blog/0", user: "ann", kind: "vote:up" }, { post: "blog/1", user: "ann", kind: "vote:down" }]);
  await owner.like("draft/1", guest);
  moved.push(...stored().filter((like) => like.includes("draft/1")));

  const before = stored();
  await rejects(keepGuestLikes({ user: guest, token: jwtOf("bob") }, "bob", likablePosts), { status: 403 });
  deepEqual(stored(), before);
  await page.evaluate(`LikeButton.token = "${jwtOf("ann")}"; document.querySelector("like-button").setAttribute("user", "ann")`);
  await keepLikes();
  await keepLikes();
  deepEqual(stored(), moved.sort());
  await shows(page, "like-button", "[Like]");

  await page.reload();
  await page.getByRole("img", { name: "Likes: 1" }).waitFor();
  await likeAndWait(page, 2);
});

test("counts become likes, and a later file from a spreadsheet adds only the difference", async (t) => {
  const { folder, shell, owner } = await start(t);
  const [example, command] = blocksOf("Start from counts");
  const countsAfter = async (file: string) => {
    writeFileSync(join(folder, "counts.csv"), file);
    shell(command);
    return (await owner.query(["blog/bread", "blog/soup", "blog/a,b", "blog/none"])).map(({ likes }) => likes);
  };
  deepEqual(await countsAfter(example), [120, 7, 0, 0]);
  deepEqual(await countsAfter('\uFEFFurl,claps\r\nblog/soup,9\r\n"blog/a,b",30\r\nblog/none,0\r\n\r\n'), [120, 9, 30, 0]);
  equal(shell("likewise received --since 30d --json"), "");
});

test("a count that is not in plain digits is reported, and adds no likes", async (t) => {
  const { folder, shell, stored } = await start(t);
  const refused = ['blog/a,"1,200"', "blog/b,1,200", "blog/c,1.200", "blog/d,1 200", "blog/e,1.2k", "blog/f,"];
  writeFileSync(join(folder, "counts.csv"), ["post,likes", ...refused, "", "blog/bread,1200"].join("\r\n"));
  const output = shell(`exec 2>&1; ${blocksOf("Start from counts")[1]}`);
  const skipped = [...output.matchAll(/^skipped line (\d+), .*plain digits: (.*)/gm)].map(([, line, row]) => [Number(line), row]);
  deepEqual(skipped, refused.map((row, index) => [index + 2, row]));
  deepEqual(stored().map((like) => like.split(" ")[1]), Array(1200).fill("blog/bread"));
});

test("a closed post shows its count on a disabled button", async (t) => {
  const { url, owner } = await start(t);
  await owner.like("blog/hello", "ann");
  const page = await open(t, await serveSite(t, url, blocksOf("Show a button")[0]));
  await page.getByRole("img", { name: "Likes: 1" }).waitFor();
  equal(await page.getByRole("button").isDisabled(), true);
});

test("only the back end can add to a user's karma", async (t) => {
  const { url, owner } = await start(t, blocksOf("When karma")[0]);
  const ann = new Likewise(url, { token: jwtOf("ann") });
  const vote = { kind: "vote:up" };
  await rejects(ann.like("forum/ann/9999", "ann", vote), { status: 403 });
  equal((await ann.like("blog/hello", "ann")).likes, 1);
  equal((await owner.like("forum/bob/1", "ann", vote)).likes, 1);
  equal((await ann.unlike("forum/bob/1", "ann", vote)).likes, 0);
});

test("on a new domain the count stays, and an anonymous reader has a new id", async (t) => {
  const { url } = await start(t);
  const publish = async () => `${await serveSite(t, url, '<like-button page="blog/" anonymous></like-button>')}/hello/`;
  const page = await open(t, await publish());
  await likeAndWait(page, 1);
  await page.goto(await publish());
  await page.getByRole("img", { name: "Likes: 1" }).waitFor();
  await likeAndWait(page, 2);
});
