// What a node without likes shows: the snippet that works with the fewest further settings.

import { byId, say } from "../shared/dom.js";
import { PAGES, siteOrigin } from "../shared/links.js";
import { firstReaders, loadServer, showSettings } from "../shared/settings.js";
import { READER_HINTS, offerCopy, snippetOf } from "../shared/snippet.js";

let isShown = false;

export async function welcome() {
  if (isShown) return;
  const server = await loadServer();
  const [prefix = PAGES] = server.settings.visitor_prefixes;
  const choices = { element: "button", readers: firstReaders(server.settings), isByAddress: true, prefix, origin: siteOrigin() };
  say(byId("snippet"), snippetOf(choices));
  say(byId("readers-hint"), READER_HINTS[choices.readers]);
  showSettings(choices, server);
  offerCopy();
  isShown = true;
}
