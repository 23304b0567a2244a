// The end of a node's /like-button.js, which is the modules of this folder, joined. The node drops import lines and
// comments, so an import takes one line and renames nothing, and no two modules have a top-level name in common.
import { LikeButton } from "./button.js";
import { defineElements } from "./define.js";
import { LikeReactions } from "./reactions.js";

export { LikeButton, LikeReactions };

// A page may load the script from two nodes. The elements then belong to the first script.
if (!globalThis.customElements?.get("like-button")) LikeButton.base = new URL(".", import.meta.url).href;
defineElements({ "like-button": LikeButton, "like-reactions": LikeReactions });
