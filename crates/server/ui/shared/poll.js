// Polling: one request at a time, none while the page is hidden, and exponential backoff after failures.

import { LikewiseError } from "./client.js";

/** The longest wait after a failure, in milliseconds. */
const BACKOFF_MAX = 10_000;

/** The longest rest after an expensive request, in milliseconds. */
const REST_MAX = 15_000;

/**
 * Calls `request` again `interval` milliseconds after each answer; `request` may return a longer interval. `onLive()`
 * is called after each success, `onLost(error, milliseconds)` after each failure, with the time until the next
 * attempt. Returns `{now(), stop()}`.
 * @param {() => Promise<number | void>} request
 * @param {{ interval: number, onLive?: () => void, onLost?: (error: LikewiseError, milliseconds: number) => void }} options
 */
export function poll(request, { interval, onLive = () => {}, onLost = () => {} }) {
  let timer = 0;
  let busy = false;
  let failures = 0;
  let stopped = false;

  async function run() {
    clearTimeout(timer);
    if (busy || stopped || document.hidden) return;
    busy = true;
    let wait;
    try {
      wait = Math.max(interval, (await request()) ?? 0);
      failures = 0;
      if (!stopped) onLive();
    } catch (error) {
      // Any other error is a bug in the page.
      if (!(error instanceof LikewiseError)) console.error(error);
      failures += 1;
      wait = Math.min(1_000 * 2 ** (failures - 1), BACKOFF_MAX);
      if (!stopped) onLost(error, wait);
    }
    busy = false;
    clearTimeout(timer);
    if (!stopped) timer = setTimeout(run, wait);
  }

  const onVisibility = () => (document.hidden ? clearTimeout(timer) : run());
  document.addEventListener("visibilitychange", onVisibility);
  run();
  return {
    now: run,
    stop() {
      stopped = true;
      clearTimeout(timer);
      document.removeEventListener("visibilitychange", onVisibility);
    },
  };
}

/**
 * Wraps an expensive request for `poll`, so that it takes about 5% of the node's time, unless the page would get too old.
 * @param {() => Promise<unknown>} request
 */
export const sparing = (request) => async () => {
  const began = performance.now();
  await request();
  return Math.min(20 * (performance.now() - began), REST_MAX);
};
