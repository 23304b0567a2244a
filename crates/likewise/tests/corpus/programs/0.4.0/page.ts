// A page for the elements of release 0.4.0. Its canonical link stays right while its scripts change the address.

import { deepEqual, equal } from "node:assert/strict";
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";

import { Likewise } from "likewise";
import { chromium } from "playwright-core";

const url = process.env.LIKEWISE_URL ?? "";
const likes = new Likewise(url, { deadline: 20_000 });
await likes.write(["bob", "carl", "dora"].map((user) => ({ post: "shop/shoes/runner", user })));

const html = `<!doctype html><title>Runner</title><link rel="canonical" href="/shoes/runner">
  <script>history.replaceState(null, "", "/en" + location.pathname)</script>
  <script type="module" src="/like-button.js"></script>
  <h1>Runner</h1><like-button page="shop/" user="ann"></like-button>`;

// The shop serves its page, and passes all other requests on to the node.
const shop = createServer((incoming, outgoing) => {
  const { method, headers, url: path } = incoming;
  if (path === "/shoes/runner") return void outgoing.writeHead(200, { "Content-Type": "text/html" }).end(html);
  const forwarded = request(url + path, { method, headers }, (response) => {
    response.pipe(outgoing.writeHead(response.statusCode ?? 502, response.headers));
  });
  forwarded.on("error", () => outgoing.destroy());
  outgoing.on("close", () => forwarded.destroy());
  incoming.pipe(forwarded);
}).listen(0, "127.0.0.1");
await once(shop, "listening");

const browser = await chromium.launch({ executablePath: process.env.CHROMIUM });
try {
  const page = await browser.newPage();
  await page.goto(`http://127.0.0.1:${(shop.address() as AddressInfo).port}/shoes/runner`);
  equal(await page.locator("like-button [part=count]:not(:empty)").textContent(), "3");

  // Each reader clicks at another address of the same page.
  const addresses = { ann: "/en/shoes/runner", eve: "/shoes/runner/comments", finn: "/de/schuhe/laeufer" };
  for (const [user, address] of Object.entries(addresses)) {
    await page.evaluate(
      ({ user, address }) => {
        history.pushState(null, "", address);
        document.title = `Runner at ${address}`;
        document.querySelector("like-button")?.setAttribute("user", user);
      },
      { user, address },
    );
    await page.locator("like-button button").click();
    await page.locator("like-button[liked][state=idle]").waitFor();
    deepEqual((await likes.liked(user).page()).items.map(({ post }) => post), ["shop/shoes/runner"]);
  }
} finally {
  await browser.close();
  shop.close();
  shop.closeAllConnections();
}
