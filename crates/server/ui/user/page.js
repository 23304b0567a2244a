// The page of a user: how many likes the user has given, when, and to which posts.

import { loadActivity } from "./activity.js";
import { showAgo } from "../shared/ago.js";
import { get, segment } from "../shared/api.js";
import { connection, labelSample } from "../shared/connection.js";
import { byId, find, say } from "../shared/dom.js";
import { capitalized, count, sentence } from "../shared/format.js";
import { kindMenu, nounOf } from "../shared/kinds.js";
import { likes } from "../shared/like-list.js";
import { poll, sparing } from "../shared/poll.js";
import { removal } from "../shared/removal.js";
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

async function loadCount() {
  const kind = menu.value();
  const [all, plain] = await Promise.all([get(`${path}${query({ kind })}`), kind === "*" ? get(path) : null]);
  if (kind !== menu.value()) return;
  const noun = plain?.likes === all.likes ? "like" : kind;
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
  const orders = ["oldest", "newest"];
  const ends = orders.map((order) => get(`${path}/likes${query({ kind, order, limit: 1 })}`));
  const [showActivity, ...pages] = await Promise.all([loadActivity(path, kind), ...ends]);
  if (kind !== menu.value()) return;
  showActivity(noun);
  pages.forEach(({ likes: [like] }, end) => (like ? showAgo(find(orders[end]), like.at) : say(find(orders[end]), "–")));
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
const allowRemoval = removal({
  path: `v1/users/${segment(user)}`,
  question: () => `Erase the user “${user}” and all their likes? Only a backup can bring the likes back.`,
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
