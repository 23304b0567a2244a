// Downvotes are no likes. The API adds up all kinds of a selector, so the pages ask for the downvotes too, and subtract them.

import { counted } from "./format.js";
import { isSeveral, selects } from "./kinds.js";

/** The kind that <like-reactions> shows as a downvote, and that `likewise import` gives to one. */
export const DOWNVOTE = "vote:down";

/** Whether the pages leave a kind out of the count of a selector. @type {(selector: string, kind?: string) => boolean} */
export const leavesOut = (selector, kind) => kind === DOWNVOTE && isSeveral(selector) && selects(selector, kind);

/** What a selector counts. @param {string} selector */
export const nounOf = (selector) => (selector === DOWNVOTE ? "downvote" : "like");

/** What follows a count of likes: " and 3 downvotes", or nothing. @param {number} n */
export const andDownvotes = (n) => (n ? ` and ${counted(n, "downvote")}` : "");

/**
 * Returns the answer for a selector, and the answer for the downvotes in it, which is null if it can have none.
 * @type {(selector: string, request: (kind: string) => Promise<any>) => Promise<[any, any]>}
 */
export const withDownvotes = (selector, request) =>
  Promise.all([request(selector), leavesOut(selector, DOWNVOTE) ? request(DOWNVOTE) : null]);

/** A downvote can arrive between two requests, and must not make a count negative. @type {(all: number, downvotes?: number) => number} */
export const less = (all, downvotes = 0) => Math.max(0, all - downvotes);
