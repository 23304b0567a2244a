// The page "Server": the check, the backup and the load, and in a cluster the members, as the node of this page sees them.

import { get, isDenied } from "../shared/api.js";
import { watchSetup, withCode } from "./check.js";
import { connection, labelSample } from "../shared/connection.js";
import { byId, find, h, list, mark, say } from "../shared/dom.js";
import { age, count, counted, dayAndTime, time } from "../shared/format.js";
import { isDemo, isSingle, loadMetrics, lookOf, verdictOf, verdictOfFailure, votesOf, warningsOf } from "../shared/health.js";
import { loadTiles } from "./load.js";
import { lag, nameOf, standing } from "../shared/member.js";
import { poll } from "../shared/poll.js";
import { open } from "../shared/stream.js";
import { tiles } from "./tiles.js";

/** @typedef {import("../shared/member.js").Member} Member */
/** @typedef {import("../shared/health.js").Shard} Shard */
/** @typedef {import("../shared/health.js").Cluster} Cluster */

/** Milliseconds between two requests for the cluster. */
const INTERVAL = 2_000;

/** Events on the page. Older events are removed. */
const EVENTS_MAX = 100;

/** Milliseconds between two updates of a number in the sentence, which screen readers announce. */
const SENTENCE_INTERVAL = 5_000;

const connected = connection({
  badge: find("connection"),
  place: byId("notices"),
  retry: () => polling.now(),
});

/* The verdict. */

let shown = { sync: "", kind: "", at: 0 };
let node = "";
let shownCause = "";

/** @type {Record<string, string>} */
const MARKS = { good: "✓", warn: "!", bad: "✕", "": "…" };

/** @param {Cluster} cluster */
function showVerdict(cluster) {
  const kind = lookOf(cluster);
  showCause(cluster.outage?.detail ?? "");
  if (cluster.sync === shown.sync && kind === shown.kind && Date.now() - shown.at < SENTENCE_INTERVAL) return;
  node = cluster.node;
  showSentence(cluster.sync, verdictOf(cluster), kind);
}

/** The node's own words for an outage. Drawing the same words again would remove the user's selection. @param {string} cause */
function showCause(cause) {
  if (cause === shownCause) return;
  shownCause = cause;
  find("cause").replaceChildren(...withCode(cause && `Details: ${cause}.`));
}

/** @type {(sync: string, words: string, kind: string) => void} */
function showSentence(sync, words, kind) {
  shown = { sync, kind, at: Date.now() };
  const place = find("verdict");
  say(place, words);
  mark(place, { "data-sync": sync });
  mark(byId("status"), { class: `panel ${kind}`, "data-mark": MARKS[kind] });
  document.title = `${MARKS[kind]} ${node || "Server"} · Likewise`;
}

/** @param {Cluster} cluster */
function showFacts(cluster) {
  const [{ version, uptime_s: uptime }] = cluster.members;
  const facts = [`Likewise ${version ?? ""}`, `${cluster.node} has been up for ${age(uptime ?? 0)}`];
  say(byId("digest"), cluster.digest);
  if (cluster.voters.length) {
    const votes = votesOf(cluster);
    const active = `${votes} of ${cluster.voters.length} voters active`;
    facts.push(votes < (cluster.majority ?? 0) ? `${active}. No majority (${cluster.majority} needed).` : active);
  }
  if (cluster.copies.min > 1) facts.push(`${cluster.copies.min} copies, ${counted(cluster.copies.zones, "zone")} reachable`);
  say(byId("facts"), facts.join(" · "));
  say(byId("whose"), isSingle(cluster) ? "" : `Cluster ${cluster.cluster}, seen from ${cluster.node}`);
}

/** @type {(cluster: Cluster, metrics: string | null) => void} */
function showWarnings(cluster, metrics) {
  // The cause of an outage already stands under the verdict.
  const cause = cluster.outage?.detail;
  const warnings = warningsOf(cluster, metrics).filter((words) => !cause || !words.includes(cause));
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
  say(byId("members-note"), `${count(alive)} of ${count(members.length)} alive`);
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
  return new URL(`//${host}/ui/server.html`, location.href).href;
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
 * Starts the event stream and the check after the first answer, which shows whether a token is needed.
 * @param {Cluster} cluster
 */
function begin(cluster) {
  const { members } = cluster;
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
  byId("demo").hidden = !isDemo(cluster);
  watchSetup(isDemo(cluster), reveal);
}

/** Shows the page once the check has its height, so that nothing jumps. */
function reveal() {
  if (byId("main").dataset.checked === "true") return;
  byId("main").dataset.checked = "true";
  document.getElementById(location.hash.slice(1))?.scrollIntoView();
}

/* The load. */

/** @type {ReturnType<typeof tiles> | null} */
let fromMetrics = null;
/** @type {ReturnType<typeof loadTiles> | null} */
let fromApi = null;

/** `seconds` is the time that the node took to answer. @type {(metrics: string | null, cluster: Cluster, seconds: number) => void} */
function showLoad(metrics, cluster, seconds) {
  if (metrics !== null) (fromMetrics ??= tiles(byId("tiles"))).update(metrics, cluster.members[0].shard);
  // One failed request does not replace the tiles of the metrics.
  else if (!fromMetrics) (fromApi ??= loadTiles(byId("tiles")))(seconds);
  find("no-metrics").hidden = metrics !== null;
  find("metrics").hidden = !fromMetrics;
}

/* Polling. */

const polling = poll(
  async () => {
    const began = performance.now();
    /** @type {Cluster} */
    const cluster = await get("v1/cluster");
    const seconds = (performance.now() - began) / 1000;
    const metrics = await loadMetrics();
    byId("main").dataset.size = isSingle(cluster) ? "single" : "cluster";
    showLoad(metrics, cluster, seconds);
    labelSample(cluster);
    showVerdict(cluster);
    showFacts(cluster);
    showWarnings(cluster, metrics);
    showMembers(cluster);
    showNodes(cluster);
    // The module shows its panel, once.
    if (cluster.shards) import("./shards.js");
    begin(cluster);
  },
  {
    interval: INTERVAL,
    onLive: connected.live,
    onLost(error, milliseconds) {
      const [look, words] = verdictOfFailure(error);
      showSentence("unknown", words, look);
      showCause("");
      connected.lost(error, milliseconds);
      if (isDenied(error)) polling.stop();
    },
  },
);
