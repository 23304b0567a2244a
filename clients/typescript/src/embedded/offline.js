// Lets a click wait while the browser has no network.
/** @import { PageConnection } from "./origin.js" */
import { isTemporary, pause } from "./connection.js";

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
    const isUnanswered = isTemporary(error) && error.status === 0;
    while (isUnanswered && !signal.aborted && (await isOffline(connection))) await pause(OFFLINE_CHECK_MS, signal);
    throw error;
  };
  return connection.retry(() => attempt().catch(awaitNetwork), signal);
}

/**
 * A browser can call itself offline although it reaches the node, as on a kiosk or with a VPN. Any response proves that.
 * @param {PageConnection} connection
 */
async function isOffline({ base, timeout }) {
  if (navigator.onLine !== false) return false;
  const probe = fetch(`${base}v1/`, { method: "HEAD", cache: "no-store", signal: AbortSignal.timeout?.(timeout) });
  return probe.then(() => false, () => true);
}
