// A list of likes, with the kind of each and how long ago it was given. The pages of posts and users share it.

import { showAgo } from "./ago.js";
import { choice } from "./choice.js";
import { byId, find, h, list, say } from "./dom.js";
import { count, sentence } from "./format.js";
import { chip, isSeveral } from "./kinds.js";
import { showLink, siteLink } from "./links.js";
import { nameOfPost, pageOf } from "./subject.js";

/** Likes in the list at first, and how many more are added at a time. */
const PAGE = 30;

/** Likes in the whole list, so that a busy post does not fill the browser's memory. One request can return 1,000. */
const LIKES_MAX = 300;

/** Milliseconds between two updates of the ages. */
const INTERVAL = 10_000;

/**
 * Controls the list. New likes wait behind a button, so that the list does not move while the visitor reads it.
 *
 * `type` says what it names and links to: "user" or "post". `request({kind, order, limit})` returns likes from the API,
 * and `selector()` says of which kinds. Returns `{load(), restart(), change(like), total(n, when)}`: `load` requests the list
 * and returns whether the node permits that, `restart` does so for another selection, `change` applies a like or unlike
 * from an event, or one of the visitor, which shows at once, and `total` sets the number of all likes, or null,
 * and names their period. `restart` returns a promise that never fails.
 */
