// The client with React Native's own `URL`, and the polyfills from which it takes `fetch` and `AbortController`. No phone takes part.

import { deepEqual, equal, rejects, throws } from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { test } from "node:test";

import { transformSync } from "esbuild";

import { serve, startNode, startProxy } from "./nodes.js";

const require = createRequire(import.meta.url);

/** Loads a module of React Native. Its only other import is the native module for blobs, which stays empty. */
function requireNative(path: string): object {
  if (!path.startsWith("./URL")) return { __esModule: true };
  const source = require("flow-remove-types")(readFileSync(`react-native/${path}.js`, "utf8"), { all: true }).toString();
  const { code } = transformSync(source, { format: "cjs" });
  const module = { exports: {} };
  new Function("module", "require", code)(module, requireNative);
  return module.exports;
}

Object.assign(globalThis, requireNative("./URL"));
Object.defineProperty(globalThis, "navigator", { value: { product: "ReactNative" } });
const { fetch, Headers, Request, Response } = require("whatwg-fetch");
const { AbortController, AbortSignal } = require("abort-controller");
Object.assign(globalThis, { XMLHttpRequest: require("xhr2"), fetch, Headers, Request, Response, AbortController, AbortSignal });
// The package examines its runtime when it is loaded.
const { FetchClient: Likewise } = await import("./fetch-client.js");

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
    equal((await Array.fromAsync(likes.liked("ann"))).length, 1);
    deepEqual((await Array.fromAsync(likes.export())).map(({ post }) => post), ["p", "p"]);
    const changes = (await Array.fromAsync(likes.changes({ signal }))).flatMap((page) => page.changes);
    equal(changes.filter(({ type }) => type === "like").length, 2);
  });
}

test("an app may spell the URL of its node in any way", async (t) => {
  const { url } = await startNode(t);
  // Like `likes-1`, the host 127.1 does not end in a top-level domain.
  const hosts = ["LocalHost", "127.1"].map((host) => url.replace("127.0.0.1", host));
  for (const [user, spelling] of [...hosts, url.toUpperCase(), ` ${url}\n`, `${url}?from=app`, new URL(url)].entries()) {
    equal((await new Likewise(spelling).like("it's a/b", user, { kind: "a b" })).likes, user + 1, String(spelling));
  }
});

test("an app's client tells a path with an @ from a user, and leaves out a default port", async (t) => {
  const urls: string[] = [];
  t.mock.method(globalThis, "fetch", async (url: URL) => {
    urls.push(String(url));
    return new Response("{}");
  });
  for (const base of ["http://127.0.0.1:1/@Team", "https://LOCALHOST:443", "http://[::1]:80"]) await new Likewise(base).count("p");
  deepEqual(urls, ["http://127.0.0.1:1/@Team/v1/posts/p", "https://localhost/v1/posts/p", "http://[::1]/v1/posts/p"]);
  throws(() => new Likewise("http://ann:secret@127.0.0.1:1"), /the URL of 127.0.0.1:1 has a user or password/);
  for (const invalid of ["http://", "localhost:8080"]) throws(() => new Likewise(invalid), /invalid URL/);
});

test("an app follows the redirect of a read to any host", async (t) => {
  const node = await startNode(t);
  const proxy = await startProxy(t, node.url.replace("127.0.0.1", "127.1"));
  proxy.faults = [302];
  equal((await new Likewise(proxy.url).count("p")).likes, 0);
});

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
