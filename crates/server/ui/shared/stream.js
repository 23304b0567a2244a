// An event stream of the node, which reconnects by itself. The stream is closed while the page is hidden, because
// browsers open only a few connections to one host.
//
// It doesn't resume after the last event: the node would send every change since then, which can be a whole import.
// The pages load the present state instead.

import { node } from "./api.js";
import { LikewiseError, fieldOf, streamEvents } from "./client.js";

/**
 * Opens the stream at `path`. `onEvent(type, data)` is called for each event, with its data parsed as JSON;
 * `onState(state, problem)` is called with "live", and with "lost" and the reason. Returns `{now()}`, which reconnects
 * at once.
 * @param {string} path
 * @param {{
 *   onEvent: (type: string, data: any) => void,
 *   onState?: (state: "live" | "lost", problem?: LikewiseError) => void,
 * }} listeners
 */
export function open(path, { onEvent, onState = () => {} }) {
  let running = new AbortController();

  /** @param {LikewiseError | undefined} error */
  function onBreak(error) {
    const reason = error ? "the connection was lost" : "the node ended the stream";
    onState("lost", error?.status ? error : new LikewiseError(reason));
  }

  async function restart() {
    running.abort();
    if (document.hidden) return;
    running = new AbortController();
    const headers = { Accept: "text/event-stream" };
    /** @type {AsyncIterable<{ type: string, data?: any }>} */
    const events = streamEvents(node, { path, headers, parse, onBreak, signal: running.signal });
    for await (const { type, data } of events) {
      if (type === "open") onState("live");
      else if (data !== undefined) onEvent(type, data);
    }
  }

  document.addEventListener("visibilitychange", restart);
  restart();
  return { now: restart };
}

/**
 * Reads an event of any type. A heartbeat becomes an event without data: only an event resets the wait before the next
 * reconnection, and a quiet stream has nothing but heartbeats.
 * @type {(block: string, position: unknown, failed: (cause: unknown) => Error) => any}
 */
function parse(block, position, failed) {
  const data = fieldOf(block, "data");
  try {
    return { type: fieldOf(block, "event"), data: data && JSON.parse(data) };
  } catch (cause) {
    throw failed(cause);
  }
}
