// A user's last click stands, whenever a command writes the user's older like.
//
// Each case has a post of its own, and one history of clicks. The first clicks come before the command. The next click
// may come while the command runs, and the others come after the command. The test plays each history of up to three clicks in each of these ways.

import { deepEqual, equal } from "node:assert/strict";
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { promisify } from "node:util";

import { Likewise } from "likewise";

import { type History, allHistories } from "./histories.js";
import { eventually, startNode, startVoters } from "./nodes.js";
import { PLAYERS } from "./players.js";
import { openShell } from "./shell.js";
import { USER } from "./story.js";

/** Sends the click of `USER`, and waits until a node has acknowledged it. */
type Click = (post: string, kind: string, liked: boolean) => Promise<void>;

interface Case {
  post: string;
  rows: History;
  /** How many clicks come before the command. */
  early: number;
  /** Whether the next click races with the command. */
  races: boolean;
  isPackage: boolean;
  click: Click;
}

/** Runs `likewise` against a node, and returns its output. */
type Run = (url: string, ...words: string[]) => Promise<string>;

interface Command {
  /** Makes the likes that the command will write, which are in `table.json`. Returns the words of the command. */
  prepare(stage: { t: TestContext; run: Run; url: string; posts: string[] }): Promise<string[]>;
  /** The cases in which the command can undo the last click, by their reason. The manual names each. */
  remaining: Record<string, (one: Case) => boolean>;
}

const isVote = ({ rows }: Case) => rows.some((row) => row?.startsWith("vote:"));
const onlyRemoves = ({ rows }: Case) => rows.length === 2 && rows[1] === null;

const VOTE_REMOVAL = {
  "the removal of a vote stores no entry, which could remove another choice": (one: Case) => isVote(one) && onlyRemoves(one),
};
const AFTER_CLEAR = {
  ...VOTE_REMOVAL,
  "a package guesses the version 1, which is void after a clear": (one: Case) => one.isPackage && !isVote(one) && onlyRemoves(one),
};

async function clear(url: string, posts: string[]): Promise<void> {
  await inParallel(posts, async (post) => {
    equal((await fetch(`${url}/v1/posts/${encodeURIComponent(post)}/likes`, { method: "DELETE" })).status, 200);
    equal((await fetch(`${url}/v1/posts/${encodeURIComponent(post)}/likes?kind=vote:`, { method: "DELETE" })).status, 200);
  });
}

const COMMANDS: Record<string, Command> = {
  import: { prepare: async () => ["import", "table.json"], remaining: VOTE_REMOVAL },
  "import --anew": {
    async prepare({ run, url, posts }) {
      await run(url, "import", "table.json");
      await clear(url, posts);
      return ["import", "table.json", "--anew"];
    },
    remaining: AFTER_CLEAR,
  },
  restore: {
    async prepare({ t, run }) {
      const lost = await startNode(t, "--in-memory");
      await run(lost.url, "import", "table.json");
      await run(lost.url, "backup", "likes.backup");
      return ["restore", "likes.backup"];
    },
    remaining: {
      ...VOTE_REMOVAL,
      "a restore merges versions, and of two first votes the later name wins": ({ rows }) =>
        rows[0] === "vote:up" && rows.includes("vote:down") && !rows.slice(1).includes("vote:up"),
    },
  },
  "restore --anew": {
    async prepare({ run, url, posts }) {
      await run(url, "import", "table.json");
      await run(url, "backup", "likes.backup");
      await clear(url, posts);
      return ["restore", "likes.backup", "--anew", ...posts.flatMap((post) => ["--post", post])];
    },
    remaining: AFTER_CLEAR,
  },
  "the return of removed likes": {
    async prepare({ run, url }) {
      await run(url, "import", "table.json");
      const said = await run(url, "remove", "--user-prefix", USER, "--yes");
      return ["import", String(/likewise import (\S+)/.exec(said)?.[1])];
    },
    remaining: { "the unlike of a removed like looks like a repeat of the removal": onlyRemoves },
  },
};

async function inParallel<Item>(items: Item[], act: (item: Item) => Promise<void>): Promise<void> {
  const waiting = items.values();
  const work = async () => {
    for (const item of waiting) await act(item);
  };
  await Promise.all(Array.from({ length: 8 }, work));
}

