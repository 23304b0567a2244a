// Clicks that race with an import.

import { deepEqual, equal, rejects } from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";

import { Likewise } from "likewise";

import { type History, allHistories } from "./histories.js";
import { startNode, startProxy } from "./nodes.js";

// Each user has one history, and the import arrives after `early` of the clicks.
const CASES = allHistories().flatMap((rows) => rows.map((_, early) => ({ rows, early, user: `${rows.map(String).join(",")}@${early}` })));

for (const wasCleared of [false, true]) {
  test(`the last click wins whenever the import arrives${wasCleared ? ", also after a trial import" : ""}`, async (t) => {
    const { url } = await startNode(t, "--in-memory");
    const likes = new Likewise(url);
    const table = CASES.filter(({ rows }) => rows[0]).map(({ user, rows }) => ({ post: "p", user, kind: rows[0] }));
    const runImport = (...flags: string[]) =>
      execFileSync("likewise", ["import", "-", "--url", url, ...flags], { input: JSON.stringify(table), stdio: "pipe" });
    const click = async (user: string, rows: History) => {
      for (let index = 1; index < rows.length; index++) {
        const liked = rows[index] !== null;
        equal((await likes.dualWrite("p", user, { liked, kind: String(rows[index] ?? rows[index - 1]) })).liked, liked);
      }
    };
    if (wasCleared) {
      runImport();
      await likes.deletePost("p");
      await likes.reopenPost("p");
    }
    for (const { user, rows, early } of CASES) await click(user, rows.slice(0, early + 1));
    runImport(...(wasCleared ? ["--anew"] : []));
    for (const { user, rows, early } of CASES) await click(user, rows.slice(early));
    const found = (await Array.fromAsync(likes.likers("p", { kind: "*" }))).map(({ user, kind = "like" }) => `${user} ${kind}`);
    const expected = CASES.filter(({ rows }) => rows.at(-1)).map(({ user, rows }) => `${user} ${rows.at(-1)}`);
    deepEqual(found.sort(), expected.sort());
  });
}

test("the unlike of one choice leaves the user's other choice, also when it is repeated after a failure", async (t) => {
  const proxy = await startProxy(t, (await startNode(t, "--in-memory")).url);
  const likes = new Likewise(proxy.url, { attempts: 1 });
  for (const [kept, kind] of [["vote:down", "vote:up"], ["vote:up", "vote:down"]]) {
    await likes.dualWrite(kept, "ann", { liked: true, kind: kept });
    await likes.dualWrite(kept, "ann", { liked: false, kind });
    proxy.faults.push("lose");
    await rejects(likes.dualWrite(kept, "ann", { liked: false, kind }));
    await likes.dualWrite(kept, "ann", { liked: false, kind });
    await likes.unlike(kept, "ann", { kind });
    equal((await likes.state(kept, "ann", { kind: "vote:" })).choice, kept);
  }
});

test("the errors of a dual write say what is wrong", async (t) => {
  const likes = new Likewise((await startNode(t)).url);
  await rejects(likes.dualWrite("p", "ann", { liked: false, kind: "vote:" }), /is a group/);
  await rejects(likes.dualWrite("p", "ann", {} as { liked: boolean }), /invalid `liked` undefined/);
  await likes.deletePost("p");
  await rejects(likes.dualWrite("p", "ann", { liked: true, kind: "vote:up" }), { type: "post-deleted" });
});
