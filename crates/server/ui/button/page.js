// The page "Add to your site": a snippet from a few choices, the settings that it needs, and previews.

import { base, get, token } from "../shared/api.js";
import { choice } from "../shared/choice.js";
import { connection } from "../shared/connection.js";
import { byId, find, h, say } from "../shared/dom.js";
import { keepSite, rule, siteOrigin } from "../shared/link-settings.js";
import { PAGES, PLACE } from "../shared/links.js";
import { firstReaders, isOnSite, loadServer, showSettings } from "../shared/settings.js";
import { READER_HINTS, offerCopy, showCode, snippetOf } from "../shared/snippet.js";
import "../../like-button.js";
import "./previews.js";

/** Events on the page. Older ones are removed. */
const LOG_MAX = 5;

// This adds the button "Log out". The page keeps no connection, so it has no badge.
connection({ badge: h("span"), place: byId("notices"), retry: () => location.reload() });

/* The snippet. */

const [element, readers, post] = ["element", "readers", "post"].map((name) => choice(find(name), showSnippet));
/** What the node allows, once the page knows that. @type {import("../shared/settings.js").Server | null} */
let server = null;
/** The id of a post that has likes already, or "". */
let example = "";

/** Whether the owner's links say that an id is the path of its page, after a prefix. Then a snippet can make the same ids. */
const areIdsPaths = [PLACE, `${PLACE}/`].some((end) => rule.pattern === `${siteOrigin()}/${end}`);

const allowedPrefixes = () => server?.settings.visitor_prefixes ?? [];

/** A beginning of an id that meets the node's demand, or "". The prefix of the owner's links wins, if the node allows it. */
function demandedPrefix() {
  if (areIdsPaths && allowedPrefixes().some((allowed) => rule.prefix.startsWith(allowed))) return rule.prefix;
  return allowedPrefixes()[0] ?? "";
}
const prefix = () => demandedPrefix() || (areIdsPaths && example && !example.startsWith(PAGES) ? rule.prefix : PAGES);

/** Says why the snippet could give the posts other ids than they have so far, or returns "". @param {boolean} isByAddress */
function cautionOnCounts(isByAddress) {
  if (!example) return "";
  const present = ` Your posts have ids such as ${example}`;
  if (!example.startsWith(isByAddress ? prefix() : demandedPrefix())) return `${present}, so their pages would start again at 0.`;
  // Behind a demanded prefix, a path and an id of the site's own look alike.
  const areKnownPaths = !demandedPrefix() || (areIdsPaths && prefix() === rule.prefix);
  if (!isByAddress || areKnownPaths) return "";
  return `${present}. Unless that post is at /${example.slice(prefix().length)}, their pages would start again at 0.`;
}

/** A blog gets its ids from its addresses, unless its ids are numbers, or the owner's links show that they are no paths. */
function isBlogOfPaths() {
  const path = example.startsWith(prefix()) ? example.slice(prefix().length) : null;
  const hasOtherLinks = Boolean(rule.pattern) && rule.prefix !== prefix();
  return Boolean(server?.settings.anonymous) && path !== null && !/^\d+$/.test(path) && !hasOtherLinks;
}

/** @param {boolean} isByAddress */
function hintOnPosts(isByAddress) {
  const ownId = example.startsWith(demandedPrefix()) ? example.slice(demandedPrefix().length) : "";
  if (!isByAddress) return `Replace POST_ID with the id of each post, such as ${ownId || "post/42"}.`;
  const naming = `The same snippet works on every page. The page /posts/hello gets the id ${prefix()}posts/hello.`;
  return prefix() ? naming : `${naming} A button on the home page won’t work, because its id would be empty.`;
}

/** Two sites with the same prefix would share the likes of pages with the same path. */
function hintOnOtherPrefixes() {
  const others = allowedPrefixes().filter((allowed) => allowed !== demandedPrefix());
  return allowedPrefixes().length > 1 ? ` For another site, replace ${demandedPrefix()} with ${others.join(" or ")}.` : "";
}

/** @type {HTMLInputElement} */
const site = byId("site");
site.value = siteOrigin();

/** The origin of the address that the owner has typed, or "". A host alone stands for its HTTPS address. */
function typedOrigin() {
  const text = site.value.trim();
  const address = /^\w+:\//.test(text) ? text : `${/^(localhost|127\.)/.test(text) ? "http" : "https"}:${text}`;
  const origin = URL.canParse(address) ? new URL(address).origin : "";
  // The origin becomes a part of a command.
  return /^https?:[\w./:[\]-]+$/.test(origin) ? origin : "";
}

