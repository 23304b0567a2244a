// Whether the post or user of a page has no likes, which may come from a mistyped id.

import { byId } from "./dom.js";

/**
 * `warnings()` returns the sentences that a question before a removal begins with.
 * @param {"post" | "user"} type
 * @param {string} id
 */
export function emptiness(type, id) {
  /** @type {Promise<void> | null} */
  let searching = null;
  const place = byId("similar");
  return {
    /** @param {boolean} isEmpty */
    update(isEmpty) {
      place.hidden = !isEmpty;
      if (isEmpty) searching ??= import("./similar.js").then(({ suggest }) => suggest(type, id)).catch(() => void (searching = null));
    },
    warnings: () => (place.hidden ? [] : [place.textContent || `“${id}” has no likes, so check that this is the exact id.`]),
  };
}
