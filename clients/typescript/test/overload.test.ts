// The client and the elements while nodes are overloaded. The nodes and the clock are simulated.

import { deepEqual, equal, ok } from "node:assert/strict";
import { createRequire } from "node:module";
import { type TestContext, test } from "node:test";

import { build } from "esbuild";

import { FetchClient } from "./fetch-client.js";
import { type Behavior, URLS, badGateway, dead, dropping, gatewayTimeout, healthy, hung, json, overloaded, problem, proxyError, shuttingDown, simulate } from "./simulation.js";

for (const [name, node] of Object.entries({ overloaded, gatewayTimeout, dropping, hung })) {
  test(`a busy client has few retries, and a quiet one has all: ${name}`, async (t) => {
    const world = simulate(t, node);
    const likes = new FetchClient(URLS[0]);
    await world.call(likes, 300, 50);
    ok(world.requests < 400, `${world.requests} requests`);
    await world.call(likes, 4);
    equal(world.requests, 4 * 6);
  });
}

test("an empty budget refills with time", async (t) => {
  const world = simulate(t, overloaded);
  const likes = new FetchClient(URLS[0], { attempts: 2 });
  await world.call(likes, 100);
  await world.pass(10_000);
  await world.call(likes, 100);
  // The budget is full, and the last four calls may need none.
  ok(world.requests >= 100 + 10 && world.requests <= 100 + 10 + 4, `${world.requests} requests`);
});

for (const [name, node] of Object.entries({ overloaded, dead, hung })) {
  test(`any number of calls fail over to a healthy node: ${name}`, async (t) => {
    const world = simulate(t, node, node, healthy);
    equal(await world.call(new FetchClient(URLS), 200), 200);
    equal(await world.call(new FetchClient(URLS, { deadline: 2000 }), 200), 200);
  });
}

for (const [name, node] of Object.entries({ dead, shuttingDown, badGateway, gatewayTimeout })) {
  test(`a burst of calls outlasts a restart of the only node: ${name}`, async (t) => {
    const world = simulate(t, (...request) => (world.now < 4000 ? node : healthy)(...request));
    equal(await world.call(new FetchClient(URLS[0]), 200), 200);
  });
}

for (const status of [502, 503, 521]) {
  test(`a batch with few attempts outlasts a short restart behind a proxy: ${status}`, async (t) => {
    const world = simulate(t, (...request) => (world.now < 600 ? proxyError(status) : healthy)(...request));
    equal(await world.call(new FetchClient(URLS[0], { attempts: 3 }), 100), 100);
  });
}

test("a refused connection needs no budget", async (t) => {
  const world = simulate(t, dead);
  await world.call(new FetchClient(URLS[0]), 50);
  equal(world.requests, 50 * 6);
});

test("answers pay for the retries behind a load balancer with a dead node", async (t) => {
  const seen = new Set<string>();
  const world = simulate(t, (request, url) => {
    const isFirst = !seen.has(url.pathname);
    seen.add(url.pathname);
    return (isFirst && seen.size % 3 === 0 ? gatewayTimeout : healthy)(request, url);
  });
  const likes = new FetchClient(URLS[0], { attempts: 2 });
  equal(await world.call(likes, 600, 10), 600);
});

test("a call without budget still takes the answer of a slow node", async (t) => {
  const world = simulate(t, overloaded, overloaded);
  const likes = new FetchClient(URLS.slice(0, 2), { deadline: 2000 });
  await world.call(likes, 100);
  const slow: Behavior = (...request) => new Promise((done) => setTimeout(() => done(healthy(...request)), 1500));
  world.nodes = [slow, slow];
  equal(await world.call(likes, 100), 100);
  ok(world.requests < 120, `${world.requests} requests`);
});

test("the change feed needs no budget", async (t) => {
  const world = simulate(t, overloaded);
  const likes = new FetchClient(URLS[0]);
  for (let feed = 0; feed < 20; feed++) likes.changes({ after: null }).next().catch(() => {});
  await world.pass(60_000);
  equal(world.requests, 20 * 6);
});

const REMEDY = "requests without a token share one budget; send a token";
const limited: Behavior = () => json({ type: "/problems/rate-limited", detail: REMEDY }, { status: 429, headers: { "Retry-After": "1" } });
/** The options of the client, and what its requests meet in turn. The last behavior repeats. */
const ENDS_AFTER_A_RATE_LIMIT: Record<string, [{ attempts?: number; deadline?: number }, ...Behavior[]]> = {
  "no retry is allowed": [{ attempts: 1 }, limited],
  "the deadline comes before the retry": [{ deadline: 500 }, limited],
  "the retry misses the deadline": [{ deadline: 3000 }, limited, hung],
  "another node is silent until the deadline": [{ deadline: 500 }, hung, limited],
  "the retries fail for another reason": [{}, limited, overloaded],
};

for (const [name, [options, ...behaviors]] of Object.entries(ENDS_AFTER_A_RATE_LIMIT)) {
  test(`the error names the remedy for a rate limit once: ${name}`, async (t) => {
    const node: Behavior = (...request) => behaviors[Math.min(world.requests, behaviors.length) - 1](...request);
    const world: ReturnType<typeof simulate> = simulate(t, node, node);
    const outcome = new FetchClient(URLS.slice(0, 2), options).count("p").then(() => "no error", (error: Error) => error.message);
    await world.pass(60_000);
    const message = await outcome;
    equal(message.split(REMEDY).length, 2, message);
  });
}