function showSnippet() {
  const isByAddress = post.value() === "page";
  const choices = { element: element.value(), readers: readers.value(), isByAddress, prefix: isByAddress ? prefix() : demandedPrefix(), origin: typedOrigin() };
  const usesSitePath = server !== null && isOnSite(server.settings);
  showCode(byId("snippet"), snippetOf(choices, usesSitePath));
  byId("local").hidden = usesSitePath || !/^(localhost|127\.[\d.]+|\[::1\])$/.test(base.hostname);
  say(byId("copied"), "");
  if (server) showSettings(choices, server);
  say(byId("readers-hint"), READER_HINTS[choices.readers]);
  const caution = cautionOnCounts(isByAddress);
  say(byId("post-hint"), hintOnPosts(isByAddress) + caution + hintOnOtherPrefixes());
  byId("post-hint").classList.toggle("problem", Boolean(caution) && !isBlogOfPaths());
  const isWrong = Boolean(site.value.trim()) && !choices.origin;
  say(byId("site-hint"), isWrong ? `“${site.value}” is no web address. Write it like ${site.placeholder}.` : "Step 3 uses this address, and says if anything is left to do.");
  byId("site-hint").classList.toggle("problem", isWrong);
  for (const preview of document.querySelectorAll("[data-element]")) {
    preview.toggleAttribute("hidden", preview.getAttribute("data-element") !== choices.element);
  }
}
site.addEventListener("input", showSnippet);
// Behind a demanded prefix, a path and an id of the site's own look alike, so the origin alone gives no links.
site.addEventListener("change", () => keepSite(typedOrigin(), !demandedPrefix()));
offerCopy();

/** The id of a post that has likes and begins with `start`, or "". @param {string} start */
async function findExample(start) {
  const scope = start && `&prefix=${encodeURIComponent(start)}`;
  /** A guest can't list the posts. @type {{ posts: { post: string }[] }} */
  const { posts } = await get(`v1/top?kind=*&limit=2${scope}`).catch(() => ({ posts: [] }));
  // The previews of earlier releases have stored their likes under this id, and those likes stay.
  return posts.find(({ post }) => post !== "button-example")?.post ?? "";
}

/** Presses the choices that work on this node, and that keep the counts of its posts. */
async function fitToNode() {
  server = await loadServer();
  const { settings } = server;
  example = await findExample(demandedPrefix());
  if (!example && demandedPrefix()) example = await findExample("");
  const refusesMe = settings.access_control;
  byId("only-me").hidden = refusesMe;
  if (!hasChosen || (readers.value() === "me" && refusesMe)) readers.choose(firstReaders(settings));
  if (!hasChosen && cautionOnCounts(true) && !cautionOnCounts(false) && !isBlogOfPaths()) post.choose("id");
  showSnippet();
}
let hasChosen = false;
for (const name of ["readers", "post"]) find(name).addEventListener("click", () => (hasChosen = true));
readers.choose(token() ? "anyone" : "me");
fitToNode().catch(() => say(byId("settings-title"), "Can’t reach the server. Reload this page."));

/* The examples. */

showCode(byId("styles"), `like-button {
  --like-color: #8a5300;
  --like-radius: 8px;
  --like-border: currentcolor;
  --like-gap: 0.5em;
}
like-button::part(count) { font-weight: 700; }
like-button[liked] svg { fill: currentcolor; }`);

showCode(byId("listener"), `document.addEventListener("like-change", (event) => {
  const { liked, likes } = event.detail;
  console.log(liked, likes);
});`);

const log = byId("log");
for (const name of ["like-change", "like-login"]) {
  document.addEventListener(name, (event) => {
    const { post, user, kind, liked, likes, source } = /** @type {CustomEvent} */ (event).detail;
    const parts = { post, user: user ?? "none", kind: kind ?? undefined, liked, likes, source };
    const known = Object.entries(parts).filter(([, value]) => value !== undefined);
    const line = h("li", {}, h("strong", { text: name }), ` ${known.map(([key, value]) => `${key}: ${value}`).join(", ")}`);
    if (log.firstElementChild?.className === "muted") log.replaceChildren();
    log.prepend(line);
    if (log.children.length > LOG_MAX) log.lastElementChild?.remove();
  });
}
