// The worst posts under "All kinds". It is loaded when the owner asks for them.

/** @typedef {import("./top-requests.js").Ranking} Ranking */

const PARTIAL = "The list compares only the 1,000 posts with the most likes, reactions and votes.";

/**
 * The node can't rank by downvotes minus all other kinds, so the scores come from two plain rankings.
 * @type {(all: Ranking, downvoted: Ranking) => Ranking}
 */
export function worstOfAllKinds(all, downvoted) {
  const totals = new Map(all.posts.map(({ post, likes }) => [post, likes]));
  const posts = downvoted.posts.flatMap(({ post, likes: downvotes }) => {
    const total = totals.get(post);
    return total === undefined ? [] : [{ post, likes: total - downvotes, score: total - 2 * downvotes }];
  });
  posts.sort((a, b) => a.score - b.score || (a.post < b.post ? -1 : 1));
  return { posts, hasMore: all.hasMore, caveat: all.hasMore ? PARTIAL : "" };
}
