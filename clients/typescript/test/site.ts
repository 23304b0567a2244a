// A site with logins, whose pages are the same for all readers, and whose node is behind a proxy that can fail.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";

import { jwtOf, writeKeys } from "./jwt.js";
import { type Fault, serve, startNode, startProxy } from "./nodes.js";

/** More requests than a page sends during an outage. */
const REQUESTS_MAX = 10_000;

/** A site whose counts are public, and which gives guests no JWT. Its node has these further flags. */
export function startSite(t: TestContext, ...flags: string[]) {
  return startPrivateSite(t, "--public", "counts", ...flags).then((site) => Object.assign(site, { signsForGuests: false }));
}

/** The site allows every post, except that it hides drafts, and closes old posts. Its node has `--jwt-posts`, and these further flags. */
export async function startPrivateSite(t: TestContext, ...flags: string[]) {
  const folder = mkdtempSync(join(tmpdir(), "likewise-site-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const access = ["--jwks-file", writeKeys(folder), "--jwt-posts", "--cors-origins", "*"];
  const nodeFlags = [...access, "--visitor-work-per-minute=1h", ...flags];
  const proxy = await startProxy(t, (await startNode(t, ...nodeFlags)).url);
  proxy.faulty = /\/v1\//;
  const url = await serve(t, (request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? "", "http://site");
    if (pathname === "/like-token") {
      const posts = searchParams.getAll("post");
      site.askedPosts.push(posts);
      if (site.tokenStatus !== 200) return void response.writeHead(site.tokenStatus).end();
      if (!site.user && !site.signsForGuests) return void response.writeHead(401).end();
      const claims = { posts: posts.filter((post) => !/^(draft|old)/.test(post)), counts: posts.filter((post) => post.startsWith("old")) };
      const jwt = jwtOf(site.user ?? undefined, claims);
      return void response.end(JSON.stringify(site.user ? { token: jwt } : { token: null, guest: jwt }));
    }
    const script = `import { LikeButton } from "${proxy.url}/like-button.js"; LikeButton.tokenUrl = "/like-token";`;
    const head = '<meta charset="utf-8"><meta name="color-scheme" content="light dark"><meta name="viewport" content="width=device-width">';
    const body = `<main><h1>A site</h1>${searchParams.get("html") ?? ""}</main>`;
    response.writeHead(200, { "Content-Type": "text/html" });
    response.end(`<!doctype html><html lang="en">${head}<title>A site</title><script type="module">${script}</script>${body}`);
  });
  const site = {
    proxy,
    /** Who is logged in. */
    user: "ann" as string | null,
    signsForGuests: true,
    /** Another status stands for an outage of the route for JWTs. */
    tokenStatus: 200,
    /** The posts of each request for a JWT. */
    askedPosts: [] as string[][],
    pageWith: (html: string) => `${url}/?html=${encodeURIComponent(html)}`,
    /** Lets all requests to the node fail in this way, or none. */
    fail(fault?: Fault) {
      proxy.faults = fault ? Array(REQUESTS_MAX).fill(fault) : [];
      if (fault) proxy.cutStreams();
    },
    /** Replaces the node with an empty one, which has another secret for anonymous ids. */
    async replaceNode() {
      proxy.target = (await startNode(t, ...nodeFlags)).url;
      proxy.cutStreams();
    },
    /** Sends a request as Ann on another device. */
    async asAnn(method: string, post: string, path = "/likes/ann"): Promise<{ liked: boolean; likes: number; users: string[] }> {
      const headers = { Authorization: `Bearer ${jwtOf("ann", { posts: [post] })}` };
      const response = await fetch(`${proxy.target}/v1/posts/${encodeURIComponent(post)}${path}`, { method, headers });
      if (!response.ok) throw new Error(await response.text());
      return response.json();
    },
    likers: async (post: string, kind = "like") => (await site.asAnn("GET", post, `/likes?kind=${kind}`)).users,
  };
  return site;
}
