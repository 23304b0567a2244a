// The dashboard: the likes of all posts, and the cluster as the node that serves this page sees it.

import { base, get, isDenied, text } from "./api.js";
import { watchSetup } from "./check.js";
import { connection, labelSample } from "./connection.js";
import { byId, copy, find, h, list, mark, say } from "./dom.js";
import { latestLikes } from "./latest.js";
import { age, count, counted, dayAndTime, time } from "./format.js";
import { KINDS, isSick, lag, nameOf, standing } from "./member.js";
import { overview } from "./overview.js";
import { poll } from "./poll.js";
import { open } from "./stream.js";
import { tiles } from "./tiles.js";

/** @typedef {import("./member.js").Member} Member */
/** @typedef {{ name: string, reachable: boolean }} Shard */

/**
 * @typedef {object} Cluster the response of /v1/cluster
 * @property {string} cluster
 * @property {string} node
 * @property {string} digest
 * @property {keyof typeof KINDS} sync
 * @property {string} verdict
 * @property {Member[]} members
 * @property {Shard[]} [shards]
 * @property {{ min: number, zones: number, warnings: string[] }} copies
 * @property {string[]} [warnings]
 * @property {{ state: string }[]} voters
 * @property {number | null} majority
 */

/** Milliseconds between two requests for the cluster. */
const INTERVAL = 2_000;

/** Events on the page. Older events are removed. */
const EVENTS_MAX = 100;

/** Milliseconds between two updates of a number in the sentence, which screen readers announce. */
const SENTENCE_INTERVAL = 5_000;

const metrics = tiles(byId("tiles"));
const connected = connection({
  badge: find("connection"),
  place: byId("notices"),
  retry: () => polling.now(),
});

/* The verdict. */

let shown = { sync: "", kind: "", at: 0 };
let node = "";

/** @type {Record<string, string>} */
const MARKS = { good: "✓", warn: "≠", bad: "!", "": "…" };

/**
 * Whether fewer voters are online than a request with a stronger consistency needs.
 * @param {Cluster} cluster
 */
const lacksMajority = ({ voters, majority }) => voters.length > 0 && voters.filter(({ state }) => state === "active").length < (majority ?? 0);

/** @param {Cluster} cluster */
function showVerdict(cluster) {
  const { node: name, sync, verdict, members } = cluster;
  const kind = sync !== "unreachable" && (members.some(isSick) || lacksMajority(cluster)) ? "warn" : KINDS[sync];
  arrange(kind === "warn" || kind === "bad" ? "sick" : "well");
  if (sync === shown.sync && kind === shown.kind && Date.now() - shown.at < SENTENCE_INTERVAL) return;
  node = name;
  showSentence(sync, verdict, kind);
}

/** In a sick cluster, the members come before the likes. Moves the element, so that the tab key follows. @param {string} health */
function arrange(health) {
  if (byId("main").dataset.health === health) return;
  byId("main").dataset.health = health;
  byId(health === "sick" ? "selection" : "shards").before(byId("members"));
}

/** @type {(sync: string, sentence: string, kind?: string) => void} */
function showSentence(sync, sentence, kind = "") {
  shown = { sync, kind, at: Date.now() };
  const place = find("verdict");
  say(place, sentence);
  mark(place, { "data-sync": sync });
  mark(byId("status"), { class: kind, "data-mark": MARKS[kind] });
  document.title = `${MARKS[kind]} ${node || "Dashboard"} · Likewise`;
}

/** @param {Cluster} cluster */
function showFacts(cluster) {
  const facts = [`Seen from ${cluster.node}`];
  say(byId("digest"), cluster.digest);
  if (cluster.voters.length) {
    const active = cluster.voters.filter((voter) => voter.state === "active").length;
    const online = `${active} of ${cluster.voters.length} voters online`;
    facts.push(lacksMajority(cluster) ? `${online}. No majority (${cluster.majority} needed).` : online);
  }
  if (cluster.copies.min > 1) facts.push(`${cluster.copies.min} copies, ${counted(cluster.copies.zones, "zone")} reachable`);
  say(byId("facts"), facts.join(" · "));
  say(byId("whose"), `${cluster.node} · cluster ${cluster.cluster}`);
  say(byId("version"), `Likewise ${cluster.members[0].version ?? ""}`);
}