/** Sends plain clicks to the nodes in turn. As the manual says, a click is repeated after a 503, such as for a late redo. */
function plainClicks(urls: string[]): Click {
  let clicks = 0;
  return async (post, kind, liked) => {
    const url = `${urls[clicks++ % urls.length]}/v1/posts/${encodeURIComponent(post)}/likes/${USER}?kind=${kind}`;
    const send = () => fetch(url, { method: liked ? "PUT" : "DELETE" });
    let response = await send();
    if (response.status === 503) response = await send();
    equal(response.status, 200, await response.text());
  };
}

async function casesFor(t: TestContext, urls: string[]): Promise<Case[]> {
  const senders = [{ isPackage: false, click: plainClicks(urls) }];
  for (const { prepare } of PLAYERS.filter(({ name }) => /^the (TypeScript|Python) client$/.test(name))) {
    const player = await prepare(t)(urls[senders.length % urls.length]);
    const click: Click = async (post, kind, liked) => {
      const result = await player.call(post, { call: liked ? "like" : "unlike", kind }).result;
      equal(typeof result === "object" && result.liked, liked, `${post}: ${JSON.stringify(result)}`);
      equal(typeof result, "object", post);
    };
    senders.push({ isPackage: true, click });
  }
  equal(senders.length, 3);
  const timings = (rows: History) =>
    rows.flatMap((_, early) => (early + 1 < rows.length ? [false, true] : [false]).map((races) => ({ rows, early, races })));
  return senders.flatMap((sender, number) =>
    allHistories()
      .flatMap(timings)
      .map((one) => ({ ...one, ...sender, post: `sender ${number}: ${one.rows.map(String)} @${one.early}${one.races ? " racing" : ""}` })),
  );
}

/** Sends the clicks that lead from the first of these rows to the last. */
async function play({ post, click }: Case, rows: History): Promise<void> {
  for (let index = 1; index < rows.length; index++) {
    await click(post, String(rows[index] ?? rows[index - 1]), rows[index] !== null);
  }
}

async function check(t: TestContext, urls: string[], { prepare, remaining }: Command): Promise<void> {
  const { folder } = openShell(t);
  const run: Run = async (url, ...words) =>
    (await promisify(execFile)(String(process.env.LIKEWISE_BINARY), [...words, "--url", url], { cwd: folder })).stdout;
  const cases = await casesFor(t, urls);
  const table = cases.filter(({ rows }) => rows[0]).map(({ post, rows }) => ({ post, user: USER, kind: rows[0] }));
  writeFileSync(`${folder}/table.json`, JSON.stringify(table));
  const [url] = urls;
  const command = await prepare({ t, run, url, posts: table.map(({ post }) => post) });

  await inParallel(cases, (one) => play(one, one.rows.slice(0, one.early + 1)));
  const racing = cases.filter(({ races }) => races);
  await Promise.all([inParallel(racing, (one) => play(one, one.rows.slice(one.early, one.early + 2))), run(url, ...command)]);
  await inParallel(cases, (one) => play(one, one.rows.slice(one.early + Number(one.races))));

  await eventually(async () => {
    const exports = await Promise.all(urls.map((node) => Array.fromAsync(new Likewise(node).export())));
    for (const lines of exports) {
      const found = new Map(lines.filter(({ liked }) => liked).map(({ post, kind = "like" }) => [post, kind]));
      const undone = cases.filter(({ post, rows }) => (found.get(post) ?? null) !== rows.at(-1));
      const mayBeUndone = (one: Case) => (one.early > 0 || one.races) && Object.values(remaining).some((is) => is(one));
      deepEqual(undone.filter((one) => !mayBeUndone(one)).map(({ post }) => post), []);
      // A reason that no longer holds must leave this test and the manual.
      deepEqual(Object.keys(remaining).filter((reason) => !undone.some(remaining[reason])), []);
    }
  });
  t.diagnostic(`${cases.length} cases`);
}

for (const [name, command] of Object.entries(COMMANDS)) {
  test(`clicks stand against ${name} on one node`, async (t) => {
    await check(t, [(await startNode(t, "--in-memory")).url], command);
  });

  test(`clicks stand against ${name} on three voters`, async (t) => {
    await check(t, (await startVoters(t)).map(({ url }) => url), command);
  });
}
