// Says whether a certain user likes the post. The page loads this file with the first question.

import { get, segment } from "../shared/api.js";
import { h } from "../shared/dom.js";
import { dayAndTime } from "../shared/format.js";
import { DOWNVOTE, chip } from "../shared/kinds.js";
import { query } from "../shared/subject.js";
import { likesOf } from "./own.js";

/** Returns the parts of a sentence. @type {(post: string, user: string) => Promise<(string | Node)[]>} */
export async function lookUp(post, user) {
  const { kinds = {} } = await likesOf(post, user);
  const chosen = Object.keys(kinds).filter((kind) => kinds[kind].liked);
  const given = chosen.filter((kind) => kind !== DOWNVOTE);
  const name = h("bdi", { text: user });
  if (given.length === 0) return ["No, user ", name, chosen.length ? " has downvoted this." : " doesn’t like this."];
  const { at } = given.length > 1 ? { at: "" }
    : await get(`v1/posts/${segment(post)}/likes/${segment(user)}${query({ kind: given[0], consistency: "local" })}`);
  const chips = given.join() === "like" ? ["."] : [":", ...given.flatMap((kind) => [" ", chip(kind)])];
  return ["Yes, user ", name, ` likes this${at ? ` since ${dayAndTime(at)}` : ""}`, ...chips];
}
