// The rows of clients/failures.json, which also test the Python package, and the header Retry-After.

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";

import type { Likewise, LikewiseError } from "likewise";

import { FetchClient } from "./fetch-client.js";
import { type Behavior, STEP_MS, URLS, dead, healthy, json, problem, proxyError, simulate } from "./simulation.js";

interface Row {
  name: string;
  network?: string;
  status?: number;
  type?: string;
  meaning: LikewiseError["meaning"];
}

ok(process.env.CLIENTS, "CLIENTS is not set; set it to the folder `clients` of the checkout");
const TABLE = JSON.parse(readFileSync(join(process.env.CLIENTS, "failures.json"), "utf8"));
const ROWS: Row[] = TABLE.failures;
const WAITS: { name: string; nodes: (number | "down" | "final")[][]; seconds: number }[] = TABLE.waits;
const TWO_URLS = URLS.slice(0, 2);
/** The fields with which Node.js reports each failure. */
const NETWORK: Record<string, object> = {
  refused: { errors: [{ code: "ECONNREFUSED", syscall: "connect" }] },
  unresolved: { code: "ENOTFOUND", syscall: "getaddrinfo" },
  "connect-timeout": { code: "UND_ERR_CONNECT_TIMEOUT" },
  reset: { code: "ECONNRESET", syscall: "read" },
  timeout: { code: "UND_ERR_HEADERS_TIMEOUT" },
};

function behaviorOf({ network, status = 0, type }: Row): Behavior {
  if (!network) return type ? () => json({ type }, { status }) : proxyError(status);
  // The text must not matter if the error has a code.
  const cause = Object.assign(new Error("timeout.example"), NETWORK[network]);
  return () => Promise.reject(new TypeError("fetch failed", { cause }));
}

for (const row of ROWS) {
  test(`the client follows the table: ${row.name}`, async (t) => {
    const { meaning } = row;
    const world = simulate(t, behaviorOf(row), behaviorOf(row));
    await rejects(world.finish(new FetchClient(TWO_URLS, { attempts: 2 }).count("p")), { meaning, isTemporary: meaning.retry });
    const retries = world.log.slice(1).map(({ node, at }) => ({ node, isAtOnce: at <= STEP_MS }));
    deepEqual(retries, meaning.retry ? [{ node: meaning.changeNode ? 1 : 0, isAtOnce: meaning.changeNode }] : []);
    await world.call(new FetchClient(URLS[0], { attempts: 2 }), 50);
    equal(world.requests === 100, meaning.retry && !meaning.overloaded);
  });
}

const CALLS: Record<string, (likes: Likewise) => Promise<unknown>> = {
  count: (likes) => likes.count("p"),
  like: (likes) => likes.like("p", "ann"),
  events: (likes) => likes.events().next(),
  changes: (likes) => likes.changes().next(),
  export: (likes) => likes.export().next(),
};

for (const [name, call] of Object.entries(CALLS)) {
  for (const row of WAITS) {
    test(`${row.name}: ${name}`, async (t) => {
      const world = simulate(t);
      for (const deadline of [undefined, 1000 * row.seconds + 1000]) {
        world.now = 0;
        const early: number[] = [];
        world.nodes = row.nodes.map((answers, node) => {
          let asked = 0;
          let dueAt = 0;
          return (request, url) => {
            if (world.now < dueAt) early.push(node);
            const answer = answers[Math.min(asked++, answers.length - 1)];
            if (typeof answer !== "number") return (answer === "down" ? dead : proxyError(410))(request, url);
            dueAt = world.now + 1000 * answer;
            return problem("read-only", answer);
          };
        });
        await rejects(world.finish(call(new FetchClient(URLS.slice(0, row.nodes.length), { deadline }))), { status: 410 });
        ok(world.now <= 1000 * row.seconds, `${world.now} ms`);
        deepEqual(early, []);
      }
    });
  }

  test(`a dead node does not shorten the time for which busy nodes are asked: ${name}`, async (t) => {
    t.mock.method(Math, "random", () => 0);
    const world = simulate(t);
    // With three busy nodes, the pauses take 1 + 2 + 4 seconds, or 5 + 8 + 8 seconds.
    for (const [retryAfter, troubleMs] of [[1, 7000], [5, 21_000]]) {
      const busy = () => (world.now < troubleMs ? problem("read-only", retryAfter) : json({}, { status: 410 }));
      for (world.nodes of [[dead, busy, busy], [busy, dead, busy], [busy, busy, dead], [dead, busy, dead], [dead, busy]]) {
        world.now = 0;
        await rejects(world.finish(call(new FetchClient(URLS.slice(0, world.nodes.length)))), { status: 410 });
      }
    }
  });

  test(`the further rounds reach a node that has come back, and they end: ${name}`, async (t) => {
    const busy = () => problem("read-only", 5);
    const world = simulate(t, dead, busy, busy);
    await rejects(world.finish(call(new FetchClient(URLS))), { type: "read-only" });
    ok(world.now < 25_000 && world.requests <= 14, `${world.requests} requests in ${world.now} ms`);
    world.now = 0;
    world.nodes[0] = (request, url) => (world.now < 12_000 ? dead : proxyError(410))(request, url);
    await rejects(world.finish(call(new FetchClient(URLS))), { status: 410 });
  });

  test(`each skipped node gets only one further attempt after a long wait: ${name}`, async (t) => {
    const busy = () => problem("overloaded", 25);
    const world = simulate(t, busy, busy, dead);
    await rejects(world.finish(call(new FetchClient(URLS))), { isTemporary: true });
    deepEqual(world.log.map(({ node }) => node), [0, 1, 2, 2, 2, 2, 0, 1]);
  });

  test(`no node is asked before its Retry-After: ${name}`, async (t) => {
    const world = simulate(t);
    for (const status of [429, 500, 503]) {
      for (const others of [[], [dead], [() => problem("behind")], [() => problem("behind", 15)]]) {
        world.nodes = [proxyError(status, { "Retry-After": "25" }), ...others];
        world.log = [];
        await rejects(world.finish(call(new FetchClient(URLS.slice(0, world.nodes.length), { attempts: 12 }))), { isTemporary: true });
        const times = world.log.filter(({ node }) => node === 0).map(({ at }) => at);
        ok(times.length > 1 && times.slice(1).every((at, place) => at - times[place] >= 25_000), `${status}: ${times}`);
      }
    }
  });

  test(`dead nodes don't use up the attempts while another node asks for a wait: ${name}`, async (t) => {
    const world = simulate(t);
    // A final refusal ends every kind of call, and shows that the call has come back.
    const busy = () => (world.now < 20_000 ? problem("overloaded", 20) : json({}, { status: 410 }));
    for (world.nodes of [[busy, dead], [dead, busy], [busy, dead, dead], [dead, busy, dead]]) {
      world.now = 0;
      await rejects(world.finish(call(new FetchClient(URLS.slice(0, world.nodes.length), { deadline: 25_000 }))), { status: 410 });
    }
  });
}

