// Finds the posts with the most likes. The node ranks by a sum that includes downvotes, so a post has at most that many
// likes. The search follows the node's ranking until no further post can be among the best.

import { get } from "./api.js";
import { DOWNVOTE, leavesOut, less } from "./downvotes.js";
import { query } from "./subject.js";

/** Posts in a page of candidates, and in the list of the most downvoted posts. */
const PAGE = 100;
const DOWNVOTED_MAX = 1_000;

/** Further requests of one search. After these, the search ends with the best posts so far. */
const REQUESTS_MAX = 50;

/**
 * Returns the best `posts`, at most `wanted`, and whether the search `isComplete`. An empty `since` means all time.
 * `downvotesOf(post)` counts in the same period, and is called only for posts that are not among the most downvoted.
 * @param {{ prefix: string, kind: string, since: string }} selection
 * @param {number} wanted
 * @param {(post: string) => Promise<number>} downvotesOf
 */
export async function top(selection, wanted, downvotesOf) {
  const ask = (/** @type {object} */ more) => get(`v1/top${query({ ...selection, ...more })}`);
  /** @type {{ posts: { post: string, likes: number }[], next?: string }} */
  const downvoted = leavesOut(selection.kind, DOWNVOTE) ? await ask({ kind: DOWNVOTE, limit: DOWNVOTED_MAX }) : { posts: [] };
  const known = new Map(downvoted.posts.map(({ post, likes }) => [post, likes]));
  /** @type {{ post: string, likes: number }[]} */
  let posts = [];
  let cursor = "";
  let requests = 0;
  do {
    const page = await ask({ limit: known.size ? PAGE : Math.min(wanted + 1, PAGE), cursor });
    for (const { post, likes: sum } of page.posts) {
      if (sum <= (posts[wanted - 1]?.likes ?? 0)) return { posts, isComplete: true };
      const isUnknown = downvoted.next && !known.has(post);
      if (isUnknown && ++requests > REQUESTS_MAX) return { posts, isComplete: false };
      const likes = less(sum, isUnknown ? await downvotesOf(post) : known.get(post));
      // A post whose count changes can be on two pages.
      const others = posts.filter((other) => other.post !== post);
      if (likes) posts = [...others, { post, likes }].sort((a, b) => b.likes - a.likes).slice(0, wanted);
    }
    cursor = page.next;
  } while (cursor && ++requests <= REQUESTS_MAX);
  return { posts, isComplete: !cursor };
}
