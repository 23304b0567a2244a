// The addresses that a program or a page names, such as that of a node.

/**
 * Resolves a URL, which in a page may be relative. A `<base>` of another origin is ignored, because markup must not decide
 * which host gets a token. Returns null for an invalid URL.
 * @param {string | URL} url
 */
export function resolveUrl(url) {
  const base = globalThis.document?.baseURI;
  try {
    return new URL(url, !base || base.startsWith(`${globalThis.origin}/`) ? base : document.URL);
  } catch {
    return null;
  }
}

/**
 * A normalized base URL, so that different spellings compare equal. Returns undefined for an invalid URL.
 * @param {string} url
 */
export function folderOf(url) {
  return resolveUrl(url)?.href.replace(/\/*$/, "/");
}
