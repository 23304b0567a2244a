// Clicks of the client in situations that stories.test.ts can't play, such as several URLs.

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { test, type TestContext } from "node:test";

import { Likewise } from "likewise";

import { FetchClient } from "./fetch-client.js";
import { send } from "./gate.js";
import { serve, startNode, startProxy } from "./nodes.js";
import { inSimulatedTime } from "./simulated-time.js";

test("of calls that begin together, the last one wins", async (t) => {
  const likes = new Likewise((await startNode(t)).url);
  await Promise.all([likes.like("a", "ann"), likes.unlike("a", "ann")]);
  await Promise.all([likes.unlike("b", "ann"), likes.like("b", "ann")]);
  await Promise.all([likes.dualWrite("c", "ann", { liked: false }), likes.dualWrite("c", "ann", { liked: true })]);
  deepEqual((await likes.query(["a", "b", "c"])).map((post) => post.likes), [0, 1, 1]);
});

test("a click that begins during the read before a switch wins", async (t) => {
  const likes = new Likewise((await startNode(t)).url);
  for (const [method, kind, choice] of [["like", "vote:down", "vote:down"], ["unlike", "vote:up"], ["unlike", "vote:"]] as const) {
    await likes.like(kind, "ann", { kind: "vote:down" });
    await likes.state(kind, "ann", { kind: "vote:" });
    await Promise.all([likes.like(kind, "ann", { kind: "vote:up" }), likes[method](kind, "ann", { kind })]);
    equal((await likes.state(kind, "ann", { kind: "vote:" })).choice, choice);
  }
});

test("the read before a switch has one attempt, and may fail", async (t) => {
  const proxy = await startProxy(t, (await startNode(t)).url);
  const likes = new Likewise(proxy.url);
  for (const fault of [403, 502, "hang"] as const) {
    await likes.like(fault, "ann", { kind: "vote:down" });
    await likes.state(fault, "ann", { kind: "vote:" });
    Object.assign(proxy, { requests: [], faults: [fault] });
    equal((await likes.like(fault, "ann", { kind: "vote:up" })).version, 3);
    deepEqual(proxy.requests.map((line) => line.split(" ")[0]), ["GET", "PUT"]);
  }
});

test("a click reports its change, although a second node has answered first", async (t) => {
  const { url } = await startNode(t);
  const second = await startProxy(t, url);
  await new FetchClient(url).like("p", "ann", { kind: "vote:down" });
  const likes = new FetchClient([url, second.url], { deadline: 3000 });
  // The client asks the second node after 1,500 ms.
  const delayOf = (asked: string) => (asked.startsWith(second.url) ? 0 : 1700);
  const { result } = await inSimulatedTime(t, () => likes.like("p", "ann", { kind: "vote:up" }), delayOf);
  deepEqual([result.changed, result.replaced], [true, "vote:down"]);
  equal(second.requests.length, 1);
});

test("a click that changes nothing succeeds well before the deadline, although the first node never answers", async (t) => {
  const { url } = await startNode(t);
  const likes = new FetchClient([`${url}/silent`, url], { deadline: 4000 });
  const delayOf = (asked: string) => (asked.includes("/silent/") ? Infinity : 0);
  const { result, took } = await inSimulatedTime(t, () => likes.unlike("p", "ann"), delayOf);
  equal(result.changed, false);
  ok(took < 3800, `${took} ms`);
});

test("a version that a node has reported long ago is a guess", async (t) => {
  const { url } = await startNode(t);
  const proxy = await startProxy(t, url);
  const likes = new Likewise([proxy.url, url], { keepOrder: true });
  await likes.state("p", "ann");
  await send(url, { method: "DELETE", path: "/v1/posts/p/likes/ann?seen=1" });
  const now = performance.now.bind(performance);
  t.mock.method(performance, "now", () => now() + 6000);
  proxy.faults.push(502);
  equal((await likes.like("p", "ann")).version, 3);
});

test("a name that can't be resolved is no reason to give up a click", async (t) => {
  const { url } = await startNode(t);
  const likes = new FetchClient([url, url]);
  await likes.state("p", "ann");
  await send(url, { method: "DELETE", path: "/v1/posts/p/likes/ann?seen=1" });
  const cause = Object.assign(new Error("no such name"), { code: "ENOTFOUND", syscall: "getaddrinfo" });
  t.mock.method(globalThis, "fetch").mock.mockImplementationOnce(() => Promise.reject(new TypeError("fetch failed", { cause })));
  equal((await likes.like("p", "ann")).version, 3);
});

test("a node that is down is no reason to give up a click", async (t) => {
  const [first, second] = [await startNode(t), await startNode(t)];
  const likes = new Likewise([first.url, second.url], { keepOrder: true });
  await likes.like("p", "ann");
  await first.kill();
  await send(second.url, { method: "DELETE", path: "/v1/posts/p/likes/ann?seen=1" });
  equal((await likes.like("p", "ann")).version, 3);
});

