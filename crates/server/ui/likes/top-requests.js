// Loads the top posts of a period: by count, or by score where downvotes count against a post.

import { get } from "../shared/api.js";
import { DOWNVOTE } from "../shared/kinds.js";
import { query } from "../shared/subject.js";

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
 * @property {string} caveat why the ranking is not the one that was asked for, or ""
 */

/** The most posts that one request returns. */
export const POSTS_MAX = 1_000;

const UPVOTE = "vote:up";

const NO_SCORE = "Downvotes are not subtracted, because some nodes can’t rank by score. Upgrade all nodes.";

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
  /** @type {(more: object, caveat?: string) => Promise<Ranking>} */
  async function ask(more, caveat = "") {
    const { posts, next } = await get(`v1/top${query({ kind, prefix, since, until, limit, ...more })}`);
    return { posts, hasMore: Boolean(next), caveat };
  }
  if (!minus) return ask({});
  try {
    const ranking = await ask(isWorstFirst ? { kind: minus, minus: UPVOTE } : { minus });
    const { posts } = ranking;
    if (posts.every(({ score }) => score !== undefined)) return { ...ranking, posts: isWorstFirst ? posts.map(turned) : posts };
  } catch (error) {
    // A node of release 0.7.0 refuses `minus`, and a shard of such nodes can't answer it.
    if (error.status !== 400 && error.type !== "shard-unreachable") throw error;
  }
  if (isWorstFirst) return ask({ kind: minus }, NO_SCORE);
  // In the plain ranking of all votes, a downvote would lift a post.
  return ask({ kind: kind === "vote:" ? UPVOTE : kind }, NO_SCORE);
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
