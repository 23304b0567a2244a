// Server-Sent Events over fetch, because EventSource can't send a token. The stream reconnects by itself. It is closed
// while the page is hidden, because browsers open only a few connections to one host.
//
// It doesn't resume after the last event: the node would send every change since then, which can be a whole import.
// The pages load the present state instead.

import { Problem, base, headers, problemOf } from "./api.js";

/** The first and the longest wait before reconnecting, in milliseconds. */
const BACKOFF_MIN = 1_000;
const BACKOFF_MAX = 10_000;

/** Milliseconds without a byte after which a stream counts as broken. The node sends at least a comment every 15 s. */
const IDLE_TIMEOUT = 40_000;

/**
 * Opens the stream at `path`. `onEvent(type, data)` is called for each event, with its data parsed if it is JSON;
 * `onState(state, problem)` is called with "live", and with "lost" and the reason. Returns `{now()}`, which reconnects
 * at once.
 * @param {string} path
 * @param {{
 *   onEvent: (type: string, data: any) => void,
 *   onState?: (state: "live" | "lost", problem?: Problem) => void,
 * }} listeners
 */
export function open(path, { onEvent, onState = () => {} }) {
  let backoff = BACKOFF_MIN;
  /** @type {AbortController | null} */
  let running = null;
  let timer = 0;

  async function run(controller) {
    let problem;
    try {
      await read(controller);
      problem = new Problem(0, "The stream ended", "the node ended the stream");
    } catch (error) {
      problem = error instanceof Problem ? error : new Problem(0, "No answer", "the connection was lost");
    }
    if (running !== controller) return;
    running = null;
    onState("lost", problem);
    timer = setTimeout(start, backoff * (0.75 + Math.random() / 2));
    backoff = Math.min(backoff * 2, BACKOFF_MAX);
  }

  async function read(controller) {
    let idle = setTimeout(() => controller.abort(), IDLE_TIMEOUT);
    try {
      /** @type {RequestInit} */
      const options = { headers: headers({ Accept: "text/event-stream" }), cache: "no-store", signal: controller.signal };
      const response = await fetch(new URL(path, base), options);
      if (!response.ok || !response.body) throw await problemOf(response);
      onState("live");
      const parse = parser((type, data) => {
        if (running === controller) onEvent(type, fromJson(data));
      });
      const chunks = response.body.pipeThrough(new TextDecoderStream()).getReader();
      for (;;) {
        const { done, value } = await chunks.read();
        if (done) return;
        clearTimeout(idle);
        idle = setTimeout(() => controller.abort(), IDLE_TIMEOUT);
        backoff = BACKOFF_MIN;
        parse(value);
      }
    } finally {
      // Closes the connection also after an error.
      clearTimeout(idle);
      controller.abort();
    }
  }

  function start() {
    if (running || document.hidden) return;
    clearTimeout(timer);
    running = new AbortController();
    run(running);
  }

  function stop() {
    clearTimeout(timer);
    const controller = running;
    running = null;
    controller?.abort();
  }

  document.addEventListener("visibilitychange", () => (document.hidden ? stop() : start()));
  start();
  return { now: start };
}

/** An incremental parser. It calls `emit(type, data)` for each event that has data. */
function parser(emit) {
  let rest = "";
  /** @type {{ type: string, data: string | null }} */
  let event = { type: "message", data: null };
  return (chunk) => {
    // The line feed after a carriage return may be in the next chunk.
    const whole = rest + chunk;
    const end = whole.endsWith("\r") ? whole.length - 1 : whole.length;
    const all = whole.slice(0, end).split(/\r\n|\n|\r/);
    rest = all.pop() + whole.slice(end);
    for (const line of all) {
      if (line === "") {
        if (event.data !== null) emit(event.type, event.data);
        event = { type: "message", data: null };
        continue;
      }
      const colon = line.indexOf(":");
      const field = colon < 0 ? line : line.slice(0, colon);
      const value = colon < 0 ? "" : line.slice(colon + 1).replace(/^ /, "");
      if (field === "event") event.type = value;
      else if (field === "data") event.data = event.data === null ? value : `${event.data}\n${value}`;
    }
  };
}

function fromJson(data) {
  try {
    return JSON.parse(data);
  } catch {
    return data;
  }
}
