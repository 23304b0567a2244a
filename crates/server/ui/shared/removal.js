// The question before an owner removes likes, deletes a post, or blocks or unblocks a user.

import { h, say } from "./dom.js";
import { sentence } from "./format.js";

/**
 * Asks a question, below which each of the `consequences` has a paragraph. Calls `act()` if the owner presses the
 * button with the text `verb`. The dialog shows a failure, and lets the owner try again. `onDone()` follows after the
 * dialog has closed, so that it can move the focus.
 * @param {{
 *   question: string, consequences: string[], verb: string, act: () => Promise<unknown>, onDone: () => void,
 * }} options
 */
export function askFirst({ question, consequences, verb, act, onDone }) {
  const outcome = h("p", { id: "removal-outcome", role: "status" });
  const no = /** @type {HTMLButtonElement} */ (h("button", { type: "button", id: "removal-no", text: "Cancel", onclick: () => dialog.close() }));
  const labels = { "aria-labelledby": "removal-question", "aria-describedby": "removal-consequences" };
  const dialog = /** @type {HTMLDialogElement} */ (h("dialog", { ...labels, class: "question", onclose: () => dialog.remove() },
    h("h2", { id: "removal-question", text: question }),
    h("div", { id: "removal-consequences" }, ...consequences.map((text) => h("p", { text }))),
    outcome,
    h("div", { class: "row" },
      no,
      h("button", { type: "button", id: "removal-yes", class: "main", text: verb, onclick: confirmed }))));
  // A request that has begun can't be cancelled.
  dialog.addEventListener("cancel", (event) => no.disabled && event.preventDefault());

  async function confirmed() {
    if (no.disabled) return;
    no.disabled = true;
    outcome.classList.remove("problem");
    say(outcome, "Working …");
    try {
      await act();
    } catch (error) {
      // A request without an answer may still have run.
      const words = error.isTemporary
        ? `Couldn’t confirm that this has worked. ${sentence(error.message)} Try again now.`
        : `That didn’t work. ${sentence(error.message)}`;
      outcome.classList.add("problem");
      say(outcome, words);
      no.disabled = false;
      return;
    }
    dialog.close();
    onDone();
  }
  // The login form hides everything else in `main`, and a hidden dialog would still block the page.
  document.body.append(dialog);
  dialog.showModal();
}
