// The HTML that puts a button on the owner's site.

import { base } from "./api.js";
import { byId, copy, say } from "./dom.js";

/**
 * @typedef {object} Choices
 * @property {string} element "button", "reactions" or "votes"
 * @property {string} readers who can click: "me" in a first try, "anyone", or "members" with a login
 * @property {string | null} page what the ids of pages begin with, or null if the site gives each post an id
 * @property {string} origin the origin of the site, or "" if it is unknown
 */

/** The readers who need the fewest settings. Only an open node lets a page name its user. @param {boolean} isOpen */
export const firstReaders = (isOpen) => (isOpen ? "me" : "anyone");

/** These rules reserve the room of an element, so that the page does not jump when the script arrives. */
const BUTTON_ROOM = "like-button { display: inline-flex; vertical-align: middle; min-width: 5em; min-height: 2.25em; margin-block: .125em }";
const REACTIONS_ROOM = "like-reactions { display: flex; min-height: 2.25em; margin-block: .125em }";

/** @type {Record<string, { tag: string, room: string, attributes: string[] }>} */
const ELEMENTS = {
  button: { tag: "like-button", room: BUTTON_ROOM, attributes: [] },
  reactions: { tag: "like-reactions", room: REACTIONS_ROOM, attributes: ['kinds="👍 ❤️ 🎉"'] },
  votes: { tag: "like-reactions", room: REACTIONS_ROOM, attributes: ['kinds="vote:up vote:down"', 'label="Votes"'] },
};

/** @type {Record<string, string>} */
const USERS = { me: 'user="me"', anyone: "anonymous", members: 'user="USER_ID"' };

/** @param {string} text */
const escaped = (text) => text.replace(/[&"<]/g, (mark) => `&#${mark.charCodeAt(0)};`);

/** @param {Choices} choices */
export function snippetOf({ element, readers, page }) {
  const { tag, room, attributes } = ELEMENTS[element];
  const module = new URL("like-button.js", base).href;
  const script = readers === "members"
    ? ['<script type="module" async>', `  import { LikeButton } from "${module}";`, '  LikeButton.tokenUrl = "/like-token";', "</script>"]
    : [`<script type="module" async src="${module}"></script>`];
  // An empty value would look like a blank to fill in.
  const byAddress = page ? `page="${escaped(page)}"` : "page";
  const all = [page === null ? 'post="POST_ID"' : byAddress, USERS[readers], ...attributes];
  return ["<style>", `  ${room}`, "</style>", ...script, "", `<${tag} ${all.join(" ")}></${tag}>`].join("\n");
}

/** Lets the button "Copy" of the page copy its snippet. */
export function offerCopy() {
  byId("copy").addEventListener("click", async () => {
    say(byId("copied"), (await copy(byId("snippet"))) ? "Copied." : "Selected. Copy it with your keyboard.");
  });
}