test("a click with voters needs no permission to read", async (t) => {
  const node = await startNode(t, "--name", "a", "--cluster", "127.0.0.1:0", "--voters", "a");
  const proxy = Object.assign(await startProxy(t, node.url), { faulty: /^GET/, faults: [403] });
  equal((await new Likewise(proxy.url).like("p", "ann", { consistency: "quorum" })).liked, true);
  deepEqual(proxy.faults, []);
});

test("a replay with the version of the previous choice switches the vote", async (t) => {
  const likes = new Likewise((await startNode(t)).url);
  const { version } = await likes.like("p", "ann", { kind: "vote:up" });
  equal((await likes.like("p", "ann", { kind: "vote:down", seen: version, replay: true })).replaced, "vote:up");
});

test("a read that is older than the write does not replace its answer", async (t) => {
  const url = await serve(t, ({ method }, response) => {
    response.end(JSON.stringify(method === "GET" ? { liked: false, version: 0 } : { liked: true, version: 1 }));
  });
  deepEqual(await new Likewise(url).like("p", "ann"), { liked: true, version: 1 });
});

test("a failed read after a write with voters fails the click only if an earlier click may have won", async (t) => {
  const { url } = await startNode(t, "--name", "a", "--cluster", "127.0.0.1:0", "--voters", "a", "--consistency", "quorum");
  await send(url, { method: "DELETE", path: "/v1/posts/p/likes/ann?seen=1" });
  let readsLeft = 0;
  const proxy = await serve(t, async ({ method = "", url: path = "" }, response) => {
    if (method === "GET" && readsLeft-- <= 0) response.writeHead(502).end();
    else response.end((await send(url, { method, path })).body);
  });
  await rejects(new FetchClient(proxy, { attempts: 1 }).like("p", "ann"), { status: 502 });
  readsLeft = 1;
  equal((await new FetchClient(proxy, { attempts: 1 }).like("p", "ann")).version, 3);
});

async function replaceCluster(t: TestContext, settings: { deadline?: number }) {
  const proxy = await startProxy(t, (await startNode(t, "--in-memory")).url);
  const likes = new FetchClient(proxy.url, settings);
  const replacement = await startNode(t, "--in-memory");
  await inSimulatedTime(t, async () => {
    await likes.clearPost("cleared");
    await likes.like("cleared", "ann");
    await likes.like("p", "ann", { kind: "vote:up" });
    for (const seen of [900, 1800]) await likes.like("toggled", "ann", { seen });
    proxy.target = replacement.url;
    equal((await likes.like("cleared", "ann")).version, 1);
    equal((await likes.like("toggled", "ann")).version, 1);
    // The choice may only be late, so this unlike still beats it.
    equal((await likes.unlike("p", "ann", { kind: "vote:" })).version, 2);
    await rejects(likes.like("toggled", "ann", { seen: 1800 }), { type: "seen-too-far" });
  });
}

test("versions from a replaced cluster are forgotten within the call", (t) => replaceCluster(t, {}));

// A client that takes its usual pauses misses this deadline.
test("versions from a replaced cluster are forgotten within a short deadline", (t) => replaceCluster(t, { deadline: 1000 }));

test("a version is kept if a node only lags", async (t) => {
  const [current, lagging] = [await startNode(t, "--in-memory"), await startNode(t, "--in-memory")];
  const refusals: Record<string, string>[] = [];
  const first = await serve(t, async ({ method = "", url: path = "" }, response) => {
    const headers = refusals.shift();
    const { status, body } = await send((headers ? lagging : current).url, { method, path });
    response.writeHead(status, headers).end(body);
  });
  const stale = { "Likewise-Stale": "true" };
  const cases = [
    { urls: [first, current.url], headers: [{}] },
    { urls: [first], headers: [{}, {}] },
    { urls: [first], headers: [stale, stale, stale, stale] },
  ];
  for (const [post, { urls, headers }] of cases.entries()) {
    const likes = new Likewise(urls, { keepOrder: true });
    await likes.clearPost(post);
    const { version } = await likes.like(post, "ann");
    refusals.push(...headers);
    equal((await likes.unlike(post, "ann")).version, version + 1);
  }
});

test("the client remembers the latest 10,000 likes", async (t) => {
  const proxy = await startProxy(t, (await startNode(t, "--in-memory")).url);
  const likes = new Likewise(proxy.url);
  for (let first = 0; first <= 10_000; first += 1000) {
    const posts = Array.from({ length: Math.min(1000, 10_001 - first) }, (_, index) => first + index);
    await likes.write(posts.map((post) => ({ post, user: "ann", seen: 2 })));
    await likes.query(posts, { user: "ann" });
  }
  proxy.requests = [];
  await likes.unlike(1, "ann");
  await likes.unlike(0, "ann");
  deepEqual(proxy.requests.map((request) => request.slice(-6)), ["seen=3", "seen=1", "seen=3"]);
});
