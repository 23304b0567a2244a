// The change feed against real nodes.

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { test } from "node:test";

import { type ChangesPage, type LikeChange, Likewise } from "likewise";

import { FetchClient } from "./fetch-client.js";
import { eventually, serve, startCluster, startNode, startProxy } from "./nodes.js";
import { inSimulatedTime } from "./simulated-time.js";

/** A consumer that keeps the likes. */
class Mirror {
  rows = new Map<string, LikeChange>();
  cursor: string | null = null;

  /** Returns the types of the changes. */
  apply(pages: ChangesPage[]): string[] {
    const changes = pages.flatMap((page) => page.changes);
    for (const change of changes) {
      if (change.type === "like") this.rows.set(change.id, change);
      if (change.type === "sweep") this.#delete((row) => !change.keep.includes(row.source));
      if (change.type === "removed") {
        const { id, post, kind, version } = change;
        this.#delete((row) => row.post === post && row.kind === kind && row.version <= version && (id ?? row.id) === row.id);
      }
    }
    this.cursor = pages.at(-1)?.next ?? this.cursor;
    return [...new Set(changes.map(({ type }) => type))].sort();
  }

  get likes(): string[] {
    return names([...this.rows.values()]);
  }

  #delete(isGone: (row: LikeChange) => boolean) {
    for (const row of this.rows.values()) if (isGone(row)) this.rows.delete(row.id);
  }
}

function names(likes: { post: unknown; user: unknown; kind?: string; liked?: boolean }[]): string[] {
  return likes.flatMap(({ post, user, kind = "like", liked = true }) => (liked ? `${post} ${kind} ${user}` : [])).sort();
}

/** The next pages. The feed stays open. */
async function take(pages: AsyncIterator<ChangesPage>, count: number): Promise<ChangesPage[]> {
  const taken = [];
  while (taken.length < count) {
    const { value, done } = await pages.next();
    ok(!done, "the feed has ended");
    taken.push(value);
  }
  return taken;
}

const users = (pages: ChangesPage[]) => pages.flatMap(({ changes }) => changes.flatMap((it) => (it.type === "like" ? it.user : [])));

test("a consumer equals the export after a bulk write and deletions", async (t) => {
  const likes = new Likewise((await startNode(t)).url);
  const mirror = new Mirror();
  const catchUp = async () => mirror.apply(await Array.fromAsync(likes.changes({ after: mirror.cursor })));
  await likes.like("p0", "ann", { kind: "vote:up" });
  deepEqual(await catchUp(), ["count", "like", "sweep"]);
  await likes.write(Array.from({ length: 2100 }, (_, n) => ({ post: `p${n % 7}`, user: `u${Math.floor(n / 7)}` })));
  mirror.apply(await take(likes.changes({ after: mirror.cursor, limit: 100 }), 3));
  equal(mirror.likes.length, 301);
  await catchUp();
  equal(mirror.likes.length, 2101);
  await likes.eraseUser("u1");
  await likes.deletePost("p1");
  await likes.like("p0", "ann", { kind: "vote:down" });
  deepEqual(await catchUp(), ["count", "like", "removed"]);
  equal(mirror.likes.length, 6 * 299 + 1);
  deepEqual(mirror.likes, names(await Array.fromAsync(likes.export())));
  deepEqual(await Array.fromAsync(likes.changes({ after: mirror.cursor })), []);
});

test("an export that a proxy has shortened is an error", async (t) => {
  const { url } = await startNode(t);
  await new Likewise(url).write(["ann", "bob"].map((user) => ({ post: "p", user })));
  const shortening = await serve(t, async (request, response) => {
    const whole = await fetch(url + request.url, { headers: { Accept: `${request.headers.accept}` } });
    const [firstLine] = (await whole.text()).split("\n");
    response.writeHead(200, { "Content-Type": `${whole.headers.get("Content-Type")}` }).end(`${firstLine}\n`);
  });
  await rejects(Array.fromAsync(new Likewise(shortening).export()), { name: "LikewiseError", message: /cut off/ });
});

test("`now` skips the replay, and counts can come alone", async (t) => {
  const likes = new Likewise((await startNode(t)).url);
  await likes.like("old", "ann");
  const [start] = await Array.fromAsync(likes.changes({ after: "now", only: "counts" }));
  deepEqual(start.changes, []);
  await likes.like("p", "ann");
  const changes = (await Array.fromAsync(likes.changes({ after: start.next, only: "counts" }))).flatMap((page) => page.changes);
  deepEqual(changes.map((it) => ({ ...it, source: "" })), [{ type: "count", post: "p", kind: "like", likes: 1, source: "" }]);
});

