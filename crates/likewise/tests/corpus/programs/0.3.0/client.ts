// A program for the TypeScript package of release 0.3.0.

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

import { Likewise, LikewiseError } from "likewise";
import type { BulkLine, ChangesPage, ClientOptions, FeedPost, Id, Liker, Page, Pages, QueryOptions, Written } from "likewise";
import { LikeButton, LikeReactions } from "likewise/elements";
import type { LikeAttributes, LikeButtonAttributes, LikeReactionsAttributes } from "likewise/elements";

const url = process.env.LIKEWISE_URL ?? "";
const settings: ClientOptions = { token: async () => null, timeout: 20_000, attempts: 2 };
const likes = new Likewise([new URL(url)], settings);

async function collect<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const all = [];
  for await (const item of items) all.push(item);
  return all;
}

// Clicks
const written: Written = await likes.like("ann/1", "bob", { consistency: "local" });
deepEqual([written.liked, written.version, written.likes], [true, 1, 1]);
equal((await likes.unlike("ann/1", "bob", { seen: 1 })).liked, false);
equal((await likes.like("ann/1", "bob", { seen: 0, replay: true })).liked, false);
await likes.like("ann/1", "bob", { kind: "vote:up" });
await likes.like("ann/1", "bob", { kind: "vote:down" });
equal((await likes.state("ann/1", "bob", { kind: "vote:" })).choice, "vote:down");
deepEqual((await likes.count("ann/1", { kind: "*" })).kinds, { "vote:down": 1 });

// Bulk writes and reads
const lines: BulkLine[] = [1, 2, 3].map((day) => ({ post: "ann/2", user: day, at: new Date(Date.UTC(2024, 2, day)) }));
equal((await likes.write(lines)).changed, 3);
const likers: Pages<Liker> = likes.likers("ann/2", { order: "oldest", since: new Date(Date.UTC(2024, 2, 2)), limit: 1 });
const page: Page<Liker> = await likers.page();
deepEqual([page.items[0].user, (await likers.page(page.next)).items[0].user], ["2", "3"]);
const options: QueryOptions = { user: 1, newest: 1, among: [2, 9] };
const [post]: FeedPost[] = await likes.query(["ann/2"], options);
deepEqual([post.liked, post.newest?.[0].user, post.among?.users], [true, "3", ["2"]]);
equal((await collect(likes.liked(1, { prefix: "ann/" })))[0].post, "ann/2");
equal((await collect(likes.received({ prefix: "ann/", until: "24h" }))).length, 3);
equal((await collect(likes.top({ prefix: "ann/" })))[0].likes, 3);
deepEqual([(await likes.total({ prefix: "ann/" })).likes, (await likes.user(1)).likes], [3, 1]);
ok((await likes.history("ann/1", { kind: "*", step: "1w", tz: "Europe/Berlin" })).some((step) => step.likes === 1));
equal((await likes.request<{ members: unknown[] }>("GET", "v1/cluster")).members.length, 1);

// An `Id` is a string or a number.
const linesByPost: Record<Id, number> = {};
const exported: BulkLine[] = await collect(likes.export());
for (const line of exported) linesByPost[line.post] = (linesByPost[line.post] ?? 0) + 1;
equal(linesByPost["ann/2"], 3);
const linkTo = (id: Id) => `/posts/${encodeURIComponent(id)}`;
equal(linkTo("ann/2"), "/posts/ann%2F2");
const attributesOf = (post: Id, user: Id): LikeAttributes => ({ post, user, anonymous: false, "label-error": "Fehler" });
const button: LikeButtonAttributes = { ...attributesOf(1, 2), kind: "star" };
const reactions: LikeReactionsAttributes = { ...attributesOf(1, 2), kinds: "👍 🎉", picker: true };
deepEqual([linkTo(button.post ?? ""), reactions.user], ["/posts/1", 2]);
deepEqual([LikeButton.name, LikeReactions.name], ["LikeButton", "LikeReactions"]);

// The rows of a database have no types, and their ids are objects.
const objectId = { toJSON: () => "65f1c0ffee0123456789abcd" } as unknown as Id;
const slug = { toString: () => "live" } as unknown as Id;
const model = { toJSON: () => ({ post: objectId, user: "bob" }) };
const rows = [{ post: objectId, user: "ann" }, { post: "p", user: null }, model] as unknown as BulkLine[];
const report = await likes.write(rows);
deepEqual([report.accepted, report.rejected, report.errors.map((error) => error.line)], [2, 1, [2]]);
equal((await likes.query([objectId]))[0].likes, 2);
equal((await likes.count("65f1c0ffee0123456789abcd")).likes, 2);

// Streams and the change feed
const pages: ChangesPage[] = await collect(likes.changes({ after: "now", limit: 100 }));
await likes.like("live", "eve");
for await (const event of likes.events({ posts: [slug], user: "eve", signal: AbortSignal.timeout(20_000) })) {
  if (event.type !== "count") continue;
  deepEqual([event.post, event.likes, event.liked], ["live", 1, true]);
  break;
}
const changes = (await collect(likes.changes({ after: pages.at(-1)?.next }))).flatMap((page) => page.changes);
ok(changes.some((change) => change.type === "like" && change.user === "eve"));

// The old address of the node redirects to the new one, and spells the path in its own way.
const moved = createServer((request, response) => {
  response.writeHead(308, { Location: url + request.url?.replace("%40", "@"), Connection: "close" }).end();
});
await once(moved.listen(0, "127.0.0.1"), "listening");
const redirected = new Likewise(`http://127.0.0.1:${(moved.address() as AddressInfo).port}`);
equal((await redirected.like("moved", "ann@example.org")).changed, true);
equal((await redirected.query(["moved"]))[0].likes, 1);
moved.close();

// Deletions and errors
deepEqual([(await likes.clearUser(1)).removed, (await likes.clearPost("ann/2")).removed], [1, 2]);
ok((await likes.deletePost("ann/2")).changed);
await rejects(likes.like("ann/2", "bob"), { status: 410, type: "post-deleted", isTemporary: false });
equal((await likes.eraseUser("eve")).removed, 1);
await rejects(likes.like("p", "eve"), LikewiseError);
deepEqual([(await likes.reopenPost("ann/2")).changed, (await likes.reopenUser("eve")).changed], [true, true]);
