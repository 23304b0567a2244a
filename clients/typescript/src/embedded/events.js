// Server-Sent Events over fetch, because EventSource can't send a token.
/** @import { StreamEvent } from "../api.js" */
/** @import { Connection, Request } from "./connection.js" */
import { Deadline, LikewiseError, pause } from "./connection.js";
import { Refusals } from "./nodes.js";
import { readRecords } from "./records.js";

/** The shortest and the longest wait before reconnecting, before jitter. */
const RECONNECT_MS_MIN = 500;
const RECONNECT_MS_MAX = 20_000;

/**
 * The events of `GET /v1/events`, until `signal` aborts. After each connection the stream reconnects, and resumes after
 * the last event.
 * @param {Connection} connection
 * @param {object} options
 * @param {Record<string, unknown>} [options.query]
 * @param {string[]} [options.posts] those that the token of an element must be for
 * @param {string} [options.after] the id of the last event of an earlier stream
 * @param {AbortSignal} [options.signal]
 * @param {(error: LikewiseError | undefined) => void} options.onBreak called when a connection has ended or failed; ends
 *   the stream by throwing
 * @param {boolean} [options.mustConnect] whether to throw if the attempts of one request open no first connection
 * @param {string} [options.path] of another stream, for the pages of a node
 * @param {Record<string, string>} [options.headers] replace the header with which the stream resumes
 * @param {typeof parseEvent} [options.parse] reads the events of that other stream
 * @returns {AsyncGenerator<StreamEvent, void, undefined>}
 */
export async function* streamEvents(connection, { after, onBreak, mustConnect = false, parse = parseEvent, ...request }) {
  const { signal } = request;
  const position = { id: after };
  const refusals = new Refusals(connection);
  let failures = 0;
  let wasOpen = false;
  while (!signal?.aborted) {
    let error;
    try {
      for await (const event of readEvents(connection, refusals, request, position, parse)) {
        wasOpen = true;
        if (event.type !== "open") failures = 0;
        yield event;
      }
    } catch (thrown) {
      if (!(thrown instanceof LikewiseError)) throw thrown;
      error = thrown;
    }
    if (signal?.aborted) return;
    failures++;
    const isLastRound = mustConnect && !wasOpen && failures >= connection.attempts;
    const delay = isLastRound
      ? connection.lastRoundDelay(refusals)
      : connection.retryDelay(refusals, failures, error, RECONNECT_MS_MIN, RECONNECT_MS_MAX);
    if (delay === null) throw error;
    onBreak(error);
    await pause(delay, signal);
  }
}

/**
 * The events of one connection.
 * @param {Connection} connection
 * @param {Refusals} refusals
 * @param {Partial<Request>} request
 * @param {{ id?: string }} position is moved along, also by the node's heartbeats
 * @param {typeof parseEvent} parse
 * @returns {AsyncGenerator<StreamEvent, void, undefined>}
 */
async function* readEvents(connection, refusals, request, position, parse) {
  const deadline = new Deadline(request.signal);
  try {
    deadline.start(connection.timeout);
    const headers = position.id ? { "Last-Event-ID": position.id } : undefined;
    const open = (/** @type {number} */ node) => connection.send({ method: "GET", path: "v1/events", headers, node, ...request }, deadline.signal);
    const { response, failed } = await refusals.ask(refusals.nextNode(), open);
    deadline.stop();
    const isStream = response.headers.get("Content-Type")?.startsWith("text/event-stream");
    if (!isStream || !response.body) throw failed("the response is not an event stream");
    yield { type: "open", id: position.id };
    for await (const block of readRecords(response.body, /\r?\n\r?\n/, deadline, failed)) {
      const event = parse(block, position, failed);
      if (event) yield event;
    }
  } finally {
    // Closes the connection also after an error, and when the consumer leaves its loop.
    deadline.abort();
    deadline.release();
  }
}

/**
 * Returns undefined for comments, and for types of events that a later node may add.
 * @param {string} block the lines of an event
 * @param {{ id?: string }} position
 * @param {(cause: unknown) => LikewiseError} failed
 * @returns {StreamEvent | undefined}
 */
function parseEvent(block, position, failed) {
  const type = fieldOf(block, "event");
  let event;
  try {
    if (type === "count" || type === "change") event = { type, kind: "like", ...JSON.parse(fieldOf(block, "data") ?? "") };
    if (type === "gap") event = { type, ...JSON.parse(fieldOf(block, "data") ?? "") };
  } catch (cause) {
    throw failed(cause);
  }
  position.id = fieldOf(block, "id") ?? position.id;
  return event && { ...event, id: position.id };
}

/**
 * @param {string} block the lines of an event
 * @param {string} name
 */
export function fieldOf(block, name) {
  return block.split(/\r?\n/).find((line) => line.startsWith(`${name}:`))?.slice(name.length + 1).trimStart();
}
