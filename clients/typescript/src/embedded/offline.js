// Lets a click wait while the browser has no network.
/** @import { Connection } from "./connection.js" */
import { LikewiseError } from "./connection.js";

/**
 * Retries like `connection.retry`, but makes the next attempt only when the browser is online again.
 * The first attempt does not wait, because a browser without a network still reaches a node on the same machine.
 * @template T
 * @param {Connection} connection
 * @param {() => Promise<T>} attempt
 * @param {AbortSignal} signal ends the waiting and the retries, but not an attempt that has begun
 */
export function retryWhenOnline(connection, attempt, signal) {
  return connection.retry(async () => {
    signal.throwIfAborted();
    try {
      return await attempt();
    } catch (error) {
      const isUnanswered = error instanceof LikewiseError && error.isTemporary && error.status === 0;
      if (isUnanswered && navigator.onLine === false && !signal.aborted) await nextOnline(signal);
      throw error;
    }
  }, signal);
}

/** @param {AbortSignal} signal */
function nextOnline(signal) {
  return new Promise((done) => {
    addEventListener("online", done, { once: true, signal });
    signal.addEventListener("abort", done);
  });
}
