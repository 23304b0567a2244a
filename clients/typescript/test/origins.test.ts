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

async function start(t: TestContext) {
  const node = await startNode(t, "--cors-origins", "*");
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

test("a click that is redirected fails at once", async (t) => {
  const { proxy, page } = await start(t);
  Object.assign(proxy, { faulty: /^PUT/, faults: [303, 303] });
  await click(page, "#a", "Upvote");
  await eventually(async () => match(await page.title(), /redirects to another URL/));
  await logs(page, /redirects to another URL/);
  await shows(page, "#a", "Upvote: 0 Downvote: 0");
  equal(proxy.faults.length, 1);
});
