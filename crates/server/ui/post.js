// The page of a post: its live counts, buttons for the kinds, and the users who like it.

import { get, segment } from "./api.js";
import { choice } from "./choice.js";
import { connection, labelSample } from "./connection.js";
import { counter } from "./counter.js";
import { byId, find, h, say } from "./dom.js";
import { DOWNVOTE, nounOf } from "./downvotes.js";
import { dayAndTime, sentence } from "./format.js";
import { loadSteps, showFailure, showSteps, sumOf } from "./history.js";
import { chip, kindMenu, selects } from "./kinds.js";
import { likes } from "./likes.js";
import { likesOf } from "./own.js";
import { periodRemoval } from "./period.js";
import { poll, sparing } from "./poll.js";
import { removal } from "./removal.js";
import { open } from "./stream.js";
import { query, subject } from "./subject.js";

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
    if (selects(menu.value(), like.kind ?? "like")) likers.change(like, true);
    scheduleCounts();
  },
  onRefused: (problem) => connected.lost(problem),
});

async function loadCounts() {
  await counts.load(() => get(`${path}${query({ kind: "*", consistency: "local" })}`));
  showCounts();
}

let isScheduled = false;

function showCounts() {
  isScheduled = false;
  counts.show();
  menu.offer(counts.kinds());
  likers.total(counts.total(), counts.downvotes());
  say(byId("likes-title"), menu.value() === DOWNVOTE ? "Downvoted by" : counts.downvotes() ? "Likes and downvotes" : "Liked by");
}

/** Shows counts that arrive together at once. */
function scheduleCounts() {
  if (!isScheduled) queueMicrotask(showCounts);
  isScheduled = true;
}

/* Who likes it, and since when. */

const likers = likes({
  type: "user",
  selector: menu.value,
  /** @param {object} parameters */
  request: (parameters) => get(`${path}/likes${query({ ...parameters, consistency: "local" })}`),
});
const period = periodRemoval({ post, selector: menu.value, onRemoved: reloadPlot });
const periods = choice(find("period"), reloadPlot);

async function loadPlot() {
  const [all, kind, span] = [counts.total(), menu.value(), periods.value()];
  const steps = await loadSteps(`${path}/history`, span, { kind });
  // The user may have selected something else meanwhile.
  if (kind !== menu.value() || span !== periods.value()) return loadPlot();
  say(byId("history-title"), `${kind === DOWNVOTE ? "Downvotes" : "Likes"} over time`);
  showSteps(steps, all, nounOf(kind));
  byId("history-plot").hidden = sumOf(steps, "likes") === 0;
  period.show(steps);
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
    if (selects(menu.value(), kind)) likers.change(data);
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

/** Loads the current state and then opens the stream. */
async function begin() {
  const [mayList] = await Promise.all([likers.load(), loadCounts(), counts.loadOwn()]);
  opening?.stop();
  connected.live();
  // Changes name users, as the list does.
  stream = open(`${path}/events${query({ kind: "*", changes: mayList })}`, {
    onEvent,
    onState: (state, problem) => (state === "lost" && problem ? connected.lost(problem, 1_000) : connected.live()),
  });
  refreshing = poll(sparing(refresh), {
    interval: REFRESH_INTERVAL,
    onLost: showFailure,
  });
  const copies = poll(showCopies, {
    interval: COPIES_INTERVAL,
    onLost(error) {
      if (!error.isTemporary) copies.stop();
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
    const { kinds = {} } = await likesOf(post, user);
    const chosen = Object.keys(kinds).filter((kind) => kinds[kind].liked && selects(menu.value(), kind));
    const given = chosen.filter((kind) => kind !== DOWNVOTE);
    const name = h("bdi", { text: user });
    if (given.length === 0) return byId("answer").replaceChildren("No, ", name, chosen.length ? " has downvoted this." : " doesn’t like this.");
    const { at } = given.length > 1 ? { at: "" }
      : await get(`${path}/likes/${segment(user)}${query({ kind: given[0], consistency: "local" })}`);
    const chips = given.join() === "like" ? ["."] : [":", ...given.flatMap((kind) => [" ", chip(kind)])];
    byId("answer").replaceChildren("Yes, ", name, ` likes this${at ? ` since ${dayAndTime(at)}` : ""}`, ...chips);
  } catch (error) {
    say(byId("answer"), sentence(error.message));
  }
});

/* The other nodes, and deletion. */

async function showCopies() {
  const cluster = await get("v1/cluster");
  const { members, sync, verdict, may_write: mayWrite } = cluster;
  labelSample(cluster);
  allowRemoval(mayWrite);
  period.allow(mayWrite);
  const others = members.filter(({ state }) => state !== "left").length;
  say(byId("copies"), others < 2 ? "" : sync === "in-sync" ? `The same on all ${others} nodes` : verdict);
}

const allowRemoval = removal({
  path: `v1/posts/${segment(post)}`,
  question: () => `Delete ${post} with all its likes? Only a backup can bring the likes back.`,
  verb: "Delete post",
  onDone: () => say(byId("outcome"), "This post was deleted. It takes no likes."),
});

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
  say(byId("outcome"), "Choose a post on the dashboard, or add ?post=ID to the address.");
}
