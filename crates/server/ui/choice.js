// A row of buttons of which one is pressed, such as the periods of a plot.

import { mark } from "./dom.js";

/**
 * Controls the buttons in `place`, and returns `value()` of the pressed one. `onChange()` follows a press of another one.
 * The button with the value `first` is pressed at the start, if that is given.
 */
export function choice(place, onChange, first = "") {
  const buttons = [...place.querySelectorAll("button")];
  if (first) for (const button of buttons) mark(button, { "aria-pressed": button.value === first });
  const chosen = () => buttons.find((button) => button.getAttribute("aria-pressed") === "true").value;
  place.addEventListener("click", ({ target }) => {
    if (!buttons.includes(target) || target.value === chosen()) return;
    for (const button of buttons) mark(button, { "aria-pressed": button === target });
    onChange();
  });
  return { value: chosen };
}
