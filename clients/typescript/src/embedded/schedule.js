// Puts the choices of a window into subscriptions, and decides which subscriptions have an open stream.
/** @import { Choice } from "./choice.js" */
import { Subscription } from "./subscription.js";

/** Pages add, move and remove many elements at once. This delay turns them into one query. */
const SCHEDULE_MS = 50;
const TURN_MS = 3000;

/**
 * All subscriptions. The first ones are open.
 * @type {Set<Subscription>}
 */
const subscriptions = new Set();
let isScheduled = false;
let isRotating = false;

/** @param {Choice} choice */
export function joinSubscription(choice) {
  const all = [...subscriptions];
  if (all.some((subscription) => subscription.choices.has(choice))) return;
  const subscription = all.find((candidate) => candidate.hasRoomFor(choice)) ?? new Subscription(choice.session.base);
  subscription.choices.add(choice);
  subscriptions.add(subscription);
  scheduleSubscriptions();
}

/** @param {Choice} choice */
export function leaveSubscription(choice) {
  for (const subscription of subscriptions) subscription.choices.delete(choice);
  scheduleSubscriptions();
}

/** Closes the streams of anonymous visitors at once: their counts would not say whether they include a new visitor. */
export function onVisitorChange() {
  retryTokens();
  for (const subscription of subscriptions) {
    if (subscription.isOutdated) subscription.close();
  }
  scheduleSubscriptions();
}

export function closeSubscriptions() {
  for (const subscription of subscriptions) subscription.close();
}

/** Lets the subscriptions that had no usable token try again. */
export function retryTokens() {
  for (const subscription of subscriptions) subscription.lacksToken = false;
  if (subscriptions.size) scheduleSubscriptions();
}

export function scheduleSubscriptions() {
  if (isScheduled) return;
  isScheduled = true;
  setTimeout(updateSubscriptions, SCHEDULE_MS);
}

function updateSubscriptions() {
  isScheduled = false;
  // Over HTTP/1.1 a browser opens only six connections to a node, so further streams take turns. Insecure pages have no
  // locks, and can't limit the streams of all windows.
  const openMax = "locks" in navigator ? 3 : 1;
  let place = 0;
  for (const subscription of subscriptions) {
    if (!subscription.choices.size) subscriptions.delete(subscription);
    if (!subscription.choices.size || document.hidden) {
      subscription.close();
    } else if (place++ >= openMax) {
      subscription.close();
      subscription.queryNew();
    } else if (subscription.isOutdated) {
      subscription.open();
    }
  }
  if (place > openMax && !isRotating) {
    isRotating = true;
    setTimeout(rotateSubscriptions, TURN_MS);
  }
}

function rotateSubscriptions() {
  isRotating = false;
  const [first] = subscriptions;
  if (first && subscriptions.delete(first)) subscriptions.add(first);
  scheduleSubscriptions();
}