test("a query that misses its deadline without a token names the remedy", async (t) => {
  const world = simulate(t, hung);
  const outcomes = [undefined, "secret"].map((token) =>
    new FetchClient(URLS[0], { token, deadline: 500 }).query(["p"]).then(() => false, (error: Error) => error.message.includes("pass a `token`")),
  );
  await world.pass(1000);
  deepEqual(await Promise.all(outcomes), [true, false]);
});

const ELEMENTS = {
  "like-button": '<like-button post="p" user="ann"></like-button>',
  "like-reactions": '<like-reactions post="p" user="ann" kinds="like"></like-reactions>',
};

/** Opens a page at a node whose post has 7 likes. */
async function openPage(t: TestContext, html: string, stream: Behavior) {
  const stdin = { contents: 'import { LikeButton } from "likewise/elements"; LikeButton.base = origin;', resolveDir: process.cwd() };
  const script = (await build({ stdin, bundle: true, write: false })).outputFiles[0].text;
  const { JSDOM } = createRequire(import.meta.url)("jsdom");
  const { window } = new JSDOM(html, { url: URLS[0], runScripts: "outside-only", pretendToBeVisual: true });
  const post = { post: "p", likes: 7, liked: false, version: 0 };
  const world = simulate(t, (request, url) => {
    if (url.pathname === "/v1/events") return stream(request, url);
    if (url.pathname === "/v1/query") return json({ kind: "like", posts: [post] });
    if (request.method !== "PUT") return json({}, { status: 404 });
    Object.assign(post, { likes: post.likes + 1, liked: true, version: 1 });
    return json({ ...post, user: "ann", changed: true });
  });
  Object.assign(window, { fetch, Headers, TextDecoder, TextEncoder, setTimeout, clearTimeout });
  window.performance.now = performance.now;
  window.eval(script);
  await world.pass(500);
  const element = window.document.body.firstChild;
  const button = element.shadowRoot.querySelector("button[aria-pressed]");
  const shown = () => `${element.shadowRoot.querySelector("[part=count]").textContent} ${button.getAttribute("aria-pressed")}`;
  return { world, window, post, button, shown };
}

for (const [name, html] of Object.entries(ELEMENTS)) {
  test(`<${name}> works without a stream, and waits as long as the node asks`, async (t) => {
    const asked: number[] = [];
    const refuse = () => {
      asked.push(performance.now());
      return problem("overloaded", 30);
    };
    const { world, window, post, button, shown } = await openPage(t, html, refuse);
    equal(shown(), "7 false");
    button.click();
    await world.pass(500);
    deepEqual([shown(), post.liked], ["8 true", true]);
    // A page that was hidden opens its feed again.
    for (const hidden of [true, false]) {
      Object.defineProperty(window.document, "hidden", { value: hidden, configurable: true });
      window.document.dispatchEvent(new window.Event("visibilitychange"));
      await world.pass(500);
    }
    post.likes = 20;
    await world.pass(31_000);
    equal(shown(), "20 true");
    await world.pass(300_000);
    const waits = asked.slice(1).map((at, place) => at - asked[place]);
    ok(waits.every((wait) => wait >= 30_000 && wait <= 45_100), `${waits}`);
    ok(new Set(waits).size > 2, `${waits}`);
  });

  test(`<${name}> leaves the wait of a node behind when it gets another base`, async (t) => {
    const { world, window } = await openPage(t, html, () => problem("overloaded", 600));
    const paths: string[] = [];
    world.nodes[1] = (request, url) => {
      paths.push(url.pathname);
      return hung(request, url);
    };
    window.customElements.get("like-button").base = URLS[1];
    await world.pass(500);
    deepEqual(paths.sort(), ["/v1/events", "/v1/query"]);
  });

  test(`<${name}> saves a click once the node answers, although the browser still seems offline`, async (t) => {
    const { world, window, post, button, shown } = await openPage(t, html, hung);
    Object.defineProperty(window.navigator, "onLine", { value: false });
    const [node] = world.nodes;
    world.nodes = [dead];
    button.click();
    await world.pass(120_000);
    deepEqual([shown(), post.liked], ["8 true", false]);
    world.nodes = [node];
    await world.pass(3000);
    deepEqual([shown(), post.liked], ["8 true", true]);
  });

  for (const [fate, probe] of Object.entries({ fails: dead, hangs: hung })) {
    test(`<${name}> saves a click right after the event "online", while the check of the network ${fate}`, async (t) => {
      const { world, window, post, button } = await openPage(t, html, hung);
      Object.defineProperty(window.navigator, "onLine", { value: false, writable: true });
      const [node] = world.nodes;
      world.nodes = [(request, url) => (request.method === "HEAD" ? probe : dead)(request, url)];
      button.click();
      await world.pass(500);
      equal(post.liked, false);
      world.nodes = [node];
      window.navigator.onLine = true;
      window.dispatchEvent(new window.Event("online"));
      await world.pass(500);
      equal(post.liked, true);
    });
  }

  test(`a late count does not undo a click on <${name}>`, async (t) => {
    const { readable, writable } = new TransformStream<string, string>();
    const writer = writable.getWriter();
    const stream = async () => new Response(readable.pipeThrough(new TextEncoderStream()), { headers: { "Content-Type": "text/event-stream" } });
    const { world, button, shown } = await openPage(t, html, stream);
    const count = async (likes: number, version: number) => {
      await writer.write(`event: count\ndata: ${JSON.stringify({ post: "p", likes, liked: version === 1, version })}\n\n`);
      await world.pass(100);
      return shown();
    };
    equal(await count(7, 0), "7 false");
    button.click();
    equal(shown(), "8 true");
    await world.pass(5000);
    equal(shown(), "8 true");
    equal(await count(9, 0), "10 true");
    equal(await count(10, 1), "10 true");
  });
}
