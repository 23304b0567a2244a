// The id of an element's post: the attribute `post`, or the attribute `page` followed by the path of a page.
import { logMistake } from "./errors.js";
import { pathOfLink, pathOfPage } from "./page.js";

/** The node's limit for an id. */
const ID_BYTES_MAX = 512;

/**
 * Returns null if the element names no post.
 * @param {Element} element
 */
export function postOf(element) {
  const post = element.getAttribute("post");
  const prefix = element.getAttribute("page");
  const href = element.getAttribute("href");
  if (post) return post;
  if (href === null) return prefix === null ? null : prefix + pathOfPage();
  // A template may leave the link empty until its data has loaded.
  if (href === "") return null;
  const path = pathOfLink(href);
  if (prefix === null) logMistake('the attribute href needs a prefix for the id; add one, such as page="blog/"');
  else if (path === null) logMistake(`href=${JSON.stringify(href)} is not a URL; use the link to the post`);
  else return prefix + path;
  return null;
}

/**
 * Whether the id of the element can change when a router changes the page.
 * @param {Element} element
 */
export function dependsOnPage(element) {
  return element.hasAttribute("page") && !element.getAttribute("post");
}

/**
 * Why a node would refuse this id, or null. Such an id would spoil the query that all elements of the page share.
 * @param {string} post
 */
export function flawOf(post) {
  const shown = `the post id ${JSON.stringify(post)}`;
  if (post === "") return `${shown} is empty; give the attribute page a prefix, such as page="blog/"`;
  if (/\p{Surrogate}/u.test(post)) return `${shown} contains half of a character; don't cut an id within an emoji`;
  const bytes = new Blob([post]).size;
  return bytes > ID_BYTES_MAX ? `${shown} has ${bytes} bytes; set the attribute post to an id of at most ${ID_BYTES_MAX}` : null;
}
