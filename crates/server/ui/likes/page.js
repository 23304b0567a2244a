// The page "Likes": how the site is doing, and one line about the server.

import { get, isDenied } from "../shared/api.js";
import { connection, labelSample } from "../shared/connection.js";
import { byId, find, mark, say } from "../shared/dom.js";
import { counted } from "../shared/format.js";
import { isDemo, loadMetrics, lookOf, verdictOf, warningsOf } from "../shared/health.js";
import { latestLikes } from "./latest.js";
import { overview } from "./overview.js";
import { poll } from "../shared/poll.js";
import { pageOf } from "../shared/subject.js";

/** @typedef {import("../shared/health.js").Cluster} Cluster */

/** Milliseconds between two requests for the state of the server. */
const INTERVAL = 5_000;

/** Up to release 0.7.0, this page also had these parts, which are now on the page "Server". */
const MOVED = /^#(setup|members|shards|tiles|activity|plot|events|digest|repair|whose|switch|facts|version)(-|$)/;

function followOldAddress() {
  if (MOVED.test(location.hash)) location.replace(`server.html${location.search}${location.hash}`);
}
followOldAddress();
addEventListener("hashchange", followOldAddress);

/* The server. */

let mayCheck = true;

/** The findings of the check, which only a token with the permission `admin` gets. @returns {Promise<{ name: string }[]>} */
async function loadFindings() {
  try {
    return mayCheck ? (await get("v1/cluster/check")).findings : [];
  } catch (error) {
    mayCheck = !isDenied(error);
    return [];
  }
}

/** The findings of the check that can cost likes, in an owner's words. */
const RISKS = new Map([
  ["in-memory", "they are kept only in memory"],
  ["folder-not-lasting", "their folder may not last"],
  ["no-backup", "there is no recent backup"],
  ["backup-stopped", "the backup has stopped"],
]);

/** The look and the words of the line. @type {(cluster: Cluster, warnings: string[], findings: { name: string }[]) => string[]} */
function statusOf(cluster, warnings, findings) {
  const [look, verdict] = [lookOf(cluster), verdictOf(cluster)];
  if (look === "bad" || look === "warn") return [look, verdict];
  if (warnings.length) return ["warn", warnings[0]];
  if (findings.length === 0) return [look, verdict];
  const risks = new Set(findings.flatMap(({ name }) => RISKS.get(name) ?? []));
  if (risks.size) return ["warn", `${verdict} Your likes are at risk: ${[...risks].join(", and ")}.`];
  return ["warn", `${verdict} Whoever runs it has ${counted(findings.length, "thing")} to check.`];
}

/** @type {(sync: string, look: string, words: string) => void} */
function showStatus(sync, look, words) {
  mark(byId("status"), { class: look });
  mark(find("verdict"), { "data-sync": sync });
  say(find("verdict"), words);
}

/* The likes. */

let hasBegun = false;

/** Starts after the first answer, which shows whether a token is needed. */
function begin() {
  hasBegun = true;
  const updateSoon = overview(latestLikes(() => updateSoon()));
}

/** @type {HTMLInputElement} */
const user = byId("user");
user.form?.addEventListener("submit", (event) => {
  event.preventDefault();
  location.href = pageOf("user", user.value);
});

const connected = connection({ badge: find("connection"), place: byId("notices"), retry: () => polling.now() });
const polling = poll(
  async () => {
    /** @type {Cluster} */
    const cluster = await get("v1/cluster");
    labelSample(cluster);
    if (!hasBegun) begin();
    mayCheck &&= cluster.may_write && !isDemo(cluster);
    const [metrics, findings] = await Promise.all([loadMetrics(), loadFindings()]);
    const [look, words] = statusOf(cluster, warningsOf(cluster, metrics), findings);
    showStatus(cluster.sync, look, words);
  },
  {
    interval: INTERVAL,
    onLive: connected.live,
    onLost(error, milliseconds) {
      showStatus("unknown", "bad", "Can’t reach the server.");
      connected.lost(error, milliseconds);
      if (isDenied(error)) polling.stop();
    },
  },
);
