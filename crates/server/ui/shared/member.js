// A member of the cluster in words. Whether it is in sync is computed by the node: see /v1/cluster.

import { count, duration } from "./format.js";

/**
 * @typedef {object} Member
 * @property {string} id
 * @property {string | null} name
 * @property {boolean} self
 * @property {string | null} address
 * @property {string | null} http
 * @property {"alive" | "suspect" | "down" | "left"} state
 * @property {string} since
 * @property {number} incarnation
 * @property {string} [shard]
 * @property {string | null} zone
 * @property {string | null} version
 * @property {number | null} uptime_s
 * @property {boolean} linked
 * @property {number} lag_ms
 * @property {number} lag_entries
 * @property {keyof typeof KINDS | null} sync
 * @property {string | null} health
 * @property {number | null} missing
 * @property {string} [progress]
 */

/**
 * What to call a member.
 * @param {Member} member
 */
export const nameOf = (member) => member.name ?? member.address ?? member.id.slice(0, 8);

/** The look of each state of a member or of the cluster. */
export const KINDS = { "in-sync": "good", reachable: "good", waiting: "", "catching-up": "warn", unreachable: "bad" };

const WORDS = { "in-sync": "in sync", reachable: "reachable", waiting: "waiting", "catching-up": "catching up", unreachable: "unreachable" };

/** The look of each health that is a problem. */
const SICK = { behind: "bad", unsure: "warn" };

/** Whether a member is behind or unsure. Its `sync` may look fine meanwhile. */
export const isSick = ({ health }) => health in SICK;

/** How a member compares with the node that answers, as `{kind, text}`. @param {Member} member */
export function standing({ self, sync, health, missing, progress }) {
  if (progress) return { kind: "warn", text: progress };
  if (health && isSick({ health })) return { kind: SICK[health], text: health };
  if (self && sync === "in-sync") return { kind: "good", text: "this node" };
  if (sync === null) return { kind: "", text: "–" };
  const isBehind = missing && (sync === "catching-up" || sync === "unreachable");
  return { kind: KINDS[sync], text: isBehind ? `${count(missing)} behind` : WORDS[sync] };
}

/**
 * The replication lag of a member in words. A member of another shard gets no likes from this node.
 * @param {Member} member
 */
export function lag(member) {
  if (member.self || member.state !== "alive" || !member.linked || member.sync === "reachable") return "–";
  if (!member.lag_entries) return "0";
  return member.lag_ms < 1 ? "< 1 ms" : duration(member.lag_ms / 1000);
}
