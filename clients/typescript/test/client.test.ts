// The client against real nodes.

import { deepEqual, equal, match, ok, rejects, throws } from "node:assert/strict";
import { type TestContext, test } from "node:test";

import { type Id, Likewise, type StreamEvent } from "likewise";

import { FetchClient } from "./fetch-client.js";
import { eventually, serve, startCluster, startNode, startProxy } from "./nodes.js";
import { inSimulatedTime } from "./simulated-time.js";

async function start(t: TestContext, ...flags: string[]) {
  const node = await startNode(t, ...flags);
  const proxy = await startProxy(t, node.url);
  return { node, proxy, direct: new Likewise(node.url), likes: new Likewise(proxy.url) };
}

/** Like the ids of MongoDB: no string, but its text is the id. */
class ObjectId {
  toString() {
    return "65f1c0ffee0123456789abcd";
  }
}

const INVALID_IDS = [2 ** 53, 1.5, NaN, true, {}, Object.create(null), ["ann"], new Date(NaN), { toJSON: () => 2 ** 53 }] as Id[];

/** Skips to the next event of a type. */
async function next<Type extends StreamEvent["type"]>(events: AsyncIterator<StreamEvent>, type: Type) {
  for (;;) {
    const { value, done } = await events.next();
    ok(!done, `the stream has ended before a ${type}`);
    if (value.type === type) return value as Extract<StreamEvent, { type: Type }>;
  }
}

test("ids and kinds arrive as they are", async (t) => {
  const { likes } = await start(t);
  const [post, user] = ["a/b?c#d%20 ü", "<ann&+>"];
  for (const kind of ["like", "+1", " spaced ", "👩‍👩‍👧", ":blob@host:", "__proto__"]) {
    equal((await likes.like(post, user, { kind })).likes, 1, kind);
    ok(Object.hasOwn((await likes.count(post, { kind: "*" })).kinds ?? {}, kind), kind);
    equal((await likes.unlike(post, user, { kind })).liked, false, kind);
  }
  await likes.like(42, 7);
  deepEqual(await likes.query([42], { user: 7 }), [{ post: "42", likes: 1, liked: true, version: 1 }]);
});

test("every method takes the same ids", async (t) => {
  const { likes, proxy } = await start(t);
  const calls = (id: Id) => [
    () => likes.like(id, "ann"),
    () => likes.unlike("p", id),
    () => likes.dualWrite(id, id, { liked: false }),
    () => likes.query([id]),
    () => likes.query(["p"], { user: id }),
    () => likes.query(["p"], { among: [id] }),
    () => likes.likers(id).page(),
    () => likes.liked(id).page(),
    () => next(likes.events({ posts: [id], signal: stop.signal }), "open"),
    () => next(likes.events({ posts: ["p"], user: id, signal: stop.signal }), "open"),
    ...(["count", "history", "user", "clearPost", "deletePost", "reopenPost", "clearUser", "eraseUser", "reopenUser"] as const).map(
      (method) => () => likes[method](id),
    ),
  ];
  const stop = new AbortController();
  t.after(() => stop.abort());
  const warn = t.mock.method(console, "warn", () => {});
  for (const id of INVALID_IDS) {
    const message = id === 2 ** 53 ? /invalid id 9007199254740992: JavaScript rounds/ : /invalid id/;
    for (const call of calls(id)) await rejects(async () => call(), { name: "TypeError", message });
  }
  deepEqual(proxy.requests, []);
  const plain = [0, 2n ** 70n + 1n, "3f2b8c1e-5d4a-4b6f-9a7e-0c1d2e3f4a5b"].map((id) => [id, `${id}`]);
  const objects = [
    [new ObjectId(), "65f1c0ffee0123456789abcd"],
    [new URL("https://blog.example/a"), "https://blog.example/a"],
    [new Date(0), "1970-01-01T00:00:00.000Z"],
    [{ toJSON: () => 7, toString: () => "seven" }, "7"],
    [Object(8), "8"],
  ];
  for (const [id, text] of [...plain, ...objects]) {
    equal((await likes.write([{ post: id, user: id }])).changed, 1);
    equal((await likes.like(id, id)).changed, false);
    const [post] = await likes.query([id], { user: id, among: [id] });
    deepEqual([post.post, post.liked, post.among?.users], [text, true, [text]]);
    for (const call of calls(id)) await call();
  }
  const classes = warn.mock.calls.map((call) => /class (\w+) is used as an id/.exec(call.arguments[0])?.[1]);
  deepEqual(classes, ["ObjectId", "URL", "Date", "Object", "Number"]);
});

