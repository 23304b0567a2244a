// The bundled package on a page of another origin than the node. A browser treats requests differently than Node.js does.

import { deepEqual, equal, match } from "node:assert/strict";
import { type TestContext, test } from "node:test";

import { build } from "esbuild";
import { Likewise } from "likewise";

import { click, documentOf, logs, open, shows } from "./browser.js";
import { eventually, serve, startNode, startProxy } from "./nodes.js";

const SCRIPT = `
import { Likewise } from "likewise";
import "likewise/elements";

globalThis.likes = new Likewise(document.querySelector("#a").getAttribute("base"));
document.addEventListener("like-error", ({ detail }) => (document.title = detail.message));
`;
/** The client of the page. */
declare const likes: Likewise;

async function start(t: TestContext, ...flags: string[]) {
  const node = await startNode(t, "--cors-origins", "*", ...flags);
  const proxy = await startProxy(t, node.url);
  const stdin = { contents: SCRIPT, resolveDir: process.cwd() };
  const [script] = (await build({ stdin, bundle: true, format: "esm", write: false })).outputFiles;
  const votes = `<like-reactions id="a" base="${proxy.url}" post="p" user="ann" kinds="vote:up vote:down"></like-reactions>`;
  const site = await serve(t, ({ url }, response) => {
    if (url === "/app.js") response.writeHead(200, { "Content-Type": "text/javascript" }).end(script.text);
    else response.end(documentOf(`${votes}<script type="module" src="/app.js"></script>`));
  });
  const page = await open(t, site);
  await shows(page, "#a", "Upvote: 0 Downvote: 0");
  return { direct: new Likewise(node.url), proxy, page };
}

test("the browser reuses a preflight, and never an outdated answer", async (t) => {
  const { direct, proxy, page } = await start(t);
  for (let count = 1; count <= 3; count++) {
    await direct.like("q", count);
    const read = async () => [(await likes.query(["q"]))[0].likes, (await likes.count("q")).likes];
    deepEqual(await page.evaluate(read), [count, count]);
  }
  equal(proxy.preflights.filter((path) => path === "/v1/query").length, 1);
});

test("an element and the client follow a redirect that keeps the method", async (t) => {
  const { direct, proxy, page } = await start(t);
  Object.assign(proxy, { faulty: /^(PUT|POST|DELETE)/, faults: [307] });
  await click(page, "#a", "Upvote");
  await page.locator("#a [role=status]").getByText("Upvote: 1").waitFor();
  equal((await direct.count("p", { kind: "vote:up" })).likes, 1);
  for (const status of [307, 308]) {
    proxy.faults = Array(6).fill(status);
    const writeAll = async (post: string) => [
      (await likes.like(post, "ann")).changed,
      (await likes.write([{ post, user: "bob" }])).changed,
      (await likes.query([post]))[0].likes,
      (await likes.unlike(post, "ann")).changed,
      (await likes.clearPost(post)).removed,
      (await likes.deletePost(post)).changed,
    ];
    deepEqual(await page.evaluate(writeAll, `p${status}`), [true, 1, 2, true, 1, true]);
    deepEqual(proxy.faults, []);
  }
  // These two statuses change only the method POST.
  proxy.faults = [301, 302];
  deepEqual(await page.evaluate(async () => [(await likes.like("q", "ann")).likes, (await likes.unlike("q", "ann")).likes]), [1, 0]);
});

test("a write that a redirect has turned into a GET fails", async (t) => {
  const { direct, proxy, page } = await start(t);
  await direct.like("q", "ann");
  Object.assign(proxy, { faulty: /^(PUT|POST|DELETE)/, faults: [301, 302, ...Array(10).fill(303)] });
  const messages = await page.evaluate(async () => {
    const write = () => likes.write([{ post: "q", user: "bob" }]);
    const clicks = [() => likes.like("q", "bob"), () => likes.unlike("q", "ann"), () => likes.unlike("q", "bob")];
    const removals = [() => likes.clearPost("q"), () => likes.deletePost("q"), () => likes.clearUser("ann"), () => likes.eraseUser("ann")];
    const messages = [];
    for (const call of [write, write, write, () => likes.query(["q"]), ...clicks, ...removals, () => likes.reopenPost("q")]) {
      messages.push(await call().then(JSON.stringify, (error) => error.message));
    }
    return messages;
  });
  for (const message of messages) match(message, /redirects to http.*; give the client the final URL/);
  equal((await direct.count("q")).likes, 1);
});

test("a redirected click that voters confirm succeeds only if it is stored", async (t) => {
  const { direct, proxy, page } = await start(t, "--name", "a", "--cluster", "127.0.0.1:0", "--voters", "a");
  const like = (seen: number) => likes.like("q", "ann", { consistency: "quorum", seen, replay: true }).then(({ liked }) => liked, String);
  // Without the ETag, the response to a read looks exactly like the response to such a click.
  const target = Object.assign(await startProxy(t, proxy.target), { removedHeader: "etag" });
  Object.assign(proxy, { target: target.url, faulty: /^PUT/, faults: [303, 307, 307] });
  match(String(await page.evaluate(like, 0)), /redirects to/);
  equal(await page.evaluate(like, 0), true);
  await direct.clearPost("q");
  equal(await page.evaluate(like, 0), false, "a void click is no failure");
});

test("a click that a redirect has turned into a GET waits, and the console names the redirect", async (t) => {
  const { proxy, page } = await start(t);
  Object.assign(proxy, { faulty: /^PUT/, faults: [303] });
  await click(page, "#a", "Upvote");
  await logs(page, /a click waits: .* redirects to http.*\/likes\/ann/);
  await eventually(async () => equal((await new Likewise(proxy.target).state("p", "ann", { kind: "vote:up" })).liked, true));
});
