// One deadline for a whole call. Tests in which time matters simulate the nodes and the clock.

import { deepEqual, equal, ok, rejects, throws } from "node:assert/strict";
import { test } from "node:test";

import { Likewise } from "likewise";

import { FetchClient } from "./fetch-client.js";
import { serve, startNode, startProxy } from "./nodes.js";
import { type Behavior, URLS, dead, healthy, hung, json, proxyError, simulate } from "./simulation.js";

const PATIENT = { timeout: 20_000, attempts: 100 };
const TWO_URLS = URLS.slice(0, 2);

const sleep = (milliseconds: number) => new Promise((done) => setTimeout(done, milliseconds));
const givesUp = (call: Promise<unknown>) => rejects(call, { name: "LikewiseError", isTemporary: true, message: /missed the deadline of \d+ ms/ });

for (const [name, node] of Object.entries({ hung, dead, limited: proxyError(429), unavailable: proxyError(503) })) {
  test(`the deadline ends every kind of waiting: ${name}`, async (t) => {
    const world = simulate(t, node);
    await givesUp(world.finish(new FetchClient(URLS[0], { ...PATIENT, deadline: 200 }).likers("p").page()));
    equal(world.now, 200);
  });
}

test("the deadline ends a response that never ends", { timeout: 60_000 }, async (t) => {
  const url = await serve(t, (_, response) => void response.writeHead(200).write(" "));
  await givesUp(new Likewise(url, { timeout: 600_000, deadline: 200 }).count("p"));
});

test("the requests of a call share the deadline", async (t) => {
  const world = simulate(t, () => json({ liked: false, version: 2, changed: false }));
  // Each of these calls takes a second request, for which the deadline has no room.
  const likes = new FetchClient(URLS[0], { deadline: 350, token: () => sleep(200).then(() => "") });
  await givesUp(world.finish(likes.like("unliked", "ann")));
  await givesUp(world.finish(likes.dualWrite("p", "ann", { liked: false })));
  deepEqual([world.requests, world.now], [2, 700]);
});

test("the next call has a new deadline, and avoids the silent node", async (t) => {
  const world = simulate(t, hung, healthy);
  const likes = new FetchClient(TWO_URLS, { ...PATIENT, deadline: 2000 });
  await givesUp(world.finish(likes.count("p")));
  equal((await world.finish(likes.count("p"))).likes, 1);
});

test("a deadline without a timeout leaves time for a second node", async (t) => {
  const world = simulate(t, hung, healthy);
  equal((await world.finish(new FetchClient(TWO_URLS, { deadline: 4000 }).count("p"))).likes, 1);
  await givesUp(world.finish(new FetchClient(TWO_URLS, { deadline: 1000 }).write([{ post: "p", user: "ann" }])));
});

test("a node that needs more than half of the deadline is still heard", async (t) => {
  const slow: Behavior = () => sleep(2100).then(() => json({ likes: 7 }));
  const world = simulate(t);
  for (const second of [hung, dead, proxyError(429)]) {
    world.nodes = [slow, second];
    equal((await world.finish(new FetchClient(TWO_URLS, { deadline: 4000 }).count("p"))).likes, 7);
  }
});

test("a call gets past silent and broken nodes in any order", async (t) => {
  const world = simulate(t);
  for (const nodes of [[hung, dead], [dead, hung], [hung, hung]]) {
    world.nodes = [...nodes, healthy];
    equal(await world.call(new FetchClient(URLS, { deadline: 4000 }), 1), 1);
  }
});

test("a request that can do harm when it runs late waits for its first node", async (t) => {
  const world = simulate(t, hung, healthy);
  const client = () => new FetchClient(TWO_URLS, { deadline: 1000 });
  const methods = ["clearPost", "deletePost", "reopenPost", "clearUser", "eraseUser", "reopenUser"] as const;
  const calls = [...methods.map((method) => client()[method]("a")), client().request("POST", "v1/likes")];
  await world.finish(Promise.all(calls.map(givesUp)));
  await world.finish(client().request("GET", "v1/cluster"));
});

test("within the deadline, retries, refusals and signals work as without it", async (t) => {
  const proxy = await startProxy(t, (await startNode(t)).url);
  const likes = new Likewise(proxy.url, { deadline: 20_000 });
  proxy.faults = ["lose"];
  await likes.deletePost("p");
  await rejects(likes.like("p", "ann"), { type: "post-deleted" });
  proxy.faults = ["hang"];
  await rejects(likes.count("p", { signal: AbortSignal.timeout(50) }), { name: "TimeoutError" });
});

test("streams, exports and the feed have no deadline", async (t) => {
  const { url } = await startNode(t);
  const likes = new Likewise(url, { deadline: 1, token: () => sleep(20).then(() => "") });
  await givesUp(likes.count("p"));
  deepEqual(await Array.fromAsync(likes.export()), []);
  ok((await Array.fromAsync(likes.changes())).length);
  const events = likes.events();
  equal((await events.next()).value?.type, "open");
  await events.return();
  throws(() => new Likewise(url, { deadline: 0 }), /invalid deadline 0/);
});
