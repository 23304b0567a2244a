// A program for the TypeScript package of release 0.8.0.

import { deepEqual, equal } from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

import { Likewise } from "likewise";

const url = process.env.LIKEWISE_URL ?? "";
const likes = new Likewise(url);

// A ranking by score has the posts with an upvote, and a score can be negative.
await likes.like("ann/good", "ann", { kind: "vote:up" });
await likes.like("ann/bad", "ann", { kind: "vote:up" });
for (const post of ["ann/bad", "ann/unwanted"]) {
  await likes.like(post, "bob", { kind: "vote:down" });
  await likes.like(post, "cid", { kind: "vote:down" });
}
const ranking: [string, number, number][] = [];
for await (const best of likes.top({ prefix: "ann/", kind: "vote:up", minus: "vote:down" })) {
  ranking.push([best.post, best.likes, best.score ?? NaN]);
}
deepEqual(ranking, [
  ["ann/good", 1, 1],
  ["ann/bad", 1, -1],
]);

// One node's Retry-After does not delay the attempt at another node.
const maintenance = createServer((_, response) => response.writeHead(503, { "Retry-After": "3600", Connection: "close" }).end());
await once(maintenance.listen(0, "127.0.0.1"), "listening");
const { port } = maintenance.address() as AddressInfo;
equal((await new Likewise([`http://127.0.0.1:${port}`, url]).like("p", "ann")).liked, true);
maintenance.close();
