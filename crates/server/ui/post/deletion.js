// The button that deletes a post. The page loads it only for those who may delete.

import { del } from "../shared/api.js";
import { byId, say } from "../shared/dom.js";
import { askFirst } from "../shared/removal.js";

/**
 * Sets the button up for the post at `path`. Returns `allow(mayWrite)`, which shows or hides the button.
 * @type {(post: string, path: string) => (mayWrite: boolean) => void}
 */
export function deletion(post, path) {
  /** No read of the API says whether a post is deleted, so the page knows only of its own deletion. */
  let isDeleted = false;

  function onDone() {
    isDeleted = true;
    byId("deletion").hidden = true;
    const outcome = byId("outcome");
    say(outcome, "This post was deleted. It takes no likes.");
    outcome.tabIndex = -1;
    outcome.focus();
  }

  byId("remove").addEventListener("click", () => askFirst({
    question: `Delete the post “${post}” with all its likes?`,
    consequences: [
      "Its reactions and votes are removed too. Only a backup or an export can bring them back.",
      "The post takes no new likes until you reopen it with the command “likewise delete --reopen”.",
    ],
    verb: "Delete post",
    act: () => del(path),
    onDone,
  }));
  return (mayWrite) => {
    byId("deletion").hidden = !mayWrite || isDeleted;
  };
}
