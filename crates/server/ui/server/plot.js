// The plot of the load: one measure over the last minutes, with axes, and the values under the pointer.

import { byId, find, h, mark, say, svg } from "../shared/dom.js";
import { time } from "../shared/format.js";

const WIDTH = 1_000;
const HEIGHT = 100;

/** The range of the plot grows with the samples, between these two numbers of milliseconds. */
const SPAN_MIN = 2 * 60_000;
export const SPAN_MAX = 15 * 60_000;

/** The next larger number of 1, 2, 4, 6 and 8 times a power of ten, so that the axis has round numbers. */
function rounded(most) {
  const unit = 10 ** Math.floor(Math.log10(most));
  return unit * ([1, 2, 4, 6, 8].find((times) => times * unit >= most) ?? 10);
}

/**
 * Controls the plot. Returns `show(measure)`. A measure has a `title`, the names of its `lines`, a function `format` that
 * turns a value into text, and `samples`: each has a time, `at`, and one value or null for each line.
 */
export function plot() {
  const place = byId("plot");
  const lines = [0, 1].map((number) => svg("path", { class: `line-${number + 1}` }));
  const area = svg("path", { class: "area" });
  const cursor = svg("path", { class: "cursor" });
  const picture = svg("svg", { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", "aria-hidden": "true" }, area, ...[...lines].reverse(), cursor);
  const [scale, ticks] = ["scale", "ticks"].map((name) => h("p", { class: name }));
  const label = (/** @type {Element} */ axis, /** @type {string[]} */ texts) => axis.replaceChildren(...texts.map((text) => h("span", { text })));
  place.replaceChildren(scale, picture, ticks);
  /** @type {any} */
  let shown = null;
  /** Where the pointer is, from 0 to 1. @type {number | null} */
  let pointed = null;

  function draw() {
    const { title, lines: names, format, samples } = shown;
    const end = samples.at(-1)?.at ?? Date.now();
    const start = Math.min(end - SPAN_MIN, samples[0]?.at ?? end);
    const span = end - start;
    const values = samples.flatMap((sample) => sample.values).filter((value) => value !== null);
    const most = rounded(Math.max(...values, values.every(Number.isInteger) ? 2 : 0));
    const x = (at) => (((at - start) / span) * WIDTH).toFixed(1);
    const y = (value) => (HEIGHT * (1 - value / most)).toFixed(1);
    lines.forEach((line, number) => {
      let isOpen = false;
      const parts = samples.map(({ at, values: all }) => {
        const value = all[number] ?? null;
        const part = value === null ? "" : `${isOpen ? "L" : "M"}${x(at)} ${y(value)}`;
        isOpen = value !== null;
        return part;
      });
      mark(line, { d: parts.join("") });
    });
    const filled = samples.filter(({ values: [value] }) => value !== null);
    const outline = filled.map(({ at, values: [value] }) => `L${x(at)} ${y(value)}`).join("");
    mark(area, { d: filled.length > 1 ? `M${x(filled[0].at)} ${HEIGHT}${outline}L${x(filled.at(-1).at)} ${HEIGHT}Z` : "" });
    label(scale, [most, most / 2, 0].map(format));
    label(ticks, [start, end].map(time));

    const at = pointed === null ? end : start + pointed * span;
    const nearest = samples.reduce((a, b) => (Math.abs(b.at - at) < Math.abs(a.at - at) ? b : a), samples[0]);
    mark(cursor, { d: nearest && pointed !== null ? `M${x(nearest.at)} 0V${HEIGHT}` : "" });
    const told = names.map((name, number) => `${name} ${nearest?.values[number] == null ? "–" : format(nearest.values[number])}`);
    say(byId("plot-title"), title);
    say(find("reading"), nearest ? `${time(nearest.at)}: ${told.join(", ")}` : "");
    const peak = values.length ? `; highest ${format(Math.max(...values))} since ${time(start)}` : "";
    mark(place, { "aria-label": `${title}: ${told.join(", ")}${peak}` });
  }

  const point = (share) => {
    pointed = share;
    if (shown) draw();
  };
  picture.addEventListener("pointermove", ({ clientX }) => {
    const { left, width } = picture.getBoundingClientRect();
    point(Math.min(Math.max((clientX - left) / width, 0), 1));
  });
  picture.addEventListener("pointerleave", () => point(null));

  return (measure) => {
    shown = measure;
    draw();
  };
}