test("a bulk write reports and skips a line with an invalid id", async (t) => {
  const { likes } = await start(t);
  const good = { post: "p", user: "ann" };
  for (const id of [null, undefined, ...INVALID_IDS] as Id[]) {
    const lines = [good, { post: id, user: "ann" }, { post: "p", user: "" }, { post: "p", user: id }, good];
    const { accepted, rejected, errors } = await likes.write(lines);
    deepEqual([accepted, rejected, errors.map(({ line }) => line)], [2, 3, [2, 3, 4]]);
    match(errors.map(({ detail }) => detail).join("\n"), /^invalid id.*\n.*empty.*\ninvalid id.*$/);
    await rejects(likes.write([{ post: id, user: id }]), { type: "nothing-accepted", message: /line 1: invalid id/ });
  }
  equal((await Array.fromAsync(likes.export())).length, 1);
});

test("a program without types may pass rows with `toJSON`, and one value in place of a list", async (t) => {
  const { likes } = await start(t);
  const untyped = <Type>(value: unknown) => value as Type;
  const row = { connection: "internal", toJSON: () => ({ post: "p", user: "ann" }) };
  const report = await likes.write(untyped([null, row]));
  deepEqual([report.accepted, report.errors[0].line], [1, 1]);
  equal((await likes.write(untyped({ post: "p", user: "bob" }))).accepted, 1);
  const events = likes.events({ posts: untyped<string[]>("p") });
  t.after(() => events.return());
  equal((await next(events, "count")).likes, 2);
});

test("a write stays a write when it is redirected", async (t) => {
  const { likes, proxy } = await start(t);
  for (const status of [301, 302, 303, 307, 308]) {
    proxy.faults = [status, status];
    equal((await likes.write([{ post: `p${status}`, user: "ann" }])).changed, 1);
    equal((await likes.count(`p${status}`)).likes, 1);
  }
});

test("a redirect may spell the URL differently, but must keep the parameters of a write", async (t) => {
  const { node, direct } = await start(t);
  const redirecting = async (change: (path: string) => string) =>
    new Likewise(await serve(t, ({ url = "" }, response) => response.writeHead(308, { Location: node.url + change(url) }).end()));
  const respelled = await redirecting((path) => path.replaceAll("%40", "@").replaceAll("%3A", ":"));
  equal((await respelled.like("p", "ann@example.org", { kind: "vote:up" })).likes, 1);
  equal((await respelled.request<{ likes: number }>("GET", "v1/posts/p?kind=vote:up")).likes, 1);
  const shortened = await redirecting((path) => path.split("?")[0]);
  await rejects(shortened.like("p", "bob", { kind: "star", seen: 0 }), /redirects to/);
  equal((await direct.count("p")).likes, 0);
});

test("a request that is redirected to another page is an error that names the page", async (t) => {
  const url = await serve(t, (request, response) => {
    if (request.url === "/login") response.end("{}");
    else response.writeHead(302, { Location: "/login" }).end();
  });
  const likes = new Likewise(url);
  const error = { message: /redirects to \S*\/login/, isTemporary: false };
  await rejects(likes.write([{ post: "p", user: "ann" }]), error);
  await rejects(likes.count("p"), error);
  await rejects(Array.fromAsync(likes.export()), error);
});

test("bad input is refused before it is sent", async (t) => {
  const { likes, proxy } = await start(t);
  for (const id of ["", ".", "..", 1.5, undefined as unknown as string]) await rejects(likes.unlike("p", id), /invalid id/);
  await rejects(likes.like("p", "ann", { replay: true }), /needs `seen`/);
  await rejects(likes.events({ posts: [] }).next(), /is empty/);
  for (const id of [".", ".."]) {
    const methods = ["count", "history", "user", "clearPost", "deletePost", "reopenPost", "clearUser", "eraseUser", "reopenUser"] as const;
    for (const method of methods) await rejects(likes[method](id), /invalid id/);
    for (const method of ["likers", "liked"] as const) throws(() => likes[method](id), /invalid id/);
    await rejects(likes.like(id, "ann"), /invalid id/);
    await rejects(likes.dualWrite("p", id, { liked: false }), /invalid id/);
  }
  for (const path of ["v1/posts/p/likes/..", "v1/posts/p/likes/%2E?seen=1", "v1/users/../likes"]) {
    await rejects(likes.request("DELETE", path), /invalid id "\.\.?" in the path/);
  }
  await rejects(likes.request("GET", "//127.0.0.1:1/"), /invalid path/);
  throws(() => new Likewise("localhost:8080"), /invalid URL "localhost:8080"/);
  throws(() => new Likewise([]), /at least one/);
  throws(() => new Likewise(proxy.url, { attempts: 0 }), /invalid attempts 0/);
  deepEqual(proxy.requests, []);
});

