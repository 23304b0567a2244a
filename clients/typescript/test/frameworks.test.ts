// The package where a framework has replaced `fetch`, or the whole browser.

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { createRequire } from "node:module";
import { test } from "node:test";

import { build } from "esbuild";

import { FetchClient } from "./fetch-client.js";

/** No request reaches this URL, because each test replaces `fetch` or has none. */
const NODE = "http://127.0.0.1:1";
/** What Next.js throws from `fetch` and from `cookies()` when it finds that a page is dynamic. */
const DYNAMIC = Object.assign(new Error("Dynamic server usage: no-store fetch /connections"), { digest: "DYNAMIC_SERVER_USAGE" });

test("an exception that is no network failure is passed on unchanged, without a retry", async (t) => {
  const bailout = Object.assign(new Error("the route can't be static"), { code: "NEXT_STATIC_GEN_BAILOUT" });
  for (const exception of [DYNAMIC, bailout, new RangeError("a mock has no such route")]) {
    const { mock } = t.mock.method(globalThis, "fetch", () => Promise.reject(exception));
    await rejects(new FetchClient(NODE).count("p"), (error) => error === exception);
    await rejects(new FetchClient(NODE, { deadline: 60_000 }).query(["p"]), (error) => error === exception);
    equal(mock.callCount(), 2);
    mock.restore();
  }
  await rejects(new FetchClient(NODE, { token: () => Promise.reject(DYNAMIC) }).count("p"), (error) => error === DYNAMIC);
});

test("the network failures of all runtimes lead to the next node", async (t) => {
  const ofBun = Object.assign(new Error("Unable to connect"), { code: "FailedToOpenSocket" });
  for (const failure of [new TypeError("fetch failed"), ofBun, new Error("Network connection lost.")]) {
    const { mock } = t.mock.method(globalThis, "fetch", () => Promise.reject(failure));
    await rejects(new FetchClient([NODE, `${NODE}/other`], { attempts: 2 }).count("p"), { name: "LikewiseError", isTemporary: true });
    equal(mock.callCount(), 2);
    mock.restore();
  }
});

test("the elements render in jsdom", async (t) => {
  const { JSDOM, VirtualConsole } = createRequire(import.meta.url)("jsdom");
  const errors: string[] = [];
  const virtualConsole = new VirtualConsole().on("jsdomError", (error: Error) => errors.push(error.message));
  const html = '<like-button page="blog/"></like-button><like-reactions post="p" kinds="🎉"></like-reactions>';
  const { window } = new JSDOM(html, { url: NODE, runScripts: "outside-only", virtualConsole });
  t.after(() => window.close());
  const stdin = { contents: 'import "likewise/elements";', resolveDir: process.cwd() };
  window.eval((await build({ stdin, bundle: true, write: false })).outputFiles[0].text);
  deepEqual(errors, []);
  equal(window.document.querySelector("like-button").shadowRoot.querySelector("button").disabled, false);
});

test("a server component that imports the elements is told the remedy", () => {
  const load = (...flags: string[]) => spawnSync(process.execPath, [...flags, "--eval", 'import("likewise/react")'], { encoding: "utf8" });
  match(load("--conditions=react-server").stderr, /a server component imports .* "use client"/);
  equal(load().stderr, "");
});
