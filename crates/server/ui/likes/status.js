// The line about the server on the page "Likes".

import { get, isDenied } from "../shared/api.js";
import { byId, find, mark, say } from "../shared/dom.js";
import { counted } from "../shared/format.js";
import { isDemo, loadMetrics, lookOf, verdictOf, verdictOfFailure, warningsOf } from "../shared/health.js";

/** @typedef {import("../shared/health.js").Cluster} Cluster */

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
  return ["warn", `${verdict} Its operator has ${counted(findings.length, "thing")} to check.`];
}

/** @type {(sync: string, look: string, words: string) => void} */
function showStatus(sync, look, words) {
  mark(byId("status"), { class: look });
  mark(find("verdict"), { "data-sync": sync });
  say(find("verdict"), words);
}

/** @param {Cluster} cluster */
export async function updateStatus(cluster) {
  mayCheck &&= cluster.may_write && !isDemo(cluster);
  const [metrics, findings] = await Promise.all([loadMetrics(), loadFindings()]);
  const [look, words] = statusOf(cluster, warningsOf(cluster, metrics), findings);
  showStatus(cluster.sync, look, words);
}

/** @param {{ status: number }} error */
export function showLost(error) {
  const [look, words] = verdictOfFailure(error);
  showStatus("unknown", look, words);
}
