// The recipe of docs/building/logins.md as it is written, behind the proxy that the argument names: Caddy or nginx.
// It changes the machine, so verify/applications/clients/run runs it within verify/applications/clients/fresh-server.

import { deepEqual, equal, match } from "node:assert/strict";
import { once } from "node:events";
import { copyFileSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { resolve } from "node:path";
import { type TestContext, test } from "node:test";

import { click, documentOf, open, screenshots, shows } from "./browser.js";
import { codeOf } from "./manual.js";
import { eventually } from "./nodes.js";
import { createTarget, runBlocks, shell } from "./server.js";

const PROXY = process.argv[2];
const blocksOf = codeOf("building/logins.md");
const SITE = "https://shop.example";

type Signer = (user: string) => Promise<string>;

/** Loads the recipe's code for Node.js in a folder that has the key and the package `jose`. */
async function loadSigner(): Promise<Signer> {
  const folder = mkdtempSync("/run/shop-");
  symlinkSync(resolve("node_modules"), `${folder}/node_modules`);
  copyFileSync("/etc/likewise/jwks.json", `${folder}/jwks.json`);
  writeFileSync(`${folder}/sign.mjs`, blocksOf("4.")[0]);
  process.chdir(folder);
  return (await import(`${folder}/sign.mjs`)).likeToken;
}

/** Starts the owner's site, on which the address /login/USER logs a user in. */
async function startSite(t: TestContext, likeToken: Signer) {
  const [tags] = blocksOf("5.");
  const server = createServer(async ({ url = "", headers }, response) => {
    const user = /user=(\w+)/.exec(headers.cookie ?? "")?.[1] ?? "";
    if (url.startsWith("/login/")) {
      response.writeHead(303, { "Set-Cookie": `user=${url.slice("/login/".length)}; Path=/`, Location: "/" }).end();
    } else if (url !== "/like-token") {
      const html = documentOf(`<h1>A product</h1>${tags.replaceAll('user="7"', `user="${user}"`)}`);
      response.writeHead(200, { "Content-Type": "text/html" }).end(html);
    } else if (user) {
      response.writeHead(200, { "Cache-Control": "no-store" }).end(JSON.stringify({ token: await likeToken(user) }));
    } else {
      response.writeHead(401).end();
    }
  });
  t.after(() => server.close().closeAllConnections());
  await once(server.listen(3000, "127.0.0.1"), "listening");
}

async function startProxy() {
  const [block] = blocksOf(`With ${PROXY}`);
  shell(`apt install ${PROXY.toLowerCase()}`);
  if (PROXY === "Caddy") {
    runBlocks([block]);
  } else {
    shell("certbot certonly --nginx -d shop.example");
    const folder = "/etc/letsencrypt/live/shop.example";
    const tls = `listen 443 ssl; ssl_certificate ${folder}/fullchain.pem; ssl_certificate_key ${folder}/privkey.pem;`;
    // Many sites have a pattern for their scripts, which must not get the node's script.
    const own = "location / { proxy_pass http://127.0.0.1:3000; } location ~ \\.js$ { return 404; }";
    writeFileSync("/etc/nginx/conf.d/shop.conf", `server { server_name shop.example; ${tls} ${own}\n${block}}`);
  }
  shell(`systemctl reload ${PROXY.toLowerCase()}`);
  await eventually(() => match(shell(`curl -ksS ${SITE}/likes/like-button.js`), /customElements/));
}

function statusOf(method: string, path: string, token = ""): number {
  const header = token && `-H 'Authorization: Bearer ${token}'`;
  return Number(shell(`curl -ksS -o /dev/null -w '%{http_code}' -X ${method} ${header} '${SITE}/likes${path}'`));
}

function expectLimits(token: string) {
  const statuses = {
    "the user's own like": statusOf("PUT", "/v1/posts/product%2Fa%2F%2Fb%20%25%3F/likes/7", token),
    "another user": statusOf("PUT", "/v1/posts/product%2F1/likes/8", token),
    "another prefix": statusOf("PUT", "/v1/posts/other%2F1/likes/7", token),
    "another kind": statusOf("PUT", "/v1/posts/product%2F1/likes/7?kind=spam", token),
    "a guest": statusOf("PUT", "/v1/posts/product%2F1/likes/7"),
    metrics: statusOf("GET", "/metrics"),
  };
  deepEqual(statuses, { "the user's own like": 200, "another user": 403, "another prefix": 403, "another kind": 400, "a guest": 401, metrics: 404 });
  const { likes } = JSON.parse(shell("curl -sS http://127.0.0.1:8080/v1/posts/product%2Fa%2F%2Fb%20%25%3F"));
  equal(likes, 1, "the proxy leaves the id as it is");
}

async function openDashboard(t: TestContext) {
  const page = await open(t, `${SITE}/likes/`);
  await page.locator("input[type=password]").fill(readFileSync("/etc/likewise/admin.token", "utf8").trim());
  await page.keyboard.press("Enter");
  await page.getByText("product/42").first().waitFor();
  await page.close();
}

test(`the recipe for a site with logins works behind ${PROXY}`, async (t) => {
  createTarget();
  runBlocks([...blocksOf("1."), ...blocksOf("2.")]);
  await startProxy();
  const likeToken = await loadSigner();
  await startSite(t, likeToken);

  const [user, guest] = [await open(t, `${SITE}/login/7`), await open(t, SITE)];
  await shows(guest, "body", "Like 👍: 0 🎉: 0");
  await click(user, "like-button", "Like");
  await click(user, "like-reactions", "🎉");
  await shows(guest, "body", "Like 👍: 0 🎉: 1");
  await guest.getByRole("img", { name: "Likes: 1" }).waitFor();
  await click(guest, "like-button", "Like");
  await guest.getByText("Log in to like this").waitFor();
  await screenshots(guest, `logins-${PROXY}`);
  await guest.close();
  expectLimits(await likeToken("7"));
  await openDashboard(t);
  runBlocks(blocksOf("6."));

  // A new server has only the archive and the backup.
  await user.goto("about:blank");
  shell("systemctl stop likewise; rm -r /var/lib/likewise /etc/likewise/*; tar -xzf /run/likewise-settings.tar.gz -C /etc");
  shell("systemctl enable --now likewise");
  await eventually(() => equal(statusOf("GET", "/readyz"), 200));
  await user.goto(SITE);
  await shows(user, "body", "[Like] 👍: 0 [🎉: 1]");
});
