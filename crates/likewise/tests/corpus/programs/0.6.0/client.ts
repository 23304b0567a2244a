// A program for the TypeScript package of release 0.6.0.

import { equal } from "node:assert/strict";

import { Likewise } from "likewise";

const likes = new Likewise(process.env.LIKEWISE_URL ?? "");

// The last click of a client wins, even if the calls overlap.
await Promise.all([likes.like("p", "ann"), likes.unlike("p", "ann")]);
equal((await likes.state("p", "ann")).liked, false);
await Promise.all(["vote:up", "vote:down"].map((kind) => likes.like("poll", "ann", { kind })));
equal((await likes.state("poll", "ann", { kind: "vote:" })).choice, "vote:down");

// The last click also wins against a cancelled one.
const controller = new AbortController();
const cancelled = likes.like("p", "bob", { signal: controller.signal });
controller.abort();
await Promise.allSettled([cancelled]);
equal((await likes.unlike("p", "bob")).liked, false);

// An old form does not beat later clicks.
const form = await likes.state("p", "carl");
await likes.like("p", "carl");
await likes.unlike("p", "carl");
equal((await likes.like("p", "carl", { seen: form.version })).liked, false);
equal((await likes.count("p")).likes, 0);
