// The bar of the chart that the owner has selected. The address of the page keeps the time at which that bar begins.

import { busiestOf, point, stepAt } from "../shared/bar-chart.js";
import { byId, find, mark, say } from "../shared/dom.js";
import { count } from "../shared/format.js";
import { during } from "../shared/periods.js";
import { parameter, remember } from "../shared/subject.js";

/** @typedef {import("../shared/periods.js").Step} Step */

/** The selected one of these steps, if there is one. @param {Step[]} steps */
export const selectedOf = (steps) => steps.find(({ since }) => since === parameter("bar"));

/** A step as the end of a sentence. @param {Step} step */
export const duringStep = ({ unit, name }) => (unit === "day" ? `on ${name}` : `in the ${unit} from ${name}`);

/**
 * Lets a click or the keyboard select a bar. Returns a function that marks the selection in a chart that was just drawn.
 * @param {() => void} onChange
 */
export function barChoice(onChange) {
  const chart = find("history");
  /** A picture can't take keys, so this invisible slider lies over the chart. @type {HTMLInputElement} */
  const slider = find("bar");
  /** @type {Step[]} */
  let steps = [];

  /** A number without a step selects the whole period. @param {number} number */
  function select(number) {
    remember("bar", steps[number]?.since ?? "");
    onChange();
  }
  const toggle = (/** @type {number} */ number) => select(steps[number] === selectedOf(steps) ? -1 : number);

  chart.addEventListener("click", (event) => toggle(stepAt(event)));
  slider.addEventListener("input", () => {
    point(slider.valueAsNumber);
    select(slider.valueAsNumber);
  });
  slider.addEventListener("keydown", ({ key }) => {
    if (key === "Enter") toggle(slider.valueAsNumber);
    if (key === "Escape") select(-1);
  });
  slider.addEventListener("focus", () => point(slider.valueAsNumber));
  slider.addEventListener("blur", () => point(-1));
  byId("whole").addEventListener("click", () => {
    // The button is about to disappear.
    find("period").focus();
    select(-1);
  });

  return (/** @type {Step[]} */ drawn, /** @type {string} */ period) => {
    steps = drawn;
    const selected = selectedOf(steps);
    const current = selected ?? busiestOf(steps);
    mark(slider, { max: steps.length - 1, "aria-valuetext": `${current.name}: ${count(current.likes)}` });
    slider.valueAsNumber = steps.indexOf(current);
    chart.querySelectorAll("rect").forEach((bar, index) => bar.classList.toggle("other", Boolean(selected) && steps[index] !== selected));
    byId("whole").hidden = !selected;
    byId("bar-hint").hidden = Boolean(selected);
    say(byId("whole"), `← Back to ${during(period).replace(/^\w+ /, "")}`);
  };
}
