// Whether the server is well. The page "Likes" says so in one line, and the page "Server" in full.

import { text } from "./api.js";
import { KINDS, isSick } from "./member.js";

/** @typedef {import("./member.js").Member} Member */
/** @typedef {{ name: string, reachable: boolean }} Shard */

/**
 * @typedef {object} Cluster the response of /v1/cluster
 * @property {string} cluster
 * @property {string} node
 * @property {string} digest
 * @property {keyof typeof KINDS} sync
 * @property {string} verdict
 * @property {{ summary: string, detail?: string }} [outage] present while new likes fail
 * @property {boolean} may_write
 * @property {Member[]} members
 * @property {Shard[]} [shards]
 * @property {{ min: number, zones: number, warnings: string[] }} copies
 * @property {string[]} [warnings]
 * @property {{ state: string }[]} voters
 * @property {number | null} majority
 */

/** Whether `likewise demo` has started the nodes, whose settings its user can't change. @param {Cluster} cluster */
export const isDemo = ({ cluster }) => cluster === "likewise-demo" || cluster === "made-up-sample";

/** @param {Cluster} cluster */
export const isSingle = ({ members, shards }) => members.length === 1 && !shards;

/** The number of voters that have their vote. A voter can run without one. @param {Cluster} cluster */
export const votesOf = ({ voters }) => voters.filter(({ state }) => state === "active").length;

/** "bad" only while new likes fail. Otherwise "good", "warn", or "" while the members have not reported. @param {Cluster} cluster */
export function lookOf(cluster) {
  const { outage, sync, members, voters } = cluster;
  if (outage) return "bad";
  return sync === "unreachable" || members.some(isSick) || votesOf(cluster) < voters.length ? "warn" : KINDS[sync];
}

/** The most important fact about the server. @param {Cluster} cluster */
export function verdictOf(cluster) {
  if (cluster.outage) return cluster.outage.summary;
  // A single node has nobody to be in sync with.
  return isSingle(cluster) && lookOf(cluster) === "good" ? "The server is running." : cluster.verdict;
}

/**
 * The look and the words for a failed request of /v1/cluster. A proxy answers with 502 to 504 for a node that is down.
 * @param {{ status: number }} error
 */
export function verdictOfFailure({ status }) {
  const isRefused = status >= 400 && status < 500;
  return isRefused ? ["warn", "The state of the server is unknown."] : ["bad", "Can’t reach the server. While it is down, new likes can’t be saved."];
}

let areMetricsBlocked = false;

/** The text of /metrics, or null. A proxy should block that route, and the pages work without it. */
export async function loadMetrics() {
  try {
    return areMetricsBlocked ? null : await text("metrics");
  } catch (error) {
    areMetricsBlocked = !error.isTemporary;
    return null;
  }
}

/** What harms clients right now, in sentences. @type {(cluster: Cluster, metrics: string | null) => string[]} */
export function warningsOf({ copies, warnings = [] }, metrics) {
  const isOverloaded = metrics?.includes("\nlikewise_overloaded 1\n");
  const ofLoad = isOverloaded ? ["This node is overloaded, so some clients can’t connect. Add CPU, nodes or shards."] : [];
  return [...ofLoad, ...copies.warnings, ...warnings];
}
