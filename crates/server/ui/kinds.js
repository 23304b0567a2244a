// Kinds of likes. A selector is a kind, a group of exclusive kinds such as "vote:", or "*" for all kinds.

import { groupOf } from "./client.js";
import { h, list } from "./dom.js";

/** Kinds in a menu or a row of buttons. Users can invent any number of them. */
export const KINDS_MAX = 200;

/** Whether a selector names several kinds. @param {string} selector */
export const isSeveral = (selector) => selector === "*" || selector === groupOf(selector);

/** @type {(selector: string, kind: string) => boolean} */
export const selects = (selector, kind) => selector === "*" || selector === kind || selector === groupOf(kind);

/** A kind as text that can't turn or push aside its neighbours. @param {string} kind */
export const chip = (kind) => h("bdi", { class: "kind", title: kind, text: kind });

/** The `kinds` of an answer as pairs, the most used first. @param {Record<string, number>} counts */
export const ranked = (counts = {}) => Object.entries(counts).sort(([, a], [, b]) => b - a);

/**
 * Controls a menu of selectors, which keeps its choice in the address of the page. It shows when there is a kind other
 * than `like`. Returns `value()`, and `offer(kinds)`, which adds kinds and their groups.
 * @param {HTMLSelectElement} menu
 * @param {() => void} onChange
 */
export function kindMenu(menu, onChange) {
  const first = new URLSearchParams(location.search).get("kind") || "*";
  const offered = new Set(["*"]);
  /** @param {Iterable<string>} kinds */
  function offer(kinds) {
    for (const kind of kinds) {
      if (offered.size <= KINDS_MAX) offered.add(groupOf(kind) ?? kind).add(kind);
    }
    const { value } = menu;
    list(menu, ["*", ...[...offered].slice(1).sort()], {
      key: (selector) => selector,
      make: (selector) => h("option", {
        value: selector,
        text: selector === "*" ? "All kinds" : isSeveral(selector) ? `${selector} (any choice)` : selector,
      }),
      fill() {},
    });
    menu.value = value || first;
    menu.hidden = first === "*" && [...offered].every((selector) => selector === "*" || selector === "like");
  }
  offer([first]);
  menu.addEventListener("change", () => {
    remember("kind", menu.value === "*" ? "" : menu.value);
    onChange();
  });
  return { value: () => menu.value, offer };
}

/** Sets a parameter in the address of the page, or removes it. @type {(name: string, value: string) => void} */
export function remember(name, value) {
  const address = new URL(location.href);
  if (value) address.searchParams.set(name, value);
  else address.searchParams.delete(name);
  history.replaceState(null, "", address);
}
