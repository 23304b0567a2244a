// Loads the top posts of a period: by count, or by score where downvotes count against a post.

import { get } from "../shared/api.js";
import { DOWNVOTE } from "../shared/kinds.js";
import { query } from "../shared/subject.js";
import { later } from "./later.js";

/** @typedef {{ post: string, likes: number, score?: number }} Post A post has a score if the ranking is by score. */

/**
 * @typedef {object} Scope
 * @property {string} kind
 * @property {string} minus the kind that counts against a post, or ""
 * @property {boolean} isWorstFirst whether the lowest score comes first; only with `minus`
 * @property {string} prefix
 * @property {string} since empty for all time
 * @property {string} until empty for a period that ends now
 */

/**
 * @typedef {object} Ranking
 * @property {Post[]} posts
 * @property {boolean} hasMore whether further posts follow
 * @property {string} caveat which posts the ranking has not compared, or ""
 */

/** The most posts that one request returns. */
export const POSTS_MAX = 1_000;

const UPVOTE = "vote:up";

/**
 * The kind that counts against a post in the ranking of a selector, or "".
 * @type {(selector: string, kinds?: Record<string, number>) => string}
 */
export const minusOf = (selector, kinds = {}) => (kinds[DOWNVOTE] && ["*", "vote:", UPVOTE].includes(selector) ? DOWNVOTE : "");

/** A post of the ranking by downvotes minus upvotes, with its upvotes and its real score. @type {(post: Post) => Post} */
const turned = ({ post, likes, score = 0 }) => ({ post, likes: likes - score, score: 0 - score });

/**
 * The best posts are among those with a like of the kind, and the worst posts among those with a downvote.
 * @type {(scope: Scope, limit: number) => Promise<Ranking>}
 */
export async function loadTop({ kind, minus, isWorstFirst, prefix, since, until }, limit) {
  /** @type {(more: object) => Promise<Ranking>} */
  async function ask(more) {
    const { posts, next } = await get(`v1/top${query({ kind, prefix, since, until, limit, ...more })}`);
    return { posts, hasMore: Boolean(next), caveat: "" };
  }
  if (!isWorstFirst) return ask({ minus });
  if (kind === "*") {
    const [all, downvoted] = await Promise.all([kind, minus].map((kind) => ask({ kind, limit: POSTS_MAX })));
    return (await later(import("./worst.js"))).worstOfAllKinds(all, downvoted);
  }
  const ranking = await ask({ kind: minus, minus: UPVOTE });
  return { ...ranking, posts: ranking.posts.map(turned) };
}

/** What a post is ranked by. @param {Post} post */
export const valueOf = ({ score, likes }) => score ?? likes;

/** @param {Post[]} posts */
export const hasScores = (posts) => posts[0]?.score !== undefined;

/** The kind that the `likes` of a post count, in a ranking without scores. @param {Scope} scope */
export function countedBy({ kind, minus, isWorstFirst }) {
  if (isWorstFirst) return minus;
  return minus && kind === "vote:" ? UPVOTE : kind;
}

/** A ranking by score leaves out the posts that have votes of only the other direction. @param {Scope} scope */
export function gapOf({ minus, isWorstFirst }) {
  if (isWorstFirst) return "Posts without downvotes are not listed.";
  return minus && "Posts with only downvotes are listed under “Worst”.";
}
