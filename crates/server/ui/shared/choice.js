// A row of buttons of which one is pressed, such as the periods of a plot.

import { mark } from "./dom.js";

/**
 * Controls the buttons in `place`, and returns `value()` of the pressed one, and `choose(value)`, which presses another
 * one. `onChange()` follows each change.
 */
export function choice(place, onChange) {
  const buttons = [...place.querySelectorAll("button")];
  const chosen = () => buttons.find((button) => button.getAttribute("aria-pressed") === "true").value;
  const choose = (value) => {
    for (const button of buttons) mark(button, { "aria-pressed": button.value === value });
    onChange();
  };
  place.addEventListener("click", ({ target }) => {
    if (buttons.includes(target) && target.value !== chosen()) choose(target.value);
  });
  return { value: chosen, choose };
}
