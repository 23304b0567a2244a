// What a failure means for the reader, and how it reaches the author of the page.
import { LikewiseError, RETRY_AFTER_MS_MAX } from "./connection.js";

/** The longest `Retry-After` for which a stored click waits. */
export const BUDGET_WAIT_MS_MAX = 300_000;

/** @type {Set<string>} */
const loggedMistakes = new Set();

/** A page can't tell whether a change that it has not seen came before or after its click. The change stands, and the reader decides. */
export const OVERRULED = "the like has changed elsewhere";

/**
 * Whether a node has written this error. A node explains each of its errors, and a proxy can answer with any status and body.
 * @param {LikewiseError} error
 */
export function isFromNode({ problem }) {
  return Boolean(problem?.type.startsWith("/problems/"));
}

/**
 * Whether the same request may succeed once the node, or the way to it, works again.
 * @param {unknown} error
 * @returns {error is LikewiseError}
 */
export function isOutage(error) {
  return error instanceof LikewiseError && (error.isTemporary || (error.status !== 0 && !isFromNode(error)));
}

/**
 * Whether another click may succeed soon.
 * @param {Error} error
 */
export function isWorthRetrying(error) {
  if (isOutage(error)) return error.retryAfter <= RETRY_AFTER_MS_MAX;
  // A TypeError stands for an id that no URL can hold.
  return !(error instanceof LikewiseError || error instanceof TypeError);
}

/**
 * Whether a failed click stays in the outbox. It outlasts every outage, but not a node's budget that is used up for long.
 * @param {unknown} error
 */
export function isWorthKeeping(error) {
  if (!isOutage(error)) return false;
  return error.status !== 429 || !isFromNode(error) || error.retryAfter <= BUDGET_WAIT_MS_MAX;
}

/**
 * Sends an event to the page. Returns false if a listener has prevented the default.
 * @param {EventTarget} target
 * @param {string} name
 * @param {object} detail
 */
export function tellPage(target, name, detail) {
  return target.dispatchEvent(new CustomEvent(`like-${name}`, { detail, bubbles: true, composed: true, cancelable: true }));
}

/**
 * Tells the page and its author that a click has ended, and is not saved.
 * @param {EventTarget} target
 * @param {{ post: string } & Record<string, unknown>} detail
 * @param {Error} error
 */
export function reportUnsaved(target, detail, error) {
  const { status, problem } = error instanceof LikewiseError ? error : { status: 0, problem: null };
  logError(`a click on ${JSON.stringify(detail.post)} was not saved: ${error.message}`);
  tellPage(target, "error", { ...detail, status, problem, message: error.message });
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
