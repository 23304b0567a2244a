// The panel of the top posts: their list, the search, the links to the site, and the spreadsheet.

import { get, segment } from "../shared/api.js";
import { during } from "../shared/periods.js";
import { byId, find, h, list, mark, say } from "../shared/dom.js";
import { count, counted, sentence } from "../shared/format.js";
import { DOWNVOTE, labelOf, nounOf } from "../shared/kinds.js";
import { offerSetup } from "../shared/link-button.js";
import { hasPattern, linkOf, showLink, siteLink } from "../shared/links.js";
import { nameOfPost, pageOf } from "../shared/subject.js";
import { POSTS_MAX, loadTop, searchTop, valueOf } from "./top-requests.js";

/** @typedef {import("./top-requests.js").Post} Post */
/** @typedef {import("./top-requests.js").Scope & { period: string }} Scope */
/** @typedef {import("./top-requests.js").Ranking & { searched?: number, isAll?: boolean }} Result */

/** Posts in the list at first, and added by each click on "Show more". */
const POSTS_FIRST = 10;
const POSTS_MORE = 30;

/** @type {HTMLInputElement} */
const field = byId("post");

/** A text that ends in "/" narrows the whole page to the posts that begin with it. Any other text is a search. */
export const typedPrefix = () => (field.value.endsWith("/") ? field.value : "");
const typedSearch = () => (typedPrefix() ? "" : field.value);

/** @type {(scope: Scope, text: string, limit: number) => Promise<Result>} */
const load = (scope, text, limit) => (text.trim() ? searchTop(scope, text.trim()) : loadTop(scope, limit));

/** @param {Post[]} posts */
const hasScores = (posts) => posts[0]?.score !== undefined;

/** What a post needs to be in the list. A ranking by score leaves out the posts that have only downvotes. @param {Scope} scope */
function listedBy({ kind, minus }) {
  if (!minus) return nounOf(kind);
  return kind === "*" ? "likes, reactions or upvotes" : "upvotes";
}

/** Says what was searched, or why the list is empty. @type {(result: Result, scope: Scope, text: string) => string} */
function noteOn({ posts, searched, isAll }, scope, text) {
  const { period, prefix } = scope;
  const likes = period === "all" ? listedBy(scope) : `${listedBy(scope)} ${during(period)}`;
  if (searched === undefined) {
    if (prefix) return `${posts.length ? "The page shows only" : `No ${likes} for`} the posts whose ids begin with “${prefix}”.`;
    return posts.length ? "" : `No ${likes}.`;
  }
  const found = `${posts.length ? "Found" : "Did not find"} “${text}”`;
  if (isAll) return `${found} in the ids of the ${counted(searched, "post")} with ${likes}.`;
  return `${found}. Searched within the ids of the top ${count(searched)} posts, and the beginnings of all ids with ${likes}.`;
}

