// What the browser keeps about the owner's sites, for the pages that set up links or write a snippet.

import { KEYS, hasPattern, kept, rules } from "./links.js";

/** The newest rule when the page was opened. */
export const rule = rules[0] ?? { pattern: "", prefix: "" };

/** The origin of the owner's site, or "". */
export const siteOrigin = () => (hasPattern() ? new URL(rules[0].pattern).origin : kept(KEYS.pages) || kept(KEYS.origin));

/** `arePaths` says that each id that begins with site/ is the path of a page there. @type {(origin: string, arePaths: boolean) => void} */
export function keepSite(origin, arePaths) {
  kept(KEYS.origin, origin);
  kept(KEYS.pages, arePaths ? origin : "");
}

/** @param {import("./links.js").Rule[]} next */
export function keepRules(next) {
  rules.splice(0, rules.length, ...next);
  kept(KEYS.rules, JSON.stringify(rules));
  if (!hasPattern()) keepSite("", false);
}
