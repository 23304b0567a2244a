// The id of an element's post: the attribute `post`, or the attribute `page` followed by the path of the page.

/** The node's limit for an id. */
const ID_BYTES_MAX = 512;

/**
 * Returns null if the element names no post.
 * @param {Element} element
 */
export function postOf(element) {
  const prefix = element.getAttribute("page");
  return element.getAttribute("post") || (prefix === null ? null : prefix + pathOfPage());
}

/**
 * Why a node would refuse this id, or null. Such an id would spoil the query that all elements of the page share.
 * @param {string} post
 */
export function flawOf(post) {
  const shown = `the post id ${JSON.stringify(post)}`;
  if (post === "") return `${shown} is empty; give the attribute page a prefix, such as page="blog/"`;
  if (/\p{Surrogate}/u.test(post)) return `${shown} contains half of a character; don't cut an id within an emoji`;
  const bytes = new TextEncoder().encode(post).length;
  return bytes > ID_BYTES_MAX ? `${shown} has ${bytes} bytes; set the attribute post to an id of at most ${ID_BYTES_MAX}` : null;
}

/** All spellings of a path give the same result. Any change here would part existing pages from their likes. */
function pathOfPage() {
  const path = canonicalUrl().pathname.replace(/(%[0-9a-f]{2})+/gi, decodeIfValid);
  return path.replace(/\/index\.html$/, "").replace(/^\/+|\/+$/g, "");
}

function canonicalUrl() {
  const href = document.querySelector("link[rel~=canonical]")?.getAttribute("href");
  try {
    return href ? new URL(href, document.baseURI) : location;
  } catch {
    return location;
  }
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
