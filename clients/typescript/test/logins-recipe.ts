// The recipe of docs/building/logins.md as it is written. The arguments are the proxy, which is Caddy or nginx, and the
// site's framework, which is Express, or Django followed by a virtual environment.
// It changes the machine, so verify/applications/clients/run runs it within verify/applications/clients/fresh-server.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { type TestContext, test } from "node:test";

import type { Page } from "playwright-core";

import { click, open, screenshots, shows } from "./browser.js";
import { codeOf } from "./manual.js";
import { eventually } from "./nodes.js";
import { TARGET, runBlocks, setUpNode, shell } from "./server.js";
import { startDjango, startExpress } from "./shops.js";

const [PROXY, FRAMEWORK, PYTHON_ENVIRONMENT] = process.argv.slice(2);
const PAGE = "building/logins.md";
const blocksOf = codeOf(PAGE);
const SITE = "https://shop.example";
const DASHBOARD = "https://likes.example";
/** An SSH tunnel gives the owner's computer the same address. */
const TUNNEL = "http://127.0.0.1:8080";
/** Django can write this id as 1,234. */
const USER = 1234;

async function startProxy() {
  shell(`apt install ${PROXY.toLowerCase()}`);
  if (PROXY === "Caddy") {
    const [site, reload] = blocksOf("3.");
    // The guide promises that a rewrite inside a `handle` leaves the node's addresses alone.
    runBlocks([site.replace("handle {", "handle {\nrewrite /likes/* /"), reload]);
  } else {
    const [block] = blocksOf("With nginx");
    shell("certbot certonly --nginx -d shop.example");
    const folder = "/etc/letsencrypt/live/shop.example";
    const tls = `listen 443 ssl; ssl_certificate ${folder}/fullchain.pem; ssl_certificate_key ${folder}/privkey.pem;`;
    // Many sites have a pattern for their scripts, which must not get the node's script.
    const own = "location / { proxy_pass http://127.0.0.1:3000; } location ~ \\.js$ { return 404; }";
    writeFileSync("/etc/nginx/conf.d/shop.conf", `server { server_name shop.example; ${tls} ${own}\n${block}}`);
    shell("systemctl reload nginx");
  }
  await eventually(() => match(shell(`curl -ksS ${SITE}/likes/like-button.js`), /customElements/));
}

function statusOf(method: string, path: string, token = ""): number {
  const header = token && `-H 'Authorization: Bearer ${token}'`;
  return Number(shell(`curl -ksS -o /dev/null -w '%{http_code}' -X ${method} ${header} '${SITE}/likes${path}'`));
}

/** Asks the site's route for a JWT for 100 posts, with the cookies of the page. */
async function askForToken(page: Page): Promise<{ token: string; guest?: string }> {
  const posts = [...Array.from({ length: 98 }, (_, number) => `product/${number}`), "draft/1", "product/a//b %?"];
  const response = await page.request.get(`${SITE}/like-token?${new URLSearchParams(posts.map((post) => ["post", post]))}`);
  match(response.headers()["cache-control"], /no-store/);
  return response.json();
}

function expectLimits(token: string) {
  const statuses = {
    "the user's own like": statusOf("PUT", `/v1/posts/product%2Fa%2F%2Fb%20%25%3F/likes/${USER}`, token),
    "a draft": statusOf("PUT", `/v1/posts/draft%2F1/likes/${USER}`, token),
    "a post that was not asked for": statusOf("PUT", `/v1/posts/product%2F999/likes/${USER}`, token),
    "another user": statusOf("PUT", "/v1/posts/product%2F1/likes/8", token),
    "another kind": statusOf("PUT", `/v1/posts/product%2F1/likes/${USER}?kind=spam`, token),
    "a guest": statusOf("PUT", `/v1/posts/product%2F1/likes/${USER}`),
    metrics: statusOf("GET", "/metrics"),
  };
  const forbidden = { "a draft": 403, "a post that was not asked for": 403, "another user": 403 };
  deepEqual(statuses, { "the user's own like": 200, ...forbidden, "another kind": 400, "a guest": 401, metrics: 404 });
  const { likes } = JSON.parse(shell(`curl -sS -H 'Authorization: Bearer ${token}' ${TUNNEL}/v1/posts/product%2Fa%2F%2Fb%20%25%3F`));
  equal(likes, 1, "the proxy leaves the id as it is");
}