test("each POST is valid JSON with that type, also if its route takes no body", async (t) => {
  const { likes, proxy } = await start(t, "--public", "counts", "--anonymous");
  const { token } = await likes.createVisitor();
  await likes.request("post", "v1/visitors");
  await likes.query(["p"]);
  const visitor = new Likewise(proxy.url, { token });
  await rejects(visitor.write([{ post: "p", user: "ann" }]), { isTemporary: false });
  await rejects(visitor.dualWrite("p", "ann", { liked: false }), { isTemporary: false });
  deepEqual(proxy.postTypes, Array(5).fill("application/json"));
});

test("a bulk write without a body writes nothing, and succeeds", async (t) => {
  const { likes } = await start(t);
  const { accepted, rejected } = await likes.request<{ accepted: number; rejected: number }>("POST", "v1/likes");
  deepEqual([accepted, rejected], [0, 0]);
});

test("retries repeat `seen`, and a late duplicate changes nothing", async (t) => {
  const { likes, proxy } = await start(t);
  Object.assign(proxy, { faulty: /^PUT/, faults: ["lose", 503] });
  equal((await likes.like("p", "ann")).version, 1);
  deepEqual(proxy.requests, Array(3).fill("PUT /v1/posts/p/likes/ann?seen=0"));
  await likes.unlike("p", "ann", { seen: 1 });
  equal((await likes.like("p", "ann", { seen: 0 })).liked, false);
});

test("a click counts after a clear, and a replay does not", async (t) => {
  const { likes } = await start(t);
  for (const kind of ["like", "vote:up"]) {
    await likes.clearUser("ann");
    equal((await likes.like("p", "ann", { kind, seen: 0, replay: true })).liked, false);
    equal((await likes.like("p", "ann", { kind, seen: 0 })).liked, true);
  }
  equal((await likes.clearPost("p", { kind: "vote:" })).removed, 1);
  equal((await likes.like("p", "ann", { kind: "vote:down", seen: 0 })).liked, true);
});

test("a vote replaces the other one, in both directions", async (t) => {
  const { likes } = await start(t);
  let seen = 0;
  for (const [turn, kind] of ["up", "down", "up", "down", "up", "down"].map((choice) => `vote:${choice}`).entries()) {
    seen = (await likes.like("p", "ann", turn < 4 ? { kind, seen } : { kind })).version;
    deepEqual((await likes.count("p", { kind: "vote:" })).kinds, { [kind]: 1 });
    equal((await likes.state("p", "ann", { kind: "vote:" })).choice, kind);
  }
  const { version } = await likes.state("p", "ann", { kind: "vote:" });
  await likes.unlike("p", "ann", { kind: "vote:down", seen: version });
  equal((await likes.count("p", { kind: "vote:" })).likes, 0);
});

test("a write names the choice that it removes, and an unlike takes a group", async (t) => {
  const { likes } = await start(t);
  equal((await likes.like("p", "ann", { kind: "vote:up" })).replaced, undefined);
  equal((await likes.like("p", "ann", { kind: "vote:down" })).replaced, "vote:up");
  equal((await likes.unlike("p", "ann", { kind: "vote:", seen: 2 })).liked, true, "a late duplicate has won");
  equal((await likes.unlike("p", "ann", { kind: "vote:" })).replaced, "vote:down");
  equal((await likes.count("p", { kind: "vote:" })).likes, 0);
});

test("a refusal is not retried, and other failures a limited number of times", async (t) => {
  const { likes, proxy } = await start(t);
  await likes.deletePost("p");
  await rejects(likes.like("p", "ann", { seen: 0 }), { name: "LikewiseError", status: 410, type: "post-deleted" });
  equal(proxy.requests.length, 2);
  ok((await likes.reopenPost("p")).changed);
  proxy.faults = [503, 503, 503];
  await rejects(new Likewise(proxy.url, { attempts: 2 }).count("p"), { status: 503, isTemporary: true });
  equal(proxy.faults.length, 1);
  proxy.faults = ["hang"];
  await rejects(likes.count("p", { signal: AbortSignal.timeout(50) }), { name: "TimeoutError" });
});

