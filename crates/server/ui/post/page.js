// The page of a post: its live counts, buttons for the kinds, and the users who like it.

import { get, isDenied, segment } from "../shared/api.js";
import { during, loadPeriod, periodMenu, sumOf } from "../shared/periods.js";
import { connection, labelSample } from "../shared/connection.js";
import { counter } from "./counter.js";
import { byId, find, say } from "../shared/dom.js";
import { emptiness } from "../shared/emptiness.js";
import { capitalized, count, sentence } from "../shared/format.js";
import { showFailure, showSteps } from "../shared/bar-chart.js";
import { kindMenu, nounOf, selects } from "../shared/kinds.js";
import { likes } from "../shared/like-list.js";
import { offerSetup } from "../shared/link-button.js";
import { hasPattern, showLink } from "../shared/links.js";
import { poll, sparing } from "../shared/poll.js";
import { open } from "../shared/stream.js";
import { query, subject } from "../shared/subject.js";
import { followDrags, loadRange, showBand } from "./zoom.js";

/** Milliseconds between two updates of what the stream does not send. */
const REFRESH_INTERVAL = 2_000;

/** Milliseconds between two requests for the state of the cluster. */
const COPIES_INTERVAL = 5_000;

const post = subject("post");
const path = `v1/posts/${segment(post)}`;

/** @type {ReturnType<typeof poll> | null} */
let opening = null;
/** @type {ReturnType<typeof open> | null} */
let stream = null;
const retry = () => (stream ?? opening)?.now();
const connected = connection({ badge: find("connection"), place: byId("notices"), retry });

/* The counts. Voters agree neither on all kinds together nor on times, so the page reads with consistency `local`. */

const menu = kindMenu(find("kind"), () => {
  showCounts();
  likers.restart();
  reloadPlot();
});
const counts = counter({
  post,
  selector: menu.value,
  onSaved(like) {
    showChange(like, true);
    scheduleCounts();
  },
  onRefused: (problem) => connected.lost(problem),
});

async function loadCounts() {
  const before = deletions;
  const answer = get(`${path}${query({ kind: "*", consistency: "local" })}`);
  await counts.load(() => answer);
  const { deleted } = await answer;
  if (deletions === before) isDeleted = Boolean(deleted);
  showCounts();
}

let isScheduled = false;

function showCounts() {
  isScheduled = false;
  const before = menu.value();
  menu.offer(counts.kinds());
  // The first kind that a post gets becomes the selected one.
  if (stream && menu.value() !== before) likers.restart();
  counts.show();
  showDeletion();
  likers.total(listed.since ? sumOf(steps) : counts.total(), listed.name);
  const hasOthers = Boolean(listed.since) && counts.total() > 0;
  say(byId("nobody"), hasOthers ? `Nobody ${listed.name}.` : "Nobody yet.");
  byId("all-time").hidden = !hasOthers;
  say(byId("likes-title"), menu.value() === "like" ? "Liked by" : `${capitalized(nounOf(menu.value()))} by user`);
}

/** Shows counts that arrive together at once. */
function scheduleCounts() {
  if (!isScheduled) queueMicrotask(showCounts);
  isScheduled = true;
}

/* Who likes it, and since when. */

/**
 * The period of the list, which is that of the chart. Without `since` the list has all likes, also those without a time,
 * and without `until` the period is still running.
 */
let listed = { name: "", since: "", until: "" };

const likers = likes({
  type: "user",
  selector: menu.value,
  /** @param {object} parameters */
  request: (parameters) => get(`${path}/likes${query({ ...parameters, since: listed.since, until: listed.until, consistency: "local" })}`),
});

/** @type {(like: { kind?: string, liked: boolean, at?: string }, isOwn?: boolean) => void} */
function showChange(like, isOwn = false) {
  if (!selects(menu.value(), like.kind ?? "like")) return;
  // The answer to the visitor's own click may have no time.
  const at = isOwn && !like.at ? Date.now() : Date.parse(like.at ?? "");
  const hasBegun = !listed.since || at >= Date.parse(listed.since);
  const hasEnded = listed.until && at >= Date.parse(listed.until);
  likers.change({ ...like, liked: like.liked && hasBegun && !hasEnded }, isOwn);
}

