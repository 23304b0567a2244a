// The question before a post is deleted. The page loads it only for those who may delete.

import { del } from "../shared/api.js";
import { byId, say } from "../shared/dom.js";
import { askFirst } from "../shared/removal.js";

/** Asks whether to delete the post at `path`. @type {(post: string, path: string, onDeleted: () => void) => void} */
export function askToDelete(post, path, onDeleted) {
  // A second click may have come while this script was loading.
  if (document.querySelector("dialog")) return;

  function onDone() {
    onDeleted();
    const outcome = byId("outcome");
    say(outcome, "This post was deleted. It takes no likes.");
    outcome.tabIndex = -1;
    outcome.focus();
  }

  askFirst({
    question: `Delete the post “${post}” with all its likes?`,
    consequences: [
      "Its reactions and votes are removed too. Only a backup or an export can bring them back.",
      "The post takes no new likes until you reopen it with the command “likewise delete --reopen”.",
    ],
    verb: "Delete post",
    act: () => del(path),
    onDone,
  });
}
