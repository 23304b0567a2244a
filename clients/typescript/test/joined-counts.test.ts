// Counts that begin together share one query. Tests in which time matters simulate the nodes and the clock.

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { type TestContext, test } from "node:test";

import { type Id, Likewise } from "likewise";

import { FetchClient } from "./fetch-client.js";
import { startNode, startProxy } from "./nodes.js";
import { type Behavior, URLS, dead, healthy, hung, json, problem, proxyError, simulate } from "./simulation.js";

const QUERY = "POST /v1/query";
const TWO_URLS = URLS.slice(0, 2);

/** A node at which `a` has one like, and `b` has two. */
async function start(t: TestContext) {
  const node = await startNode(t, "--in-memory");
  const direct = new Likewise(node.url);
  await direct.write([{ post: "a", user: "ann" }, { post: "b", user: "ann" }, { post: "b", user: "bob" }]);
  const proxy = await startProxy(t, node.url);
  return { direct, proxy, likes: new Likewise(proxy.url) };
}

/** Begins the counts together. Returns the likes of each post, or the type or the message of its error. */
const outcomesOf = (likes: Likewise, ...posts: Id[]) =>
  Promise.all(posts.map((post) => likes.count(post).then((count) => count.likes, (error) => error.type ?? error.message)));

const byMethod = (query: Behavior, count: Behavior): Behavior => (request, url) => (request.method === "POST" ? query : count)(request, url);

test("counts that begin together share one query, and each gets the answer of a single count", async (t) => {
  const { direct, proxy, likes } = await start(t);
  await direct.deletePost("gone");
  const posts = ["a", "b", "a", 42, "a/b?c ü", "gone"];
  const singles = [];
  for (const post of posts) singles.push(await likes.count(post));
  ok(!proxy.requests.splice(0).includes(QUERY));
  deepEqual(await Promise.all(posts.map((post) => likes.count(post))), singles);
  deepEqual(proxy.requests, [QUERY]);
});

test("a query has at most 100 posts", async (t) => {
  const { proxy, likes } = await start(t);
  const expected = { 100: [QUERY], 101: ["GET /v1/posts/a", QUERY], 250: [QUERY, QUERY, QUERY] };
  for (const [length, requests] of Object.entries(expected)) {
    const posts = Array.from({ length: Number(length) }, (_, place) => "ab"[place % 2]);
    deepEqual(await outcomesOf(likes, ...posts), posts.map((post) => (post === "a" ? 1 : 2)));
    deepEqual(proxy.requests.splice(0).sort(), requests);
  }
});

test("a query and its answer stay below the size that a node charges to a visitor", async (t) => {
  const { proxy, likes } = await start(t);
  for (const post of ["a".repeat(372), "€".repeat(124)]) {
    deepEqual(await outcomesOf(likes, ...Array(30).fill(post)), Array(30).fill(0));
    deepEqual(proxy.requests.splice(0), [QUERY, QUERY, QUERY]);
  }
});

test("a token function or an option keeps a count alone", async (t) => {
  const { proxy, likes } = await start(t);
  const { signal } = new AbortController();
  for (const options of [{ kind: "like" }, { consistency: "local" as const }, { signal }]) {
    await Promise.all([likes.count("a", options), likes.count("b", options)]);
  }
  deepEqual(await outcomesOf(new Likewise(proxy.url, { token: () => null }), "a", "b"), [1, 2]);
  deepEqual(proxy.requests.map((request) => request.split(" ")[0]), Array(8).fill("GET"));
});

test("the option `fetch` keeps a count alone, because it may choose another node for each caller", async (t) => {
  const { proxy } = await start(t);
  const urls = [proxy.url, (await startNode(t, "--in-memory")).url];
  const site = new AsyncLocalStorage<string>();
  const likes = new Likewise(proxy.url, { fetch: (url, request) => fetch(url.href.replace(proxy.url, `${site.getStore()}`), request) });
  const counts = await Promise.all(urls.map((url) => site.run(url, () => likes.count("b"))));
  deepEqual(counts.map((count) => count.likes), [2, 0]);
});

test("an abort ends only its own count", async (t) => {
  const { proxy, likes } = await start(t);
  const stop = new AbortController();
  const [first, aborted, last] = [likes.count("a"), likes.count("a", { signal: stop.signal }), likes.count("b")];
  stop.abort();
  await rejects(aborted, { name: "AbortError" });
  deepEqual([(await first).likes, (await last).likes], [1, 2]);
  deepEqual(proxy.requests, [QUERY]);
});

test("an invalid id fails only its own count", async (t) => {
  const { likes } = await start(t);
  const invalid = ["x".repeat(1000), "..", 1.5, "🎉".slice(0, 1)];
  const errors = [];
  for (const post of invalid) errors.push(...(await outcomesOf(likes, post)));
  ok(errors.every((error) => typeof error === "string"), String(errors));
  deepEqual(await outcomesOf(likes, "a", ...invalid, "b"), [1, ...errors, 2]);
});

