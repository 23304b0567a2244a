// Reads the change feed page by page.

import type { ChangesPage } from "./api.js";
import { type Connection, Deadline, LikewiseError, pause } from "./embedded/connection.js";
import type { ChangesOptions } from "./options.js";

/** Many proxies end a request after 30 s, which is also the most that a node allows. */
const WAIT_MS = 25_000;
const WAIT_MS_MAX = 30_000;
/** The least time between two requests with the same cursor. A node answers at once without `wait`, or while it drains. */
const REPEAT_MS = 1000;
/** The shortest and the longest wait after all attempts of a request have failed, before jitter. */
const RESUME_MS_MIN = 1000;
const RESUME_MS_MAX = 20_000;
/** A timer with a longer delay fires at once. */
const TIMER_MS_MAX = 2 ** 31 - 1;
/** A later node may add others. */
const TYPES = ["like", "removed", "count", "sweep"];

export async function* readChanges(connection: Connection, options: ChangesOptions): AsyncGenerator<ChangesPage, void, undefined> {
  const { follow, limit, only, patience, wait = WAIT_MS, signal, onError } = options;
  if (!Number.isInteger(wait) || wait < 0 || wait > WAIT_MS_MAX) {
    throw new RangeError(`invalid wait ${wait}; use milliseconds from 0 to ${WAIT_MS_MAX}`);
  }
  let { after } = options;
  // The first request doesn't wait, so that a wrong URL or an unavailable shard shows at once.
  let isFollowing = false;
  let failures = 0;
  while (!signal?.aborted) {
    const began = performance.now();
    let page: ChangesPage;
    try {
      const query = { after, limit, only, patience };
      const attempt = (node: number) => requestPage(connection, node, query, isFollowing ? wait : 0, signal);
      // Without the budget, so that a busy client does not use up the retries of its feed.
      ({ page } = await connection.retry(() => connection.preferLinked(attempt), signal, false));
      signal?.throwIfAborted();
    } catch (error) {
      if (signal?.aborted) break;
      if (!(isFollowing && error instanceof LikewiseError && error.isTemporary)) throw error;
      onError?.(error);
      await pause(connection.backoff(++failures, error, RESUME_MS_MIN, RESUME_MS_MAX), signal);
      continue;
    }
    failures = 0;
    const hasMoved = page.next !== after;
    const isCaughtUp = !page.more && !page.replaying && !page.unavailable.length;
    after = page.next;
    if (hasMoved || page.changes.length || page.unavailable.length) yield page;
    if (isCaughtUp && !follow) return;
    if (follow && !isFollowing) isFollowing = true;
    else if (!hasMoved) await pause(Math.max(0, began + REPEAT_MS - performance.now()), signal);
  }
  // Without `follow`, an end would say that the consumer has caught up.
  if (!follow) signal?.throwIfAborted();
}

/** One attempt, whose time limit is longer by `wait`. */
async function requestPage(connection: Connection, node: number, query: object, wait: number, signal?: AbortSignal) {
  const deadline = new Deadline(signal);
  deadline.start(Math.min(connection.timeout + wait, TIMER_MS_MAX));
  try {
    const request = { method: "GET", path: "v1/changes", query: { ...query, wait: wait ? `${wait}ms` : null }, node, signal };
    const { response, failed } = await connection.send(request, deadline.signal);
    const page: ChangesPage = await response.json().catch((cause) => Promise.reject(failed(cause)));
    const changes = page.changes.filter(({ type }) => TYPES.includes(type));
    return { page: { ...page, changes }, isAlone: response.headers.has("Likewise-Alone") };
  } finally {
    deadline.release();
  }
}