byId("all-time").addEventListener("click", () => {
  /** @type {HTMLSelectElement} */
  const select = find("period");
  select.value = "all";
  select.dispatchEvent(new Event("change"));
  select.focus();
});

/** Loaded only for those who may remove likes. @type {ReturnType<typeof import("./period-removal.js").periodRemoval> | undefined} */
let period;
const periods = periodMenu(find("period"), () => zoomTo(null));

/** The part of the period that the chart shows, or null for the whole period. @type {import("./zoom.js").Range | null} */
let range = null;
/** @type {import("../shared/periods.js").Step[]} */
let steps = [];

/** @param {typeof range} next */
function zoomTo(next) {
  range = next;
  byId("zoom-out").hidden = !range;
  reloadPlot();
}
byId("zoom-out").addEventListener("click", () => {
  zoomTo(null);
  find("period").focus();
});
followDrags({
  onDrag: (first, last) => period?.isOpen() || showBand(first, last),
  onEnd: (first, last) => period?.isOpen() || zoomTo({ since: Date.parse(steps[first].since), until: Date.parse(steps[last].until) }),
});

async function loadPlot() {
  const [all, kind, span, part] = [counts.total(), menu.value(), periods.value(), range];
  const history = `${path}/history`;
  const loaded = part ? await loadRange(history, { kind }, part) : (await loadPeriod(history, { kind }, span)).steps;
  // The user may have selected something else meanwhile.
  if (kind !== menu.value() || span !== periods.value() || part !== range) return loadPlot();
  steps = loaded;
  const noun = capitalized(nounOf(kind));
  // Likes without a time are in no step.
  const isAllTime = span === "all" && !part;
  const figure = isAllTime ? all : sumOf(steps);
  const name = part ? "in the zoomed chart" : during(span);
  say(byId("figure-title"), `${noun} ${name}`);
  say(find("figure"), count(figure));
  say(byId("history-title"), `${noun} by ${steps[0].unit}`);
  showSteps(steps, figure, kind);
  byId("history-plot").hidden = sumOf(steps) === 0;
  period?.show(steps);

  const before = listed;
  const { until } = steps[steps.length - 1];
  listed = { name, since: isAllTime ? "" : steps[0].since, until: isAllTime || Date.parse(until) > Date.now() ? "" : until };
  if (listed.since !== before.since || listed.until !== before.until) await likers.restart();
  showCounts();
}

/** What to load again: the stream has no history, and leaves out changes if there are many at once. @type {Set<Function>} */
const stale = new Set([loadPlot]);
/** @type {ReturnType<typeof poll> | null} */
let refreshing = null;

function reloadPlot() {
  stale.add(loadPlot);
  refreshing?.now();
}

async function refresh() {
  const loads = [...stale];
  stale.clear();
  try {
    await Promise.all(loads.map((load) => load()));
  } catch (error) {
    if (error.isTemporary) loads.forEach((load) => stale.add(load));
    throw error;
  }
}

/* The stream: counts and changes as they happen. */

/** By kind: the last count with the changes since, and how many changes that were. */
const tallies = new Map();

function onEvent(type, data) {
  const kind = data.kind ?? "like";
  const { expected, received } = tallies.get(kind) ?? { expected: 0, received: 0 };
  if (type === "change") {
    tallies.set(kind, { expected: expected + (data.liked ? 1 : -1), received: received + 1 });
    counts.change({ ...data, kind });
    showChange(data);
    // Earlier likes take the room of those that were removed.
    if (!data.liked) stale.add(likers.load);
    return;
  }
  if (type === "count") {
    tallies.set(kind, { expected: data.likes, received: 0 });
    counts.count(kind, data.likes);
    scheduleCounts();
  }
  stale.add(loadPlot);
  // Changes are missing after a gap, and before the first count of a connection, which has no `changes`. A kind that has
  // lost all its likes may have no count.
  const isExplained = type === "count" && data.changes === received && data.likes >= expected;
  if (!isExplained) stale.add(loadCounts).add(counts.loadOwn).add(likers.load);
}

/** The chart and the list show only after these requests have ended, because each answer adds lines that would move them. */
const awaited = new Set(["plot", "cluster"]);

