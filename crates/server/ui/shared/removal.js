// Removing for good: the question before it, and the button that deletes a post or erases a user.

import { del } from "./api.js";
import { byId, h, say } from "./dom.js";
import { sentence } from "./format.js";

/**
 * Asks a question, and calls `remove()` if the user presses the button with the text `verb`. The dialog shows a
 * failure, and lets the user try again.
 * @param {{ question: string, verb: string, remove: () => Promise<void> }} options
 */
export function confirmRemoval({ question, verb, remove }) {
  const outcome = h("p", { class: "small", role: "status" });
  const no = /** @type {HTMLButtonElement} */ (h("button", { type: "button", id: "removal-no", text: "Cancel", onclick: () => dialog.close() }));
  const dialog = /** @type {HTMLDialogElement} */ (h("dialog", { "aria-labelledby": "removal-question", onclose: () => dialog.remove() },
    h("p", { id: "removal-question", text: question }),
    outcome,
    h("div", { class: "row" },
      no,
      h("button", { type: "button", id: "removal-yes", class: "main", text: verb, onclick: confirmed }))));
  // A removal that has begun can't be cancelled.
  dialog.addEventListener("cancel", (event) => no.disabled && event.preventDefault());

  async function confirmed() {
    if (no.disabled) return;
    no.disabled = true;
    say(outcome, "Removing …");
    try {
      await remove();
      dialog.close();
    } catch (error) {
      say(outcome, sentence(error.message));
    }
    no.disabled = false;
  }
  byId("main").append(dialog);
  dialog.showModal();
}

/**
 * Sets the button up. `path` is what to delete, `question()` what to ask, `verb` the text of the button, and `onDone()` is called afterwards. Returns
 * `allow(mayWrite)`, which shows or hides the button.
 */
export function removal({ path, question, verb, onDone }) {
  const remove = () => del(path).then(onDone);
  byId("remove").addEventListener("click", () => confirmRemoval({ question: question(), verb, remove }));
  return (mayWrite) => {
    byId("remove").hidden = !mayWrite;
  };
}
