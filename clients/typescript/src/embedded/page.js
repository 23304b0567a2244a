// The path that identifies the page: that of its canonical link, or that of its address if it has no such link.
// Some routers keep their route after the # of the address. Such a route is a part of the path.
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
  const link = canonicalLink();
  const path = pathOfDocument();
  const route = routeOf(link ?? "") || routeOf(location.href);
  // A router may give each route a link with a path of its own, such as /posts/bread for #/bread.
  const isInLink = link !== null && `/${path}`.endsWith(route.slice(1));
  return isInLink ? path : path + route;
}

/**
 * Returns null for an invalid URL.
 * @param {string} href
 */
export function pathOfLink(href) {
  const path = pathWithQuery(href);
  return path === null ? null : path + routeOf(href);
}

function canonicalLink() {
  return document.querySelector("link[rel~=canonical]")?.getAttribute("href") || null;
}

/** The path of the page without its route. */
function pathOfDocument() {
  const link = canonicalLink();
  return (link ? pathWithQuery(link) : null) ?? pathOf(location.href) ?? "";
}

/**
 * Like `pathOf`, but an address such as /?p=12 or /post.php?id=3 keeps its query, which alone names the page. That is only for
 * links, because the address bar also has the parameters of trackers.
 * @param {string} href
 */
function pathWithQuery(href) {
  const path = pathOf(href);
  const hasQuery = /^[^#]*\?[^#]/.test(href);
  if (path === null || !hasQuery) return path;
  const { pathname, search } = new URL(href, document.baseURI);
  return pathname === "/" || pathname.endsWith(".php") ? path + decoded(search) : path;
}

/**
 * All spellings of a path give the same result. Any change here would part existing pages from their likes.
 * Returns null for an invalid URL.
 * @param {string} href
 */
function pathOf(href) {
  try {
    const path = decoded(new URL(href, document.baseURI).pathname);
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

/** Whether the canonical link names another page than the address. A prefix such as /en, or .html, makes no difference. */
function linksToOtherPage() {
  const [linked, address] = [`/${pathOfDocument()}`, `/${pathOf(location.href)}`];
  if (linked.includes("?")) return false;
  return !address.replace(/\.html$/, "").endsWith(linked.replace(/\.html$/, ""));
}

/** Only the author knows whether a link to another address is right. */
export function warnOfOtherLink() {
  if (hasWarnedOfLink || !linksToOtherPage()) return;
  hasWarnedOfLink = true;
  logWarning(
    `a click at /${pathOf(location.href)} counts for /${pathOfPage()}, because the canonical link names that path; ` +
      "if these are different pages, let your router or theme set the link for each page, or remove the link",
  );
}

/**
 * The route of an address in the form #/hello, or "" if it has none. Routes look like #/hello, #!hello or #posts/12, and lose their
 * query, as a path does. An anchor such as #comments names a place within one page.
 * @param {string} href
 */
function routeOf(href) {
  const fragment = /#([^?#]*)/.exec(href.trim())?.[1] ?? "";
  const isRoute = /^!|^[^=]*\//.test(fragment) && !document.getElementById(decoded(fragment));
  const route = decoded(fragment).replace(/^!?\/*|\/+$/g, "");
  return isRoute && route ? `#/${route}` : "";
}

/** @param {string} text */
function decoded(text) {
  return text.replace(/(%[0-9a-f]{2})+/gi, decodeIfValid);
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