for (const [name, call] of Object.entries(CALLS).filter(([name]) => name !== "events")) {
  test(`a call asks each node once, and fails, if all ask for an hour: ${name}`, async (t) => {
    const closed = proxyError(503, { "Retry-After": "3600" });
    const world = simulate(t, closed, closed);
    await rejects(world.finish(call(new FetchClient(TWO_URLS))), { status: 503 });
    deepEqual(world.log, [{ node: 0, at: 0 }, { node: 1, at: STEP_MS }]);
  });
}

const FOLLOWERS: Record<string, (likes: Likewise) => AsyncIterable<unknown>> = {
  events: (likes) => likes.events(),
  changes: (likes) => likes.changes({ follow: true }),
};

for (const [name, follow] of Object.entries(FOLLOWERS)) {
  test(`a long Retry-After is waited for, with at most 15 s of jitter: ${name}`, async (t) => {
    t.mock.method(Math, "random", () => 0.999);
    const answers = [proxyError(429, { "Retry-After": "150" }), proxyError(503, { "Retry-After": "150" }), proxyError(410)];
    // The feed follows only after its first page.
    if (name === "changes") answers.unshift(() => json({ changes: [], next: "1", unavailable: [] }));
    const world = simulate(t);
    world.nodes = [(request, url) => answers[world.requests - 1](request, url)];
    await rejects(world.finish(Array.fromAsync(follow(new FetchClient(URLS[0])))), { status: 410 });
    deepEqual(world.log.slice(-3).map(({ at }) => at), [0, 165_000, 330_000]);
  });
}

test("a call does not wait for a node whose wait ends after the deadline", async (t) => {
  const world = simulate(t, () => problem("read-only", 25), dead);
  await rejects(world.finish(new FetchClient(TWO_URLS, { deadline: 20_000 }).count("p")), /no answer from/);
  ok(world.now < 8000, `${world.now} ms`);
});

test("a call beside a dead node uses its deadline to ask a busy node again", async (t) => {
  const world = simulate(t, dead, (request, url) => (world.now < 9000 ? problem("read-only", 5) : healthy(request, url)));
  equal((await world.finish(new FetchClient(TWO_URLS, { deadline: 12_000 }).count("p"))).likes, 1);
});

test("a follower keeps asking a dead node while another node asks for a wait", async (t) => {
  const page = () => json({ changes: [], next: "1", unavailable: [] });
  const world = simulate(t, page, () => problem("read-only", 30));
  const feed = new FetchClient(TWO_URLS).changes({ follow: true });
  await world.finish(feed.next());
  world.nodes[0] = (request, url) => (world.now < 8000 ? dead : proxyError(410))(request, url);
  await rejects(world.finish(feed.next()), { status: 410 });
  ok(world.now < 16_000, `${world.now} ms`);
});

test("a click returns to a node that was behind, although the next node has asked for a long wait", async (t) => {
  const written = (version: number) => () => json({ liked: version === 1, version, changed: true });
  const world = simulate(t, written(1), () => problem("read-only", 20));
  const likes = new FetchClient(TWO_URLS);
  await world.finish(likes.like("p", "ann"));
  world.nodes[0] = () => (world.now < 1000 ? problem("behind") : written(2)());
  await world.finish(likes.unlike("p", "ann"));
  ok(world.now < 2000, `${world.now} ms`);
});

test("a click waits for a node that is behind", async (t) => {
  const world = simulate(t, (): Promise<Response> => (world.now ? json({ liked: true, version: 1, changed: true }) : problem("behind")));
  await world.finish(new FetchClient(URLS[0]).like("p", "ann"));
  deepEqual(world.log.map(({ at }) => at), [0, 1000]);
});

test("the search of the feed skips a node that has asked for a wait", async (t) => {
  const alone = () => json({ changes: [], next: "1", unavailable: [] }, { headers: { "Likewise-Alone": "true" } });
  const world = simulate(t, () => problem("overloaded"), alone);
  await world.finish(Array.fromAsync(new FetchClient(TWO_URLS).changes()));
  deepEqual(world.log.map(({ node }) => node), [0, 1]);
});

test("a network failure of Expo, which has only a text, leads to the next node", async (t) => {
  const world = simulate(t, () => Promise.reject(new Error("fetch failed: Could not connect to the server.")), healthy);
  equal(await world.call(new FetchClient(TWO_URLS), 1), 1);
});
