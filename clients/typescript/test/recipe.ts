// The recipe of docs/building/blog.md as it is written, behind the proxy that the argument names: Caddy or nginx.
// It changes the machine, so verify/applications/clients/run runs it within verify/applications/clients/fresh-server.

import { deepEqual, equal, match } from "node:assert/strict";
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { type TestContext, test } from "node:test";

import type { Page } from "playwright-core";

import { click, documentOf, logs, open, screenshots, shows } from "./browser.js";
import { codeOf, inlineCode } from "./manual.js";
import { eventually } from "./nodes.js";
import { runBlocks, setUpNode, shell } from "./server.js";

const PROXY = process.argv[2];
const PAGE = "building/blog.md";
const blocksOf = codeOf(PAGE);
const POST = "https://blog.example/posts/hello/";
const SETTINGS_FILE = "/etc/likewise/likewise.toml";
const NGINX_FILE = "/etc/nginx/conf.d/likewise.conf";

function follow(...headings: string[]) {
  runBlocks(headings.flatMap(blocksOf));
}

function addCaddy() {
  const [install, reload] = blocksOf("3.");
  shell(install);
  appendFileSync("/etc/caddy/Caddyfile", `${inlineCode(PAGE, "3.", "import")}\n`);
  shell(reload);
}

/** Lets the same proxy serve a blog with the tags of the recipe. */
async function publishBlog() {
  const tags = blocksOf("4.").join("");
  mkdirSync("/run/blog/posts/hello", { recursive: true });
  writeFileSync("/run/blog/posts/hello/index.html", documentOf(`<h1>Hello, world</h1><p>A static page.</p>${tags}`));
  if (PROXY === "Caddy") {
    appendFileSync("/etc/caddy/Caddyfile", "blog.example {\n root * /run/blog\n file_server\n}\n");
  } else {
    const certificate = readFileSync(NGINX_FILE, "utf8").match(/ssl_certificate.*/g)?.join("\n");
    appendFileSync(NGINX_FILE, `server { listen 443 ssl; server_name blog.example; root /run/blog; ${certificate} }`);
  }
  shell(`systemctl reload ${PROXY.toLowerCase()}`);
  await eventually(() => match(shell(`curl -ksS ${POST} https://likes.example/like-button.js`), /Hello, world.*customElements/s));
}

/** If the proxy hid the addresses of readers, no other reader could get an id after this. */
async function useUpIdsOfAnotherAddress() {
  const requests = "curl -ksS --interface 127.0.0.9 -X POST 'https://likes.example/v1/visitors#[1-20]'";
  await eventually(() => match(shell(requests), /--anonymous-per-day/));
}

/** Sends requests as a CDN at 127.0.0.9 would. That address has no ids left, but each of its readers has. */
async function putCdnInFront() {
  const askForId = () => shell("curl -ksS --interface 127.0.0.9 -H 'X-Forwarded-For: 192.0.2.7' -X POST https://likes.example/v1/visitors");
  match(askForId(), /--anonymous-per-day/, "the header of a sender that is not trusted counts for nothing");
  const [setting] = blocksOf("Behind a CDN");
  const settings = readFileSync(SETTINGS_FILE, "utf8");
  writeFileSync(SETTINGS_FILE, settings.replace(/^trusted-proxies.*/m, setting.replace("203.0.113.0/24", "127.0.0.8/30")));
  shell("systemctl restart likewise; curl --fail --retry 5 --retry-connrefused http://127.0.0.1:8080/readyz");
  await useUpIdsOfAnotherAddress();
  match(askForId(), /"token"/);
}

async function openDashboard(t: TestContext) {
  const page = await open(t, "https://likes.example/");
  await page.locator("input[type=password]").fill(readFileSync("/etc/likewise/admin.token", "utf8").trim());
  await page.keyboard.press("Enter");
  await page.getByText("blog/posts/hello").first().waitFor();
  await page.close();
}

/** Publishes the list of the most liked posts with as many posts as the recipe allows. Only one of them has likes. */
async function listMostLiked(t: TestContext) {
  const posts = [...Array.from({ length: 999 }, (_, number) => `a-post-with-a-long-address-${number}`), "hello"];
  const items = posts.map((post) => `<li data-post="blog/posts/${post}">${post}</li>`).join("");
  writeFileSync("/run/blog/index.html", documentOf(blocksOf("List the most liked")[0].replace(/<li.*<\/li>/s, items)));
  const page = await open(t, "https://blog.example/");
  await page.locator("#most-liked").waitFor();
  deepEqual(await page.getByRole("listitem").allTextContents(), ["hello"]);
  await page.close();
}

async function moveToNewServer(reader: Page) {
  await reader.goto("about:blank");
  shell("systemctl stop likewise; rm -r /var/lib/likewise /etc/likewise/*");
  follow("Restoring");
  await reader.goto(POST);
}

test(`the recipe for a blog works behind ${PROXY}`, async (t) => {
  await setUpNode(PAGE);
  if (PROXY === "Caddy") addCaddy();
  else follow("With nginx");
  await publishBlog();
  await useUpIdsOfAnotherAddress();
  await putCdnInFront();
  const [reader, stranger] = [await open(t, POST), await open(t, `${POST}index.html`)];
  await shows(stranger, "body", "Like 👍: 0 ❤️: 0 🎉: 0");
  await click(reader, "like-button", "Like");
  await click(reader, "like-reactions", "🎉");
  // Only a stream that the proxy does not hold back brings these in time.
  await shows(stranger, "body", "Like 👍: 0 ❤️: 0 🎉: 1");
  await stranger.getByRole("img", { name: "Likes: 1" }).waitFor();
  await stranger.close();
  await screenshots(reader, `recipe-${PROXY}`);
  const script = await reader.request.get("https://likes.example/like-button.js");
  equal(script.headers()["content-encoding"], "gzip");
  await openDashboard(t);
  await listMostLiked(t);

  follow("5.");
  await moveToNewServer(reader);
  await shows(reader, "body", "[Like] 👍: 0 ❤️: 0 [🎉: 1]");
  await click(reader, "like-reactions", "🎉");
  await reader.locator("like-reactions [role=status]").getByText("🎉: 0").waitFor();

  if (PROXY === "nginx") {
    shell(`sed -i 's|//likewise;|//likewise/v1/;|' ${NGINX_FILE}; systemctl reload nginx`);
    await eventually(() => match(shell("curl -ksS https://likes.example/v1/posts/a%2Fb"), /not-found/));
    const page = await open(t, POST);
    await click(page, "like-button", "Like");
    await logs(page, /percent-encode them as %2F/);
  }
});
