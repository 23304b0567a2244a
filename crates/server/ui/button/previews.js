// Makes the elements of this page work without a post, so that a click changes nothing on the node.

import { groupOf } from "../shared/client.js";

/** The chosen kind, by user and by group or kind. @type {Map<string, string>} */
const chosenKinds = new Map();
/** The previews need the protected members of the elements. @type {any[]} */
const previews = [...document.querySelectorAll("like-button, like-reactions")];

/**
 * Stands in for the class `Choice` of the elements.
 * @param {any} element
 * @param {string} kind
 */
function choiceOf(element, kind) {
  const user = element.getAttribute("user");
  const key = `${user} ${groupOf(kind) || kind}`;
  const likes = (/** @type {string} */ kind) => [...chosenKinds.values()].filter((chosen) => chosen === kind).length;
  return {
    post: "preview",
    session: { user, mayWrite: user !== null, isClosed: () => false },
    chosen: chosenKinds.get(key) ?? null,
    likes,
    /** @type {(kind: string, liked: boolean) => void} */
    set(kind, liked) {
      if (liked) chosenKinds.set(key, kind);
      else chosenKinds.delete(key);
      element.onState("idle");
      for (const preview of previews) preview.render();
      const detail = { post: "preview", user, kind, liked, likes: likes(kind), source: "here" };
      element.dispatchEvent(new CustomEvent("like-change", { detail, bubbles: true }));
    },
  };
}

for (const element of previews) {
  element.choiceOf = (/** @type {string} */ kind) => choiceOf(element, kind);
  element.render();
}
