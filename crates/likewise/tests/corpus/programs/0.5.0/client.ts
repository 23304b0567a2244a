// A program for the TypeScript package of release 0.5.0.

import { deepEqual, equal } from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

import { Likewise } from "likewise";
import type { BulkLine, Id, IdValue } from "likewise";
import { type LikeAttributes, LikeButton } from "likewise/elements";

const url = process.env.LIKEWISE_URL ?? "";
const likes = new Likewise(url, { deadline: 20_000 });

// Methods take an `IdValue`. An `Id` can be any value, such as an object with a text of its own.
const ids: IdValue[] = ["1", 2, 3n];
for (const id of ids) equal((await likes.like("p", id)).liked, true);
class ObjectId {
  toString(): string {
    return "65f1c0ffee";
  }
}
const objectId: Id = new ObjectId();
equal((await likes.like(objectId, "ann")).post, "65f1c0ffee");

// A bulk write skips a line with an invalid id, and writes the other lines.
const lines: BulkLine[] = [
  { post: "p", user: 2 ** 53 },
  { post: "p", user: 4 },
];
const { changed, rejected } = await likes.write(lines);
deepEqual([changed, rejected], [1, 1]);

// A queued click from before a clear has no effect, and the result says so.
const { version } = await likes.like("cleared", "ann");
await likes.clearPost("cleared");
const late = await likes.like("cleared", "ann", { seen: version, replay: true });
deepEqual([late.liked, late.void], [false, true]);

// The client returns a marked answer, and sends the next request to another node.
const stale = createServer((_, response) => {
  response.writeHead(200, { "Content-Type": "application/json", "Likewise-Stale": "true", Connection: "close" });
  response.end(JSON.stringify({ post: "p", likes: 0 }));
});
await once(stale.listen(0, "127.0.0.1"), "listening");
const cluster = new Likewise([`http://127.0.0.1:${(stale.address() as AddressInfo).port}`, url]);
await cluster.count("p");
equal((await cluster.count("p")).likes, 4);
stale.close();

// The compiler checks these two lines: the elements fetch their tokens, and can show the likes of another page.
LikeButton.tokenUrl = "/api/like-token";
export const attributes: LikeAttributes = { page: "blog/", href: "/posts/hello" };
