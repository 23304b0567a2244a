// The HTML that puts a button on the owner's site, and the settings that this node needs for it.

import { base } from "./api.js";
import { byId, copy, find, h, say } from "./dom.js";

/**
 * @typedef {object} Choices
 * @property {string} element "button", "reactions" or "votes"
 * @property {string} readers who can click: "me" in a first try, "anyone", or "members" with a login
 * @property {string} post "page" if the address of each page gives the id, or "id"
 * @property {boolean} isOpen whether the node has no access control
 * @property {string} origin the origin of the site, or "" if it is unknown
 */

/**
 * @typedef {object} Setting
 * @property {string} flag
 * @property {string} line the same for a settings file
 * @property {string} why
 * @property {string} [first] the command that makes the file which the setting names
 */

/** What the ids of pages begin with. links.js offers to leave it out of their addresses. */
const PAGES = "site/";

/** The fewest settings that give a working button. Only an open node lets a page name its user. @type {(isOpen: boolean) => Choices} */
export const firstTry = (isOpen) => ({ element: "button", readers: isOpen ? "me" : "anyone", post: "page", isOpen, origin: "" });

const EXAMPLE_ORIGIN = "https://example.com";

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

/** @param {Choices} choices */
export function snippetOf({ element, readers, post }) {
  const { tag, room, attributes } = ELEMENTS[element];
  const module = new URL("like-button.js", base).href;
  const script = readers === "members"
    ? ['<script type="module" async>', `  import { LikeButton } from "${module}";`, '  LikeButton.tokenUrl = "/like-token";', "</script>"]
    : [`<script type="module" async src="${module}"></script>`];
  const all = [post === "page" ? `page="${PAGES}"` : 'post="POST_ID"', USERS[readers], ...attributes];
  return ["<style>", `  ${room}`, "</style>", ...script, "", `<${tag} ${all.join(" ")}></${tag}>`].join("\n");
}

/** @type {(name: string, value: string, why: string, first?: string) => Setting} */
const setting = (name, value, why, first) => ({ flag: `--${name} ${value}`, line: `${name} = "${value}"`, why, first });

const FOR_ANYONE = [
  { flag: "--anonymous", line: "anonymous = true", why: "Lets readers click without an account." },
  setting("anonymous-secret-file", "anonymous.key",
    "Recognizes those readers. Skip this if the node has --anonymous already, because a new secret gives all readers new ids.",
    "likewise keygen anonymous.key"),
];
const FOR_MEMBERS = [setting("jwks-file", "jwks.json", "Checks the JWTs, which your site signs with the same file.", "likewise keygen --jwt jwks.json")];

/** @param {Choices} choices */
export function settingsOf({ readers, isOpen, origin }) {
  /** @type {Setting[]} */
  const settings = [];
  const site = origin || EXAMPLE_ORIGIN;
  if (site !== base.origin) {
    settings.push({ flag: `--cors-origins ${site}`, line: `cors-origins = ["${site}"]`, why: "Lets the pages of your site call this node." });
  }
  if (readers === "me") return settings;
  settings.push(setting("public", "counts", "Lets everyone see the counts."));
  settings.push(...(readers === "anyone" ? FOR_ANYONE : FOR_MEMBERS));
  if (isOpen) {
    const why = "Lets you log in here, because the settings above turn on access control.";
    settings.push(setting("tokens-file", "tokens", why, "likewise token admin --add-to tokens"));
  }
  return settings;
}

/** Lists the settings in the element of the page for them. @param {Setting[]} settings */
export function showSettings(settings) {
  find("settings").replaceChildren(...settings.flatMap(({ flag, why, first }) => [
    h("dt", {}, h("code", { text: flag })),
    h("dd", {}, why, ...(first ? [" Make the file with ", h("code", { text: first }), "."] : [])),
  ]));
}

/** Lets the button "Copy" of the page copy its snippet. */
export function offerCopy() {
  byId("copy").addEventListener("click", async () => {
    say(byId("copied"), (await copy(byId("snippet"))) ? "Copied." : "Selected. Copy it with your keyboard.");
  });
}
