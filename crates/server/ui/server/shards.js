// The shards on the dashboard: what their nodes hold, what moves, and why a move is stuck.

import { get } from "../shared/api.js";
import { byId, find, h, list, mark, say } from "../shared/dom.js";
import { bytes, count, counted } from "../shared/format.js";
import { poll } from "../shared/poll.js";

/** Milliseconds between two requests during a move, and otherwise. Each one asks all members. */
const INTERVAL = 1_000;
const SETTLED_INTERVAL = 4_000;

const COLUMNS = ["Shard", "Slots", "Entries", "Memory", "Moving"];

/** @type {HTMLProgressElement} */
const bar = find("move-progress");

poll(async () => {
  const answer = await get("v1/cluster/shards");
  showMove(answer);
  showNodes(answer);
  byId("shards").hidden = false;
  return answer.settled ? SETTLED_INTERVAL : INTERVAL;
}, { interval: INTERVAL });

function showMove({ shards, moves, settled, to_copy, to_drop, unreachable }) {
  const words = moves.map(({ from, to, slots }) => `${counted(slots, "slot")} from ${from} to ${to}`);
  say(find("move"), settled ? "No slots are moving." : `Moving ${words.join(", ") || "slots"}.`);
  // The bar begins with the most work that this page has seen.
  const left = to_copy + to_drop;
  bar.max = settled ? 1 : Math.max(bar.max, left);
  bar.value = bar.max - left;
  bar.hidden = settled;
  const stuck = shards.flatMap(({ nodes }) => nodes).filter((node) => node.stuck);
  const warnings = [
    ...stuck.map((node) => `${node.name} is stuck: ${node.stuck}.`),
    ...(settled ? [] : unreachable).map((name) => `${name} does not answer.`),
  ];
  list(find("stuck"), warnings, { key: (text) => text, make: () => h("p", { class: "notice warn" }), fill: say });
}

function showNodes({ shards }) {
  const rows = shards.flatMap((shard) => shard.nodes.map((node) => ({ shard, node })));
  list(find("holdings"), rows, {
    key: ({ shard, node }) => `${shard.name} ${node.name}`,
    make: () => h("tr", {}, h("th", { scope: "row" }), ...COLUMNS.map((label) => h("td", { "data-label": label }))),
    fill(row, { shard, node }) {
      mark(row, { "data-node": node.name });
      const slots = shard.slots ? count(shard.slots) : "closed";
      const texts = [node.name, shard.name, slots, count(node.entries), memory(node), moving(node) || "–"];
      texts.forEach((text, column) => say(row.children[column], text));
    },
  });
}

function memory(node) {
  if (node.memory_bytes === null) return "–";
  return bytes(node.memory_bytes) + (moving(node) ? `, then about ${bytes(node.memory_after_bytes)}` : "");
}

function moving({ incoming, outgoing, orphaned }) {
  const states = [[incoming, "to come"], [outgoing, "to go"], [orphaned, "to drop"]];
  return states.filter(([slots]) => slots).map(([slots, state]) => `${slots} ${state}`).join(", ");
}
