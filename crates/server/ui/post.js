// The page of a post: its live count, a like button, and the users who like it.

import { Problem, del, get, keep, segment, put } from "./api.js";
import { connection } from "./connection.js";
import { byId, find, mark, say } from "./dom.js";
import { count, dayAndTime, sentence } from "./format.js";
import { history } from "./history.js";
import { likes } from "./likes.js";
import { poll, sparing } from "./poll.js";
import { removal } from "./removal.js";
import { open } from "./stream.js";
import { query, subject } from "./subject.js";

/** Milliseconds between two updates of what the stream does not send. */
const REFRESH_INTERVAL = 2_000;

/** Milliseconds between two requests for the state of the cluster. */
const COPIES_INTERVAL = 5_000;

/** How often a write is sent if there is no answer. The waits double, starting with one second. */
const ATTEMPTS_MAX = 4;

/** A version that is further ahead of a write comes from a clear or a reopening, and not from the user's clicks. */
const CLICKS_AHEAD_MAX = 100;

const USER = "likewise-user";
const post = subject("post");
const path = `v1/posts/${segment(post)}`;

/** @type {HTMLButtonElement} */
const button = find("like");
/** @type {HTMLInputElement} */
const field = find("user");

/** @type {ReturnType<typeof poll> | null} */
let opening = null;
/** @type {ReturnType<typeof open> | null} */
let stream = null;
const retry = () => (stream ?? opening)?.now();
const connected = connection({ badge: find("connection"), place: byId("notices"), retry });

/* The count. */

let total = null;
/** Counts that the node has sent. */
let counts = 0;

/** The count, corrected by the user's own change that it does not include yet. */
function showTotal() {
  if (total === null) return;
  const own = wanted === null || wanted === mine.liked ? 0 : wanted ? 1 : -1;
  say(find("count"), count(total + own));
  say(byId("unit"), total + own === 1 ? "like" : "likes");
}

function showCount(n) {
  total = n;
  counts += 1;
  showTotal();
  likers.total(n);
}

/* The user's own like. */

/** The newest known state of the user's like; its version is null until the node has answered. `wanted` is the state that
 * the user chose, while it is being saved. */
let mine = { user: "", liked: false, version: null };
/** @type {boolean | null} */
let wanted = null;

function showMine() {
  const liked = wanted ?? mine.liked;
  mark(button, { "aria-pressed": liked, "aria-busy": wanted === null ? null : "true" });
  say(byId("verb"), liked ? "Liked" : "Like");
  button.disabled = total === null;
  showTotal();
}

/** Applies a state unless it is older than the known one: answers and events may arrive out of order. */
function update({ user, liked, version }) {
  if (user !== mine.user || version < (mine.version ?? 0)) return;
  mine = { user, liked, version };
  showMine();
}

async function switchUser(user) {
  if (mine.user !== user) wanted = null;
  mine = { user, liked: false, version: null };
  showMine();
  await loadMine();
}

async function loadMine() {
  const { user } = mine;
  if (user) update(await get(`${path}/likes/${segment(user)}${query()}`));
}

/** Saves a like or unlike. */
async function write(liked) {
  const author = mine.user;
  if (mine.version === null) await switchUser(author);
  const { user, version } = mine;
  // The user who is named now has not clicked.
  if (user !== author || version === null) throw new Problem(0, "Not sent", "the name was changed");
  const saved = await send(user, liked, version);
  // A clear has made the version void, but the click still stands.
  const wasCleared = saved.liked !== liked && saved.version > version + CLICKS_AHEAD_MAX;
  return wasCleared ? send(user, liked, saved.version) : saved;
}

/** Sends a write. All attempts have the same `seen`, which makes retries safe. */
async function send(user, liked, seen) {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await (liked ? put : del)(`${path}/likes/${segment(user)}${query({ seen })}`);
    } catch (error) {
      if (!(error instanceof Problem) || !error.isTemporary || attempt === ATTEMPTS_MAX) throw error;
      say(byId("outcome"), `${sentence(error.message)} Retrying …`);
      await new Promise((resolve) => setTimeout(resolve, 500 * 2 ** attempt));
    }
  }
}

