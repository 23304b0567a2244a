// When a post, a user or the whole site got or gave likes: a bar for each step, and the same numbers as text and as a table.

import { sumOf } from "./periods.js";
import { byId, find, h, list, mark, say, svg } from "./dom.js";
import { capitalized, count, sentence } from "./format.js";
import { amountOf, nounOf } from "./kinds.js";

/** @typedef {import("./periods.js").Step} Step */

/** The names below a chart. */
const TICKS_MAX = 4;

/** The height of the chart, and of its smallest bar. */
const HEIGHT = 100;
const BAR_MIN = 1;

const picture = find("history");
const tip = h("p", { class: "tip", hidden: true, "aria-hidden": "true" });
byId("history-plot").append(tip);

/** @type {{ steps: Step[], selector: string }} */
let drawn = { steps: [], selector: "" };

/** The number of the step under the pointer, or -1. */
let pointed = -1;

/** The number of the step that a pointer is over, or nearest to. @param {{ clientX: number }} event */
export function stepAt({ clientX }) {
  const { left, width } = picture.getBoundingClientRect();
  const { length } = drawn.steps;
  return Math.min(Math.max(Math.floor(((clientX - left) / width) * length), 0), length - 1);
}

/** Shows the name and the count of a step above its bar, or none for -1. @param {number} number */
export function point(number) {
  pointed = number;
  const step = drawn.steps[number];
  picture.querySelectorAll("rect").forEach((bar, index) => bar.classList.toggle("pointed", index === number));
  tip.hidden = !step;
  if (!step) return;
  say(tip, `${step.name}: ${count(step.likes)}`);
  tip.style.setProperty("--at", (number + 0.5) / drawn.steps.length);
}
picture.addEventListener("pointermove", (event) => point(stepAt(event)));
picture.addEventListener("pointerleave", () => point(-1));

/** Shows the steps. `all` is the count of the period, with the likes that have no known time. @type {(steps: Step[], all: number, selector: string) => void} */
export function showSteps(steps, all, selector) {
  drawn = { steps, selector };
  const filled = steps.filter(({ likes }) => likes > 0).reverse();
  say(byId("history-words"), words(all));
  draw();
  point(pointed);
  say(byId("numbers-unit"), capitalized(steps[0].unit));
  list(byId("numbers").querySelector("tbody"), filled, {
    key: ({ since }) => since,
    make: () => h("tr", {}, h("th", { scope: "row" }), h("td", { class: "number" })),
    fill(row, { name, likes }) {
      say(row.firstChild, name);
      say(row.lastChild, count(likes));
    },
  });
  byId("history-plot").hidden = false;
  byId("numbers").hidden = filled.length === 0;
}

/** @param {import("./client.js").LikewiseError} problem */
export function showFailure({ type, message }) {
  say(byId("history-words"), sentence(message));
  // The page is live while only a shard is missing, so an old plot would look current.
  if (type === "shard-unreachable") byId("history-plot").hidden = byId("numbers").hidden = true;
}

/** @param {Step[]} steps */
export const busiestOf = (steps) => steps.reduce((a, b) => (b.likes > a.likes ? b : a));

/** The plot in words. Likes without a known time are in no bar. @param {number} all */
function words(all) {
  const { steps, selector } = drawn;
  const [sum, most, last] = [sumOf(steps), busiestOf(steps), steps[steps.length - 1]];
  const others = all - sum;
  const when = Date.parse(last.until) > Date.now() ? `since ${steps[0].name}` : `from ${steps[0].name} through ${last.name}`;
  return [
    `${sum ? amountOf(sum, selector) : `No ${nounOf(selector)}`} ${when}.`,
    sum && `Most in one ${most.unit}: ${count(most.likes)} (${most.name}).`,
    others > 0 && `${count(others)} more ${others === 1 ? "was" : "were"} stored without a date.`,
  ].filter(Boolean).join(" ");
}

/** The top of a scale: a round number whose half is round and whole too. @param {number} most */
function topOf(most) {
  const unit = 10 ** Math.floor(Math.log10(Math.max(most, 1)));
  return [1, 1.2, 1.6, 2, 3, 4, 5, 6, 8, 10].map((times) => times * unit).find((top) => top >= most && top % 2 === 0) ?? most;
}

function draw() {
  const { steps, selector } = drawn;
  const top = topOf(busiestOf(steps).likes);
  const bars = steps.map(({ likes, until }, index) => {
    const height = likes && Math.max(BAR_MIN, (HEIGHT * likes) / top);
    return svg("rect", { x: index + 0.14, y: HEIGHT - height, width: 0.72, height, class: Date.parse(until) > Date.now() ? "unfinished" : "" });
  });
  mark(picture, { viewBox: `0 0 ${steps.length} ${HEIGHT}`, "aria-label": `${capitalized(nounOf(selector))} by ${steps[0].unit}` });
  picture.replaceChildren(...bars);
  find("scale").replaceChildren(...[top, top / 2, 0].map((likes) => h("span", { text: count(likes) })));
  const every = Math.ceil(steps.length / TICKS_MAX);
  const middle = Math.floor((every - 1) / 2);
  byId("ticks").replaceChildren(...steps.map(({ tick }, index) => h("span", { text: index % every === middle ? tick : "" })));
}