for (const fault of [403, 502, "lose"] as const) {
  test(`each count goes alone after a failure of the query: ${fault}`, async (t) => {
    const { proxy, likes } = await start(t);
    proxy.faults = [fault];
    deepEqual(await outcomesOf(likes, "a", "b"), [1, 2]);
    deepEqual(proxy.requests.sort(), ["GET /v1/posts/a", "GET /v1/posts/b", QUERY]);
  });
}

test("each count goes alone if the answer leaves out a post", async (t) => {
  const world = simulate(t, byMethod(() => json({ posts: [{ post: "b", likes: 7 }] }), healthy));
  deepEqual(await world.finish(outcomesOf(new FetchClient(URLS[0]), "a", "b")), [1, 1]);
});

for (const type of ["shard-unreachable", "no-majority", "contended"]) {
  test(`the problem of one post neither fails nor delays the other counts: ${type}`, async (t) => {
    const world = simulate(t, (request, url) => (url.pathname === "/v1/posts/a" ? healthy(request, url) : problem(type)));
    deepEqual(await world.finish(outcomesOf(new FetchClient(URLS[0], { attempts: 1 }), "a", "b")), [1, type]);
    deepEqual(world.log.map(({ at }) => at), [0, 0, 0]);
  });
}

test("a failure of the node is the first attempt of each count", async (t) => {
  const world = simulate(t, dead);
  const outcomes = await world.finish(outcomesOf(new FetchClient(URLS[0], { attempts: 3 }), "a", "b"));
  ok(outcomes.every((outcome) => outcome.startsWith("no answer from")), String(outcomes));
  equal(world.requests, 1 + 2 * 2);
  Object.assign(world, { nodes: [dead, healthy], log: [] });
  deepEqual(await world.finish(outcomesOf(new FetchClient(TWO_URLS, { attempts: 2 }), "a", "b")), [1, 1]);
  deepEqual(world.log.map(({ node }) => node), [0, 1, 1]);
});

for (const status of [429, 503]) {
  test(`the Retry-After of the query holds for each count: ${status}`, async (t) => {
    const world = simulate(t, byMethod(proxyError(status, { "Retry-After": "5" }), healthy));
    deepEqual(await world.finish(outcomesOf(new FetchClient(URLS[0]), "a", "b")), [1, 1]);
    deepEqual(world.log.map(({ at }) => at >= 5000), [false, true, true]);
  });
}

test("the query and the single counts share the deadline", async (t) => {
  const world = simulate(t);
  for (const node of [hung, dead, proxyError(429)]) {
    Object.assign(world, { nodes: [node], now: 0 });
    const outcomes = await world.finish(outcomesOf(new FetchClient(URLS[0], { deadline: 200 }), "a", "b"));
    ok(outcomes.every((outcome) => outcome.includes("missed the deadline of 200 ms")), String(outcomes));
    equal(world.now, 200);
  }
});

test("a silent shard or node leaves time for single counts, which then end the query", async (t) => {
  const signals: RequestInit["signal"][] = [];
  const silent: Behavior = (request, url) => {
    signals.push(request.signal);
    return hung(request, url);
  };
  const world = simulate(t);
  for (world.nodes of [[byMethod(silent, healthy)], [silent, healthy]]) {
    const likes = new FetchClient(URLS.slice(0, world.nodes.length), { deadline: 1000 });
    deepEqual(await world.finish(outcomesOf(likes, "a", "b")), [1, 1]);
  }
  deepEqual(signals.map((signal) => signal?.aborted), [true, true]);
});

test("a query that needs more than half of the deadline is still heard", async (t) => {
  const answer = { posts: [{ post: "a", likes: 7 }, { post: "b", likes: 8 }] };
  const slow: Behavior = () => new Promise((done) => setTimeout(() => done(json(answer)), 800));
  const world = simulate(t, byMethod(slow, hung));
  deepEqual(await world.finish(outcomesOf(new FetchClient(URLS[0], { deadline: 1000 }), "a", "b")), [7, 8]);
  equal(world.now, 800);
});

test("the exception of a framework reaches only the caller that it is meant for", async (t) => {
  const page = new AsyncLocalStorage<string>();
  const dynamic = Object.assign(new Error("Dynamic server usage"), { digest: "DYNAMIC_SERVER_USAGE" });
  t.mock.method(globalThis, "fetch", () => (page.getStore() === "static" ? Promise.reject(dynamic) : json({ likes: 1 })));
  const likes = new FetchClient(URLS[0]);
  const [ofStatic, ofDynamic] = ["static", "dynamic"].map((name) => page.run(name, () => likes.count("p")));
  await rejects(ofStatic, (error) => error === dynamic);
  equal((await ofDynamic).likes, 1);
});
