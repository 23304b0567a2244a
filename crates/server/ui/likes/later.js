// Scripts and styles that the page loads only when it needs them.

import { LikewiseError } from "../shared/client.js";
import { h } from "../shared/dom.js";

/**
 * Gives a failed `import()` a clear error. A browser may not try such a script again before the page is reloaded.
 * @type {<T>(loading: Promise<T>) => Promise<T>}
 */
export const later = (loading) => loading.catch(() => {
  throw new LikewiseError("can’t load a part of this page; reload the page");
});

/** Loads a style sheet. If that fails, the page still works without it. @param {string} href */
export const addStyle = (href) => new Promise((done) => {
  document.head.append(h("link", { rel: "stylesheet", href, onload: done, onerror: done }));
});
