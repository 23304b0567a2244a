// The page of a user: how many likes the user has given, when, and to which posts.

import { loadActivity } from "./activity.js";
import { moderation } from "./moderation.js";
import { showAgo } from "../shared/ago.js";
import { get, segment } from "../shared/api.js";
import { connection, labelSample } from "../shared/connection.js";
import { byId, find, say } from "../shared/dom.js";
import { capitalized, count, sentence } from "../shared/format.js";
import { kindMenu, nounOf } from "../shared/kinds.js";
import { likes } from "../shared/like-list.js";
import { poll, sparing } from "../shared/poll.js";
import { parameter, query, remember, subject } from "../shared/subject.js";

/** Milliseconds between two requests. There is no event stream for a user. */
const INTERVAL = 5_000;

const user = subject("user");
const path = `v1/users/${segment(user)}`;
const connected = connection({ badge: find("connection"), place: byId("notices"), retry: () => polling?.now() });
const menu = kindMenu(find("kind"), restart, "*");
/** @type {HTMLInputElement} */
const field = find("prefix");
let prefix = parameter("prefix");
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

const showModeration = moderation({ user, path, onChange: restart });

/** Whether the token permits to remove likes and users; undefined until the node has said so. @type {boolean | undefined} */
let mayWrite;

async function loadPermission() {
  if (mayWrite !== undefined) return;
  try {
    const cluster = await get("v1/cluster");
    labelSample(cluster);
    mayWrite = cluster.may_write;
  } catch (error) {
    // Tokens of users can’t read the state of the cluster, and don’t permit to erase users.
    if (!error.isTemporary) mayWrite = false;
  }
}

/** Counts the selections and actions. An answer from before the latest one is outdated. */
let generation = 0;

async function loadCount() {
  const [kind, began] = [menu.value(), generation];
  const countOf = (/** @type {string} */ kind) => get(`${path}${query({ kind })}`);
  const [all, other] = await Promise.all([countOf(kind), countOf(kind === "*" ? "like" : "*"), loadPermission()]);
  if (began !== generation) return;
  showModeration({ isErased: Boolean(all.erased), mayWrite: Boolean(mayWrite), isEmpty: !all.likes && !other.likes });
  const noun = kind === "*" && other.likes === all.likes ? "like" : kind;
  say(find("count"), count(all.likes));
  say(byId("unit"), `${capitalized(nounOf(noun))} of all time`);
  // The counts are those of all posts.
  liked.total(prefix ? null : all.likes);
  say(byId("empty"), prefix ? "This user likes no post that begins like this." : "This user likes no posts.");
  await loadTimes(kind, noun).catch((error) => say(byId("history-words"), sentence(error.message)));
  byId("history").removeAttribute("aria-busy");
}

/** Shows when the user has given likes of this kind. @type {(kind: string, noun: string) => Promise<void>} */
async function loadTimes(kind, noun) {
  const began = generation;
  const orders = ["oldest", "newest"];
  const ends = orders.map((order) => get(`${path}/likes${query({ kind, order, limit: 1 })}`));
  const [activity, ...pages] = await Promise.all([loadActivity(path, kind), ...ends]);
  if (began !== generation) return;
  menu.offer(activity.kinds);
  activity.show(noun);
  pages.forEach(({ likes: [like] }, end) => (like ? showAgo(find(orders[end]), like.at) : say(find(orders[end]), "–")));
}

async function load() {
  await Promise.all([loadCount(), liked.load()]);
}

function restart() {
  generation += 1;
  liked.restart();
  loadCount().catch((error) => connected.lost(error));
}

byId("narrow").addEventListener("submit", (event) => {
  event.preventDefault();
  prefix = field.value;
  remember("prefix", prefix);
  restart();
});

const polling = user ? poll(sparing(load), {
  interval: INTERVAL,
  onLive: connected.live,
  onLost(error, milliseconds) {
    connected.lost(error, milliseconds);
    // A retry can't fix an invalid id or a missing token.
    if (!error.isTemporary) polling?.stop();
  },
}) : null;
byId("hint").hidden = Boolean(user);
