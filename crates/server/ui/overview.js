// The first screen of the dashboard: the figure, the chart and the ranking of one period, which change together.

import { get, segment } from "./api.js";
import { choice } from "./choice.js";
import { dotIdIn } from "./client.js";
import { byId, find, h, list, mark, say } from "./dom.js";
import { DOWNVOTE, andDownvotes, less, nounOf, withDownvotes } from "./downvotes.js";
import { count, counted, sentence } from "./format.js";
import { loadSteps, showFailure, showSteps, sumOf } from "./history.js";
import { chip, kindMenu, ranked } from "./kinds.js";
import { poll, sparing } from "./poll.js";
import { pageOf, query } from "./subject.js";
import { top } from "./top.js";

/** Kinds whose counts stand below the total. The menu has more. */
const KINDS_SHOWN = 8;

/** Posts in the ranking: at first, added by each click on "Show more", and at most. */
const POSTS_FIRST = 10;
const POSTS_MORE = 30;
const POSTS_MAX = 1_000;

/** Milliseconds between two updates. */
const INTERVAL = 5_000;

/** @typedef {{ period: string, kind: string, prefix: string }} Scope The prefix is empty or ends in "/". */

/** Loads all but the ranking. @param {Scope} scope */
async function loadSummary({ period, kind, prefix }) {
  const [steps, [total, down], all] = await Promise.all([
    loadSteps("v1/history", period, { kind, prefix }),
    withDownvotes(kind, (kind) => get(`v1/total${query({ kind, prefix })}`)),
    prefix || kind !== "*" ? get("v1/total?kind=*") : null,
  ]);
  const ever = { likes: less(total.likes, down?.likes), downvotes: down?.likes ?? 0 };
  // Likes without a time are in no step.
  const figure = period === "all" ? ever : { likes: sumOf(steps, "likes"), downvotes: sumOf(steps, "downvotes") };
  return { steps, total, ever, figure, all: all ?? total, since: period === "all" ? "" : steps[0].since };
}

/** The downvotes of a post since the beginning of a step, or of all time. @type {(post: string, period: string, since: string) => Promise<number>} */
async function downvotesOf(post, period, since) {
  const path = `v1/posts/${segment(post)}`;
  if (dotIdIn(path)) {
    // A browser can't request this path, but the ranking takes the id as a parameter.
    const { posts } = await get(`v1/top${query({ prefix: post, kind: DOWNVOTE, since, limit: POSTS_MAX })}`);
    return posts.find((other) => other.post === post)?.likes ?? 0;
  }
  if (!since) return (await get(`${path}?kind=${DOWNVOTE}&consistency=local`)).likes;
  return sumOf(await loadSteps(`${path}/history`, period, { kind: DOWNVOTE, since }), "likes");
}

/** If a selector has only one kind besides downvotes, the node can rank by that kind. @type {(selector: string, kinds?: object) => string} */
function kindToRank(selector, kinds = {}) {
  const others = Object.keys(kinds).filter((kind) => kind !== DOWNVOTE);
  return others.length === 1 ? others[0] : selector;
}

/** The line below the ranking. `none` is that of an empty ranking. @type {(ranking: Awaited<ReturnType<typeof top>>, none: string) => string} */
function noteOn({ posts, isComplete }, none) {
  if (!isComplete) return "Posts may be missing, because so many have downvotes.";
  return posts.length ? "" : none;
}

