// How long ago a like was given.

import { mark, say } from "./dom.js";
import { dayAndTime } from "./format.js";

const relative = new Intl.RelativeTimeFormat("en");

/** In its largest unit: "just now", "5 minutes ago". @param {string} moment */
function ago(moment) {
  const seconds = (Date.now() - Date.parse(moment)) / 1000;
  /** @type {[number, Intl.RelativeTimeFormatUnit][]} */
  const units = [[31_557_600, "year"], [2_629_800, "month"], [86_400, "day"], [3_600, "hour"], [60, "minute"]];
  for (const [size, unit] of units) {
    if (Math.abs(seconds) >= size) return relative.format(-Math.trunc(seconds / size), unit);
  }
  return "just now";
}

/** Fills a `time` element. @type {(element: Element, at?: string) => void} */
export function showAgo(element, at) {
  mark(element, { datetime: at || null, title: at ? dayAndTime(at) : null });
  say(element, at ? ago(at) : "time unknown");
}
