// The API reference: a filter for routes, examples that call this node, copy buttons, and a mark for the current section.
// The page is complete without this script.

import { byId, copy, find, h, mark, say } from "../shared/dom.js";
import { foldParts } from "./fold.js";

/** The address in the examples of the generated page. */
const GENERATED_ADDRESS = "127.0.0.1:8080";

/** The address of this node as the reader reaches it, which can end in the path of a proxy. */
const ADDRESS = new URL("..", location.href).href.replace(/\/$/, "");

/** Milliseconds for which a copy button shows its result. */
const RESULT_MS = 2000;

const main = byId("main");
const routes = [...main.querySelectorAll("section")];
const links = [...find("contents").querySelectorAll("a")];

/** @type {HTMLInputElement} */
const filterField = byId("filter");

/** @type {HTMLInputElement} */
const tokenBox = byId("with-token");

/** The request of each example, with its generated text. */
const requests = [...main.querySelectorAll(".example pre:not(.response)")].map((element) => ({
  element,
  generated: element.textContent,
}));

function showRequests() {
  const command = tokenBox.checked ? 'curl -H "Authorization: Bearer $TOKEN"' : "curl";
  for (const { element, generated } of requests) {
    // Functions, because a replacement that is a string gives `$` a meaning.
    say(element, generated.replace("curl", () => command).replace(GENERATED_ADDRESS, () => ADDRESS));
  }
}

/** @param {Element} request */
function addCopyButton(request) {
  const button = h("button", { type: "button", class: "copy", text: "Copy", "aria-live": "polite" });
  button.addEventListener("click", async () => {
    say(button, (await copy(request)) ? "Copied" : "Selected");
    setTimeout(() => say(button, "Copy"), RESULT_MS);
  });
  const frame = h("div", { class: "request" });
  request.replaceWith(frame);
  frame.append(request, button);
}

/**
 * What the filter searches: the title of a route, its method and path, and its first sentence.
 * @param {Element} route
 */
function summaryOf(route) {
  const parts = [...route.querySelectorAll("h3, .route, .route + p")];
  return parts.map((part) => part.textContent).join(" ").toLowerCase();
}

/** Shows only the routes that have all words of the filter. Without a word, the whole page is shown. */
function applyFilter() {
  const words = filterField.value.toLowerCase().split(/\s+/).filter(Boolean);
  for (const route of routes) route.hidden = !words.every((word) => summaryOf(route).includes(word));
  document.body.classList.toggle("filtered", words.length > 0);
  for (const link of links) link.hidden = !isShown(targetOf(link));
  const count = routes.filter((route) => !route.hidden).length;
  const result = count ? `${count} of ${routes.length} routes match.` : "No route matches. Try fewer words.";
  say(byId("matches"), words.length ? result : "");
  markCurrentSection();
}

/** @param {HTMLAnchorElement} link */
const targetOf = (link) => byId(link.hash.slice(1));

/** @param {Element} element */
const isShown = (element) => element.getClientRects().length > 0;

/** Marks the link to the last heading that has reached the upper third of the window. */
function markCurrentSection() {
  const passed = links.filter((link) => !link.hidden && targetOf(link).getBoundingClientRect().top < innerHeight / 3);
  const current = passed.at(-1);
  for (const link of links) mark(link, { "aria-current": link === current ? "location" : null });
}

/**
 * Empties the filter before a link leads to a place that the filter hides.
 * @param {MouseEvent} event
 */
function revealTarget({ target }) {
  const link = target instanceof Element ? target.closest("a") : null;
  if (!link?.hash || isShown(targetOf(link))) return;
  filterField.value = "";
  applyFilter();
}

for (const { element } of requests) addCopyButton(element);
tokenBox.addEventListener("change", showRequests);
filterField.addEventListener("input", () => {
  applyFilter();
  scrollTo(0, 0);
});
addEventListener("click", revealTarget);
addEventListener("scroll", markCurrentSection, { passive: true });
byId("tools").hidden = false;
// A browser may have restored the fields.
showRequests();
applyFilter();
foldParts(main);
