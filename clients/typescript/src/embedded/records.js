// Splits a response that takes long into its events or lines.
/** @import { Deadline, LikewiseError } from "./connection.js" */

/** Time without a byte after which a response counts as broken. An event stream has something every 15 s. */
const IDLE_MS = 40_000;
/** Characters of one record. Those of a node have less than 10,000, so a longer one ends the response. */
const RECORD_LENGTH_MAX = 1_000_000;

/**
 * Yields the complete records of a body.
 * @param {ReadableStream<Uint8Array>} body
 * @param {RegExp} separator
 * @param {Deadline} deadline whose signal aborts the request
 * @param {(cause: unknown) => LikewiseError} failed
 * @returns {AsyncGenerator<string, void, undefined>}
 */
export async function* readRecords(body, separator, deadline, failed) {
  const reader = body.getReader();
  const decoder = new TextDecoder();
  for (let rest = ""; ; ) {
    // The time runs only during the read, because the consumer may be slow.
    deadline.start(IDLE_MS);
    const { value, done } = await reader.read().catch((cause) => Promise.reject(failed(cause)));
    deadline.stop();
    if (done) return;
    const records = (rest + decoder.decode(value, { stream: true })).split(separator);
    rest = records.pop() ?? "";
    if (rest.length > RECORD_LENGTH_MAX) throw failed(`a record has more than ${RECORD_LENGTH_MAX} characters`);
    for (const record of records) {
      if (deadline.signal.aborted) throw failed(deadline.signal.reason);
      yield record;
    }
  }
}
