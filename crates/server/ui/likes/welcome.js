// What a node without likes shows: the snippet that works with the fewest further settings.

import { byId, h, say } from "../shared/dom.js";
import { siteOrigin } from "../shared/link-settings.js";
import { PAGES } from "../shared/links.js";
import { firstReaders, isOnSite, loadServer, showSettings } from "../shared/settings.js";
import { READER_HINTS, offerCopy, showCode, snippetOf } from "../shared/snippet.js";
import { addStyle } from "./later.js";

await Promise.all(["shared/settings.css", "likes/welcome.css"].map(addStyle));

byId("history").before(h("section", { class: "panel stack", id: "welcome", "aria-labelledby": "welcome-title" },
  h("div", {},
    h("h2", { id: "welcome-title", text: "Get your first like" }),
    h("p", { class: "muted", text: "There are no likes yet. Two steps put a button on your site." })),
  h("div", { class: "stack" },
    h("div", { class: "row" },
      h("h3", { id: "paste", text: "1. Paste this into a page" }),
      h("span", {}, h("span", { class: "small", id: "copied", role: "status" }), " ", h("button", { type: "button", class: "main", id: "copy", text: "Copy" }))),
    h("pre", { id: "snippet" }),
    h("p", { class: "small muted", id: "readers-hint" })),
  h("div", { class: "stack" },
    h("h3", {}, "2. ", h("span", { id: "settings-title" })),
    h("div", { class: "settings", "data-test": "settings" })),
  h("div", { class: "row" },
    h("p", { class: "badge", text: "Waiting for the first like" }),
    h("a", { class: "button", href: "button.html", text: "More choices" }))));

let isShown = false;

export async function welcome() {
  if (isShown) return;
  const server = await loadServer();
  const [prefix = PAGES] = server.settings.visitor_prefixes;
  const choices = { element: "button", readers: firstReaders(server.settings), isByAddress: true, prefix, origin: siteOrigin() };
  showCode(byId("snippet"), snippetOf(choices, isOnSite(server.settings)));
  say(byId("readers-hint"), READER_HINTS[choices.readers]);
  showSettings(choices, server);
  offerCopy();
  isShown = true;
}
