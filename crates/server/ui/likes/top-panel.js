// The panel of the top posts: their list, its order, and the controls for the search, the links and the spreadsheet.

import { byId, find, h, list, mark, say } from "../shared/dom.js";
import { count, sentence } from "../shared/format.js";
import { DOWNVOTE, labelOf, nounOf } from "../shared/kinds.js";
import { offerSetup } from "../shared/link-button.js";
import { hasPattern, showLink, siteLink } from "../shared/links.js";
import { nameOfPost, pageOf, parameter, remember } from "../shared/subject.js";
import { later } from "./later.js";
import { POSTS_MAX, countedBy, gapOf, hasScores, loadTop, valueOf } from "./top-requests.js";

/** @typedef {import("./top-requests.js").Post} Post */
/** @typedef {import("./top-requests.js").Scope & { when: string }} Scope `when` is the period as the end of a sentence. */
/** @typedef {import("./top-requests.js").Ranking & { describe?: (likes: string) => string }} Result */

/** Posts in the list at first, and added by each click on "Show more". */
const POSTS_FIRST = 10;
const POSTS_MORE = 30;

/** @type {HTMLInputElement} */
const field = byId("post");
field.value = parameter("find");

/** A text that ends in "/" narrows the whole page to the posts that begin with it. Any other text is a search. */
export const typedPrefix = () => (field.value.endsWith("/") ? field.value : "");
const typedSearch = () => (typedPrefix() ? "" : field.value.trim());

/** @type {(scope: Scope, text: string, limit: number) => Promise<Result>} */
const load = async (scope, text, limit) => (text ? (await later(import("./search.js"))).searchTop(scope, text) : loadTop(scope, limit));

/** Says what was searched, or why the list is empty. @type {(result: Result, scope: Scope) => string} */
function noteOn({ posts, describe }, scope) {
  const { minus, kind, when, prefix, isWorstFirst } = scope;
  const needed = minus && kind === "*" && !isWorstFirst ? "likes, reactions or upvotes" : nounOf(countedBy(scope));
  const likes = scope.since ? `${needed} ${when}` : needed;
  if (describe) return describe(likes);
  if (prefix) return `${posts.length ? "The page shows only" : `No ${likes} for`} the posts whose ids begin with “${prefix}”.`;
  return posts.length ? "" : `No ${likes}.`;
}

/** @type {(posts: Post[], ...note: (string | Element)[]) => void} */
function showPosts(posts, ...note) {
  const most = Math.max(1, ...posts.map((post) => Math.abs(valueOf(post))));
  list(find("top"), posts, {
    key: ({ post }) => post,
    make: ({ post }) => h("li", { "data-post": post },
      h("a", { title: post }, nameOfPost(post)),
      siteLink(),
      h("span", { class: "likes" })),
    fill(row, post) {
      say(row.lastChild, count(valueOf(post)));
      row.style.setProperty("--share", Math.abs(valueOf(post)) / most);
      row.classList.toggle("negative", valueOf(post) < 0);
    },
  });
  showLinks();
  const place = byId("ranking-note");
  const next = h("p", {}, ...note);
  if (place.textContent !== next.textContent) place.replaceChildren(...next.childNodes);
  byId("heads").hidden = posts.length === 0;
}

function showLinks() {
  for (const row of find("top").querySelectorAll("li")) {
    const [page, site] = row.querySelectorAll("a");
    mark(page, { href: pageOf("post", page.title) });
    showLink(site, page.title);
  }
  say(byId("link"), hasPattern() ? "Change links" : "Open on your site …");
}

/** @type {(result: Result, scope: Scope, limit: number) => void} */
function show(result, scope, limit) {
  const { posts, hasMore, caveat } = result;
  say(byId("top-measure"), hasScores(posts) ? "Score (downvotes subtracted)" : labelOf(countedBy(scope)));
  const isCut = posts.length > limit || (hasMore && posts.length === limit);
  const end = isCut && limit === POSTS_MAX && `The list ends after ${count(limit)} posts. Search to find others.`;
  const note = [noteOn(result, scope), gapOf(scope), end, caveat].filter(Boolean).join(" ");
  const anyway = field.value ? [" ", h("a", { href: pageOf("post", field.value), text: `Open the post with the id “${field.value}”` })] : [];
  showPosts(posts.slice(0, limit), note, ...anyway);
  const hadFocus = document.activeElement === byId("more");
  byId("more").hidden = !isCut || limit === POSTS_MAX;
  if (hadFocus && byId("more").hidden) find("top").lastElementChild?.querySelector("a")?.focus();
}

/** @param {Scope} scope */
function showHeader({ kind, minus, isWorstFirst, when }) {
  const name = kind === DOWNVOTE ? "Most downvoted" : "Top";
  say(byId("top-title"), `${isWorstFirst ? "Worst" : name} posts ${when}`);
  byId("order").hidden = !minus;
  for (const button of byId("order").querySelectorAll("button")) mark(button, { "aria-pressed": Boolean(button.value) === isWorstFirst });
}

/** Controls the panel. `onChange()` is called when the user wants other posts. @param {() => void} onChange */
export function ranking(onChange) {
  let limit = POSTS_FIRST;
  /** What the list shows. @type {Scope | null} */
  let shown = null;
  const tell = (words = "") => say(byId("ranking-outcome"), words);
  const tellProblem = (/** @type {Error} */ error) => tell(sentence(error.message));

  field.addEventListener("input", () => {
    remember("find", field.value);
    onChange();
  });
  field.form?.addEventListener("submit", (event) => {
    event.preventDefault();
    const scope = shown;
    if (!scope || !field.value) return;
    const loadFound = () => load({ ...scope, prefix: typedPrefix() }, typedSearch(), 1);
    later(import("./search.js")).then(({ openTyped }) => openTyped(field.value, loadFound)).catch(tellProblem);
  });
  for (const button of byId("order").querySelectorAll("button")) {
    button.addEventListener("click", () => {
      remember("order", button.value);
      onChange();
    });
  }
  byId("more").addEventListener("click", () => {
    limit = Math.min(limit + POSTS_MORE, POSTS_MAX);
    onChange();
  });
  byId("csv").addEventListener("click", () => {
    later(import("./spreadsheet.js")).then(({ saveTable }) => shown && saveTable(shown, typedSearch()).then(tell)).catch(tellProblem);
  });
  offerSetup(() => find("top").querySelector("a")?.title ?? "hello", showLinks);

  /** @param {string} message */
  function fail(message) {
    showPosts([], sentence(message));
    byId("more").hidden = true;
  }

  return {
    /** A text that changes whenever the user wants other posts. */
    wish: () => `${limit} ${parameter("order")} ${field.value}`,
    /** Loads the posts, and returns a function that shows them. @param {Omit<Scope, "isWorstFirst">} selected */
    async load(selected) {
      const isWorstFirst = Boolean(selected.minus) && parameter("order") === "worst";
      const scope = { ...selected, isWorstFirst };
      const wanted = limit;
      const result = await load(scope, typedSearch(), wanted);
      return () => {
        if (scope.when !== shown?.when || scope.kind !== shown.kind || isWorstFirst !== shown.isWorstFirst) tell();
        shown = scope;
        showHeader(scope);
        show(result, scope, wanted);
      };
    },
    fail,
  };
}
