// What a page is about: a post or a user. The address of the page names it.

import { byId, find } from "./dom.js";

const parameter = (name) => new URLSearchParams(location.search).get(name) ?? "";

/** A query string, without empty parameters. */
export const query = (all) => `?${new URLSearchParams(Object.entries(all).filter(([, value]) => value !== ""))}`;

/** The address of the page of a post or user, for the same kinds as this page; `type` is "post" or "user". */
export const pageOf = (type, id) => `${type}.html${query({ [type]: id, kind: parameter("kind") })}`;

/** Returns the id of the post or user that the address names, and shows it in the titles of the page. */
export function subject(type) {
  const id = parameter(type);
  byId("title").textContent = id || `No ${type} selected`;
  if (id) document.title = `${id} · Likewise`;
  // Without an id there is nothing to load.
  const parts = document.querySelectorAll(".counter, #write, .panel ~ .panel");
  for (const part of [find("connection"), ...parts]) part.toggleAttribute("hidden", !id);
  return id;
}
