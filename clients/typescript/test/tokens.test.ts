// The elements on a site with a login: where they get a token, and what happens without one.

import { deepEqual, equal } from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import type { ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";

import { build } from "esbuild";
import { Likewise } from "likewise";
import type { Page } from "playwright-core";

import { click, documentOf, logs, open, shows } from "./browser.js";
import { LIFETIME_SECONDS, jwtOf, sign, writeKeys } from "./jwt.js";
import { eventually, serve, startNode, startProxy } from "./nodes.js";

const WRONG_KEY = Buffer.alloc(32, "wrong");
const TOKEN_URL = 'LikeButton.tokenUrl = "/token";';

/** Starts a node on which Carl likes the post `p`, and a site whose token URL takes the user from a cookie. */
async function start(t: TestContext, ...flags: string[]) {
  const folder = mkdtempSync(join(tmpdir(), "likewise-keys-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const node = await startNode(t, "--jwks-file", writeKeys(folder), "--public", "counts", "--cors-origins", "*", ...flags);
  await new Likewise(node.url, { token: jwtOf("carl", { id: "carl" }) }).like("p", "carl", { kind: "🎉" });
  const site = {
    html: "",
    tokenRequests: 0,
    respond: (response: ServerResponse, user?: string): unknown =>
      user ? response.end(JSON.stringify({ token: jwtOf(user) })) : response.writeHead(401).end(),
  };
  const url = await serve(t, ({ url, headers }, response) => {
    if (!url?.startsWith("/token")) return void response.writeHead(200, { "Content-Type": "text/html" }).end(site.html);
    site.tokenRequests++;
    site.respond(response, headers.cookie && decodeURIComponent(headers.cookie.replace("user=", "")));
  });
  const page = await open(t, "about:blank");
  /** Loads a page with two elements, whose script runs `setUp`. */
  const visit = async (setUp: string, attributes = 'user="ann"') => {
    const element = (id: string) => `<like-reactions id="${id}" post="${id}" kinds="🎉" ${attributes}></like-reactions>`;
    const script = `import { LikeButton } from "${node.url}/like-button.js"; ${setUp}`;
    site.html = documentOf(`<script type="module">${script}</script>${element("p")}${element("q")}`);
    await page.goto(url);
    return page;
  };
  return { node, site, visit };
}

/** Sets the site's cookie and the attribute `user`, as a login without a reload does. */
function logIn(page: Page, user: string | null) {
  return page.evaluate((user) => {
    document.cookie = user ? `user=${encodeURIComponent(user)}` : "user=; max-age=0";
    for (const element of document.querySelectorAll("like-reactions")) {
      element.setAttribute("user", user ?? "");
    }
  }, user);
}

/** Clicks, and waits until the node has saved the click. */
async function toggle(page: Page, selector: string) {
  const status = page.locator(`${selector} [role=status]`);
  await status.evaluate((element) => element.replaceChildren());
  await click(page, selector, "🎉");
  await status.getByText("🎉").waitFor();
}

test("readers log in, change accounts and log out without a reload, with one request to the site for each change", async (t) => {
  const { site, visit } = await start(t);
  const page = await visit(TOKEN_URL, 'user=""');
  await shows(page, "#p", "🎉: 1");
  equal(site.tokenRequests, 1);
  await logIn(page, "ann");
  await toggle(page, "#p");
  await toggle(page, "#q");
  equal(site.tokenRequests, 2);
  await logIn(page, "bob-长");
  await toggle(page, "#p");
  await shows(page, "body", "[🎉: 3] 🎉: 1");
  await logIn(page, null);
  await shows(page, "body", "🎉: 3 🎉: 1");
  await eventually(() => equal(site.tokenRequests, 4));
  await logIn(page, "ann");
  await shows(page, "body", "[🎉: 3] [🎉: 1]");
  equal(site.tokenRequests, 5);
});

test("a token is renewed shortly before it expires, and once after the node has refused it", async (t) => {
  const { site, visit } = await start(t);
  const tokens = [jwtOf("carl", {}, WRONG_KEY)];
  site.respond = (response) => response.end(`${tokens.shift() ?? jwtOf("carl")}\n`);
  const page = await visit(TOKEN_URL, 'user="carl"');
  await shows(page, "#p", "[🎉: 1]");
  equal(site.tokenRequests, 2);
  await page.clock.setSystemTime(Date.now() + 1000 * (LIFETIME_SECONDS - 15));
  await toggle(page, "#p");
  await toggle(page, "#p");
  equal(site.tokenRequests, 3, "the reader's wrong clock does not shorten the life of the new token");
});

test("a reader whose session has ended is asked to log in, and can like after that", async (t) => {
  const { site, visit } = await start(t);
  const { respond } = site;
  const page = await visit(TOKEN_URL);
  await logs(page, /says that "ann" is logged out/);
  await shows(page, "#p", "🎉: 1");
  const refusals: (typeof respond)[] = [
    (response) => response.writeHead(403).end(),
    (response) => response.writeHead(204).end(),
    (response) => response.end('{ "token": null }'),
    (response) => response.writeHead(302, { Location: "/login" }).end(),
  ];
  for (site.respond of refusals) {
    await click(page, "#p", "🎉");
    await page.getByText("Log in to like this").waitFor();
  }
  site.respond = respond;
  await logIn(page, "ann");
  await toggle(page, "#p");
  await shows(page, "#p", "[🎉: 2]");
});

test("the token of another user is not sent", async (t) => {
  const { site, visit } = await start(t);
  site.respond = (response) => response.end(jwtOf("bob"));
  const page = await visit(TOKEN_URL, 'user=""');
  await shows(page, "#p", "🎉: 1");
  const sent: string[] = [];
  page.on("request", (request) => sent.push(request.headers().authorization));
  await logIn(page, "ann");
  await logs(page, /the JWT is for "bob", but the element has user="ann"; put the same id/);
  await shows(page, "#p", "🎉: 1");
  await click(page, "#p", "🎉");
  await logs(page, /was not saved: the JWT is for "bob"/);
  deepEqual(sent.filter(Boolean), []);
  // The failure does not delay the next user.
  await page.locator("#q").evaluate((element) => element.remove());
  site.respond = (response) => response.end(jwtOf("carl"));
  await logIn(page, "carl");
  await shows(page, "#p", "[🎉: 1]");
});

test("the user may be in another claim than `sub`", async (t) => {
  const { site, visit } = await start(t, "--jwt-user-claim", "id");
  site.respond = (response) => response.end(jwtOf("auth0|abc", { id: 7 }));
  await toggle(await visit(TOKEN_URL, 'user="7"'), "#p");
});

test("the user may be an integer of 64 bits, and is not taken for its neighbor", async (t) => {
  const { site, visit } = await start(t, "--jwt-user-claim", "id");
  const exp = Math.floor(Date.now() / 1000) + LIFETIME_SECONDS;
  const others = '"name": "a \\" 12345678901234567890", "ratio": 0.12345678901234567';
  for (const id of ["9007199254740993", "18446744073709551615", "9223372036854775807"]) {
    site.respond = (response) => response.end(sign(['{ "alg": "HS256" }', `{ ${others}, "id": ${id}, "exp": ${exp} }`]));
    await toggle(await visit(TOKEN_URL, `user="${id}"`), "#p");
  }
  const page = await visit(TOKEN_URL, 'user="9223372036854775806"');
  await logs(page, /but the element has user="9223372036854775806"/);
  await shows(page, "#p", "🎉: 4");
});

test("public counts stay live while a token function fails, and the user's like appears when it works", async (t) => {
  const { node, visit } = await start(t);
  const page = await visit('LikeButton.token = () => localStorage.token ?? Promise.reject(new Error("offline"));', 'user="carl"');
  await logs(page, /no token: offline; check the token function/);
  await shows(page, "#p", "🎉: 1");
  await new Likewise(node.url, { token: jwtOf("bob") }).like("p", "bob", { kind: "🎉" });
  await shows(page, "#p", "🎉: 2");
  await page.evaluate((token) => (localStorage.token = token), jwtOf("carl"));
  await shows(page, "#p", "[🎉: 2]");
});

test("public counts appear while a token function hangs or returns nothing", async (t) => {
  const { node, visit } = await start(t);
  // The function would time out after ten seconds, and that error in the console would fail the test.
  const page = await visit("const token = new Promise((done) => (window.onhashchange = () => done(null))); LikeButton.token = () => token;");
  await shows(page, "#p", "🎉: 1");
  await page.evaluate(() => (location.hash = "done"));
  // A new count shows that the page has read the node's refusal. Leaving earlier would cut that response off, and log an error.
  await new Likewise(node.url, { token: jwtOf("bob") }).like("p", "bob", { kind: "🎉" });
  await shows(page, "#p", "🎉: 2");
  await shows(await visit("LikeButton.token = () => null;"), "#p", "🎉: 2");
});

test("a token function is called again after a refusal", async (t) => {
  const { visit } = await start(t);
  const page = await visit(`LikeButton.token = () => window.tokens?.pop() ?? "${jwtOf("carl")}";`, 'user="carl"');
  await shows(page, "#p", "[🎉: 1]");
  await page.evaluate((expired) => Object.assign(window, { tokens: [expired] }).name, jwtOf("carl", { exp: 1 }));
  await toggle(page, "#p");
});

test("each mistake in the setup of tokens prints one line, and the counts still appear", async (t) => {
  const { node, site, visit } = await start(t);
  const other = await startProxy(t, node.url);
  const mistakes: [string, string, typeof site.respond, RegExp][] = [
    [TOKEN_URL, `user="ann" base="${other.url}"`, site.respond, /tokens go only to LikeButton.base; set LikeButton.base/],
    [TOKEN_URL, 'user="ann"', (response) => response.end("<!doctype html>"), /responds with HTML; let LikeButton.tokenUrl return/],
    [TOKEN_URL, 'user="ann"', (response) => response.end('{ "jwt": "a" }'), /responds with no token/],
    [TOKEN_URL, 'user="ann"', (response) => response.writeHead(404).end(), /status 404; check LikeButton.tokenUrl/],
    [TOKEN_URL, 'user="ann"', (response) => response.end(jwtOf("ann", {}, WRONG_KEY)), /can't use the page's token: .*signature/],
    ['LikeButton.token = () => "a\\nb";', 'user="ann"', site.respond, /the token has a line break/],
    ['LikeButton.token = "a…";', 'user="ann"', site.respond, /the token has a line break or a character beyond ASCII/],
    ["", 'token-url="/token"', site.respond, /there is no attribute for tokens/],
    [`(await import("${other.url}/like-button.js")).LikeButton.token = "a";`, "", site.respond, /two copies of the elements/],
  ];
  for (const [setUp, attributes, respond, line] of mistakes) {
    site.respond = respond;
    const page = await visit(setUp, attributes);
    await logs(page, line);
    await shows(page, "#p", "🎉: 1");
    await page.goto("about:blank");
  }
});

test("a base that is not a URL prints one line", async (t) => {
  const { visit } = await start(t);
  await logs(await visit("", 'base="http://"'), /the base "http:\/\/" is not a URL; use the URL of your node/);
  await logs(await visit('LikeButton.base = "https://";'), /the base "https:\/\/" is not a URL/);
});

test("a relative URL never leads to a host that only <base> names", async (t) => {
  const other = await serve(t, (_, response) => void response.end());
  const contents = 'import { LikeButton } from "likewise/elements"; import { Likewise } from "likewise"; Object.assign(window, { LikeButton, Likewise });';
  const script = (await build({ stdin: { contents, resolveDir: process.cwd() }, bundle: true, write: false })).outputFiles[0].text;
  let html = "";
  const site = await serve(t, ({ url }, response) => {
    // The requests of the clients stay open, so that they log no error.
    if (!url?.includes("/v1/")) response.end(url === "/script.js" ? script : html);
  });
  const button = '<like-button post="p" user="ann"></like-button>';
  const cases = [
    [other, 'LikeButton.token = "a"', button, "/v1/"],
    [other, 'LikeButton.token = "a"; LikeButton.base = "/likes"', button, "/likes/v1/"],
    [other, 'new Likewise("/client", { token: "a" }).count("p")', "", "/client/v1/"],
    ["/app/", 'LikeButton.token = "a"; LikeButton.base = "likes"', button, "/app/likes/v1/"],
  ];
  for (const [base, setUp, tags, path] of cases) {
    const page = await open(t, "about:blank");
    html = documentOf(`<base href="${base}"><script src="${site}/script.js"></script><script>${setUp}</script>${tags}`);
    const [request] = await Promise.all([page.waitForRequest(/\/v1\//), page.goto(site)]);
    equal(request.url().replace(/(?<=\/v1\/).*/, ""), site + path);
  }
});
