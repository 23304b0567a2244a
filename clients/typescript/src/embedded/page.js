// The path that identifies the page: that of its canonical link, or that of its address if it has no such link.
import { logWarning } from "./errors.js";

/** Not every browser has an event for `history.pushState`. A click looks at the page too, so only counts are this late. */
const PAGE_CHECK_MS = 200;

/**
 * The functions to call when the page gets another path, each with the path that it knows.
 * @type {Map<() => void, string>}
 */
const pageFollowers = new Map();
/** @type {ReturnType<typeof setInterval> | undefined} */
let pageTimer;
let hasWarnedOfLink = false;

export function pathOfPage() {
  const href = document.querySelector("link[rel~=canonical]")?.getAttribute("href");
  return (href ? pathOf(href) : null) ?? pathOf(location.href) ?? "";
}

/**
 * All spellings of a path give the same result. Any change here would part existing pages from their likes.
 * Returns null for an invalid URL.
 * @param {string} href
 */
export function pathOf(href) {
  try {
    const path = new URL(href, document.baseURI).pathname.replace(/(%[0-9a-f]{2})+/gi, decodeIfValid);
    return path.replace(/\/index\.html$/, "").replace(/^\/+|\/+$/g, "");
  } catch {
    return null;
  }
}

/** @param {() => void} follower */
export function followPage(follower) {
  pageFollowers.set(follower, pathOfPage());
  pageTimer ??= setInterval(checkPage, PAGE_CHECK_MS);
}

/** @param {() => void} follower */
export function unfollowPage(follower) {
  pageFollowers.delete(follower);
  if (pageFollowers.size) return;
  clearInterval(pageTimer);
  pageTimer = undefined;
}

export function checkPage() {
  const path = pathOfPage();
  for (const [follower, known] of pageFollowers) {
    if (known !== path) follower();
  }
}

/** Only the author knows whether a link to another address is right. A prefix such as /en, or .html, needs no warning. */
export function warnOfOtherLink() {
  const [linked, address] = [`/${pathOfPage()}`, `/${pathOf(location.href)}`];
  if (hasWarnedOfLink || address.replace(/\.html$/, "").endsWith(linked.replace(/\.html$/, ""))) return;
  hasWarnedOfLink = true;
  logWarning(
    `a click at ${address} counts for ${linked}, because the canonical link names that path; ` +
      "if these are different pages, let your router or theme set the link for each page, or remove the link",
  );
}

/** @param {string} encoded */
function decodeIfValid(encoded) {
  try {
    return decodeURIComponent(encoded);
  } catch {
    // The bytes are not UTF-8.
    return encoded.toUpperCase();
  }
}