/** @param {"plot" | "cluster"} ended */
function reveal(ended) {
  awaited.delete(ended);
  if (awaited.size === 0) byId("history").removeAttribute("aria-busy");
}

/** Loads the current state and then opens the stream. */
async function begin() {
  // The counts decide which kind the list shows.
  await loadCounts();
  const [mayList] = await Promise.all([likers.load(), counts.loadOwn()]);
  opening?.stop();
  connected.live();
  // Changes name users, as the list does.
  stream = open(`${path}/events${query({ kind: "*", changes: mayList })}`, {
    onEvent,
    onState: (state, problem) => (state === "lost" && problem ? connected.lost(problem, 1_000) : connected.live()),
  });
  refreshing = poll(sparing(refresh), {
    interval: REFRESH_INTERVAL,
    onLive: () => reveal("plot"),
    onLost(problem) {
      showFailure(problem);
      reveal("plot");
    },
  });
  const copies = poll(showCopies, {
    interval: COPIES_INTERVAL,
    onLive: () => reveal("cluster"),
    onLost(error) {
      if (!error.isTemporary) copies.stop();
      if (isDenied(error)) connected.offerLogin();
      reveal("cluster");
    },
  });
}

/* Does another user like it? */

/** @type {HTMLInputElement} */
const asked = byId("asked");
byId("ask").addEventListener("submit", async (event) => {
  event.preventDefault();
  const user = asked.value;
  try {
    const { lookUp } = await import("./lookup.js");
    byId("answer").replaceChildren(...await lookUp(post, user));
  } catch (error) {
    say(byId("answer"), sentence(error.message));
  }
});

/* The post on the owner's site. */

function showSite() {
  showLink(byId("visit"), post);
  const isSetUp = hasPattern() || !byId("visit").hidden;
  say(byId("link"), isSetUp ? "Change links" : "Open on your site …");
  byId("link").classList.toggle("quiet", isSetUp);
}
offerSetup(() => post, showSite);
showSite();

/* The other nodes, and deletion. */

let isDeleted = false;
/** Counts the owner's deletions and reopenings. An answer from before the latest one is outdated. */
let deletions = 0;
let mayWrite = false;
const empty = emptiness("post", post);

function showDeletion() {
  for (const part of document.querySelectorAll(".of-subject")) part.toggleAttribute("hidden", isDeleted);
  byId("deleted").hidden = !isDeleted;
  byId("reopen").hidden = !mayWrite;
  byId("deletion").hidden = !mayWrite || isDeleted;
  empty.update(mayWrite && !isDeleted && counts.isEmpty());
}

/** @param {boolean} isNowDeleted */
function onDeletion(isNowDeleted) {
  deletions += 1;
  isDeleted = isNowDeleted;
  showDeletion();
}

async function showCopies() {
  const cluster = await get("v1/cluster");
  const { members, sync, verdict } = cluster;
  labelSample(cluster);
  if (cluster.may_write && !period) {
    // The questions load before a click, so that they can also appear while the node does not answer.
    const [{ periodRemoval }, { offerDeletion }] = await Promise.all([import("./period-removal.js"), import("./deletion.js")]);
    period = periodRemoval({ post, selector: menu.value, onRemoved: () => (reloadPlot(), likers.restart()) });
    period.show(steps);
    offerDeletion({ post, path, warnings: empty.warnings, onChange: onDeletion });
  }
  mayWrite = cluster.may_write;
  period?.allow(mayWrite);
  showDeletion();
  // No event tells that a post without likes was deleted or reopened.
  if (counts.isEmpty()) stale.add(loadCounts);
  const others = members.filter(({ state }) => state !== "left").length;
  say(byId("copies"), others < 2 ? "" : sync === "in-sync" ? `The same on all ${others} nodes` : verdict);
}

if (post) {
  opening = poll(begin, {
    interval: 1_000,
    onLost(error, milliseconds) {
      connected.lost(error, milliseconds);
      // A retry can't fix an invalid id or a missing token.
      if (!error.isTemporary) opening?.stop();
    },
  });
} else {
  say(byId("outcome"), "Choose a post on the page “Likes”, or add ?post=ID to the address.");
}
