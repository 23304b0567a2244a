// Requests through a function like `fetch`, in any runtime.

import type { Outgoing, Transport } from "./embedded/connection.js";
import type { ClientOptions } from "./options.js";
import { followRedirects } from "./redirects.js";

/** Some servers have one of these two names. For example, Cloudflare Workers have `origin`. */
const IS_BROWSER = "origin" in globalThis && "location" in globalThis;
/**
 * On a server, frameworks such as Next.js cache in spite of the headers of a node.
 * The `fetch` of React Native imitates "no-store" with a parameter in the URL, which a node refuses.
 */
const CACHE_MODE = globalThis.navigator?.product === "ReactNative" ? undefined : "no-store";

export function fetchTransport(fetch: NonNullable<ClientOptions["fetch"]>): Transport {
  const exchange = (url: URL, outgoing: Outgoing) => fetch(url, { ...outgoing, cache: CACHE_MODE, redirect: "manual" });
  return {
    // A browser hides the target of a redirect from scripts, so there `fetch` has to follow the redirect.
    // It also reuses a CORS preflight only in the default mode of the cache, which the headers of a node keep current.
    send: async (url, outgoing, path) => (IS_BROWSER ? fetch(url, outgoing) : followRedirects(exchange, url, outgoing, path)),
    newController: () => new AbortController(),
  };
}

/** The global `fetch` is looked up late, because frameworks replace that function. */
export const globalFetchTransport = fetchTransport((url, outgoing) => fetch(url, outgoing));
