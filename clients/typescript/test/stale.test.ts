// Answers that a node marks as possibly old.

import { equal, ok, rejects } from "node:assert/strict";
import { type TestContext, test } from "node:test";

import { Likewise } from "likewise";

import { serve } from "./nodes.js";

type State = "current" | "stale" | "dead";

/** Starts the nodes a, b and so on, each with one answer for all routes, and a client of them. */
async function start(t: TestContext, ...states: State[]) {
  const log: string[] = [];
  const nodes = states.map((state, place) => ({ name: "abc"[place], state, status: 200, mark: "Likewise-Stale" }));
  const urls = nodes.map((node) =>
    serve(t, ({ url }, response) => {
      log.push(node.name);
      if (node.state === "dead") return void response.destroy();
      if (node.state === "stale" && url !== "/v1/cluster") {
        response.setHeader(node.mark, "true");
        if (url?.startsWith("/v1/changes")) response.setHeader("Likewise-Alone", "true");
      }
      const page = { changes: [], next: node.name, more: false, replaying: false, unavailable: [] };
      response.writeHead(node.status).end(JSON.stringify({ post: node.name, liked: true, version: 1, changed: true, ...page }));
    }),
  );
  const likes = new Likewise(await Promise.all(urls), { keepOrder: true });
  let skipped = 0;
  t.mock.method(performance, "now", () => skipped);
  const repeat = (call: () => Promise<string>) => async (times: number) => {
    let names = "";
    for (let turn = 0; turn < times; turn++) names += await call();
    return names;
  };
  return {
    likes,
    nodes,
    // These two return the names of the nodes whose answers the caller gets. With an option, each count has its own request.
    read: repeat(async () => (await likes.count("p", { kind: "like" })).post),
    follow: repeat(async () => (await Array.fromAsync(likes.changes())).map(({ next }) => next).join("")),
    asked: () => log.join(""),
    skip: (seconds: number) => void (skipped += 1000 * seconds),
  };
}

test("a marked answer is returned, and the next request goes elsewhere", async (t) => {
  const { read, asked, skip } = await start(t, "stale", "stale", "current");
  equal(await read(4), "abcc");
  skip(31);
  equal(await read(2), "cc");
  equal(asked(), "abcccc");
});

for (const mark of ["Likewise-Stale", "Likewise-Alone"]) {
  test(`a write whose answer has ${mark} is sent once`, async (t) => {
    const { likes, nodes, read, asked } = await start(t, "stale", "current");
    nodes[0].mark = mark;
    ok((await likes.like("p", "ann", { seen: 0 })).liked);
    equal(asked(), "a");
    equal(await read(1), "b");
  });
}

test("a marked refusal is thrown, and moves the client", async (t) => {
  const { likes, nodes, read, asked } = await start(t, "stale", "current");
  nodes[0].status = 410;
  await rejects(likes.like("p", "ann", { seen: 0 }), { status: 410 });
  await read(1);
  equal(asked(), "ab");
});

test("a marked failure is one move", async (t) => {
  const { nodes, read } = await start(t, "stale", "current", "current");
  nodes[0].status = 503;
  equal(await read(2), "bb");
});

test("the client settles if all nodes are marked", async (t) => {
  const { nodes, read, skip } = await start(t, "stale", "stale", "stale");
  equal(await read(6), "abcaaa");
  skip(20);
  equal(await read(2), "aa");
  skip(11);
  nodes[2].state = "current";
  equal(await read(5), "abccc");
});

test("a route without marks does not renew the search", async (t) => {
  const { likes, read } = await start(t, "stale", "stale");
  let names = "";
  for (let turn = 0; turn < 5; turn++) {
    names += await read(1);
    await likes.request("GET", "v1/cluster");
  }
  equal(names, "abaaa");
});

test("a dead node is tried once in each search", async (t) => {
  const { read, asked, skip } = await start(t, "stale", "dead");
  equal(await read(1), "a");
  // The interval begins at the end of a search, however long that takes.
  skip(60);
  equal(await read(3), "aaa");
  equal(asked(), "abaaa");
  skip(31);
  equal(await read(3), "aaa");
  equal(asked(), "abaaaabaa");
});

test("a later mark begins a whole new search", async (t) => {
  const { nodes, read, skip } = await start(t, "stale", "stale", "current");
  await read(3);
  skip(31);
  await read(1);
  nodes[1].state = "current";
  nodes[2].state = "stale";
  equal(await read(4), "cabb");
});

test("concurrent marks are one move", async (t) => {
  const { read } = await start(t, "stale", "current", "current");
  equal((await Promise.all([read(1), read(1), read(1)])).join(""), "aaa");
  equal(await read(2), "bb");
});

test("one URL is used as before", async (t) => {
  const { read, follow, asked } = await start(t, "stale");
  equal((await read(2)) + (await follow(2)), "aaaa");
  equal(asked(), "aaaa");
});

test("the feed takes its page from a current node", async (t) => {
  const { follow, asked } = await start(t, "stale", "dead", "current");
  equal(await follow(2), "cc");
  equal(asked(), "abcc");
});

test("the feed keeps its node if all are marked", async (t) => {
  const { read, follow, asked, skip } = await start(t, "stale", "stale", "stale");
  equal(await follow(2), "aa");
  equal(asked(), "abca");
  skip(31);
  // This read begins the next search, and the feed ends it.
  await read(1);
  equal(await follow(2), "aa");
});