/** @type {(posts: Post[], ...note: (string | Element)[]) => void} */
function showPosts(posts, ...note) {
  const most = Math.max(1, ...posts.map(valueOf));
  list(find("top"), posts, {
    key: ({ post }) => post,
    make: ({ post }) => h("li", { "data-post": post },
      h("a", { title: post }, nameOfPost(post)),
      siteLink(),
      h("span", { class: "likes" })),
    fill(row, post) {
      say(row.lastChild, count(valueOf(post)));
      row.style.setProperty("--share", Math.max(0, valueOf(post)) / most);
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

/** @type {(result: Result, scope: Scope, text: string, limit: number) => void} */
function show(result, scope, text, limit) {
  const { posts, hasMore, caveat } = result;
  say(byId("top-title"), `${scope.kind === DOWNVOTE ? "Most downvoted posts" : "Top posts"} ${during(scope.period)}`);
  say(byId("top-measure"), hasScores(posts) ? "Score (downvotes subtracted)" : scope.minus && scope.kind === "vote:" ? "Upvotes" : labelOf(scope.kind));
  const note = [noteOn(result, scope, text.trim()), caveat].filter(Boolean).join(" ");
  const anyway = field.value ? [" ", h("a", { href: pageOf("post", field.value), text: `Open the post with the id “${field.value}”` })] : [];
  showPosts(posts.slice(0, limit), note, ...anyway);
  byId("more").hidden = limit >= POSTS_MAX || !(hasMore || posts.length > limit);
}

/** The day of a moment in the browser's time zone, as in 2026-03-01. @param {number} moment */
const dateOf = (moment) => new Date(moment - new Date(moment).getTimezoneOffset() * 60_000).toISOString().slice(0, 10);

/** Saves the posts of the list, also those that it does not show yet. @param {Scope} scope */
async function saveTable(scope) {
  const { posts, hasMore } = await load(scope, typedSearch(), POSTS_MAX);
  const kind = scope.minus && scope.kind === "vote:" ? "vote:up" : scope.kind;
  const counts = hasScores(posts) ? [kind === "*" ? "Likes, reactions and upvotes" : labelOf(kind), "Downvotes", "Score"] : [labelOf(kind)];
  const rows = posts.map(({ post, likes, score }) =>
    [post, likes, ...(score === undefined ? [] : [likes - score, score]), ...(hasPattern() ? [linkOf(post) ?? ""] : [])]);
  const { download } = await import("./csv.js");
  const last = scope.until ? Date.parse(scope.until) - 1 : Date.now();
  const name = `top-posts-${scope.since ? dateOf(Date.parse(scope.since)) : "all-time"}-to-${dateOf(last)}`;
  download(`${name}.csv`, [["Post", ...counts, ...(hasPattern() ? ["Link"] : [])], ...rows]);
  return `Saved ${hasMore ? "the top " : ""}${counted(posts.length, "post")} as ${name}.csv.`;
}

/** Opens the post whose id was typed. Never opens another post: if only others are found, the first gets the focus. @param {Scope} scope */
async function openTyped(scope) {
  const id = field.value;
  if (!id) return;
  const { likes } = await get(`v1/posts/${segment(id)}?kind=*&consistency=local`).catch(() => ({ likes: 0 }));
  const { posts } = likes ? { posts: [] } : await load({ ...scope, prefix: typedPrefix() }, typedSearch(), 1);
  if (posts.length === 0 || posts.some(({ post }) => post === id)) location.href = pageOf("post", id);
  else [...find("top").querySelectorAll("a")].find(({ title }) => title === posts[0].post)?.focus();
}

/** Controls the panel. `onChange()` is called when the user wants other posts. @param {() => void} onChange */
export function ranking(onChange) {
  let limit = POSTS_FIRST;
  /** What the list shows. @type {Scope | null} */
  let shown = null;
  const tell = (words = "") => say(byId("ranking-outcome"), words);
  const tellProblem = (/** @type {Error} */ error) => tell(sentence(error.message));

  field.addEventListener("input", onChange);
  field.form?.addEventListener("submit", (event) => {
    event.preventDefault();
    if (shown) openTyped(shown).catch(tellProblem);
  });
  byId("more").addEventListener("click", () => {
    limit = Math.min(limit + POSTS_MORE, POSTS_MAX);
    onChange();
  });
  byId("csv").addEventListener("click", () => shown && saveTable(shown).then(tell, tellProblem));
  offerSetup(() => find("top").querySelector("a")?.title ?? "hello", showLinks);

  return {
    /** A text that changes whenever the user wants other posts. */
    wish: () => `${limit} ${field.value}`,
    /** Loads the posts, and returns a function that shows them. @param {Scope} scope */
    async load(scope) {
      const [text, wanted] = [typedSearch(), limit];
      const result = await load(scope, text, wanted);
      return () => {
        if (scope.period !== shown?.period || scope.kind !== shown?.kind) tell();
        shown = scope;
        show(result, scope, text, wanted);
      };
    },
    /** @param {string} message */
    fail(message) {
      showPosts([], sentence(message));
      byId("more").hidden = true;
    },
  };
}
