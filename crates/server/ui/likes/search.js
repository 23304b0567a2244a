// The search for posts in the panel of the top posts. It is loaded when the owner searches.

import { get, segment } from "../shared/api.js";
import { find } from "../shared/dom.js";
import { count, counted } from "../shared/format.js";
import { pageOf } from "../shared/subject.js";
import { POSTS_MAX, hasScores, loadTop, valueOf } from "./top-requests.js";

/** @typedef {import("./top-requests.js").Post} Post */
/** @typedef {import("./top-requests.js").Scope} Scope */

/** Joins lists of posts into one ranking, which has each post once. @type {(lists: Post[][], scope: Scope) => Post[]} */
function joined(lists, { isWorstFirst }) {
  const posts = [...new Map(lists.flat().map((post) => [post.post, post])).values()];
  const direction = isWorstFirst && hasScores(posts) ? -1 : 1;
  return posts.sort((a, b) => direction * (valueOf(b) - valueOf(a)) || (a.post < b.post ? -1 : 1));
}

/**
 * Finds a text within the ids of the top posts, in any case. The node can only find the beginning of an id, and does
 * that among all posts. `hasMore` says that the search may have missed posts. `describe(likes)` says what was searched.
 * @type {(scope: Scope, text: string) => Promise<import("./top-requests.js").Ranking & { describe: (likes: string) => string }>}
 */
export async function searchTop(scope, text) {
  const top = await loadTop(scope, POSTS_MAX);
  const beginning = top.hasMore ? (await loadTop({ ...scope, prefix: text }, POSTS_MAX)).posts : [];
  const containing = top.posts.filter(({ post }) => post.toLowerCase().includes(text.toLowerCase()));
  const posts = joined([containing, beginning], scope);
  /** @param {string} likes what a post needs to be in the ranking */
  function describe(likes) {
    const found = `${posts.length ? "Found" : "Did not find"} “${text}”`;
    if (!top.hasMore) return `${found} in the ids of the ${counted(top.posts.length, "post")} with ${likes}.`;
    return `${found}. Searched within the ids of the top ${count(top.posts.length)} posts, and the beginnings of all ids with ${likes}.`;
  }
  return { ...top, posts, describe };
}

/**
 * Opens the post with the id that was typed. Never opens another post: if only others are found, the first gets the focus.
 * @type {(id: string, loadFound: () => Promise<{ posts: Post[] }>) => Promise<void>}
 */
export async function openTyped(id, loadFound) {
  const { likes } = await get(`v1/posts/${segment(id)}?kind=*&consistency=local`).catch(() => ({ likes: 0 }));
  const { posts } = likes ? { posts: [] } : await loadFound();
  if (posts.length === 0 || posts.some(({ post }) => post === id)) location.href = pageOf("post", id);
  else [...find("top").querySelectorAll("a")].find(({ title }) => title === posts[0].post)?.focus();
}
