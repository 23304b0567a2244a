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

/**
 * Whether fewer voters are online than a request with a stronger consistency needs.
 * @param {Cluster} cluster
 */
export const lacksMajority = ({ voters, majority }) => voters.length > 0 && voters.filter(({ state }) => state === "active").length < (majority ?? 0);

/** "good", "warn", "bad", or "" while the members have not reported. @param {Cluster} cluster */
export function lookOf(cluster) {
  const { sync, members } = cluster;
  return sync !== "unreachable" && (members.some(isSick) || lacksMajority(cluster)) ? "warn" : KINDS[sync];
}

/** A single node has nobody to be in sync with. @param {Cluster} cluster */
export const verdictOf = (cluster) => (isSingle(cluster) && lookOf(cluster) === "good" ? "The server is running." : cluster.verdict);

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
  const isOn = (/** @type {string} */ gauge) => metrics?.includes(`\nlikewise_${gauge} 1\n`);
  const ofMemory = isOn("memory_full") ? ["The memory of this node is full, so it refuses new likes."] : [];
  const ofLoad = isOn("overloaded") ? ["This node is overloaded, so some clients can’t connect. Add CPU, or a shard of three nodes."] : [];
  return [...ofMemory, ...ofLoad, ...copies.warnings, ...warnings];
}
