// Links from posts to their pages on the owner's site. The node knows only ids, so the browser keeps the rules.
//
// A node can serve several sites, and an id does not show which of its parts are a path. So a post without a rule has no link.

import { keep } from "./api.js";
import { h, mark } from "./dom.js";

/**
 * @typedef {object} Rule
 * @property {string} scope the beginning of the ids that the rule is for, "" for the ids without a slash, or "*" for all ids
 * @property {string} pattern the address, with {id} in place of the id
 * @property {string} prefix the beginning of the id that the address leaves out
 */

export const PLACE = "{id}";

/** The beginning of the ids that our snippet gives to pages. The rest of such an id is the path of the page. */
export const PAGES = "site/";

export const KEYS = { rules: "likewise-links", pages: "likewise-site", origin: "likewise-origin" };

/** @type {(key: string, text?: string) => string} */
export const kept = (key, text) => keep("localStorage", key, text) ?? "";

/** Only http and https count, and the id comes after the host, so that no id can lead to another site. @param {string} pattern */
export function isValid(pattern) {
  return /^https?:\/\/[^\s/\\?#{}]+[/?#]/i.test(pattern) && pattern.includes(PLACE) && URL.canParse(pattern);
}

/** The rule for the ids of our snippet. @type {(origin: string) => Rule} */
const ruleOfPages = (origin) => ({ scope: PAGES, pattern: `${origin}/${PLACE}`, prefix: PAGES });

/** The newest rule comes first. @type {Rule[]} */
export const rules = JSON.parse(kept(KEYS.rules) || "[]");

export const hasPattern = () => rules.length > 0;

/** @type {(rule: Rule, post: string) => boolean} */
export const isFor = ({ scope }, post) => scope === "*" || (scope ? post.startsWith(scope) : !post.includes("/"));

/** The rule of a post. The longest scope wins, and "*" comes last. @param {string} post */
export function ruleFor(post, given = rules) {
  const all = kept(KEYS.pages) ? [...given, ruleOfPages(kept(KEYS.pages))] : given;
  const length = (/** @type {Rule} */ { scope }) => (scope === "*" ? -1 : scope.length);
  const [rule] = all.filter((one) => isFor(one, post)).sort((a, b) => length(b) - length(a));
  // The ids of our snippet are paths already, so a pattern for all ids gives them only its site.
  return rule?.scope === "*" && post.startsWith(PAGES) ? ruleOfPages(new URL(rule.pattern).origin) : rule;
}

/** The address of a post on the owner's site, or null. The slashes of an id stay, as those of a path. @param {string} post */
export function linkOf(post, given = rules) {
  const { pattern, prefix } = ruleFor(post, given) ?? { pattern: "", prefix: "" };
  const parts = post.slice(prefix.length).split("/");
  // A browser would remove these parts from the path, and open another page.
  if (!isValid(pattern) || parts.includes(".") || parts.includes("..")) return null;
  const path = parts.map(encodeURIComponent).join("/");
  // The home page and a file get no final slash, even if the other pages have one.
  const fitted = /^$|\.html?$/.test(path) ? pattern.replace(/(\{id\})\/($|[?#])/, "$1$2") : pattern;
  return fitted.split(PLACE).join(path);
}

/** The link beside a post in a list, for `showLink`. */
export const siteLink = () => h("a", { class: "visit", text: "Open ↗\uFE0E" });

/** Lets a link lead to the page of a post on the site, or hides the link. @type {(link: HTMLElement, post: string) => void} */
export function showLink(link, post) {
  const href = linkOf(post);
  mark(link, { href, target: "_blank", rel: "noopener", title: href, "aria-label": `Open on your site: ${post}` });
  link.hidden = !href;
}
