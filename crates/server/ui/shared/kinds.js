// Kinds of likes. A selector is a kind, a group of exclusive kinds such as "vote:", or "*" for all kinds.
//
// The pages count exactly what the API counts for a selector, and the word "likes" alone always means the kind `like`.

import { groupOf } from "./client.js";
import { h, list } from "./dom.js";
import { capitalized, count } from "./format.js";
import { parameter, remember } from "./subject.js";

/** Kinds in a menu or a row of buttons. Users can invent any number of them. */
export const KINDS_MAX = 200;

/** The kind that <like-reactions> shows as a downvote, and that `likewise import` gives to one. */
export const DOWNVOTE = "vote:down";

/** What people call one and several likes of the well-known selectors. */
const NOUNS = new Map([
  ["like", ["like", "likes"]],
  ["vote:up", ["upvote", "upvotes"]],
  [DOWNVOTE, ["downvote", "downvotes"]],
  ["vote:", ["vote", "votes"]],
  ["*", ["like, reaction or vote", "likes, reactions and votes"]],
]);

/** The texts in a menu that differ from the names of the selectors. The empty selector ends a full menu. */
const OPTIONS = new Map([["like", "Only likes"], ["", "Rarer kinds are not listed"]]);

/** Whether a selector names several kinds. @param {string} selector */
export const isSeveral = (selector) => selector === "*" || selector === groupOf(selector);

/** @type {(selector: string, kind: string) => boolean} */
export const selects = (selector, kind) => selector === "*" || selector === kind || selector === groupOf(kind);

/** What a selector counts, in the form that follows the number `n`. @param {string} selector */
export function nounOf(selector, n = 0) {
  const nouns = NOUNS.get(selector) ?? [`“${selector}” reaction`, `“${selector}” reactions`];
  return nouns[n === 1 ? 0 : 1];
}

/** "1 like", "2 upvotes". @type {(n: number, selector: string) => string} */
export const amountOf = (n, selector) => `${count(n)} ${nounOf(selector, n)}`;

/** The short name of a selector, for `n` likes. A kind that the site has invented keeps its name. @param {string} selector */
export function labelOf(selector, n = 0) {
  if (selector === "*") return "All kinds";
  if (NOUNS.has(selector)) return capitalized(nounOf(selector, n));
  if (isSeveral(selector)) return `${selector} (any choice)`;
  return n === 1 ? selector : `${selector} reactions`;
}

/** A kind as text that can't turn or push aside its neighbours. @param {string} kind */
export const chip = (kind, n = 1) => h("bdi", { class: "kind", title: kind, text: labelOf(kind, n) });

/** The `kinds` of an answer as pairs, the most used first. @param {Record<string, number>} counts */
export const ranked = (counts = {}) => Object.entries(counts).sort(([, a], [, b]) => b - a);

/** What a page shows first of these kinds, which begin with the most used one. @param {string[]} kinds */
const mainSelectorOf = (kinds) => (kinds.includes("like") ? "like" : groupOf(kinds[0]) ?? kinds[0]);

/**
 * Controls a menu of selectors, which keeps its choice in the address of the page. It shows when there is a kind other
 * than `like`. Without a choice and without `preset`, the first kinds that are offered decide what is selected.
 * @param {HTMLSelectElement} menu
 * @param {() => void} onChange
 */
export function kindMenu(menu, onChange, preset = "") {
  let chosen = parameter("kind") || preset;
  const offered = new Set(["*", "like"]);
  const value = () => chosen || "like";

  /** Adds kinds and their groups. @param {string[]} kinds */
  function offer(kinds) {
    if (!chosen && kinds.length) chosen = mainSelectorOf(kinds);
    for (const kind of [value(), ...kinds]) {
      if (offered.size <= KINDS_MAX || kind === chosen) offered.add(groupOf(kind) ?? kind).add(kind);
    }
    const known = [...NOUNS.keys()].filter((selector) => offered.has(selector) && selector !== "*");
    const invented = [...offered].filter((selector) => !NOUNS.has(selector)).sort();
    list(menu, [...known, ...invented, ...(offered.size > KINDS_MAX ? [""] : []), "*"], {
      key: (/** @type {string} */ selector) => selector,
      make: (/** @type {string} */ selector) => h("option", { value: selector, text: OPTIONS.get(selector) ?? labelOf(selector), disabled: !selector }),
      fill() {},
    });
    if (menu.value !== value()) menu.value = value();
    menu.hidden = offered.size === 2;
  }

  /** @param {string} selector */
  function choose(selector) {
    chosen = selector;
    offer([]);
    remember("kind", selector);
    onChange();
  }

  offer([]);
  menu.addEventListener("change", () => choose(menu.value));
  return { value, offer, choose };
}
