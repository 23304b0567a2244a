// The HTML that puts a button on the owner's site.

import { base } from "./api.js";
import { byId, copy, h, say } from "./dom.js";

/**
 * @typedef {object} Choices
 * @property {string} element "button", "reactions" or "votes"
 * @property {string} readers who can click: "me" in a first try, "anyone", or "members" with a login
 * @property {boolean} isByAddress whether the id of a post comes from the address of its page, and not from the site
 * @property {string} prefix what the ids begin with
 * @property {string} origin the origin of the site, or "" if it is unknown
 */

/** What each choice of readers means. @type {Record<string, string>} */
export const READER_HINTS = {
  anyone: "Readers need no account. Each browser gets an id at its first click.",
  members: "Your site needs a route /like-token, which returns a JWT with the reader’s id and the posts that the reader may like. A guest gets a JWT without an id, which shows only counts.",
  me: "Every click counts for the user “me”. This works only on a server without access control, so keep that server private.",
};

/** These rules reserve the room of an element, so that the page does not jump when the script arrives. */
const BUTTON_ROOM = "like-button { display: inline-flex; vertical-align: middle; min-width: 5em; min-height: 2.25em; margin-block: .125em }";
const REACTIONS_ROOM = "like-reactions { display: flex; min-height: 2.25em; margin-block: .125em }";

/** @type {Record<string, { tag: string, room: string, kinds?: string[], label?: string }>} */
const ELEMENTS = {
  button: { tag: "like-button", room: BUTTON_ROOM },
  reactions: { tag: "like-reactions", room: REACTIONS_ROOM, kinds: ["👍", "❤️", "🎉"] },
  votes: { tag: "like-reactions", room: REACTIONS_ROOM, kinds: ["vote:up", "vote:down"], label: "Votes" },
};

/** The kinds that an element writes. @param {string} element */
export const kindsOf = (element) => ELEMENTS[element].kinds ?? ["like"];

/** The attributes that name the user. With logins, the JWT does that. @type {Record<string, string[]>} */
const USERS = { me: ['user="me"'], anyone: ["anonymous"], members: [] };

/** @param {string} text */
const escaped = (text) => text.replace(/[&"<]/g, (mark) => `&#${mark.charCodeAt(0)};`);

/** The path under which a site with logins passes requests on to the node. */
export const SITE_PATH = "/likes/";

/** `isOnSite` says that buttons reach the node under `SITE_PATH`, and not where this page does. @type {(choices: Choices, isOnSite: boolean) => string} */
export function snippetOf({ element, readers, isByAddress, prefix }, isOnSite) {
  const { tag, room, kinds, label } = ELEMENTS[element];
  const module = `${isOnSite ? SITE_PATH : base.href}like-button.js`;
  const script = readers === "members"
    ? ['<script type="module" async>', `  import { LikeButton } from "${module}";`, '  LikeButton.tokenUrl = "/like-token";', "</script>"]
    : [`<script type="module" async src="${module}"></script>`];
  // An empty value would look like a blank to fill in.
  const byAddress = prefix ? `page="${escaped(prefix)}"` : "page";
  const all = [isByAddress ? byAddress : `post="${escaped(prefix)}POST_ID"`, ...USERS[readers]];
  if (kinds) all.push(`kinds="${kinds.join(" ")}"`);
  if (label) all.push(`label="${label}"`);
  const style = ["<style>", "  /* Keeps the page from jumping while the script loads. */", `  ${room}`, "</style>"];
  return [...script, `<${tag} ${all.join(" ")}></${tag}>`, "", ...style].join("\n");
}

/** Shows code whose lines break only at spaces. A browser would also break at hyphens. @type {(place: Element, code: string) => void} */
export function showCode(place, code) {
  if (place.textContent === code) return;
  const parts = code.split(/(\s+)/);
  place.replaceChildren(...parts.map((part) => (part.trim() ? h("span", { class: "word", text: part }) : part)));
}

/** Lets the button "Copy" of the page copy its snippet. */
export function offerCopy() {
  byId("copy").addEventListener("click", async () => {
    say(byId("copied"), (await copy(byId("snippet"))) ? "Copied." : "Selected. Copy it with your keyboard.");
  });
}
