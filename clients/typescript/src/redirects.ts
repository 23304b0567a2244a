// Redirects outside of browsers.

import { type Outgoing, hasRoute, keepsParameters } from "./embedded/connection.js";

const REDIRECTS_MAX = 10;

/** Sends one request, and follows no redirect. */
type Exchange = (url: URL, outgoing: Outgoing) => Promise<Response>;

/**
 * Repeats a request at the new address, if that address has the same route and parameters. Returns any other redirect.
 * `fetch` itself would turn a write into a GET after a 303, and a POST also after a 301 or 302.
 * @param path the end of the URL's path, which names the route
 */
export async function followRedirects(exchange: Exchange, url: URL, outgoing: Outgoing, path: string): Promise<Response> {
  for (let redirects = 0; ; redirects++) {
    const response = await exchange(url, outgoing);
    const location = response.status >= 300 && response.status < 400 ? response.headers.get("Location") : null;
    if (location === null || redirects === REDIRECTS_MAX) return response;
    const target = new URL(location, url);
    if (!hasRoute(target, path) || !keepsParameters(target, url)) return response;
    response.body?.cancel().catch(() => {});
    if (target.origin !== url.origin) outgoing = withoutToken(outgoing);
    url = target;
  }
}

function withoutToken(outgoing: Outgoing): Outgoing {
  const headers = { ...outgoing.headers };
  delete headers.Authorization;
  return { ...outgoing, headers };
}
