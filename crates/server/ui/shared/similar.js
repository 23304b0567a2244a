// The post or user that an owner has probably meant by an id without likes. The node takes every id, so a removal under a
// mistyped id would succeed.

import { get, post as send, segment } from "./api.js";
import { byId, h } from "./dom.js";
import { pageOf } from "./subject.js";

/** The top posts whose ids are searched. One request returns no more. */
const POSTS_MAX = 1_000;

/** The beginnings of ids, such as "blog/", that are tried in front of an id. */
const PREFIXES_MAX = 20;

/**
 * The first spelling of a user's id that has likes or is erased, or "". Lists show "anon:ID" as "visitor ID".
 * @param {string} typed
 * @returns {Promise<string>}
 */
export async function knownUser(typed) {
  const name = typed.trim().replace(/^(visitor|user)\s+/i, "");
  for (const id of new Set([typed, typed.trim(), name, `anon:${name}`].filter(Boolean))) {
    const { likes, erased } = await get(`v1/users/${segment(id)}?kind=*`);
    if (likes || erased) return id;
  }
  return "";
}

/**
 * The id of a post with likes that differs only in its beginning, its case, or the spaces and slashes around it, or "".
 * @param {string} typed
 * @returns {Promise<string>}
 */
async function knownPost(typed) {
  const name = typed.replace(/^[\s/]+|[\s/]+$/g, "");
  /** @type {{ posts: { post: string }[] }} */
  const top = await get(`v1/top?kind=*&limit=${POSTS_MAX}`);
  const ids = top.posts.map(({ post }) => post);
  const similar = ids.find((id) => `/${id}`.toLowerCase().endsWith(`/${name}`.toLowerCase()));
  if (similar || ids.length < POSTS_MAX) return similar ?? "";
  const prefixes = [...new Set(ids.map((id) => id.slice(0, id.lastIndexOf("/") + 1)))].slice(0, PREFIXES_MAX);
  /** @type {{ posts: { post: string, likes: number }[] }} */
  const { posts } = await send("v1/query?consistency=local", { posts: ["", ...prefixes].map((prefix) => prefix + name), kind: "*" });
  return posts.find(({ likes }) => likes)?.post ?? "";
}

/**
 * Fills the page's notice for an id without likes, if another id was probably meant.
 * @param {"post" | "user"} type
 * @param {string} id
 * @returns {Promise<void>}
 */
export async function suggest(type, id) {
  const meant = await (type === "post" ? knownPost(id) : knownUser(id));
  if (!meant || meant === id) return;
  const link = h("a", { href: pageOf(type, meant), text: meant });
  byId("similar").replaceChildren(h("p", { class: "notice warn" }, h("span", {}, `“${id}” has no likes. Did you mean `, link, "?")));
}
