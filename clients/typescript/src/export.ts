// Reads an export line by line.

import type { ExportedLine } from "./api.js";
import { type Connection, Deadline } from "./embedded/connection.js";
import { readRecords } from "./embedded/records.js";

/** A proxy can hide that an export was cut off. With this media type, the node marks the end with a last line. */
const WITH_END_MARK = "application/x-ndjson;end-mark=true";
const END_MARK = '{"end":true}';

export async function* readExport(connection: Connection, signal?: AbortSignal): AsyncGenerator<ExportedLine, void, undefined> {
  let deadline = new Deadline(signal);
  const open = (node: number) => {
    deadline.release();
    deadline = new Deadline(signal);
    deadline.start(connection.timeout);
    const headers = { Accept: WITH_END_MARK };
    return connection.send({ method: "GET", path: "v1/export", headers, cache: "no-store", node, signal }, deadline.signal);
  };
  try {
    // Like a stream, an export needs no budget for its retries.
    const { response, failed } = await connection.retry(open, signal, { needsBudget: false });
    // React Native has no streams, and delivers the whole body at once. Only complete lines count.
    const lines = response.body ? readRecords(response.body, /\n/, deadline, failed) : (await response.text()).split("\n").slice(0, -1);
    let awaitsMark = true;
    for await (const line of lines) {
      if (line === END_MARK) awaitsMark = false;
      else yield JSON.parse(line) as ExportedLine;
    }
    if (awaitsMark) throw failed("the export was cut off, or a proxy has removed the header Accept");
  } finally {
    deadline.abort();
    deadline.release();
  }
}
