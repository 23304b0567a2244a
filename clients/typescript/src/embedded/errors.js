// What a failure means for the reader, and how it reaches the author of the page.
import { LikewiseError, RETRY_AFTER_MS_MAX, isTemporary } from "./connection.js";

/** The longest `Retry-After` for which a stored click waits. */
export const BUDGET_WAIT_MS_MAX = 300_000;

/** @type {Set<string>} */
const loggedMistakes = new Set();

/**
 * Whether another click may succeed soon.
 * @param {Error} error
 */
export function isWorthRetrying(error) {
  if (error instanceof LikewiseError) return error.isTemporary && error.retryAfter <= RETRY_AFTER_MS_MAX;
  // An id that no URL can hold.
  return !(error instanceof TypeError);
}

/**
 * Whether a failed click stays in the outbox. It outlasts every outage, but not a budget that is used up for long.
 * @param {unknown} error
 */
export function isWorthKeeping(error) {
  return isTemporary(error) && (error.status !== 429 || error.retryAfter <= BUDGET_WAIT_MS_MAX);
}

/**
 * The browser logs only the status of a failed request, and not the node's explanation.
 * @param {string} message
 */
export function logError(message) {
  // As the first argument, a percent sign in an id would start a placeholder.
  console.error("Likewise:", message);
}

/**
 * Logs something that may or may not be a mistake in the page's setup.
 * @param {string} message
 */
export function logWarning(message) {
  console.warn("Likewise:", message);
}

/**
 * Logs a mistake in the page's setup once, however many elements and requests run into the mistake.
 * @param {string} message
 */
export function logMistake(message) {
  if (!loggedMistakes.has(message)) logError(message);
  loggedMistakes.add(message);
}
