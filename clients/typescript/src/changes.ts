// Reads the change feed page by page.

import type { ChangesPage } from "./api.js";
import { type Connection, isTemporary, pause, throwIfAborted } from "./embedded/connection.js";
import { Refusals, type Rotation } from "./embedded/nodes.js";
import type { ChangesOptions } from "./options.js";

/** Many proxies end a request after 30 s, which is also the most that a node allows. */
const WAIT_MS = 25_000;
const WAIT_MS_MAX = 30_000;
/** The least time between two requests with the same cursor. A node answers at once without `wait`, or while it drains. */
const REPEAT_MS = 1000;
/** The shortest and the longest wait after all attempts of a request have failed, before jitter. */
const RESUME_MS_MIN = 1000;
const RESUME_MS_MAX = 20_000;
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
  const refusals = new Refusals(connection);
  while (!signal?.aborted) {
    const began = performance.now();
    let page: ChangesPage;
    try {
      const held = isFollowing ? wait : 0;
      const request = { method: "GET", path: "v1/changes", query: { after, limit, only, patience, wait: held ? `${held}ms` : null }, signal };
      const attempt = (node: number) => connection.attempt({ ...request, node }, signal, { timeout: connection.timeout + held, read: readPage });
      const search = () => preferLinked(connection.rotation, (node) => refusals.ask(node, attempt));
      // A follower never runs out of attempts, so it need not leave the other nodes alone to wait for a skipped node.
      const timeLeft = () => (isFollowing ? 0 : Infinity);
      // Without the budget, so that a busy client does not use up the retries of its feed.
      page = await connection.retry(search, signal, { needsBudget: false, refusals, timeLeft });
      throwIfAborted(signal);
    } catch (error) {
      if (signal?.aborted) break;
      if (!(isFollowing && isTemporary(error))) throw error;
      onError?.(error);
      await pause(connection.retryDelay(refusals, ++failures, error, RESUME_MS_MIN, RESUME_MS_MAX), signal);
      continue;
    }
    failures = 0;
    page.changes = page.changes.filter(({ type }) => TYPES.includes(type));
    const hasMoved = page.next !== after;
    const isCaughtUp = !page.more && !page.replaying && !page.unavailable.length;
    after = page.next;
    if (hasMoved || page.changes.length || page.unavailable.length) yield page;
    if (isCaughtUp && !follow) return;
    if (follow && !isFollowing) isFollowing = true;
    else if (!hasMoved) await pause(Math.max(0, began + REPEAT_MS - performance.now()), signal);
  }
  // Without `follow`, an end would say that the consumer has caught up.
  if (!follow) throwIfAborted(signal);
}

async function readPage(response: Response) {
  const page: ChangesPage = await response.json();
  return { page, isAlone: response.headers.has("Likewise-Alone") };
}

/**
 * Follows the search with one read of the change feed, and returns the page of the node where it stops.
 * A page of a node that is alone could say that the consumer has caught up, or could begin a replay.
 */
async function preferLinked(rotation: Rotation, attempt: (node: number) => ReturnType<typeof readPage>) {
  let node = rotation.inUse;
  const first = await attempt(node);
  if (!first.isAlone) return first.page;
  const pages = new Map([[node, first.page]]);
  while (!pages.has(rotation.inUse)) {
    node = rotation.inUse;
    const answer = await attempt(node).catch(() => null);
    if (!answer) rotation.failed(node);
    else if (!answer.isAlone) return answer.page;
    pages.set(node, (answer ?? first).page);
  }
  // The node may be the last one that runs, and then it has the best answer that there is.
  return pages.get(rotation.inUse) ?? first.page;
}
