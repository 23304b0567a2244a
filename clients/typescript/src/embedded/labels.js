// What the elements tell the reader about a click, and how a button shows that its click waits or that its post is closed.
/** @import { Choice } from "./choice.js" */
import { isWorthRetrying } from "./errors.js";
import { isDenial } from "./session.js";

/**
 * The default of each label, and the labels that stand in for it. A page that has translated only one of those should
 * not show English.
 */
const LABELS = {
  login: ["Log in to like this"],
  waiting: ["Not saved yet"],
  saving: ["Saving. Keep this page open.", "waiting"],
  error: ["Not saved. Try again."],
  refused: ["Not saved. Likes are unavailable.", "error"],
  closed: ["Likes are closed", "refused", "error"],
};

/**
 * @param {Element} element
 * @param {keyof typeof LABELS} name
 */
export function labelOf(element, name) {
  const [text = "", ...standIns] = LABELS[name];
  const given = [name, ...standIns].map((other) => element.getAttribute(`label-${other}`));
  return given.find((label) => label !== null) ?? text;
}

/**
 * The name of the label, and the element's state, for a click that has had no answer.
 * @param {Choice} choice
 */
export function stateOfWait({ isDurable }) {
  return isDurable ? "waiting" : "saving";
}

/**
 * @param {Element} element
 * @param {Choice} choice
 * @param {Error} error
 */
export function labelOfError(element, { session, post }, error) {
  if (isWorthRetrying(error)) return labelOf(element, "error");
  return labelOf(element, isDenial(error) && session.isClosed(post) ? "closed" : "refused");
}

/**
 * Marks a button whose click has had no answer, or whose post is closed. The mark stays if the reader dismisses the message.
 * Returns the text for the title of a closed button, or else nothing.
 * @param {Element} element
 * @param {HTMLButtonElement} button
 * @param {Choice | undefined} choice
 * @param {string} kind
 */
export function markButton(element, button, choice, kind) {
  const isWaiting = choice?.waitingKind === kind;
  // A user can always take a like back.
  const isClosed = choice !== undefined && choice.session.isClosed(choice.post) && choice.chosen !== kind;
  button.classList.toggle("waiting", isWaiting);
  button.classList.toggle("closed", isClosed);
  if (isWaiting || isClosed) button.setAttribute("aria-description", labelOf(element, isWaiting ? stateOfWait(choice) : "closed"));
  else button.removeAttribute("aria-description");
  return isClosed ? labelOf(element, "closed") : "";
}