/** @type {(cluster: Cluster, isFull: boolean, isOverloaded: boolean) => void} */
function showWarnings({ copies, warnings: ofSettings = [] }, isFull, isOverloaded) {
  const ofMemory = isFull ? ["The memory of this node is full, so it refuses new likes."] : [];
  const ofLoad = isOverloaded ? ["This node is overloaded, so some clients can’t connect. Add CPU, or a shard of three nodes."] : [];
  const warnings = [...copies.warnings, ...ofSettings, ...ofMemory, ...ofLoad];
  list(find("copies"), warnings, { key: (words) => words, make: () => h("p", { class: "notice warn" }), fill: say });
}

/* Members. */

const STATES = { alive: "good", suspect: "warn", down: "bad", left: "" };

function row() {
  /** @param {string} label */
  const cell = (label, classes = "") => h("td", { "data-label": label, class: classes });
  return h("tr", {},
    h("th", { scope: "row" }, h("span", { class: "who" }), h("span", { class: "where mono" }), h("span", { class: "where" })),
    cell("State", "state"),
    cell("Replication"),
    cell("Lag", "number"),
    cell("Version"),
    cell("Uptime", "number"));
}

/** @type {(element: Element, member: Member) => void} */
function fillRow(element, member) {
  mark(element, { "data-member": nameOf(member), "data-state": member.state });
  const [name, state, replication, lagCell, version, uptime] = element.children;
  say(name.children[0], nameOf(member));
  say(name.children[1], member.address ?? "not in a cluster");
  say(name.children[2], member.zone ? `zone ${member.zone}` : "");
  mark(name, { title: `id ${member.id}, incarnation ${member.incarnation}` });
  badge(state, STATES[member.state] ?? "", member.state);
  mark(state, { title: `since ${dayAndTime(member.since)}` });
  const { kind, text: words } = standing(member);
  badge(replication, kind, words);
  say(lagCell, lag(member));
  say(version, member.version ?? "–");
  say(uptime, member.uptime_s === null ? "–" : age(member.uptime_s));
}

/** @type {(cell: Element, kind: string, words: string) => void} */
function badge(cell, kind, words) {
  if (!cell.firstChild) cell.append(h("span"));
  mark(cell.children[0], { class: `badge ${kind}` });
  say(cell.children[0], words);
}

/** The row above the members of a shard. */
const heading = () => h("tr", { class: "shard" },
  h("th", { scope: "colgroup", colspan: 6 }, h("span"), " ", h("span", { class: "badge bad", text: "can’t be reached" })));

/** @type {(element: Element, shard: Shard) => void} */
function fillHeading(element, { name, reachable }) {
  mark(element, { "data-shard": name });
  const [words, problem] = element.children[0].children;
  say(words, `Shard ${name}`);
  problem.toggleAttribute("hidden", reachable);
}

/** @param {Cluster} cluster */
function showMembers({ members, shards }) {
  // The shard of a member is unknown until there has been a link to it.
  /** @param {string} [shard] */
  const headingOf = (shard) => shards?.find(({ name }) => name === shard) ?? { name: "unknown", reachable: true };
  const rows = members.flatMap((member, index) =>
    (member.shard === members[index - 1]?.shard ? [member] : [headingOf(member.shard), member]));
  list(find("members").querySelector("tbody"), rows, {
    key: ({ id, name }) => id ?? `shard ${name}`,
    make: ({ id }) => (id ? row() : heading()),
    fill: (element, item) => (item.id ? fillRow : fillHeading)(element, item),
  });
  const alive = members.filter((member) => member.state === "alive").length;
  say(byId("members-note"), members.length === 1
    ? "Start another node with --join to add a replica."
    : `${count(alive)} of ${count(members.length)} alive`);
}

/* Other nodes. */

/** @type {HTMLSelectElement} */
const nodes = byId("switch");

/**
 * The address of the dashboard of another member. A node that listens on all addresses names none.
 * @param {{ http: string, address: string }} member
 */
function dashboardOf({ http, address }) {
  const host = /^(0\.0\.0\.0|\[::\]):/.test(http) ? `${address.replace(/:\d+$/, "")}:${http.split(":").at(-1)}` : http;
  return new URL(`//${host}/ui/`, location.href).href;
}

