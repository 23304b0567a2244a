// The page "Add to your site": a snippet from a few choices, the settings that it needs, and live examples.

import { base, get, isDenied, token } from "./api.js";
import { choice } from "./choice.js";
import { connection } from "./connection.js";
import { byId, find, h, say } from "./dom.js";
import { firstTry, offerCopy, settingsOf, showSettings, snippetOf } from "./snippet.js";
import { LikeButton } from "../like-button.js";

/** Events on the page. Older ones are removed. */
const LOG_MAX = 5;

// Uses the token that was entered here or on the dashboard.
LikeButton.token = token;

// The page shows no badge, because each element has its own connection.
const connected = connection({ badge: h("span"), place: byId("notices"), retry: () => location.reload() });
document.addEventListener("like-error", (event) => {
  const { status, message } = /** @type {CustomEvent} */ (event).detail;
  if (!isDenied({ status })) return;
  connected.lost({ status, message });
  // The examples and the code to copy are of use without a token too.
  document.body.classList.remove("locked");
  byId("token").focus();
});

/* The snippet. */

/** What each choice means. @type {Record<string, string>} */
const HINTS = {
  anyone: "Readers need no account. Each browser gets an id at its first click.",
  members: "Replace USER_ID with the id of the reader. Your site needs a route /like-token, which returns a JWT for that reader.",
  me: "Every click counts for the user “me”. This works only on a node without access control, so keep that node private.",
  page: "The same snippet works on every page. The page /posts/hello gets the id site/posts/hello.",
  id: "Replace POST_ID with the id that your site has for the post, such as post/42.",
};

const [element, readers, post] = ["element", "readers", "post"].map((name) => choice(find(name), showSnippet));
let isOpen = true;
/** @type {HTMLInputElement} */
const site = byId("site");

/** The origin of the address that the owner has typed, or "". A host alone stands for its HTTPS address. */
function typedOrigin() {
  const text = site.value.trim();
  const address = /^\w+:\//.test(text) ? text : `${/^(localhost|127\.)/.test(text) ? "http" : "https"}:${text}`;
  const origin = URL.canParse(address) ? new URL(address).origin : "";
  // The origin becomes a part of a command.
  return /^https?:[\w./:[\]-]+$/.test(origin) ? origin : "";
}

function showSnippet() {
  const choices = { element: element.value(), readers: readers.value(), post: post.value(), isOpen, origin: typedOrigin() };
  const settings = settingsOf(choices);
  say(byId("snippet"), snippetOf(choices));
  say(byId("copied"), "");
  showSettings(settings);
  say(byId("lines"), settings.map(({ line }) => line).join("\n"));
  byId("settings").hidden = settings.length === 0;
  say(byId("readers-hint"), HINTS[choices.readers]);
  say(byId("post-hint"), HINTS[choices.post]);
  const isWrong = Boolean(site.value.trim()) && !choices.origin;
  say(byId("site-hint"), isWrong ? `“${site.value}” is no web address. Write it like ${site.placeholder}.` : "Browsers let a page call the node only if the node names the site.");
  byId("site-hint").classList.toggle("problem", isWrong);
  for (const preview of document.querySelectorAll("[data-element]")) {
    preview.toggleAttribute("hidden", preview.getAttribute("data-element") !== choices.element);
  }
}
site.addEventListener("input", showSnippet);
byId("local").hidden = !/^(localhost|127\.[\d.]+|\[::1\])$/.test(base.hostname);
offerCopy();

/** Offers only the choices that can work on this node. @param {boolean} open */
function fitToNode(open) {
  isOpen = open;
  byId("only-me").hidden = !open;
  readers.choose(firstTry(open).readers);
}
fitToNode(!token());
if (isOpen) get("v1/cluster").catch((error) => isDenied(error) && fitToNode(false));

/* The examples. */

byId("styles").textContent = `like-button {
  --like-color: #8a5300;
  --like-radius: 8px;
  --like-border: currentcolor;
  --like-gap: 0.5em;
}
like-button::part(count) { font-weight: 700; }
like-button[liked] svg { fill: currentcolor; }`;

const log = byId("log");
for (const name of ["like-change", "like-error", "like-login"]) {
  document.addEventListener(name, (event) => {
    const { user, kind, liked, likes, source, message } = /** @type {CustomEvent} */ (event).detail;
    const post = event.target instanceof Element ? event.target.getAttribute("post") : null;
    const parts = { post, user: user ?? "none", kind: kind ?? undefined, liked, likes, source, message };
    const known = Object.entries(parts).filter(([, value]) => value !== undefined);
    const line = h("li", {}, h("strong", { text: name }), ` ${known.map(([key, value]) => `${key}: ${value}`).join(", ")}`);
    if (log.firstElementChild?.className === "muted") log.replaceChildren();
    log.prepend(line);
    if (log.children.length > LOG_MAX) log.lastElementChild?.remove();
  });
}
