// One deadline for a whole call.

import { deepEqual, equal, ok, rejects, throws } from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";

import { Likewise } from "likewise";

import { type Fault, collect, serve, startNode, startProxy } from "./nodes.js";

const PATIENT = { timeout: 20_000, attempts: 100 };

/** Without a deadline, each call of these tests would succeed, or take at least 20 s. */
async function givesUp(call: Promise<unknown>) {
  const began = performance.now();
  await rejects(call, { name: "LikewiseError", isTemporary: true, message: /missed the deadline of \d+ ms/ });
  ok(performance.now() - began < 10_000);
}

test("the deadline ends every kind of waiting", async (t) => {
  const node = await startNode(t);
  const urls = [await serve(t, (_, response) => void response.writeHead(200).write(" "))];
  for (const fault of ["hang", "lose", 429, 503] satisfies Fault[]) {
    const proxy = await startProxy(t, node.url);
    proxy.faults = Array<Fault>(100).fill(fault);
    urls.push(proxy.url);
  }
  await Promise.all(urls.map((url) => givesUp(new Likewise(url, { ...PATIENT, deadline: 200 }).likers("p").page())));
});

test("the requests of a call share the deadline", async (t) => {
  const { url } = await startNode(t);
  await new Likewise(url).unlike("unliked", "ann", { seen: 1 });
  // Each of these calls takes two requests. The deadline has no room for the last one.
  const token = () => setTimeout(200, "");
  await givesUp(new Likewise(url, { deadline: 350, token }).like("unliked", "ann"));
  await givesUp(new Likewise(url, { deadline: 350, token }).dualWrite("p", "ann", { liked: false }));
});

test("the next call has a new deadline, and avoids the silent node", async (t) => {
  const { url } = await startNode(t);
  const silent = await serve(t, () => {});
  const likes = new Likewise([silent, url], { ...PATIENT, deadline: 2000 });
  await givesUp(likes.count("p"));
  equal((await likes.like("p", "ann")).likes, 1);
});

test("a deadline without a timeout leaves time for a second node", async (t) => {
  const urls = [await serve(t, () => {}), (await startNode(t)).url];
  equal((await new Likewise(urls, { deadline: 4000 }).count("p")).likes, 0);
  await givesUp(new Likewise(urls, { deadline: 1000 }).write([{ post: "p", user: "ann" }]));
});

test("a node that needs more than half of the deadline is still heard", async (t) => {
  const slow = () => serve(t, (_, response) => void setTimeout(2100).then(() => response.end('{"likes":7}')));
  equal((await new Likewise([await slow(), await slow()], { deadline: 4000 }).count("p")).likes, 7);
});

test("a call gets past silent and broken nodes in any order", async (t) => {
  const { url } = await startNode(t);
  const silent = await serve(t, () => {});
  const broken = await serve(t, ({ socket }) => void socket.destroy());
  const orders = [[silent, broken], [broken, silent], [silent, silent]];
  await Promise.all(orders.map((urls) => new Likewise([...urls, url], { deadline: 4000 }).count("p")));
});

test("a request that can do harm when it runs late waits for its first node", async (t) => {
  const silent = await serve(t, () => {});
  const healthy = await serve(t, (_, response) => void response.end("{}"));
  const client = () => new Likewise([silent, healthy], { deadline: 1000 });
  const methods = ["clearPost", "deletePost", "reopenPost", "clearUser", "eraseUser", "reopenUser"] as const;
  const calls = [...methods.map((method) => client()[method]("a")), client().request("POST", "v1/likes")];
  await Promise.all(calls.map(givesUp));
  await new Likewise([silent, healthy], { deadline: 3000 }).request("GET", "v1/cluster");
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
  const likes = new Likewise(url, { deadline: 1, token: () => setTimeout(20, "") });
  await givesUp(likes.count("p"));
  deepEqual(await collect(likes.export()), []);
  ok((await collect(likes.changes())).length);
  const events = likes.events();
  equal((await events.next()).value?.type, "open");
  await events.return();
  throws(() => new Likewise(url, { deadline: 0 }), /invalid deadline 0/);
});
