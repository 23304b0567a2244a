// Loads the top posts of a period: by count, or by score where downvotes count against a post.

import { get } from "../shared/api.js";
import { DOWNVOTE, selects } from "../shared/kinds.js";
import { query } from "../shared/subject.js";

/** @typedef {{ post: string, likes: number, score?: number }} Post A post has a score if the ranking is by score. */

/**
 * @typedef {object} Scope
 * @property {string} kind
 * @property {string} minus the kind that counts against a post, or ""
 * @property {string} prefix
 * @property {string} since empty for all time
 * @property {string} until empty for a period that ends now
 */

/**
 * @typedef {object} Ranking
 * @property {Post[]} posts
 * @property {boolean} hasMore whether further posts follow
 * @property {string} caveat why the ranking is not the one that was asked for, or ""
 */

/** The most posts that one request returns. */
export const POSTS_MAX = 1_000;

/** Requests for one list of counts, in a period that has ended. */
const PAGES_MAX = 5;

const NO_SCORE = "Downvotes are not subtracted, because some nodes can’t rank by score. Upgrade all nodes.";
const INEXACT = "This list may be inexact, because so many posts have likes. The periods that end today are exact.";

/**
 * The kind that counts against a post in the ranking of a selector, or "".
 * @type {(selector: string, kinds?: Record<string, number>) => string}
 */
export const minusOf = (selector, kinds = {}) => (kinds[DOWNVOTE] && ["*", "vote:", "vote:up"].includes(selector) ? DOWNVOTE : "");

/** @type {(scope: Scope, limit: number) => Promise<Ranking>} */
export const loadTop = (scope, limit) => (scope.until ? loadEnded(scope, limit) : loadRecent(scope, limit));

/** @type {(scope: Scope, limit: number) => Promise<Ranking>} */
async function loadRecent({ kind, minus, prefix, since }, limit) {
  /** @type {(more: object, caveat?: string) => Promise<Ranking>} */
  async function ask(more, caveat = "") {
    const { posts, next } = await get(`v1/top${query({ kind, prefix, since, limit, ...more })}`);
    return { posts, hasMore: Boolean(next), caveat };
  }
  if (!minus) return ask({});
  try {
    const ranking = await ask({ minus });
    if (ranking.posts.every(({ score }) => score !== undefined)) return ranking;
  } catch (error) {
    // A node of release 0.7.0 refuses `minus`, and a shard of such nodes can't answer it.
    if (error.status !== 400 && error.type !== "shard-unreachable") throw error;
  }
  // In the plain ranking of all votes, a downvote would lift a post.
  return ask({ kind: kind === "vote:" ? "vote:up" : kind }, NO_SCORE);
}

/** The count of each post since a time. @param {{ kind: string, prefix: string, since: string }} selection */
async function loadCounts(selection) {
  /** @type {Map<string, number>} */
  const counts = new Map();
  let cursor = "";
  let pages = 0;
  do {
    const { posts, next } = await get(`v1/top${query({ ...selection, limit: POSTS_MAX, cursor })}`);
    for (const { post, likes } of posts) counts.set(post, likes);
    cursor = next;
  } while (cursor && ++pages < PAGES_MAX);
  return { counts, isComplete: !cursor };
}

/** The count of each post between two times. The API ranks only until now. @type {(kind: string, scope: Scope) => ReturnType<typeof loadCounts>} */
async function loadBetween(kind, { prefix, since, until }) {
  const [all, later] = await Promise.all([since, until].map((since) => loadCounts({ kind, prefix, since })));
  const counts = new Map([...all.counts].map(([post, likes]) => [post, Math.max(0, likes - (later.counts.get(post) ?? 0))]));
  return { counts, isComplete: all.isComplete && later.isComplete };
}

/** @type {(scope: Scope, limit: number) => Promise<Ranking>} */
async function loadEnded(scope, limit) {
  const { kind, minus } = scope;
  const [given, against] = await Promise.all([loadBetween(kind, scope), minus ? loadBetween(minus, scope) : null]);
  /** @type {Post[]} */
  const all = [...given.counts].map(([post, sum]) => {
    if (!against) return { post, likes: sum };
    const downvotes = against.counts.get(post) ?? 0;
    const likes = selects(kind, minus) ? sum - downvotes : sum;
    return { post, likes, score: likes - downvotes };
  });
  const posts = all.filter(({ likes }) => likes > 0).sort(byRank);
  const isExact = given.isComplete && against?.isComplete !== false;
  return { posts: posts.slice(0, limit), hasMore: posts.length > limit, caveat: isExact ? "" : INEXACT };
}

/** What a post is ranked by. @param {Post} post */
export const valueOf = ({ score, likes }) => score ?? likes;

/** @type {(a: Post, b: Post) => number} */
const byRank = (a, b) => valueOf(b) - valueOf(a) || (a.post < b.post ? -1 : 1);

/**
 * Finds a text within the ids of the top posts, in any case. The node can only find the beginning of an id, and does
 * that among all posts. `searched` is the number of the top posts, and `isAll` whether the period has no others.
 * @type {(scope: Scope, text: string) => Promise<Ranking & { searched: number, isAll: boolean }>}
 */
export async function searchTop(scope, text) {
  const top = await loadTop(scope, POSTS_MAX);
  const beginning = top.hasMore ? (await loadTop({ ...scope, prefix: text }, POSTS_MAX)).posts : [];
  const containing = top.posts.filter(({ post }) => post.toLowerCase().includes(text.toLowerCase()));
  const found = new Map([...containing, ...beginning].map((post) => [post.post, post]));
  return { posts: [...found.values()].sort(byRank), hasMore: false, caveat: top.caveat, searched: top.posts.length, isAll: !top.hasMore };
}
