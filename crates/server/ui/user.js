// The page of a user: how many likes the user has given, and to which posts.

import { get, segment } from "./api.js";
import { connection, labelSample } from "./connection.js";
import { byId, find, say } from "./dom.js";
import { DOWNVOTE, andDownvotes, less, nounOf, withDownvotes } from "./downvotes.js";
import { count } from "./format.js";
import { isSeveral, kindMenu, remember } from "./kinds.js";
import { likes } from "./likes.js";
import { poll } from "./poll.js";
import { removal } from "./removal.js";
import { query, subject } from "./subject.js";

/** Milliseconds between two requests. There is no event stream for a user. */
const INTERVAL = 5_000;

const user = subject("user");
const path = `v1/users/${segment(user)}`;
const connected = connection({ badge: find("connection"), place: byId("notices"), retry: () => polling?.now() });
const menu = kindMenu(find("kind"), restart);
/** @type {HTMLInputElement} */
const field = find("prefix");
let prefix = new URLSearchParams(location.search).get("prefix") ?? "";
field.value = prefix;

const liked = likes({
  type: "post",
  selector: menu.value,
  /** @param {object} parameters */
  async request(parameters) {
    const page = await get(`${path}/likes${query({ ...parameters, prefix })}`);
    menu.offer(page.likes.flatMap(({ kind }) => kind ?? []));
    return page;
  },
});

async function loadCount() {
  const kind = menu.value();
  const [all, down] = await withDownvotes(kind, (kind) => get(`${path}${query({ kind })}`));
  if (kind !== menu.value()) return;
  const [given, downvotes] = [less(all.likes, down?.likes), down?.likes ?? 0];
  const noun = isSeveral(kind) || kind === DOWNVOTE ? nounOf(kind) : "liked post";
  say(find("count"), count(given));
  say(byId("unit"), `${noun}${given === 1 ? "" : "s"}${andDownvotes(downvotes)}`);
  // The counts are those of all posts.
  liked.total(prefix ? null : given, prefix ? 0 : downvotes);
  say(byId("empty"), prefix ? "This user likes no post that begins like this." : "This user likes no posts.");
}

async function load() {
  await Promise.all([loadCount(), liked.load()]);
}

function restart() {
  liked.restart();
  loadCount().catch((error) => connected.lost(error));
}

byId("narrow").addEventListener("submit", (event) => {
  event.preventDefault();
  prefix = field.value;
  remember("prefix", prefix);
  restart();
});

const polling = user ? poll(load, {
  interval: INTERVAL,
  onLive: connected.live,
  onLost(error, milliseconds) {
    connected.lost(error, milliseconds);
    // A retry can't fix an invalid id or a missing token.
    if (!error.isTemporary) polling?.stop();
  },
}) : null;
byId("hint").hidden = Boolean(user);
const allowRemoval = removal({
  path: `v1/users/${segment(user)}`,
  question: () => `Erase ${user} and all their likes? Only a backup can bring the likes back.`,
  verb: "Erase user",
  onDone: () => polling?.now(),
});
// Tokens of users can’t read the state of the cluster, and don’t permit to erase users.
if (user) {
  get("v1/cluster").then((cluster) => {
    labelSample(cluster);
    allowRemoval(cluster.may_write);
  }, () => allowRemoval(false));
}
