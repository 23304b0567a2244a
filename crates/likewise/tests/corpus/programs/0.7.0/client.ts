// A program for the TypeScript package of release 0.7.0.

import { equal } from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

import { Likewise } from "likewise";

const url = process.env.LIKEWISE_URL ?? "";

// A call tries the next node after any 5xx.
const brokenProxy = createServer((_, response) => response.writeHead(521, { Connection: "close" }).end());
await once(brokenProxy.listen(0, "127.0.0.1"), "listening");
const { port } = brokenProxy.address() as AddressInfo;
const likes = new Likewise([`http://127.0.0.1:${port}`, url]);
equal((await likes.like("p", "ann")).liked, true);
brokenProxy.close();

// The second click of a double click reports no change in a process that has read the previous vote.
const first = new Likewise(url);
const second = new Likewise(url);
await likes.like("poll", "ann", { kind: "vote:down" });
await second.query(["poll"], { user: "ann", kind: "vote:" });
equal((await first.like("poll", "ann", { kind: "vote:up" })).changed, true);
equal((await second.like("poll", "ann", { kind: "vote:up" })).changed, false);
equal((await likes.state("poll", "ann", { kind: "vote:" })).choice, "vote:up");
