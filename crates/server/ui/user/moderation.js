// Whether a user is erased, and the buttons that remove the user's likes, erase the user, and unblock the user.

import { del, put } from "../shared/api.js";
import { byId, say } from "../shared/dom.js";
import { emptiness } from "../shared/emptiness.js";
import { askFirst } from "../shared/removal.js";
import { nameOfUser } from "../shared/subject.js";

const LOSS = "This removes all likes, reactions and votes of the user, on all posts and of all time. "
  + "Only a backup or an export can bring them back.";

/**
 * Controls the buttons for the user at `path`, and calls `onChange()` after each action. Returns `show(state)`.
 * @param {{ user: string, path: string, onChange: () => void }} options
 */
export function moderation({ user, path, onChange }) {
  let shown = { isErased: false, mayWrite: false, isEmpty: false };
  const empty = emptiness("user", user);
  const focusAction = () => byId(shown.isErased ? "unblock" : "remove").focus();

  /** @param {typeof shown} state */
  function show(state) {
    const { isErased, mayWrite, isEmpty } = state;
    empty.update(isEmpty && mayWrite && !isErased);
    const hasChanged = isErased !== shown.isErased;
    // Each state hides all controls of the other one.
    const losesFocus = hasChanged && document.activeElement?.closest(".of-subject, #actions, #erased");
    shown = state;
    for (const part of document.querySelectorAll(".of-subject")) part.toggleAttribute("hidden", isErased);
    byId("erased").hidden = !isErased;
    byId("actions").hidden = isErased || !mayWrite;
    byId("unblock").hidden = !mayWrite;
    if (hasChanged) say(byId("outcome"), "");
    if (losesFocus) focusAction();
  }

  /** @type {(isErased: boolean, outcome: string) => void} */
  function finish(isErased, outcome) {
    show({ ...shown, isErased });
    say(byId("outcome"), outcome);
    onChange();
  }

  // A dialog can't return the focus to a button that an update of the page has hidden meanwhile.
  document.addEventListener("close", () => {
    if (!document.activeElement?.closest("#actions:not([hidden]), dialog[open]")) focusAction();
  }, { capture: true });

  /** @type {(ask: (isEmpty: boolean) => void) => () => void} */
  const withEmptiness = (ask) => () => ask(shown.isEmpty);

  byId("clear").addEventListener("click", withEmptiness((isEmpty) => askFirst({
    question: `Remove the likes of “${user}”?`,
    consequences: [...empty.warnings(), LOSS, "The user is not blocked, and can like posts again at once."],
    verb: "Remove the likes",
    act: () => del(`${path}/likes`),
    onDone: () => finish(false, isEmpty ? "This id had no likes to remove." : "The likes were removed. The user can give new ones."),
  })));

  const [role] = nameOfUser(user);
  byId("remove").addEventListener("click", withEmptiness((isEmpty) => askFirst({
    question: `Erase and block “${user}”?`,
    consequences: [
      ...empty.warnings(),
      LOSS,
      "The user can’t like any post until you unblock the user on this page. Keep the id for that, because no list will show it.",
      ...(role === "visitor" ? ["An anonymous visitor can still come back with a new id."] : []),
    ],
    verb: "Erase and block",
    act: () => del(path),
    onDone: () => finish(true, isEmpty ? "This id had no likes to remove. It is now blocked." : "The user was erased and blocked."),
  })));

  byId("unblock").addEventListener("click", () => askFirst({
    question: `Unblock “${user}”?`,
    consequences: ["The user can like posts again. The erased likes don’t come back.", "You can erase and block the user again at any time."],
    verb: "Unblock",
    act: () => put(path),
    onDone: () => finish(false, "The user was unblocked, and can like posts again."),
  }));

  return show;
}
