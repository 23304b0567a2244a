// Clients spread over the nodes, and return to their node after a failure. test_spread.py has the same cases.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { type TestContext, test } from "node:test";

import { type ClientOptions, Likewise } from "likewise";

import { FetchClient } from "./fetch-client.js";
import { eventually, startNode, startProxy } from "./nodes.js";
import { type Behavior, URLS, dead, hung, json, problem, simulate } from "./simulation.js";

/** This answer fits a probe, a count, a feed and a like. */
const ANSWER = { health: "current", likes: 1, liked: true, version: 1, changed: true, posts: [{ likes: 1 }, { likes: 1 }] };
const current: Behavior = () => json(ANSWER);

type World = ReturnType<typeof simulate>;

/** Unlike a `FetchClient`, these clients have the default order. */
function clientsOf(count: number, options: ClientOptions = {}) {
  return Array.from({ length: count }, () => new Likewise(URLS, { ...options, fetch: (url, request) => fetch(url, request) }));
}

/** Returns the node that answers each client. */
async function nodesOf(world: World, clients: Likewise[]) {
  const behaviors = world.nodes;
  world.nodes = behaviors.map((behavior, node) => (behavior === current ? () => json({ ...ANSWER, likes: node }) : behavior));
  const counts = await world.finish(Promise.all(clients.map((likes) => likes.count("p"))));
  world.nodes = behaviors;
  return counts.map(({ likes }) => likes);
}

/** With 600 clients, chance alone exceeds these bounds less than once in a million runs. */
function assertEven(chosen: number[], nodes: number[]) {
  deepEqual(new Set(chosen), new Set(nodes));
  for (const node of nodes) {
    const share = chosen.filter((other) => other === node).length;
    ok(Math.abs(share - chosen.length / nodes.length) <= 70, `node ${node} has ${share} clients`);
  }
}

test("each client stays with a node of its own choice", async (t) => {
  const world = simulate(t, current, current, current);
  const clients = clientsOf(600);
  assertEven(await nodesOf(world, clients), [0, 1, 2]);
  world.log = [];
  for (let turn = 0; turn < 10; turn++) {
    await clients[0].like("p", "ann");
    await clients[0].count("p");
    world.now += 100_000;
  }
  equal(world.log.length, 20);
  equal(new Set(world.log.map(({ node }) => node)).size, 1);
});

test("the clients of a dead node spread over the other nodes", async (t) => {
  const world = simulate(t, dead, current, current);
  assertEven(await nodesOf(world, clientsOf(600)), [1, 2]);
});

test("the clients spread again after a rolling restart", async (t) => {
  const world = simulate(t, current, current, current);
  const clients = clientsOf(100);
  const before = await nodesOf(world, clients);
  for (const restarted of [0, 1, 2]) {
    world.nodes[restarted] = dead;
    ok(!(await nodesOf(world, clients)).includes(restarted));
    world.nodes[restarted] = current;
  }
  ok(!(await nodesOf(world, clients)).includes(2));
  world.now += 60_000;
  deepEqual(await nodesOf(world, clients), before);
});

test("an option keeps the order of the list", async (t) => {
  const world = simulate(t, current, current, current);
  const clients = clientsOf(20, { keepOrder: true });
  for (const first of [0, 1, 2]) {
    deepEqual(new Set(await nodesOf(world, clients)), new Set([first]));
    world.nodes[first] = dead;
  }
});

/** Makes a client that has left its first node at the time 0. That node then behaves like `nodes[0]`. */
async function displacedClient(t: TestContext, nodes: Behavior[], options?: ClientOptions) {
  const world = simulate(t, dead, ...nodes.slice(1));
  const likes = new FetchClient(URLS.slice(0, nodes.length), options);
  await world.finish(likes.count("p"));
  world.now = 0;
  await likes.count("p");
  world.nodes = nodes;
  /** Returns the node and the second of each request of a call, including a probe. */
  const requestsAt = async (second: number, call: () => Promise<unknown>) => {
    world.now = 1000 * second;
    world.log = [];
    await world.finish(call());
    return world.log.map(({ node, at }) => [node, at / 1000]);
  };
  const countAt = (second: number) => requestsAt(second, () => likes.count("p"));
  return { world, likes, requestsAt, countAt };
}