export function likes({ type, selector, request }) {
  const order = choice(find("order"), restart);
  /** By kind and id: both, when the like was given, which is "" if unknown, and whether an event brought it. */
  let items = new Map();
  /** The same for the likes in the list. */
  let shown = new Map();
  let limit = PAGE;
  let hasMore = false;
  let isLoaded = false;
  /** @type {number | null} */
  let all = null;
  let period = "";
  /** Why the node refuses the list. */
  let refusal = "";
  /** Whether the likes in the list are those of an earlier selection. */
  let isOutdated = false;
  let isScheduled = false;
  /** Whether the visitor has caused the scheduled change. */
  let isOwn = false;
  /**
   * Changes since the latest request was sent, whose answer may be older; null if there is none.
   * @type {object[] | null}
   */
  let late = null;

  /** @returns {[string, { id: string, kind: string, at: string, isNew: boolean }]} */
  function entry(like, kind, isNew) {
    // Kinds have no control characters.
    return [`${kind}\n${like[type]}`, { id: like[type], kind, at: like.at ?? "", isNew }];
  }

  function apply(change) {
    const added = entry(change, change.kind ?? "like", true);
    // The stream repeats the visitor's own like, which must stay in view.
    if (change.liked && items.get(added[0])?.at === added[1].at) return;
    items.delete(added[0]);
    if (!change.liked) return void shown.delete(added[0]);
    if (order.value() === "newest") items = new Map([added, ...items]);
    // Otherwise there may be unknown likes between the end of the list and this one.
    else if (!hasMore) items = new Map([...items, added]);
  }

  async function load() {
    const changes = [];
    late = changes;
    const kind = selector();
    let page = { likes: /** @type {any[]} */ ([]), next: null };
    let problem = "";
    try {
      page = await request({ kind, order: order.value(), limit });
    } catch (error) {
      if (error.isTemporary) {
        if (late === changes) late = null;
        throw error;
      }
      problem = [401, 403].includes(error.status) ? "This node doesn’t show you these likes." : sentence(error.message);
    }
    // A newer request replaces this one.
    if (late !== changes) return !problem;
    [late, refusal, isLoaded] = [null, problem, true];
    items = new Map(page.likes.map((like) => entry(like, like.kind ?? (isSeveral(kind) ? "like" : kind), false)));
    hasMore = Boolean(page.next);
    changes.forEach(apply);
    show(isOutdated);
    isOutdated = false;
    return !problem;
  }

  /** Loads the list because the visitor has asked for another one. */
  function reload() {
    isOutdated = true;
    return load().catch((error) => say(byId("likes-note"), sentence(error.message)));
  }

  function restart() {
    limit = PAGE;
    return reload();
  }

  /** Updates the page. New likes get into the list if `isAsked`, or if it has none. */
  function show(isAsked = false) {
    const focused = document.activeElement;
    const lengthBefore = shown.size;
    const isNewest = order.value() === "newest";
    // Times have the same format, so they are sorted as text. Those of the same second stay in the order of their arrival.
    const sorted = [...items].sort(([, a], [, b]) => (isNewest ? -1 : 1) * a.at.localeCompare(b.at));
    hasMore ||= sorted.length > limit;
    items = new Map(sorted.slice(0, limit));
    // A like that the node no longer lists was removed, unless other likes have pushed it beyond the end of the list.
    const end = [...items.values()].at(-1)?.at ?? "";
    const isBeyond = (/** @type {string} */ at) => hasMore && (isNewest ? at <= end : at >= end);
    shown = new Map([...shown].filter(([key, { at }]) => items.has(key) || isBeyond(at)));
    // An earlier like that takes the room of a removed one moves nothing.
    const oldest = [...shown.values()].at(-1);
    const fillsRoom = (/** @type {string} */ at) => isNewest && oldest && at < oldest.at;
    const fresh = [...items].filter(([key, { at }]) => !shown.has(key) && !fillsRoom(at)).length;
    if (isAsked || shown.size === 0 || fresh === 0) shown = items;
    const mayBeMore = hasMore && fresh === items.size;
    say(byId("fresh"), shown === items ? "" : `Show ${count(fresh)}${mayBeMore ? "+" : ""} new`);
    find("likes").classList.toggle("only-likes", !isSeveral(selector()) || [...shown.values()].every(({ kind }) => kind === "like"));
    list(find("likes"), [...shown], {
      key: ([key]) => key,
      make: ([, { id, kind, isNew }]) => h("li", { class: isNew ? "new" : null, "data-id": id, "data-kind": kind },
        // An id that is a number would read as a count without the word "User".
        h("a", { class: "id", title: id }, type === "post" ? nameOfPost(id) : h("bdi", { text: /^\d+$/.test(id) ? `User ${id}` : id })),
        type === "post" ? siteLink() : "", chip(kind), h("time")),
      fill(element, [, { id, at }]) {
        element.firstChild.href = pageOf(type, id);
        if (type === "post") showLink(element.children[1], id);
        showAgo(element.lastChild, at);
      },
    });
    byId("empty").hidden = !isLoaded || Boolean(all || refusal) || items.size > 0;
    byId("more").hidden = !hasMore || limit >= LIKES_MAX;
    byId("cut").hidden = !hasMore || limit < LIKES_MAX;
    say(byId("likes-note"), refusal || extent());

    // A button that disappears hands the focus to the first like that it has added.
    const focusLike = (/** @type {number} */ index) => find("likes").children[index]?.querySelector("a")?.focus();
    if (focused === byId("more") && byId("more").hidden) focusLike(lengthBefore);
    if (focused === byId("fresh") && shown === items) focusLike(0);
  }

  /** Says which part of the likes the list has. */
  function extent() {
    if (shown.size === 0) return "";
    const listed = `${order.value() === "newest" ? "Newest" : "Oldest"} ${count(shown.size)}`;
    if (all !== null && all > shown.size) return `${listed} of ${count(all)} ${period}`;
    if (hasMore) return `Only the ${listed.toLowerCase()} ${period}`;
    return period && `${count(shown.size)} ${period}`;
  }

  /** Shows changes that arrive together at once. */
  function schedule(isAsked = false) {
    isOwn ||= isAsked;
    if (isScheduled) return;
    isScheduled = true;
    requestAnimationFrame(() => {
      isScheduled = false;
      show(isOwn);
      isOwn = false;
    });
  }

  byId("fresh").addEventListener("click", () => show(true));
  byId("more").addEventListener("click", () => {
    limit += PAGE;
    reload();
  });
  setInterval(() => {
    if (!document.hidden) show();
  }, INTERVAL);

  return {
    load,
    restart,
    change(like, isOwn = false) {
      late?.push(like);
      apply(like);
      schedule(isOwn);
    },
    total(n, when = "") {
      all = n;
      period = when;
      schedule();
    },
  };
}
