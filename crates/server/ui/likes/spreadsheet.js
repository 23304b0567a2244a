// The top posts as a file. The message and the name of the file both say if the file lacks posts.

import { count, counted } from "../shared/format.js";
import { labelOf } from "../shared/kinds.js";
import { hasPattern, linkOf } from "../shared/links.js";
import { download, needsApostrophe } from "./csv.js";
import { searchTop } from "./search.js";
import { POSTS_MAX, countedBy, gapOf, hasScores, loadTop } from "./top-requests.js";

/** @typedef {import("./top-requests.js").Post} Post */
/** @typedef {import("./top-requests.js").Scope} Scope */

const APOSTROPHES = "Some ids have an apostrophe in front, so that a spreadsheet does not change them. The command “likewise top --json” prints the exact ids.";

/** The day of a moment in the browser's time zone, as in 2026-03-01. @param {number} moment */
const dateOf = (moment) => new Date(moment - new Date(moment).getTimezoneOffset() * 60_000).toISOString().slice(0, 10);

/** The posts of the file, and a sentence on the posts that it lacks, or "". @type {(scope: Scope, text: string) => Promise<{ posts: Post[], lack: string }>} */
async function loadPosts(scope, text) {
  const { posts, hasMore, caveat } = await (text ? searchTop(scope, text) : loadTop(scope, POSTS_MAX));
  if (caveat || !hasMore) return { posts, lack: caveat };
  const limit = `the ${scope.isWorstFirst ? "worst" : "top"} ${count(POSTS_MAX)} posts`;
  return { posts, lack: text ? `The file may lack posts, because the search sees only ${limit} in full.` : `The file has only ${limit}.` };
}

/** @type {(posts: Post[], scope: Scope) => (string | number)[][]} */
function tableOf(posts, scope) {
  const given = scope.kind === "*" ? "Likes, reactions and upvotes" : "Upvotes";
  const counts = hasScores(posts) ? [given, "Downvotes", "Score"] : [labelOf(countedBy(scope))];
  const hasLinks = hasPattern() || posts.some(({ post }) => linkOf(post));
  const rows = posts.map(({ post, likes, score }) =>
    [post, likes, ...(score === undefined ? [] : [likes - score, score]), ...(hasLinks ? [linkOf(post) ?? ""] : [])]);
  return [["Post", ...counts, ...(hasLinks ? ["Link"] : [])], ...rows];
}

/**
 * Saves the posts of the list, also those that it does not show yet, and returns what to tell the owner.
 * @type {(scope: Scope, text: string) => Promise<string>}
 */
export async function saveTable(scope, text) {
  const { posts, lack } = await loadPosts(scope, text);
  const first = scope.since ? dateOf(Date.parse(scope.since)) : "all-time";
  const last = dateOf(scope.until ? Math.min(Date.parse(scope.until) - 1, Date.now()) : Date.now());
  const filter = text || scope.prefix;
  const name = `${scope.isWorstFirst ? "worst" : "top"}-posts-${first}-to-${last}${filter && "-filtered"}${lack && "-partial"}.csv`;
  download(name, tableOf(posts, scope));
  const saved = `Saved ${counted(posts.length, "post")}${filter && ` for the search “${filter}”`} as ${name}.`;
  return [saved, lack, gapOf(scope), posts.some(({ post }) => needsApostrophe(post)) && APOSTROPHES].filter(Boolean).join(" ");
}
