// Links from posts to their pages on the owner's site. The node knows only ids, so the browser keeps the pattern.

import { keep } from "./api.js";
import { byId, h, mark, say } from "./dom.js";

/** @typedef {{ pattern: string, prefix: string }} Rule The address has the id without the prefix in place of {id}. */

const PLACE = "{id}";
const EXAMPLE = "https://example.com/{id}";

/** The beginning of the ids that the snippets of snippet.js give to pages. */
const PAGES = "site/";

const KEYS = { pattern: "likewise-link-pattern", prefix: "likewise-link-prefix" };

/** @type {Rule} */
let rule = { pattern: keep("localStorage", KEYS.pattern) ?? "", prefix: keep("localStorage", KEYS.prefix) ?? "" };

/** Only http and https count, and the id comes after the host, so that no id can lead to another site. @param {string} pattern */
function isValid(pattern) {
  return /^https?:\/\/[^\s/\\?#{}]+[/?#]/i.test(pattern) && pattern.includes(PLACE) && URL.canParse(pattern);
}

export const hasPattern = () => isValid(rule.pattern);

/** The address of a post on the owner's site, or null. The slashes of an id stay, as those of a path. @param {string} post */
export function linkOf(post, { pattern, prefix } = rule) {
  if (!isValid(pattern) || !post.startsWith(prefix)) return null;
  const parts = post.slice(prefix.length).split("/");
  // A browser would remove these parts from the path, and open another page.
  if (parts.includes(".") || parts.includes("..")) return null;
  return pattern.split(PLACE).join(parts.map(encodeURIComponent).join("/"));
}

/** Lets a link lead to the page of a post on the site, or hides the link. @type {(link: HTMLElement, post: string) => void} */
export function showLink(link, post) {
  const href = linkOf(post);
  mark(link, { href, target: "_blank", rel: "noopener", title: href, "aria-label": `Open on your site: ${post}` });
  link.hidden = !href;
}

/** An address without {id} is that of the site, and the id follows it. @param {string} text */
const completed = (text) => (!text || text.includes(PLACE) ? text : `${text.replace(/\/$/, "")}/${PLACE}`);

/** What a rule does to a post, or what is wrong with the rule. @type {(typed: Rule, post: string) => string} */
function previewOf(typed, post) {
  if (!typed.pattern) return "Without an address, posts have no links.";
  if (!isValid(typed.pattern)) return `“${typed.pattern}” is no web address with the id after its host. Write it like ${EXAMPLE}.`;
  const link = linkOf(post, typed);
  return link ? `The post “${post}” opens ${link}` : `The post “${post}” gets no link.`;
}

/** Asks for the pattern, and shows what it does to the post `example`. @type {(example: string, onSaved: () => void) => void} */
export function askForPattern(example, onSaved) {
  const likelyPrefix = !rule.pattern && example.startsWith(PAGES) ? PAGES : rule.prefix;
  const options = { autocomplete: "off", autocapitalize: "off", spellcheck: "false", oninput: preview };
  const pattern = h("input", { id: "link-pattern", value: rule.pattern, placeholder: EXAMPLE, inputmode: "url", ...options });
  const prefix = h("input", { id: "link-prefix", value: likelyPrefix, placeholder: "Optional, such as blog/", ...options });
  const outcome = h("p", { class: "small", id: "link-preview", role: "status" });
  const typed = () => ({ pattern: completed(pattern.value.trim()), prefix: prefix.value });
  const dialog = h("dialog", { "aria-labelledby": "link-title", onclose: () => dialog.remove() },
    h("form", { class: "stack", onsubmit: save },
      h("h2", { id: "link-title", text: "Link posts to your site" }),
      h("p", { class: "small muted", text: `Likewise knows only the id of each post. Write ${PLACE} where your addresses have that id. This browser keeps the setting.` }),
      h("div", { class: "field" }, h("label", { for: pattern.id, text: "Address of a post" }), pattern),
      h("div", { class: "field" }, h("label", { for: prefix.id, text: "Leave out this beginning of each id" }), prefix),
      outcome,
      h("div", { class: "row" },
        h("button", { type: "button", text: "Cancel", onclick: () => dialog.close() }),
        h("button", { class: "main", text: "Save" }))));

  function preview() {
    outcome.classList.remove("problem");
    say(outcome, previewOf(typed(), example));
  }

  /** @param {Event} event */
  function save(event) {
    event.preventDefault();
    if (typed().pattern && !isValid(typed().pattern)) return outcome.classList.add("problem");
    rule = typed();
    keep("localStorage", KEYS.pattern, rule.pattern);
    keep("localStorage", KEYS.prefix, rule.prefix);
    dialog.close();
    onSaved();
  }

  preview();
  byId("main").append(dialog);
  dialog.showModal();
}
