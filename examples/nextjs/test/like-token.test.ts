// The session and the token route, against a real node.

import { Likewise } from "likewise";
import { nodeForEachTest } from "likewise/testing";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { GET } from "@/app/api/like-token/route";
import { endSession, startSession } from "@/lib/session";
import { nodeFlags } from "@/scripts/node-flags.mjs";
import { jwks, keyFile, tokensFile } from "./key";

// Next.js has cookies only during a request, so the tests keep the cookies in a map.
const jar = new Map<string, { value: string }>();
vi.mock("next/headers", () => ({
  cookies: async () => ({
    get: (name: string) => jar.get(name),
    set: (name: string, value: string) => jar.set(name, { value }),
    delete: (name: string) => jar.delete(name),
  }),
}));

const node = nodeForEachTest({ beforeEach, afterEach }, ...nodeFlags(keyFile, tokensFile, []));

beforeEach(() => {
  jar.clear();
  vi.stubEnv("LIKES_JWKS", jwks);
  vi.stubEnv("SESSION_SECRET", crypto.randomUUID());
});

const askFor = (...posts: string[]) => GET(new Request(`http://site/api/like-token?${new URLSearchParams(posts.map((post) => ["post", post]))}`));

async function tokenOf(user: string): Promise<string> {
  await startSession(user);
  const { token } = await (await askFor("post/3", "invented")).json();
  return token;
}

test("a user's token can like as that user, and as no other user", async () => {
  const browser = new Likewise(node().url, { token: await tokenOf("ann") });
  await browser.like("post/3", "ann");
  await expect(browser.like("post/3", "bob")).rejects.toMatchObject({ status: 403 });
  expect((await browser.count("post/3")).likes).toBe(1);
});

test("a user's token can't like a post that the site does not have", async () => {
  const browser = new Likewise(node().url, { token: await tokenOf("ann") });
  await expect(browser.like("invented", "ann")).rejects.toMatchObject({ status: 403 });
});

test("no cache may store a token", async () => {
  await startSession("ann");
  expect((await askFor()).headers.get("Cache-Control")).toBe("no-store");
});

test("a reader who has logged out can read only the counts of the site's posts", async () => {
  await startSession("ann");
  await endSession();
  const { token, guest } = await (await askFor("post/3", "invented")).json();
  expect(token).toBeNull();
  const browser = new Likewise(node().url, { token: guest });
  expect((await browser.count("post/3")).likes).toBe(0);
  await expect(browser.count("invented")).rejects.toMatchObject({ status: 403 });
  await expect(browser.like("post/3", "ann")).rejects.toMatchObject({ status: 403 });
  await expect(new Likewise(node().url).count("post/3")).rejects.toMatchObject({ status: 401 });
});

test("a cookie that this site has not signed is no session", async () => {
  for (const value of ["ann", await tokenOf("ann")]) {
    jar.set("session", { value });
    expect((await (await askFor()).json()).token).toBeNull();
  }
});
