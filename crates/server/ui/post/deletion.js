// The buttons that delete and reopen a post. The page loads them only for those who may delete.

import { del, put } from "../shared/api.js";
import { byId, say } from "../shared/dom.js";
import { askFirst } from "../shared/removal.js";

/**
 * `warnings()` says why the id may be mistyped. `onChange(isDeleted)` follows each action.
 * @param {{ post: string, path: string, warnings: () => string[], onChange: (isDeleted: boolean) => void }} options
 */
export function offerDeletion({ post, path, warnings, onChange }) {
  /** @type {(isDeleted: boolean, words: string) => void} */
  function finish(isDeleted, words) {
    onChange(isDeleted);
    const outcome = byId("outcome");
    say(outcome, words);
    outcome.tabIndex = -1;
    outcome.focus();
  }

  byId("remove").addEventListener("click", () => {
    const doubts = warnings();
    askFirst({
      question: `Delete the post “${post}” with all its likes?`,
      consequences: [
        ...doubts,
        "Its reactions and votes are removed too. Only a backup or an export can bring them back.",
        "The post takes no new likes until you reopen it on this page. Keep the id for that, because no list will show it.",
      ],
      verb: "Delete post",
      act: () => del(path),
      onDone: () => finish(true, doubts.length ? "This id had no likes to remove. It now takes none." : "This post was deleted."),
    });
  });

  byId("reopen").addEventListener("click", () => askFirst({
    question: `Reopen the post “${post}”?`,
    consequences: ["The post takes likes again. The removed likes don’t come back."],
    verb: "Reopen",
    act: () => put(path),
    onDone: () => finish(false, "The post takes likes again."),
  }));
}
