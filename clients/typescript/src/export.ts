// Reads an export line by line.

import type { ExportedLine } from "./api.js";
import { type Connection, Deadline } from "./embedded/connection.js";
import { readRecords } from "./embedded/records.js";

export async function* readExport(connection: Connection, signal?: AbortSignal): AsyncGenerator<ExportedLine, void, undefined> {
  let deadline = new Deadline(signal);
  const open = () => {
    deadline.release();
    deadline = new Deadline(signal);
    deadline.start(connection.timeout);
    return connection.send({ method: "GET", path: "v1/export", cache: "no-store", signal }, deadline.signal);
  };
  try {
    const { response, failed } = await connection.retry(open, signal);
    if (!response.body) throw failed("the response has no body");
    for await (const line of readRecords(response.body, /\n/, deadline, failed)) yield JSON.parse(line) as ExportedLine;
  } finally {
    deadline.abort();
    deadline.release();
  }
}
