// The tiles of the page "Server": current rates from the node's metrics. The plot shows the history of the chosen one.

import { byId, h, mark, say } from "../shared/dom.js";
import { bytes, count, duration, rate } from "../shared/format.js";
import { buckets, parse, quantile, sum } from "./metrics.js";
import { SPAN_MAX, plot } from "./plot.js";

/** The longest time between two samples, in seconds, that still gives a current rate. */
const GAP_MAX = 15;

const WRITES = ["/v1/posts/{post}/likes/{user}", "/like"];
const READS = ["/v1/posts/{post}", "/v1/posts/{post}/likes", "/v1/posts/{post}/likes/{user}", "/v1/posts/{post}/reactions", "/v1/query", "/likes"];
const isWrite = ({ route, method }) => WRITES.includes(route) && method !== "GET" && method !== "HEAD";
const isRead = ({ route, method }) => READS.includes(route) && (method === "GET" || method === "POST");
const DURATIONS = "likewise_http_request_duration_seconds";

/** One sample of the metrics. All but `likes` and the memory are counters, which start at 0 when the node starts. */
function sample(text) {
  const metrics = parse(text);
  return {
    at: performance.now() / 1000,
    started: sum(metrics, "likewise_start_time_seconds"),
    likes: sum(metrics, "likewise_likes") ?? 0,
    memory: sum(metrics, "likewise_memory_used_bytes") ?? null,
    capacity: sum(metrics, "likewise_memory_capacity_bytes"),
    isFull: sum(metrics, "likewise_memory_full") === 1,
    written: sum(metrics, "likewise_operations_total", ({ changed }) => changed !== "false") ?? 0,
    replicated: sum(metrics, "likewise_cluster_merged_entries_total") ?? 0,
    repaired: sum(metrics, "likewise_repair_bytes_total") ?? 0,
    writes: buckets(metrics, DURATIONS, isWrite),
    reads: buckets(metrics, DURATIONS, isRead),
  };
}

/** Empties `place`, and returns a function that adds a tile to it. @param {HTMLElement} place */
export function tileRow(place) {
  place.replaceChildren();
  const show = plot();
  /** The measure in the plot. @type {any} */
  let chosen = null;
  const buttons = [];

  return (name, title, lines, format) => {
    const measure = { title, lines, format, samples: /** @type {any[]} */ ([]) };
    const number = h("span", { text: "–" });
    const unit = h("small");
    const note = h("p", { class: "small muted note", text: "\u00a0" });
    const choose = () => {
      chosen = measure;
      for (const button of buttons) mark(button, { "aria-pressed": button === choice });
      show(measure);
    };
    const choice = h("button", { type: "button", text: title, "aria-pressed": "false", title: "Show in the plot", onclick: choose });
    buttons.push(choice);
    place.append(h("div", { class: "tile", "data-test": name }, h("h3", {}, choice), h("p", { class: "figure" }, number, " ", unit), note));
    const replace = (samples, [text, of], about) => {
      say(number, text);
      say(unit, of);
      say(note, about);
      measure.samples = samples;
      if (chosen === measure) show(measure);
    };
    return {
      choose,
      replace,
      show(values, figure, about) {
        const at = Date.now();
        replace([...measure.samples.filter((sample) => sample.at > at - SPAN_MAX), { at, values }], figure, about);
      },
    };
  };
}

/**
 * Creates the tiles of the metrics in `place`. Returns `update(text, shard)`, which takes the text of /metrics, and the
 * shard of the node if there are several.
 */
export function tiles(place) {
  const tile = tileRow(place);
  const perSecond = (n) => `${rate(n)}/s`;
  const likes = tile("likes", "Stored, all kinds", ["stored"], count);
  const written = tile("rate-in", "Changes", ["changes"], perSecond);
  const replicated = tile("rate-out", "From other nodes", ["changes"], perSecond);
  const writes = tile("latency", "Write latency", ["median", "99th percentile"], duration);
  const reads = tile("latency-reads", "Read latency", ["median", "99th percentile"], duration);
  const memory = tile("memory", "Memory", ["used"], bytes);
  written.choose();

  /** @type {ReturnType<typeof sample> | null} */
  let before = null;
  return {
    update(text, shard) {
      const now = sample(text);
      // After a gap or a restart there is no earlier sample to compare with.
      const earlier = before && now.at - before.at < GAP_MAX && now.started === before.started ? before : null;
      const rateOf = (name) => (earlier ? (now[name] - earlier[name]) / (now.at - earlier.at) : null);
      /** @returns {[string, string]} */
      const shown = (n, format, unit) => (n === null ? ["–", ""] : [format(n), unit]);
      likes.show([now.likes], [count(now.likes), ""], shard ? `in shard ${shard}` : "on this node");
      for (const [tile, name] of /** @type {const} */ ([[written, "written"], [replicated, "replicated"]])) {
        tile.show([rateOf(name)], shown(rateOf(name), rate, "/s"), `${count(now[name])} since the start`);
      }
      for (const [tile, name] of /** @type {const} */ ([[writes, "writes"], [reads, "reads"]])) {
        const of = (q) => (earlier ? quantile(earlier[name], now[name], q) : null);
        const [p50, p99] = [of(0.5), of(0.99)];
        tile.show([p50, p99], shown(p50, duration, "median"), p99 === null ? "No requests" : `99% within ${duration(p99)}`);
      }
      const room = now.capacity ? `full at ${bytes(now.capacity)}` : "No limit";
      memory.show([now.memory], shown(now.memory, bytes, ""), now.isFull ? "Full: likes refused" : room);
      say(byId("repair"), bytes(now.repaired));
      before = now;
    },
  };
}