/** The site passes on no spelling of the dashboard's addresses, because its own scripts could then read the token. */
function expectNoDashboard() {
  const paths = ["/likes", "/likes/", "/likes/ui", "/likes/ui/", "/likes/ui/index.html", "/likes/ui/post.html?post=a", "/likes//ui/",
    "//likes/ui/", "/LIKES/ui/", "/likes/UI/", "/likes/%75i/", "/%6Cikes/ui/", "/likes%2Fui/", "/likes/ui%2Findex.html", "/likes/./ui/",
    "/likes/v1/../ui/", "/likes/v1/%2E%2E/ui/", "/likes/ui/%69ndex.html", "/likes/ui/index.html#/../../v1", "/likes/ui/?/../../v1"];
  const isDashboard = (origin: string, path: string) =>
    shell(`curl -ksS -H 'Accept: text/html' --request-target '${path}' ${origin}`).includes("shared/base.css");
  ok(isDashboard(TUNNEL, "/ui/"));
  deepEqual(paths.filter((path) => isDashboard(SITE, path)), []);
}

async function openDashboard(t: TestContext, address: string) {
  const page = await open(t, `${address}/`);
  await page.locator("input[type=password]").fill(readFileSync("/etc/likewise/admin.token", "utf8").trim());
  await page.keyboard.press("Enter");
  await page.getByText("product/42").first().waitFor();
  await page.goto(`${address}/ui/button.html`);
  await page.getByText("The server is already set up").waitFor();
  match(await page.locator("#snippet").innerText(), /from "\/likes\/like-button\.js"/);
  await page.close();
}

async function giveDashboardAnAddress() {
  if (PROXY === "Caddy") {
    const [block] = blocksOf("Give the dashboard");
    shell(block.replace("s3://backups/likes", `${TARGET} --dir /etc/likewise`));
  } else {
    runBlocks(codeOf("building/blog.md")("With nginx").map((block) => block.replace(/^apt .*\n/, "")));
  }
  await eventually(() => shell(`curl -kfsS ${DASHBOARD}/ui/`));
}

test(`the recipe for a site with logins works with ${FRAMEWORK} behind ${PROXY}`, async (t) => {
  await setUpNode(PAGE);
  await startProxy();
  runBlocks(blocksOf("4."));
  if (FRAMEWORK === "Django") await startDjango(t, PYTHON_ENVIRONMENT);
  else await startExpress(t);

  const [user, guest] = [await open(t, `${SITE}/login/${USER}`), await open(t, SITE)];
  await shows(guest, "body", "Like 👍: 0 🎉: 0");
  await click(user, "like-button", "Like");
  await click(user, "like-reactions", "🎉");
  await shows(guest, "body", "Like 👍: 0 🎉: 1");
  await guest.getByRole("img", { name: "Likes: 1" }).waitFor();
  await screenshots(guest, `logins-${PROXY}`);
  const answer = await askForToken(guest);
  equal(answer.token, null);
  const reads = ["product%2F42", "product%2F42/likes", "draft%2F1"];
  deepEqual(reads.map((path) => statusOf("GET", `/v1/posts/${path}`, answer.guest)), [200, 403, 403]);
  equal(statusOf("GET", "/v1/posts/product%2F42"), 401);
  await click(guest, "like-button", "Like");
  await guest.waitForURL(`${SITE}/login`);
  await guest.close();
  expectLimits((await askForToken(user)).token);
  equal(statusOf("DELETE", "/v1/users/8", readFileSync("/etc/likewise/web.token", "utf8").trim()), 200);
  expectNoDashboard();
  await openDashboard(t, TUNNEL);
  await giveDashboardAnAddress();
  await openDashboard(t, DASHBOARD);
  expectNoDashboard();
  runBlocks(blocksOf("6."));

  // A new server has only the archive and the backup.
  await user.goto("about:blank");
  shell("systemctl stop likewise; rm -r /var/lib/likewise /etc/likewise/*; tar -xzf /run/likewise-settings.tar.gz -C /etc");
  shell("systemctl enable --now likewise");
  await eventually(() => equal(statusOf("GET", "/readyz"), 200));
  await user.goto(SITE);
  await shows(user, "body", "[Like] 👍: 0 [🎉: 1]");

  runBlocks(blocksOf("Let guests like too"));
  await eventually(() => equal(statusOf("GET", "/readyz"), 200));
  const visitor = JSON.parse(shell(`curl -ksS -X POST ${SITE}/likes/v1/visitors`));
  equal(statusOf("PUT", `/v1/posts/product%2F42/likes/${visitor.user}`, visitor.token), 200);
  equal(statusOf("PUT", `/v1/posts/draft%2F1/likes/${visitor.user}`, visitor.token), 403);
  equal(statusOf("GET", "/v1/posts/draft%2F1", visitor.token), 403);
  expectLimits((await askForToken(user)).token);
});
