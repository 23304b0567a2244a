// Links from posts to their pages on the owner's site. The node knows only ids, so the browser keeps the rule.

import { keep } from "./api.js";
import { h, mark } from "./dom.js";

/** @typedef {{ pattern: string, prefix: string }} Rule The address has the id in place of {id}, without the prefix. */

export const PLACE = "{id}";

/** The beginning of the ids that our snippet gives to pages. The rest of such an id is the path of the page. */
export const PAGES = "site/";

const KEYS = { pattern: "likewise-link-pattern", prefix: "likewise-link-prefix", site: "likewise-site" };

/** @type {Rule} */
export let rule = { pattern: keep("localStorage", KEYS.pattern) ?? "", prefix: keep("localStorage", KEYS.prefix) ?? "" };

/** Only http and https count, and the id comes after the host, so that no id can lead to another site. @param {string} pattern */
export function isValid(pattern) {
  return /^https?:\/\/[^\s/\\?#{}]+[/?#]/i.test(pattern) && pattern.includes(PLACE) && URL.canParse(pattern);
}

export const hasPattern = () => isValid(rule.pattern);

/** The origin of the owner's site, or "". */
export const siteOrigin = ({ pattern } = rule) => (isValid(pattern) ? new URL(pattern).origin : keep("localStorage", KEYS.site) ?? "");

/** @param {string} origin */
export const keepSite = (origin) => keep("localStorage", KEYS.site, origin);

/** @param {Rule} next */
export function keepRule(next) {
  rule = next;
  keep("localStorage", KEYS.pattern, rule.pattern);
  keep("localStorage", KEYS.prefix, rule.prefix);
  keepSite("");
}

/** The address of a post on the owner's site, or null. The slashes of an id stay, as those of a path. @param {string} post */
export function linkOf(post, given = rule) {
  const isOfPage = post.startsWith(PAGES) && !given.prefix.startsWith(PAGES);
  const { pattern, prefix } = isOfPage ? { pattern: `${siteOrigin(given)}/${PLACE}`, prefix: PAGES } : given;
  const parts = post.slice(post.startsWith(prefix) ? prefix.length : 0).split("/");
  // A browser would remove these parts from the path, and open another page.
  if (!isValid(pattern) || parts.includes(".") || parts.includes("..")) return null;
  return pattern.split(PLACE).join(parts.map(encodeURIComponent).join("/"));
}

/** The link beside a post in a list, for `showLink`. */
export const siteLink = () => h("a", { class: "visit", text: "Open ↗\uFE0E" });

/** Lets a link lead to the page of a post on the site, or hides the link. @type {(link: HTMLElement, post: string) => void} */
export function showLink(link, post) {
  const href = linkOf(post);
  mark(link, { href, target: "_blank", rel: "noopener", title: href, "aria-label": `Open on your site: ${post}` });
  link.hidden = !href;
}