test("a write that lacks copies goes to the next node at once", async (t) => {
  const { proxy } = await start(t);
  const refused: string[] = [];
  const refusing = (type: string) =>
    serve(t, ({ method, url }, response) => {
      refused.push(`${method} ${url}`);
      response.writeHead(503, { "Retry-After": "5" }).end(JSON.stringify({ type: `/problems/${type}` }));
    });
  const likes = new FetchClient([await refusing("read-only"), await refusing("outcome-unknown"), proxy.url]);
  const { result, took } = await inSimulatedTime(t, () => likes.like("p", "ann", { seen: 0 }));
  equal(result.likes, 1);
  ok(took < 5000, "the client has waited for Retry-After");
  deepEqual([...refused, ...proxy.requests], Array(3).fill("PUT /v1/posts/p/likes/ann?seen=0"));
});

test("a rate limit is waited for", async (t) => {
  const { likes, proxy } = await start(t, "--rate-limit", "1", "--rate-limit-burst", "1");
  equal((await likes.like("p", "ann")).likes, 1);
  equal((await likes.like("p", "bob")).likes, 2);
  ok(proxy.requests.length <= 3, proxy.requests.join());
});

test("requests and streams fail over, and stay with the node that answers", async (t) => {
  const [first, second] = await startCluster(t);
  const silent = await startProxy(t, first.url);
  const likes = new FetchClient([silent.url, first.url, second.url], { timeout: 20_000 });
  const delayOf = (url: string) => (url.startsWith(silent.url) ? Infinity : 0);
  const { took } = await inSimulatedTime(t, () => likes.like("p", "ann"), delayOf);
  equal(Math.round(took / 1000), 20, "the client waits once for the silent node");
  await eventually(async () => equal((await new FetchClient(second.url).count("p")).likes, 1));
  const events = likes.events({ posts: ["p"] });
  t.after(() => events.return());
  equal((await next(events, "count")).likes, 1);
  await first.kill();
  match((await next(events, "gap")).reason, /another node/);
  equal((await next(events, "count")).likes, 1);
  equal((await likes.like("p", "bob")).likes, 2);
  equal((await next(events, "change")).user, "bob");
  deepEqual(silent.requests, [], "the client has returned to the silent node");
  await rejects(new FetchClient(first.url, { attempts: 2 }).events().next(), /no answer from .*ECONNREFUSED/);
});

test("a stream resumes without losing or repeating a change", async (t) => {
  const { likes, direct, proxy } = await start(t);
  const stop = new AbortController();
  const events = likes.events({ posts: ["p"], kind: "*", signal: stop.signal });
  await next(events, "count");
  await direct.like("p", "ann");
  const change = await next(events, "change");
  deepEqual([change.user, change.kind], ["ann", "like"]);
  proxy.cutStreams();
  await direct.like("p", "bob", { kind: "🎉" });
  await next(events, "open");
  equal((await next(events, "change")).kind, "🎉");
  stop.abort();
  deepEqual(await Array.fromAsync(events), []);
  const later = likes.events({ posts: ["p"], kind: "*", after: change.id });
  equal((await next(later, "change")).user, "bob");
  await later.return();
  await eventually(async () => match(await (await fetch(`${proxy.target}/metrics`)).text(), /^likewise_change_streams\{.*changes.*\} 0$/m));
  await rejects(likes.events({ changes: false }).next(), { status: 400 });
});

test("a burst and an erasure are gaps with counts, in one connection", async (t) => {
  const { likes, direct, proxy } = await start(t);
  const events = likes.events({ posts: ["p"] });
  t.after(() => events.return());
  await next(events, "count");
  await direct.write(Array.from({ length: 150 }, (_, user) => ({ post: "p", user })));
  equal((await next(events, "gap")).missed, 150);
  equal((await next(events, "count")).likes, 150);
  await direct.eraseUser(0);
  match((await next(events, "gap")).reason, /removed/);
  equal((await next(events, "count")).likes, 149);
  equal(proxy.requests.length, 1);
});

