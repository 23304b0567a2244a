// A program for the TypeScript package of release 0.4.0.

import { deepEqual, equal, rejects } from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import type { AddressInfo } from "node:net";

import { Likewise } from "likewise";
import type { BulkLine, DualWriteOptions, ExportedLine, Id, QueryOptions, StreamOptions } from "likewise";
import type { LikeAttributes } from "likewise/elements";
import { type TemporaryNode, temporaryNode } from "likewise/testing";

const url = process.env.LIKEWISE_URL ?? "";
const likes = new Likewise(url, { deadline: 20_000 });

// An `Id` can be a bigint.
const large: Id = 2n ** 70n;
const lines: BulkLine[] = [{ post: large, user: 1n }];
equal((await likes.write(lines)).changed, 1);
equal((await likes.like(large, 2n)).post, "1180591620717411303424");
const options: QueryOptions = { user: 1n, among: [2n] };
const [post] = await likes.query([large], options);
deepEqual([post.likes, post.liked, post.among?.users], [2, true, ["2"]]);
equal((await likes.liked(2n).page()).items.length, 1);
const streamed: StreamOptions = { posts: [large], user: 1n };
for await (const event of likes.events(streamed)) {
  if (event.type !== "count") continue;
  equal(event.likes, 2);
  break;
}
await rejects(likes.like(2 ** 53, "ann"), TypeError);

// The attributes of the elements are strings or numbers.
const attributes: LikeAttributes = { page: "blog/", user: 7, "label-refused": "Gesperrt" };
equal(encodeURIComponent(attributes.user ?? ""), "7");

// Votes and dual writes
await likes.like("p", "ann", { kind: "vote:up" });
equal((await likes.like("p", "ann", { kind: "vote:down" })).replaced, "vote:up");
equal((await likes.unlike("p", "ann", { kind: "vote:" })).replaced, "vote:down");
const removal: DualWriteOptions = { liked: false };
equal((await likes.dualWrite("p", "bob", removal)).liked, false);
equal((await likes.write([{ post: "p", user: "bob", seen: 0 }])).changed, 0);

// On a server, a write stays a write after any redirect.
const moved = createServer((request, response) => response.writeHead(303, { Location: url + request.url, Connection: "close" }).end());
await once(moved.listen(0, "127.0.0.1"), "listening");
const redirected = new Likewise(`http://127.0.0.1:${(moved.address() as AddressInfo).port}`);
equal((await redirected.write([{ post: "moved", user: "ann" }])).changed, 1);
moved.close();

// A temporary node gets a copy, and a CommonJS module reads the copy.
const exported: ExportedLine[] = [];
for await (const line of likes.export()) exported.push(line);
equal(exported.filter((line) => line.post.startsWith("moved")).length, 1);
const copy: TemporaryNode = await temporaryNode("--kinds", "like,vote:");
equal((await copy.write(exported)).rejected, 0);
const required: typeof import("likewise") = createRequire(import.meta.url)("likewise");
equal((await new required.Likewise(copy.url).count(large)).likes, 2);
await copy.stop();
await rejects(copy.count("p"), { name: "LikewiseError", isTemporary: true });
