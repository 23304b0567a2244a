// The button that opens the dialog for the links to the owner's site.

import { byId } from "./dom.js";

/** Lets the button of the page open the dialog for the rule. @type {(example: () => string, onSaved: () => void) => void} */
export function offerSetup(example, onSaved) {
  const load = () => import("./link-dialog.js");
  // The dialog loads before the click, so that it gets the first letters that the owner types.
  for (const type of ["pointerenter", "focus"]) byId("link").addEventListener(type, load);
  byId("link").addEventListener("click", async () => (await load()).askForPattern(example(), onSaved));
}
