// The latest likes on the dashboard: those that the node has, and then new ones as they happen.

import { showAgo } from "../shared/ago.js";
import { get } from "../shared/api.js";
import { byId, h, list, say } from "../shared/dom.js";
import { sentence } from "../shared/format.js";
import { chip, nounOf, selects } from "../shared/kinds.js";
import { showLink, siteLink } from "../shared/links.js";
import { poll, sparing } from "../shared/poll.js";
import { open } from "../shared/stream.js";
import { nameOfPost, nameOfUser, pageOf, query } from "../shared/subject.js";

/** Likes in the list. The rows stay where they are, and only their texts move. */
const ROWS = 7;

/** Milliseconds between two updates, so that a busy list can be read. */
const INTERVAL = 500;

/** Milliseconds between two requests for the list. The stream leaves out bursts, clears, erasures and its own breaks. */
const REFRESH_INTERVAL = 5_000;

/**
 * Starts the list. Returns `narrow({prefix, kind})`, which selects its likes, and must be called first. The prefix is
 * empty or ends in "/". `onChange()` is called for each change of the selected likes.
 * @param {() => void} onChange
 */
export function latestLikes(onChange) {
  let scope = { prefix: "", kind: "" };
  /** @type {any[]} */
  let likes = [];
  /** Changes since the running request was sent, whose answer may be older. @type {any[] | null} */
  let late = null;
  let isScheduled = false;

  function apply(change) {
    likes = likes.filter((like) => ["post", "user", "kind"].some((field) => like[field] !== change[field]));
    // An imported like arrives now, but belongs at its own time. Times have one format, so they are sorted as text.
    if (change.liked) likes = [change, ...likes].sort((a, b) => (b.at ?? "").localeCompare(a.at ?? "")).slice(0, 2 * ROWS);
  }

  async function refresh() {
    if (!scope.kind) return;
    let asked, page;
    // The user may have selected other likes meanwhile.
    do {
      [asked, late] = [scope, []];
      // The spare likes replace those that are unliked.
      page = await get(`v1/likes${query({ ...asked, limit: 2 * ROWS })}`);
    } while (asked !== scope);
    likes = page.likes.map((like) => ({ kind: scope.kind, ...like }));
    late.forEach(apply);
    late = null;
    say(byId("quiet"), `New ${nounOf(scope.kind)} appear here.`);
    show(likes);
  }
  const polling = poll(sparing(refresh), {
    interval: REFRESH_INTERVAL,
    onLost({ message }) {
      late = null;
      say(byId("quiet"), sentence(message));
      show(likes);
    },
  });

  open("v1/events?kind=*", {
    onEvent(type, data) {
      const change = { kind: "like", ...data };
      if (type !== "change" || !change.post.startsWith(scope.prefix) || !selects(scope.kind, change.kind)) return;
      late?.push(change);
      apply(change);
      onChange();
      if (isScheduled) return;
      isScheduled = true;
      setTimeout(() => {
        isScheduled = false;
        show(likes);
      }, INTERVAL);
    },
  });

  return (/** @type {typeof scope} */ next) => {
    if (next.prefix === scope.prefix && next.kind === scope.kind) return;
    [scope, likes] = [{ prefix: next.prefix, kind: next.kind }, []];
    byId("latest-title").replaceChildren(`Latest ${nounOf(next.kind)}`, ...(next.prefix ? [" of ", h("bdi", { text: next.prefix })] : []));
    polling.now();
  };
}

/** @param {{ user: string, post: string, kind: string, at?: string }[]} likes */
function show(likes) {
  byId("quiet").hidden = likes.length > 0;
  const link = () => h("a", { class: "id" }, h("bdi"));
  list(byId("latest"), likes.slice(0, ROWS).map((like, row) => ({ ...like, row })), {
    key: ({ row }) => String(row),
    // An id can be a number, which would read as a count without the word "user".
    make: () => h("li", {}, h("p", { class: "what" }, link()), siteLink(), h("p", { class: "who" }, h("span"), link()), h("time")),
    fill(row, { user, post, kind, at }) {
      const [what, site, who] = row.querySelectorAll("a");
      [what.href, who.href] = [pageOf("post", post), pageOf("user", user)];
      if (what.textContent !== post) what.replaceChildren(nameOfPost(post));
      showLink(site, post);
      const [role, name] = nameOfUser(user);
      say(who.firstChild, name);
      row.querySelector("span").replaceChildren(chip(kind), ` from ${role} `);
      showAgo(row.lastChild, at);
    },
  });
}
