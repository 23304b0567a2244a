// The most active users of a period. The node has no such ranking, so the browser counts them from the list of likes.

import { get } from "../shared/api.js";
import { byId, find, h, list, mark, say } from "../shared/dom.js";
import { count, counted, dayAndTime, sentence } from "../shared/format.js";
import { amountOf, labelOf, nounOf } from "../shared/kinds.js";
import { nameOfUser, pageOf, query } from "../shared/subject.js";

/** @typedef {{ kind: string, prefix: string, since: string, until: string, when: string }} Scope `when` is the period as the end of a sentence. */

/**
 * @typedef {object} Tally
 * @property {[string, number][]} users each user with the number of likes, the most active first
 * @property {number} likes the number of likes that were counted
 * @property {string} gap which likes of the period were not counted, or ""
 */

/** Likes in one request, and requests for one list. */
const PAGE_LIKES = 1_000;
const PAGES_MAX = 20;

/** Users in the list. */
const ROWS = 10;

/** The number of the latest count. An earlier count stops at its next request. */
let latest = 0;

/** @type {(scope: Scope, number: number) => Promise<Tally>} */
async function countUsers({ kind, prefix, since, until }, number) {
  /** @type {Map<string, number>} */
  const counts = new Map();
  let likes = 0;
  let cursor = "";
  let oldest = "";
  for (let pages = 0; pages < PAGES_MAX && number === latest; pages += 1) {
    /** @type {{ likes: { user: string, at?: string }[], next?: string }} */
    const page = await get(`v1/likes${query({ kind, prefix, since, until, limit: PAGE_LIKES, cursor })}`);
    for (const { user } of page.likes) counts.set(user, (counts.get(user) ?? 0) + 1);
    likes += page.likes.length;
    oldest = page.likes.at(-1)?.at ?? oldest;
    cursor = page.next ?? "";
    if (!cursor) break;
  }
  const reach = oldest && `, back to ${dayAndTime(oldest)}`;
  const gap = cursor && `This covers only a part of the period: the newest ${amountOf(likes, kind)}${reach}. Select a bar or a shorter period for other times.`;
  return { users: [...counts].sort(([a, ofA], [b, ofB]) => ofB - ofA || (a < b ? -1 : 1)), likes, gap };
}

/** @type {(users: Tally["users"], note: string) => void} */
function show(users, note) {
  list(find("users"), users.slice(0, ROWS), {
    key: ([user]) => user,
    make([user]) {
      const [role, name] = nameOfUser(user);
      // An id can be a number, which would read as a count without the word "user".
      const label = role !== "user" || /^\d+$/.test(name) ? [h("span", { class: "muted", text: `${role} ` })] : [];
      return h("li", { "data-user": user }, h("a", { title: user }, ...label, h("bdi", { text: name })), h("span", { class: "likes" }));
    },
    fill(row, [user, likes]) {
      mark(row.firstChild, { href: pageOf("user", user) });
      say(row.lastChild, count(likes));
      row.style.setProperty("--share", likes / users[0][1]);
    },
  });
  byId("users-heads").hidden = users.length === 0;
  say(byId("users-note"), note);
}

/** @type {(tally: Tally, scope: Scope) => string} */
function noteOn({ users, likes, gap }, { kind, prefix }) {
  const posts = prefix && ` for the posts whose ids begin with “${prefix}”`;
  if (likes === 0) return `No ${nounOf(kind)}${posts}.`;
  const rows = users.length > ROWS ? `These are the top ${ROWS} of ${counted(users.length, "user")}. ` : "";
  return `${rows}In all, ${counted(users.length, "user")} gave ${amountOf(likes, kind)}${posts}. ${gap}`;
}

/** Counts and lists the users of a scope, or empties the list. @param {Scope | null} scope */
export async function showUsers(scope) {
  latest += 1;
  const number = latest;
  say(byId("users-title"), `Most active users${scope ? ` ${scope.when}` : ""}`);
  say(byId("count-users"), scope ? "Update" : "Show users");
  byId("lists").classList.toggle("with-users", Boolean(scope));
  show([], scope ? "Counting …" : "");
  if (!scope) return;
  say(byId("users-measure"), labelOf(scope.kind));
  try {
    const tally = await countUsers(scope, number);
    if (number === latest) show(tally.users, noteOn(tally, scope));
  } catch (error) {
    if (number === latest) show([], sentence(error.message));
  }
}
