// The counts of the feed, against a real node.

import { nodeForEachTest, temporaryNode } from "likewise/testing";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { readToken, tokensFile } from "./key";

// `connection` works only during a request.
vi.mock("next/server", () => ({ connection: async () => {} }));

const node = nodeForEachTest({ beforeEach, afterEach });

/** Each test's node has another URL, and lib/counts.ts reads the URL when the file is imported. */
async function countsOf(posts: string[], url = node().url) {
  vi.stubEnv("NEXT_PUBLIC_LIKES_URL", url);
  vi.resetModules();
  const counts = await import("@/lib/counts");
  return Object.fromEntries(await counts.countsOf(posts));
}

test("the count of a post adds up all kinds", async () => {
  await node().like("sourdough", "ann");
  await node().like("sourdough", "bob", { kind: "🎉" });
  // On a busy machine, a read can miss its short deadline.
  await expect.poll(() => countsOf(["sourdough", "balcony"])).toEqual({ sourdough: 2, balcony: 0 });
});

test("the server reads with its token, and not as a visitor", async () => {
  // This node shows nothing to visitors.
  const closed = await temporaryNode("--tokens-file", tokensFile);
  onTestFinished(() => closed.stop());
  expect(await countsOf(["sourdough"], closed.url)).toEqual({});
  vi.stubEnv("LIKES_READ_TOKEN", readToken);
  await expect.poll(() => countsOf(["sourdough"], closed.url)).toEqual({ sourdough: 0 });
});

test("a stopped node gives no counts, and no error", async () => {
  await node().stop();
  expect(await countsOf(["sourdough"])).toEqual({});
});
