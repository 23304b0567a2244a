// Lets a click wait while the browser has no network.
/** @import { PageConnection } from "./origin.js" */
import { Deadline, isTemporary, pause } from "./connection.js";

/** The time between two checks of the network. */
const OFFLINE_CHECK_MS = 2000;

/**
 * Retries like `connection.retry`, but uses up no attempts while the browser is offline.
 * @template T
 * @param {PageConnection} connection
 * @param {() => Promise<T>} attempt
 * @param {AbortSignal} signal ends the waiting and the retries, but not an attempt that has begun
 */
export function retryWhenOnline(connection, attempt, signal) {
  const awaitNetwork = async (/** @type {unknown} */ error) => {
    if (isTemporary(error) && error.status === 0 && navigator.onLine === false) await untilOnline(connection, signal);
    throw error;
  };
  return connection.retry(() => attempt().catch(awaitNetwork), signal);
}

/**
 * Waits for the event `online`, or for any response of the node. A browser can call itself offline although it reaches
 * the node, as on a kiosk or with a VPN.
 * @param {PageConnection} connection
 * @param {AbortSignal} signal
 */
async function untilOnline({ base, timeout }, signal) {
  const waiting = new Deadline(signal);
  const end = () => waiting.abort();
  addEventListener("online", end, { signal: waiting.signal });
  while (!waiting.signal.aborted) {
    fetch(`${base}v1/`, { method: "HEAD", cache: "no-store", signal: AbortSignal.timeout?.(timeout) }).then(end, () => {});
    await pause(OFFLINE_CHECK_MS, waiting.signal);
  }
  waiting.release();
}