test("lists have all pages, and reads know kinds, scopes and times", async (t) => {
  const { likes } = await start(t);
  const day = (number: number) => new Date(Date.UTC(2020, 0, number, 12));
  const lines = [1, 2, 3, 4, 5].map((n) => ({ post: `ann/${n % 3}`, user: `u${n}`, kind: "👍", at: day(n) }));
  equal((await likes.write([...lines, { post: "bob/1", user: "u1", at: day(6) }])).accepted, 6);
  const users = async (list: AsyncIterable<{ user: string }>) => (await Array.fromAsync(list)).map(({ user }) => user).join(" ");
  const all = { kind: "*", limit: 1 };
  equal(await users(likes.received({ ...all, prefix: "ann/" })), "u5 u4 u3 u2 u1");
  equal(await users(likes.received({ ...all, order: "oldest", since: day(2), until: day(4) })), "u2 u3");
  equal(await users(likes.likers("ann/1", all)), "u4 u1");
  const list = likes.liked("u1", all);
  deepEqual((await list.page((await list.page()).next)).items, [{ post: "ann/1", kind: "👍", at: "2020-01-01T12:00:00Z" }]);
  deepEqual((await Array.fromAsync(likes.top(all))).map((post) => post.likes), [2, 2, 1, 1]);
  const total = await likes.total({ prefix: "ann/", kind: "*" });
  deepEqual([total.likes, total.posts, total.kinds], [5, 3, { "👍": 5 }]);
  deepEqual(await likes.total({ prefix: "ann/", kind: "*", since: day(2), until: day(4) }), { prefix: "ann/", kind: "*", likes: 2 });
  equal((await likes.user("u1", { kind: "*" })).likes, 2);
  const [post] = await likes.query(["ann/1"], { kind: "*", user: "u1", newest: 1, among: ["u4", "u5"] });
  const { liked, newest, among } = post.kinds?.["👍"] ?? {};
  deepEqual([liked, newest?.[0].user, among?.users], [true, "u4", ["u4"]]);
  await likes.like("now", "u1");
  const steps = await likes.history("now", { since: "14d", step: "1w", tz: "Europe/Berlin" });
  equal(steps.at(-1)?.likes, 1);
  equal((await Array.fromAsync(likes.export())).length, 7);
  equal((await likes.eraseUser("u1")).removed, 3);
  ok((await likes.reopenUser("u1")).changed);
});

test("the top posts can be ranked by score", async (t) => {
  const { likes } = await start(t);
  const votes = { hated: [3, 5], b: [2, 1], a: [1, 0], best: [2, 0], "only down": [0, 1] };
  for (const [post, [up, down]] of Object.entries(votes)) {
    await likes.write(Array.from({ length: up + down }, (_, user) => ({ post, user, kind: user < up ? "vote:up" : "vote:down" })));
  }
  const top = await Array.fromAsync(likes.top({ kind: "vote:up", minus: "vote:down", limit: 1 }));
  deepEqual(top.map((one) => [one.post, one.likes, one.score]), [["best", 2, 2], ["a", 1, 1], ["b", 2, 1], ["hated", 3, -2]]);
  deepEqual((await likes.top({ kind: "vote:up", minus: undefined }).page()).items[0], { post: "hated", likes: 3 });
  await rejects(likes.top({ minus: "*" }).page(), { status: 400, message: /minus/ });
});

test("the top posts of a past month leave out other likes", async (t) => {
  const { likes } = await start(t);
  const [march, april] = [new Date("2026-03-01"), new Date("2026-04-01")];
  const given = [["bread", march], ["bread", march], ["soup", march], ["soup", april], ["soup", april]] as const;
  await likes.write(given.map(([post, at], user) => ({ post, user, at })));
  const top = await Array.fromAsync(likes.top({ since: march, until: april, limit: 1 }));
  deepEqual(top, [{ post: "bread", likes: 2 }, { post: "soup", likes: 1 }]);
});

test("a visitor's token likes as that visitor only", async (t) => {
  const { node, likes } = await start(t, "--public", "counts", "--anonymous");
  const { user, token } = await likes.createVisitor();
  const visitor = new Likewise(node.url, { token: async () => token });
  await visitor.like("p", user);
  await rejects(visitor.like("p", "ann"), { status: 403 });
  await rejects(likes.like("p", user), { status: 401 });
  equal((await likes.count("p")).likes, 1);
});
