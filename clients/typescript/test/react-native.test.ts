// The client with the polyfills from which React Native takes `fetch` and `AbortController`. No phone takes part.

import { deepEqual, equal, rejects } from "node:assert/strict";
import { createRequire } from "node:module";
import { test } from "node:test";

import { collect, serve, startNode, startProxy } from "./nodes.js";

const require = createRequire(import.meta.url);
Object.defineProperty(globalThis, "navigator", { value: { product: "ReactNative" } });
const { fetch, Headers, Request, Response } = require("whatwg-fetch");
const { AbortController, AbortSignal } = require("abort-controller");
Object.assign(globalThis, { XMLHttpRequest: require("xhr2"), fetch, Headers, Request, Response, AbortController, AbortSignal });
// The package examines its runtime when it is loaded.
const { Likewise } = await import("likewise");

for (const deadline of [undefined, 60_000]) {
  test(`an app writes, reads and retries: deadline ${deadline}`, async (t) => {
    const proxy = await startProxy(t, (await startNode(t)).url);
    proxy.faults = ["lose", 502];
    const likes = new Likewise(proxy.url, { deadline });
    const { signal } = new AbortController();
    equal((await likes.like("p", "ann", { signal })).likes, 1);
    equal((await likes.write([{ post: "p", user: "bob" }])).changed, 1);
    equal((await likes.count("p")).likes, 2);
    equal((await likes.query(["p"]))[0].likes, 2);
    equal((await collect(likes.liked("ann"))).length, 1);
    deepEqual((await collect(likes.export())).map(({ post }) => post), ["p", "p"]);
    const changes = (await collect(likes.changes({ signal }))).flatMap((page) => page.changes);
    equal(changes.filter(({ type }) => type === "like").length, 2);
  });
}

test("a signal, a timeout and a deadline each end a call", async (t) => {
  const silent = await serve(t, () => {});
  const stop = new AbortController();
  const call = new Likewise(silent).count("p", { signal: stop.signal });
  stop.abort();
  await rejects(call, { name: "AbortError" });
  await rejects(new Likewise(silent, { timeout: 50, attempts: 1 }).count("p"), { isTemporary: true });
  await rejects(new Likewise(silent, { deadline: 50 }).count("p"), /missed the deadline/);
});

test("a redirect that turns a write into a read is an error", async (t) => {
  const proxy = await startProxy(t, (await startNode(t)).url);
  proxy.faults = [301];
  await rejects(new Likewise(proxy.url).write([{ post: "p", user: "ann" }]), /redirects to/);
});
