// The entry point `likewise/react`: the elements, and their types for the JSX of React 18 and 19.

import type { DetailedHTMLProps, HTMLAttributes } from "react";

import type { LikeButton, LikeButtonAttributes, LikeReactions, LikeReactionsAttributes } from "./elements.js";

export * from "./elements.js";

/** React 18 does not turn `className` into `class` for custom elements. */
type Props<Element> = DetailedHTMLProps<HTMLAttributes<Element>, Element> & { class?: string };

declare module "react" {
  // eslint-disable-next-line @typescript-eslint/no-namespace -- React declares JSX as a namespace.
  namespace JSX {
    interface IntrinsicElements {
      "like-button": Props<LikeButton> & LikeButtonAttributes;
      "like-reactions": Props<LikeReactions> & LikeReactionsAttributes;
    }
  }
}