test("a client returns after a minute", async (t) => {
  const { countAt } = await displacedClient(t, [current, current]);
  deepEqual(await countAt(59), [[1, 59]]);
  deepEqual(await countAt(60), [[0, 60], [0, 60]]);
  deepEqual(await countAt(600), [[0, 600]]);
});

test("counts that share a request bring the client back too", async (t) => {
  const { likes, requestsAt } = await displacedClient(t, [current, current]);
  deepEqual(await requestsAt(60, () => Promise.all([likes.count("p"), likes.count("q")])), [[0, 60], [0, 60]]);
});

const UNHEALTHY: Record<string, Behavior> = {
  "a dead node": dead,
  "an unsure node": () => json({ ...ANSWER, health: "unsure" }),
  "a node that is not ready": () => problem("not-ready"),
  "a proxy that answers with a page": async () => new Response("<html>"),
  "a proxy that answers with null": async () => new Response("null"),
};
for (const [name, node] of Object.entries(UNHEALTHY)) {
  test(`${name} gets only one probe a minute`, async (t) => {
    const { countAt } = await displacedClient(t, [node, current]);
    deepEqual(await countAt(60), [[0, 60], [1, 60]]);
    deepEqual(await countAt(119), [[1, 119]]);
    deepEqual(await countAt(120), [[0, 120], [1, 120]]);
  });
}

for (const [deadline, delay] of [[undefined, 0.5], [1000, 0.25]] as const) {
  test(`a silent node takes only ${delay} s of a call with the deadline ${deadline}`, async (t) => {
    const { countAt } = await displacedClient(t, [hung, current], { deadline });
    deepEqual(await countAt(60), [[0, 60], [1, 60 + delay]]);
  });
}

test("a client returns to its second node if the first is gone", async (t) => {
  const { world, countAt } = await displacedClient(t, [dead, dead, current]);
  world.nodes = [dead, current, current];
  deepEqual(await countAt(60), [[0, 60], [2, 60]]);
  deepEqual(await countAt(120), [[1, 120], [1, 120]]);
});

test("a client reads a recent click at the node that took the click", async (t) => {
  const { likes, requestsAt, countAt } = await displacedClient(t, [current, current]);
  await requestsAt(59, () => likes.like("p", "ann"));
  // A feed is a POST, but no write.
  deepEqual(await requestsAt(63, () => likes.query(["p"])), [[1, 63]]);
  deepEqual(await countAt(64), [[0, 64], [0, 64]]);
});

for (const [deadline, delay] of [[undefined, 0.25], [400, 0.1]] as const) {
  test(`a client that keeps clicking returns, and waits ${delay} s for replication with the deadline ${deadline}`, async (t) => {
    const { world, likes, countAt } = await displacedClient(t, [current, current], { deadline });
    for (world.now = 1000; world.now < 119_000; world.now += 1000) await likes.like("p", "ann");
    const click = likes.like("p", "ann");
    // The clock advances while the node works on the click.
    world.now = 120_000;
    await click;
    ok(world.log.slice(1).every(({ node }) => node === 1));
    deepEqual(await countAt(120), [[0, 120], [0, 120 + delay]]);
  });
}

test("a client waits for a click that ends after the return", async (t) => {
  const { world, likes, requestsAt, countAt } = await displacedClient(t, [current, current]);
  const late = Promise.withResolvers<Response>();
  world.nodes = [current, () => late.promise];
  world.now = 59_000;
  const click = likes.like("p", "ann");
  await world.pass(0);
  deepEqual(await countAt(60), [[0, 60], [0, 60]]);
  world.now = 61_000;
  late.resolve(await json(ANSWER));
  await click;
  deepEqual(await countAt(61), [[0, 61.25]]);
  // A click at the new node causes no wait.
  await requestsAt(62, () => likes.like("p", "ann"));
  deepEqual(await countAt(62), [[0, 62]]);
});

test("a client returns to a real node", async (t) => {
  const first = await startProxy(t, (await startNode(t)).url);
  const likes = new Likewise([first.url, (await startNode(t)).url], { keepOrder: true });
  await new Likewise(first.target).like("p", "ann");
  first.faults = [503];
  equal((await likes.count("p")).likes, 0);
  const now = performance.now.bind(performance);
  let skipped = 0;
  t.mock.method(performance, "now", () => now() + skipped);
  await eventually(async () => {
    skipped += 60_000;
    equal((await likes.count("p")).likes, 1);
  });
  match(first.requests.join(), /GET \/readyz/);
});
