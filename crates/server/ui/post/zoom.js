// Dragging across the chart of a post, which zooms in unless the page uses the drag for something else.

import { PACES, between, loadSteps } from "../shared/periods.js";
import { find, mark, svg } from "../shared/dom.js";
import { stepAt } from "../shared/bar-chart.js";

/** @typedef {import("../shared/periods.js").Step} Step */
/** @typedef {{ since: number, until: number }} Range In milliseconds since 1970. */

/** Bars of a zoomed chart. */
const BARS_MAX = 200;

const chart = find("history");
const band = svg("path", { class: "band" });

/** Marks the steps from `first` through `last`, or none if `first` is -1. @type {(first: number, last: number) => void} */
export function showBand(first, last) {
  mark(band, { d: first < 0 ? "" : `M${first} 0H${last + 1}V100H${first}Z` });
  chart.prepend(band);
}

/**
 * Reports the numbers of the first and the last step while a pointer is down on the chart, and when it is lifted.
 * A finger that scrolls the page also begins as a drag, and then leads to `onCancel()`.
 * @param {Partial<Record<"onStart" | "onDrag" | "onEnd" | "onCancel", (first: number, last: number) => void>>} listeners
 */
export function followDrags({ onStart, onDrag, onEnd, onCancel }) {
  let from = 0;
  /** @type {(listener: typeof onDrag, event: PointerEvent) => void} */
  const report = (listener, event) => listener?.(Math.min(from, stepAt(event)), Math.max(from, stepAt(event)));
  chart.addEventListener("pointerdown", (event) => {
    if (event.button !== 0 || !chart.querySelector("rect")) return;
    chart.setPointerCapture(event.pointerId);
    from = stepAt(event);
    report(onStart, event);
    report(onDrag, event);
  });
  chart.addEventListener("pointermove", (event) => chart.hasPointerCapture(event.pointerId) && report(onDrag, event));
  chart.addEventListener("pointerup", (event) => chart.hasPointerCapture(event.pointerId) && report(onEnd, event));
  chart.addEventListener("pointercancel", (event) => report(onCancel, event));
}

/**
 * Loads a range in the shortest steps that fit.
 * @type {(path: string, selection: import("../shared/periods.js").Selection, range: Range) => Promise<Step[]>}
 */
export async function loadRange(path, selection, { since, until }) {
  const length = (Math.min(until, Date.now()) - since) / 60_000;
  const pace = Object.values(PACES).find(({ minutes }) => length / minutes <= BARS_MAX) ?? PACES.months;
  // The last step must be whole, because a removal takes all likes of its steps.
  const end = new Date(until + 2 * pace.minutes * 60_000).toISOString();
  const steps = await loadSteps(path, { ...selection, until: end }, new Date(since).toISOString(), pace);
  // The first step contains the beginning of the range.
  return between(steps, Date.parse(steps[0].since), until);
}
