// What a page is about: a post or a user. The address of the page names it.

import { keep } from "./api.js";
import { byId, h } from "./dom.js";

const VIEW = "likewise-view";

/** A parameter in the address of the page, or "". @param {string} name */
export const parameter = (name) => new URLSearchParams(location.search).get(name) ?? "";

/** Sets a parameter in the address of the page, or removes it. @type {(name: string, value: string) => void} */
export function remember(name, value) {
  const address = new URL(location.href);
  if (value) address.searchParams.set(name, value);
  else address.searchParams.delete(name);
  history.replaceState(null, "", address);
}

/** A query string, without empty parameters. */
export const query = (all) => `?${new URLSearchParams(Object.entries(all).filter(([, value]) => value !== ""))}`;

/** The address of the page of a post or user, for the same kinds and period as this page; `type` is "post" or "user". */
export const pageOf = (type, id) => `${type}.html${query({ [type]: id, kind: parameter("kind"), period: parameter("period") })}`;

/** Keeps what the page "Likes" shows, for the link back from a post or a user. The period has its own place. */
export function keepView() {
  keep("sessionStorage", VIEW, query(Object.fromEntries(["kind", "bar", "find", "order"].map((name) => [name, parameter(name)]))));
}

/** The id of a post as text that can't turn its neighbours. @param {string} post */
export const nameOfPost = (post) => h("bdi", { class: /^\d+$/.test(post) && "numeric", text: post });

/** What to call a user, and the id to show after that word. The node gives visitors ids that begin with "anon:". @param {string} user */
export const nameOfUser = (user) => (user.startsWith("anon:") ? ["visitor", user.slice("anon:".length)] : ["user", user]);

/** Returns the id of the post or user that the address names, and shows it in the titles of the page. */
export function subject(type) {
  const id = parameter(type);
  byId("title").textContent = id || `No ${type} selected`;
  if (id) document.title = `${id} · Likewise`;
  document.querySelector("nav [aria-current]")?.setAttribute("href", `./${keep("sessionStorage", VIEW) ?? ""}`.replace(/\?$/, ""));
  // Without an id there is nothing to load.
  for (const part of document.querySelectorAll(".of-subject")) part.toggleAttribute("hidden", !id);
  return id;
}