test("a lost node is waited for, and then replayed by another", async (t) => {
  const [first, second] = await startCluster(t);
  const proxy = await startProxy(t, second.url);
  const [likes, survivor] = [new Likewise([first.url, proxy.url], { keepOrder: true }), new Likewise(second.url)];
  await likes.write(["ann", "bob"].map((user) => ({ post: "p", user })));
  await eventually(async () => equal((await survivor.count("p")).likes, 2));
  const mirror = new Mirror();
  mirror.apply(await Array.fromAsync(likes.changes()));
  await first.kill();
  await survivor.eraseUser("ann");
  await survivor.like("p", "carl");
  const began = performance.now();
  const waiting = await take(likes.changes({ after: mirror.cursor }), 4);
  deepEqual(waiting.map((page) => page.unavailable), Array(4).fill(["0"]));
  ok(proxy.requests.length <= 3 + (performance.now() - began) / 1000, "the client spins");
  ok(mirror.apply(await Array.fromAsync(likes.changes({ after: mirror.cursor, patience: "1s" }))).includes("sweep"));
  deepEqual(mirror.likes, ["p like bob", "p like carl"]);
});

test("a follower waits for longer than the timeout, and outlasts failures", async (t) => {
  const node = await startNode(t);
  const proxy = await startProxy(t, node.url);
  const [stop, failures] = [new AbortController(), [] as number[]];
  t.after(() => stop.abort());
  const likes = new FetchClient(proxy.url, { timeout: 2000, attempts: 1 });
  const pages = likes.changes({ after: "now", follow: true, wait: 3000, signal: stop.signal, onError: (it) => failures.push(it.status) });
  const follow = async () => {
    await take(pages, 1);
    proxy.faults = [503];
    for await (const page of pages) if (page.changes.length) return [page];
    return [];
  };
  let requests = 0;
  const delayOf = () => {
    // The start, the 503, a poll that ends without a change, and the next one.
    requests++;
    if (requests === 4) void new FetchClient(node.url).like("p", "ann");
    return requests === 3 ? 3000 : 0;
  };
  const { result } = await inSimulatedTime(t, follow, delayOf);
  deepEqual(users(result), ["ann"]);
  deepEqual(failures, [503]);
  deepEqual(proxy.requests.slice(0, 4).map((line) => line.endsWith("&wait=3000ms")), [false, true, true, true]);
});

test("an abort ends a follower, and fails a consumer that has not caught up", async (t) => {
  const proxy = await startProxy(t, (await startNode(t)).url);
  const [likes, stop] = [new Likewise(proxy.url), new AbortController()];
  const follower = likes.changes({ after: "now", follow: true, signal: stop.signal });
  await take(follower, 1);
  proxy.faults = ["hang", "hang"];
  const rest = Array.fromAsync(follower);
  const failed = rejects(Array.fromAsync(likes.changes({ signal: stop.signal })), { name: "AbortError" });
  await eventually(() => equal(proxy.requests.length, 3));
  stop.abort();
  deepEqual(await rest, []);
  await failed;
});

test("changes of an unknown type are skipped", async (t) => {
  const likes = new Likewise((await startNode(t)).url);
  await likes.like("p", "ann");
  const page = (await Array.fromAsync(likes.changes())).at(-1);
  ok(page?.changes.length);
  const later = await serve(t, (_, response) => response.end(JSON.stringify({ ...page, changes: [{ type: "later" }, ...page.changes] })));
  deepEqual(await Array.fromAsync(new Likewise(later).changes()), [page]);
});

test("a feed that can't begin throws", async (t) => {
  const node = await startNode(t);
  const likes = new Likewise(node.url, { attempts: 2 });
  await rejects(likes.changes({ wait: 30_001 }).next(), /invalid wait 30001/);
  await rejects(likes.changes({ after: "nonsense", follow: true }).next(), { status: 400, type: "invalid-cursor" });
  await node.kill();
  await rejects(likes.changes({ follow: true }).next(), /no answer from/);
});

test("a node that is alone is left for one that is not", async (t) => {
  const alone = await startNode(t, "--name", "c", "--cluster", "127.0.0.1:0", "--min-copies", "1");
  const [, linked] = await startCluster(t);
  // A node can be ready before it has a link.
  await eventually(async () => ok(!(await fetch(`${linked.url}/v1/changes`)).headers.has("Likewise-Alone")));
  await new Likewise(linked.url).like("p", "ann");
  const broken = await startProxy(t, linked.url);
  broken.faults = ["lose"];
  const likes = new Likewise([alone.url, broken.url, linked.url], { keepOrder: true });
  deepEqual(users(await Array.fromAsync(likes.changes())), ["ann"]);
  equal((await likes.count("p")).likes, 1);
});

test("the last node is used although it is alone", async (t) => {
  const alone = await startNode(t, "--cluster", "127.0.0.1:0", "--min-copies", "1");
  const broken = await startProxy(t, alone.url);
  broken.faults = Array(10).fill(503);
  const likes = new Likewise([alone.url, broken.url], { keepOrder: true });
  await likes.like("p", "ann");
  for (let turn = 0; turn < 3; turn++) deepEqual(users(await Array.fromAsync(likes.changes())), ["ann"]);
  equal(broken.requests.length, 1, "the client searches with every request");
});