/** Starts to show the likes. `onScope` gets what the user has selected. @param {(scope: Scope) => void} onScope */
export function overview(onScope) {
  const periods = choice(find("period"), select);
  const menu = kindMenu(find("kind"), select);
  /** @type {HTMLInputElement} */
  const field = byId("post");
  const scope = () => ({ period: periods.value(), kind: menu.value(), prefix: field.value.endsWith("/") ? field.value : "" });
  /** The summary of a scope, which a search for a post does not load again. @type {{ key: string, summary: any } | null} */
  let kept = null;
  let mayReuseSummary = false;
  let wanted = POSTS_FIRST;

  function select() {
    mayReuseSummary = true;
    // The numbers on the page are still those of the earlier selection.
    if (kept?.key !== query(scope())) say(byId("history-title"), "Loading …");
    onScope(scope());
    polling.now();
  }

  async function load() {
    const selected = scope();
    const { period, kind } = selected;
    const key = query(selected);
    const prefix = field.value;
    const summary = mayReuseSummary && kept?.key === key ? kept.summary : await loadSummary(selected);
    kept = { key, summary };
    mayReuseSummary = false;
    const toRank = { prefix, kind: kindToRank(kind, summary.total.kinds), since: summary.since };
    const limit = wanted;
    // One further post tells whether there is more to show.
    const ranking = await top(toRank, limit + 1, (post) => downvotesOf(post, period, summary.since));
    // The user may have selected something else meanwhile.
    if (key !== query(scope()) || prefix !== field.value || limit !== wanted) return load();
    menu.offer(ranked(summary.all.kinds).map(([kind]) => kind));
    showSummary(summary, selected);
    const none = prefix ? "No liked post begins like this." : `No ${nounOf(kind)}s in this time.`;
    const isBlank = summary.all.likes === 0;
    showPosts(ranking.posts.slice(0, limit), noteOn(ranking, isBlank ? "" : none));
    byId("more").hidden = ranking.posts.length <= limit || limit >= POSTS_MAX;
    byId("nothing").hidden = !isBlank;
  }

  field.addEventListener("input", select);
  byId("more").addEventListener("click", () => {
    wanted += POSTS_MORE;
    select();
  });
  openOnSubmit("post");
  openOnSubmit("user");
  const polling = poll(sparing(load), {
    interval: INTERVAL,
    onLost(problem) {
      showFailure(problem);
      // The likes of the other shards would look like all. After any other problem, the last answer stays.
      if (problem.type !== "shard-unreachable") return;
      kept = null;
      for (const name of ["figure", "total"]) say(find(name), "–");
      for (const name of ["downvotes", "total-kinds"]) say(find(name), "");
      showPosts([], sentence(problem.message));
      byId("nothing").hidden = true;
      byId("more").hidden = true;
    },
  });
}

/** Lets a form open the page of the post or the user whose id is in its field. @param {"post" | "user"} type */
function openOnSubmit(type) {
  /** @type {HTMLInputElement} */
  const field = byId(type);
  field.form?.addEventListener("submit", (event) => {
    event.preventDefault();
    location.href = pageOf(type, field.value);
  });
}

/** @type {(summary: Awaited<ReturnType<typeof loadSummary>>, scope: Scope) => void} */
function showSummary({ steps, total, ever, figure }, { period, kind, prefix }) {
  const noun = nounOf(kind);
  const when = period === "all" ? "of all time" : `in the last ${find("period").querySelector("[aria-pressed=true]")?.textContent}`;
  say(byId("history-title"), `${kind === DOWNVOTE ? "Downvotes" : "Likes"}${prefix && ` of ${prefix}`} ${when}`);
  say(byId("top-title"), kind === DOWNVOTE ? "Most downvoted posts" : "Most liked posts");
  say(find("figure"), count(figure.likes));
  say(find("downvotes"), figure.downvotes ? `not counting ${counted(figure.downvotes, "downvote")}` : "");
  showSteps(steps, figure.likes, noun);
  say(find("total"), `${counted(ever.likes, noun)}${andDownvotes(ever.downvotes)} on ${counted(total.posts, "post")}`);
  const kinds = ranked(total.kinds ?? { [kind]: total.likes }).slice(0, KINDS_SHOWN);
  showRows(find("total-kinds"), kinds, (kind) => h("li", {}, chip(kind), h("span", { class: "likes" })));
}

/** @type {(posts: { post: string, likes: number }[], note: string) => void} */
function showPosts(posts, note) {
  showRows(find("top"), posts.map(({ post, likes }) => [post, likes]), (post) =>
    h("li", { "data-post": post }, h("a", { title: post }, h("bdi", { text: post })), h("span", { class: "likes" })));
  for (const link of find("top").querySelectorAll("a")) mark(link, { href: pageOf("post", link.title) });
  say(byId("nothing-new"), note);
  byId("nothing-new").hidden = !note;
}

/** Shows names and counts on bars, the largest first. @type {(place: Element, rows: [string, number][], make: (name: string) => Element) => void} */
function showRows(place, rows, make) {
  list(place, rows, {
    key: ([name]) => name,
    make: ([name]) => make(name),
    fill(row, [, likes]) {
      say(row.lastChild, count(likes));
      row.style.setProperty("--share", likes / (rows[0][1] || 1));
    },
  });
}
