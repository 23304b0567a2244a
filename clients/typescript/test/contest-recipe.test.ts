// The recipe "A contest with a deadline and hidden counts" of docs/building/moderation.md as it is written.

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";

import { Likewise } from "likewise";

import { jwtOf, writeKeys } from "./jwt.js";
import { codeOf } from "./manual.js";
import { startNode } from "./nodes.js";
import { openShell } from "./shell.js";

const [SETUP, BACK_END, RESULT] = codeOf("building/moderation.md")("A contest");
const ADDRESS = "127.0.0.1:8081";
const DEADLINE = Date.parse(/Date\.parse\("(.*)"\)/.exec(BACK_END)?.[1] ?? "");

type Vote = (user: unknown, entry: unknown) => Promise<unknown>;

/** Starts the contest's node and loads the back end, whose clock shows `clock.now`. */
async function start(t: TestContext) {
  const { folder, bash } = openShell(t);
  const [createToken, serve] = SETUP.split("\n");
  bash(createToken);
  const flags = serve.replace(` --http ${ADDRESS}`, "").split(" ").slice(2);
  const node = await startNode(t, ...flags.map((flag) => (flag === "contest-tokens" ? join(folder, flag) : flag)));
  process.env.CONTEST_TOKEN = readFileSync(join(folder, "contest.token"), "utf8").trim();

  // A module from a data: URL can't look up a package. The added line gives only this module another clock.
  const source = BACK_END.replace('"likewise"', JSON.stringify(import.meta.resolve("likewise"))).replace(`http://${ADDRESS}`, node.url);
  const withClock = `export const clock = {}; const Date = { parse: globalThis.Date.parse, now: () => clock.now };\n${source}`;
  const { vote, clock }: { vote: Vote; clock: { now: number } } = await import(`data:text/javascript,${encodeURIComponent(withClock)}`);
  clock.now = DEADLINE - 1;
  /** The rows of the result, each with a count and an entry. */
  const result = () => [...bash(RESULT.replace(`http://${ADDRESS}`, node.url)).matchAll(/^ *(\d+) +(.+)$/gm)].map(([, count, entry]) => `${count} ${entry}`);
  return { node, folder, vote, clock, result };
}

test("a contest counts each user once for each entry, until the deadline", async (t) => {
  const { vote, clock, result } = await start(t);
  deepEqual(result(), []);
  for (const user of ["ann", "ann", 7, "7", "ann/../bob?kind=x#é"]) equal(await vote(user, "soup"), undefined, "the voter learns no count");
  await vote("ann", "bread");
  for (const entry of ["cake", "soup ", ["soup"], undefined]) await rejects(vote("bob", entry), /no such entry/);
  await rejects(vote(undefined, "bread"), TypeError);
  deepEqual(result(), ["3 soup", "1 bread"]);

  await vote("bob", "bread");
  await vote("cid", "bread");
  clock.now = DEADLINE;
  await rejects(vote("late", "soup"), /has ended/);
  deepEqual(result(), ["3 bread", "3 soup"]);
});

test("a vote fails if the contest's node does not answer", async (t) => {
  const { node, vote } = await start(t);
  await node.kill();
  await rejects(vote("ann", "soup"), { isTemporary: true });
});

test("the visitors of the site's node can neither read the contest's counts nor vote directly", async (t) => {
  const { node, folder, vote, result } = await start(t);
  const site = await startNode(t, "--public", "counts", "--anonymous", "--jwks-file", writeKeys(folder));
  const guest = await new Likewise(site.url).createVisitor();
  await vote("ann", "soup");
  for (const { user, token } of [{ user: "bob", token: undefined }, guest, { user: "bob", token: jwtOf("bob") }]) {
    equal((await new Likewise(site.url, { token }).count("soup")).likes, 0);
    const requests = ["GET posts/soup", "POST query", "GET top", "GET total", "GET events?post=soup", `PUT posts/soup/likes/${user}`];
    for (const [method, path] of requests.map((request) => request.split(" "))) {
      const headers: HeadersInit = token ? { Authorization: `Bearer ${token}` } : {};
      equal((await fetch(`${node.url}/v1/${path}`, { method, headers })).status, 401, `${method} ${path}`);
    }
  }
  ok(!(await fetch(`${node.url}/v1/visitors`, { method: "POST" })).ok, "the contest's node admits a visitor");
  deepEqual(result(), ["1 soup"]);
});
