// The panel with the total of each kind, which only a site with several kinds needs.

import { byId, find, h, list, say } from "../shared/dom.js";
import { count } from "../shared/format.js";
import { chip } from "../shared/kinds.js";
import { addStyle } from "./later.js";

/** Kinds in the list. The menu has more. */
const KINDS_SHOWN = 6;

await addStyle("likes/kind-totals.css");

/** @type {(kinds: [string, number][], onChoose: (kind: string) => void) => void} */
export function showKinds(kinds, onChoose) {
  say(byId("kinds-note"), kinds.length > KINDS_SHOWN ? `The ${KINDS_SHOWN} most used. The menu at the top has more.` : "");
  /** @param {string} kind */
  function choose(kind) {
    onChoose(kind);
    scrollTo(0, 0);
  }
  list(find("total-kinds"), kinds.slice(0, KINDS_SHOWN), {
    key: ([kind]) => kind,
    make: ([kind]) => h("li", {}, h("button", { type: "button", onclick: () => choose(kind) }, chip(kind, 0), " ", h("strong"))),
    fill: (item, [, likes]) => say(item.firstChild.lastChild, count(likes)),
  });
}
