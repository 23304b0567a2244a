// The entry point `likewise/elements`: defines <like-button> and <like-reactions>. On a server it does nothing.

import type { Problem } from "./api.js";
import { LikeButton } from "./embedded/button.js";
import { defineElements } from "./embedded/define.js";
import { LikeReactions } from "./embedded/reactions.js";

export { LikeButton, LikeReactions };

/** The attributes of both elements. */
export interface LikeAttributes {
  post?: string | number;
  /** Without `post`, the id is this prefix followed by the path of the page. */
  page?: string;
  /** With `page`, a link to the page whose likes the element shows. By default, that is the current page. */
  href?: string;
  user?: string | number;
  anonymous?: boolean;
  /** The element shows the counts and the user's likes, and ignores clicks. */
  disabled?: boolean;
  base?: string;
  /** The count to show until the node has answered. For reactions, one number for each kind, separated by spaces. */
  count?: string | number;
  label?: string;
  "label-count"?: string;
  "label-error"?: string;
  "label-refused"?: string;
  "label-login"?: string;
  "label-waiting"?: string;
  "label-saving"?: string;
  "label-closed"?: string;
}

export interface LikeButtonAttributes extends LikeAttributes {
  kind?: string;
}

export interface LikeReactionsAttributes extends LikeAttributes {
  /** Separated by spaces. */
  kinds: string;
  picker?: boolean;
  "label-add"?: string;
}

export interface LikeDetail {
  post: string;
  user: string | null;
  /** Null for a button without the attribute `kind`. */
  kind: string | null;
  liked: boolean;
  likes: number | undefined;
}

declare global {
  interface HTMLElementTagNameMap {
    "like-button": LikeButton;
    "like-reactions": LikeReactions;
  }

  interface GlobalEventHandlersEventMap {
    "like-change": CustomEvent<LikeDetail & { source: "here" | "elsewhere" }>;
    "like-error": CustomEvent<LikeDetail & { status: number; problem: Problem | null; message: string }>;
    "like-login": CustomEvent<LikeDetail>;
  }
}

defineElements({ "like-button": LikeButton, "like-reactions": LikeReactions });
