// What a node without likes shows: the snippet that works with the fewest settings.

import { byId, say } from "./dom.js";
import { PAGES, siteOrigin } from "./links.js";
import { loadAbilities, showSettings } from "./settings.js";
import { firstReaders, offerCopy, snippetOf } from "./snippet.js";

let isShown = false;

export async function welcome() {
  if (isShown) return;
  const node = await loadAbilities();
  const choices = { element: "button", readers: firstReaders(node.isOpen), page: PAGES, origin: siteOrigin() };
  say(byId("snippet"), snippetOf(choices));
  showSettings(choices, node);
  byId("first-try").hidden = choices.readers !== "me";
  offerCopy();
  isShown = true;
}
