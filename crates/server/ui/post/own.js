// The likes of one user on one post: their versions, and the writes that build on them.

import { del, get, node, post as send, put, segment } from "../shared/api.js";
import { Clicks } from "./clicks.js";
import { endOfRound, groupOf } from "../shared/client.js";
import { query } from "../shared/subject.js";

const clicks = new Clicks();

/**
 * Returns the post as a query returns it, with the user's like of each kind.
 * @type {(post: string, user: string) => Promise<{ version: number, kinds?: Record<string, any> }>}
 */
export const likesOf = async (post, user) =>
  (await send("v1/query?consistency=local", { posts: [post], user, kind: "*" })).posts[0];

/**
 * @param {string} post
 * @param {string} user
 */
export function ownLikes(post, user) {
  /** The newest known version of each kind. Odd means liked. @type {Map<string, number>} */
  let versions = new Map();
  /** The version of all other kinds; null until the node has answered. @type {number | null} */
  let base = null;
  /** Versions that have arrived since the latest request was sent, whose answer may be older. */
  let late = new Map();

  /** The even version that ends the latest round of a group, from which any choice wins. @param {string} group */
  const roundEnd = (group) =>
    Math.max(0, ...[...versions].map(([kind, version]) => (groupOf(kind) === group ? endOfRound(version) : 0)));

  /** @param {string} kind */
  function likes(kind) {
    const version = versions.get(kind) ?? 0;
    const group = groupOf(kind);
    // The answer to a switch does not mention the previous choice.
    return version % 2 === 1 && (!group || roundEnd(group) === version + 1);
  }

  /** Applies a version unless a newer one is known: answers and events may arrive out of order. */
  function update({ kind = "like", version }) {
    for (const known of [versions, late]) known.set(kind, Math.max(version, known.get(kind) ?? 0));
  }

  async function load() {
    const since = new Map();
    late = since;
    const { version, kinds = {} } = await likesOf(post, user);
    base ??= version;
    if (late !== since) return;
    base = version;
    versions = new Map(Object.entries(kinds).map(([kind, like]) => [kind, like.version]));
    for (const [kind, newer] of since) update({ kind, version: newer });
  }

  /**
   * Saves a like or unlike, and returns the node's answer.
   * @param {string} kind
   * @param {boolean} liked
   * @param {(problem: Error) => void} onRetry
   */
  async function write(kind, liked, onRetry) {
    const knowledge = clicks.knowledgeOf([post, user], kind);
    const name = groupOf(kind) ?? kind;
    if (base !== null) knowledge.confirm(name, base);
    for (const [other, version] of versions) {
      if ((groupOf(other) ?? other) === name) knowledge.confirm(other, version);
    }
    const path = `v1/posts/${segment(post)}/likes/${segment(user)}`;
    const saved = await clicks.save([post, user], { kind, liked }, ({ method, kind, seen = "", watch }) => {
      const request = { GET: get, PUT: put, DELETE: del }[method];
      return node.retry(() => watch(request(`${path}${query({ kind, seen })}`)).catch((error) => {
        if (error.isTemporary) onRetry(error);
        throw error;
      }));
    });
    update(saved);
    return saved;
  }

  return { user, likes, update, load, write };
}