async function toggle() {
  const { user } = mine;
  if (!user) {
    say(byId("outcome"), "Enter your name to like this.");
    field.focus();
  }
  if (!user || wanted !== null) return;
  const liked = !mine.liked;
  wanted = liked;
  showMine();
  say(byId("outcome"), "\u00a0");
  const before = counts;
  try {
    const saved = await write(liked);
    if (mine.user !== user) return;
    wanted = null;
    update(saved);
    // If the stream has sent a count meanwhile, this answer may be older.
    if (counts === before && saved.likes !== undefined) showCount(saved.likes);
    likers.change(saved, true);
    say(byId("outcome"), saved.liked === liked ? "Saved." : "Not changed: a newer change was made elsewhere.");
  } catch (error) {
    if (mine.user !== user) return;
    wanted = null;
    const change = liked ? "like" : "unlike";
    say(byId("outcome"), error.isTemporary
      ? `Couldn’t confirm your ${change}. It’s safe to try again. ${sentence(error.message)}`
      : `Not saved: ${error.message}.`);
    if (error.status === 401) connected.lost(error);
  }
  showMine();
}
button.addEventListener("click", toggle);

/* Who likes it, and since when. */

// Voters don't agree on times, so no node can sort the list by them with a stronger consistency.
const likers = likes({
  type: "user",
  request: (limit) => get(`${path}/likes${query({ order: "newest", consistency: "local", limit })}`),
});
const plot = history({
  request: (parameters) => get(`${path}/history${query(parameters)}`),
  total: () => total,
  onChange() {
    stale.add(plot.load);
    refreshing?.now();
  },
});

/** What to load again: the stream has no history, and leaves out changes if there are many at once. */
const stale = new Set([plot.load]);
/** @type {ReturnType<typeof poll> | null} */
let refreshing = null;

async function refresh() {
  const loads = [...stale];
  stale.clear();
  try {
    await Promise.all(loads.map((load) => load()));
  } catch (error) {
    for (const load of loads) stale.add(load);
    throw error;
  }
}

/* The stream: counts and changes as they happen. */

/** Changes since the last count. */
let received = 0;
/** The last count of the stream, with the changes since. */
let expected = 0;

function onEvent(type, data) {
  if (type === "count") {
    // Likes that a clear or an erasure removed have no events.
    if (data.likes < expected) stale.add(loadMine).add(likers.load);
    expected = data.likes;
    showCount(data.likes);
    showMine();
    stale.add(plot.load);
    if (data.changes > received) stale.add(likers.load);
    received = 0;
  } else if (type === "change") {
    received += 1;
    expected += data.liked ? 1 : -1;
    update(data);
    likers.change(data);
  } else if (type === "gap") {
    stale.add(likers.load);
    switchUser(mine.user).catch((error) => say(byId("outcome"), sentence(error.message)));
  }
}

/** Loads the current state and then opens the stream. */
async function begin() {
  const [current] = await Promise.all([get(`${path}${query()}`), likers.load(), switchUser(field.value)]);
  showCount(current.likes);
  expected = current.likes;
  showMine();
  opening?.stop();
  connected.live();
  stream = open(`${path}/events${query()}`, {
    onEvent,
    onState: (state, problem) => (state === "live" ? connected.live() : connected.lost(problem, 1_000)),
  });
  refreshing = poll(sparing(refresh), {
    interval: REFRESH_INTERVAL,
    onLost: (error) => say(byId("history-words"), sentence(error.message)),
  });
  poll(showCopies, { interval: COPIES_INTERVAL });
}

field.value = keep("localStorage", USER) ?? "";
async function rename() {
  keep("localStorage", USER, field.value);
  say(byId("outcome"), "\u00a0");
  try {
    await switchUser(field.value);
  } catch (error) {
    say(byId("outcome"), sentence(error.message));
  }
}
field.addEventListener("change", () => {
  if (field.value !== mine.user) rename();
});
field.addEventListener("keydown", async ({ key, isComposing }) => {
  // While a name is composed, in Japanese for example, Enter only ends the word.
  if (key !== "Enter" || isComposing || !field.value) return;
  await rename();
  if (mine.version !== null && !mine.liked) toggle();
});

/* Does another user like it? */

/** @type {HTMLInputElement} */
const asked = byId("asked");
byId("ask").addEventListener("submit", async (event) => {
  event.preventDefault();
  const user = asked.value;
  try {
    const { liked, at } = await get(`${path}/likes/${segment(user)}${query()}`);
    const since = at ? ` since ${dayAndTime(at)}` : "";
    say(byId("answer"), liked ? `Yes, ${user} likes this${since}.` : `No, ${user} doesn’t like this.`);
  } catch (error) {
    say(byId("answer"), sentence(error.message));
  }
});

/* The other nodes, and deletion. */

async function showCopies() {
  const { members, sync, verdict, may_write: mayWrite } = await get("v1/cluster");
  allowRemoval(mayWrite);
  const others = members.filter(({ state }) => state !== "left").length;
  say(byId("copies"), others < 2 ? "" : sync === "in-sync" ? `The same on all ${others} nodes` : verdict);
}

const allowRemoval = removal({
  path: `v1/posts/${segment(post)}`,
  question: () => `Delete ${post} with all its likes? The likes can’t be restored.`,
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