/** @param {Cluster} cluster */
function showNodes({ members }) {
  const reachable = members.filter(({ self, http, state }) => self || (http && state === "alive"));
  list(nodes, reachable, {
    key: ({ id }) => id,
    make: (member) => h("option", { value: member.self ? "" : dashboardOf(member), selected: member.self }),
    fill: (option, member) => say(option, nameOf(member)),
  });
  nodes.parentElement?.toggleAttribute("hidden", reachable.length < 2);
}
nodes.addEventListener("change", () => {
  if (nodes.value) location.href = nodes.value;
});

/* The first like. */

byId("curl").textContent = `curl -X PUT ${new URL("v1/posts/hello/likes/you", base)}`;
byId("copy").addEventListener("click", async ({ target }) => {
  if (await copy(byId("curl"))) say(target, "Copied");
});

/* Events. */

/** @type {Record<string, [look: string, words: string]>} */
const EVENTS = {
  joined: ["good", "joined"],
  introduced: ["good", "connected"],
  suspected: ["warn", "is not responding"],
  recovered: ["good", "is responding again"],
  down: ["bad", "was marked as down"],
  left: ["", "left the cluster"],
  restarted: ["warn", "restarted"],
  renewed: ["", "proved that it is alive"],
  forgotten: ["", "was removed from the list of members"],
};

let isFirst = true;

/** @type {(at: string, kind: string, words: string) => void} */
function addEvent(at, kind, words) {
  const place = find("events");
  place.prepend(h("li", {},
    h("time", { datetime: at, title: dayAndTime(at), text: time(at) }),
    h("span", { class: `badge ${kind}`, text: words })));
  while (place.children.length > EVENTS_MAX) place.lastChild?.remove();
}

/**
 * Starts the event stream and the list of posts after the first answer, which shows whether a token is needed.
 * @param {Cluster} cluster
 */
function begin({ members }) {
  if (!isFirst) return;
  isFirst = false;
  // The stream has no past events: the current states of the members stand in for them.
  const words = { alive: "is alive", suspect: EVENTS.suspected[1], down: EVENTS.down[1], left: EVENTS.left[1] };
  const known = [...members].sort((a, b) => a.since.localeCompare(b.since));
  for (const member of known) {
    addEvent(member.since, STATES[member.state] ?? "", `${nameOf(member)} ${member.self ? "started" : words[member.state]}`);
  }
  open("v1/cluster/events", {
    onEvent(type, data) {
      if (type === "missed") return addEvent(new Date().toISOString(), "warn", `${counted(data, "event")} missed`);
      const [kind, words] = EVENTS[type] ?? ["", type];
      addEvent(data.at, kind, `${data.name ?? data.address} ${words}`);
      // Updates the table at once.
      polling.now();
    },
  });
  overview(latestLikes());
  watchSetup();
}

/* Polling. */

let areMetricsBlocked = false;

/** The text of /metrics, or null. A proxy should block that route, and the rest of the page works without it. */
async function loadMetrics() {
  try {
    return areMetricsBlocked ? null : await text("metrics");
  } catch (error) {
    areMetricsBlocked = !error.isTemporary;
    return null;
  }
}

const polling = poll(
  async () => {
    const [cluster, page] = await Promise.all([get("v1/cluster"), loadMetrics()]);
    byId("main").classList.toggle("no-metrics", page === null);
    if (page !== null) metrics.update(page, cluster.members[0].shard);
    labelSample(cluster);
    showVerdict(cluster);
    showFacts(cluster);
    showWarnings(cluster, page !== null && metrics.isFull(), page !== null && metrics.isOverloaded());
    showMembers(cluster);
    showNodes(cluster);
    // The module shows its panel, once.
    if (cluster.shards && !cluster.voters.length) import("./shards.js");
    begin(cluster);
  },
  {
    interval: INTERVAL,
    onLive: connected.live,
    onLost(error, milliseconds) {
      if (shown.sync) showSentence("unknown", "Can’t reach this node. Cluster status unknown.");
      connected.lost(error, milliseconds);
      if (isDenied(error)) polling.stop();
    },
  },
);
