// Requests through `node:http` and `node:https`, unless the program has set up a proxy for `fetch`.

/// <reference types="node" />
import http from "node:http";
import https from "node:https";

import type { Outgoing, Transport } from "./embedded/connection.js";
import { globalFetchTransport } from "./fetch-transport.js";
import { HttpResponse } from "./http-response.js";
import { newLightController, realSignalOf } from "./light-signal.js";
import { followRedirects } from "./redirects.js";

/** The idle connections of a process to one node. Each request in progress has a connection besides those. */
const IDLE_CONNECTIONS_MAX = 256;
/** Many servers close an idle connection after 5 s. The client closes first, so that no request crosses with that close. */
const IDLE_MS_MAX = 4000;
const POOL_OPTIONS = { keepAlive: true, maxFreeSockets: IDLE_CONNECTIONS_MAX, timeout: IDLE_MS_MAX };
/** The global property with the object that sends the requests of `fetch`. Node.js shares it with the package undici. */
const DISPATCHER = Symbol.for("undici.globalDispatcher.2");

const httpAgent = new http.Agent(POOL_OPTIONS);
const httpsAgent = new https.Agent(POOL_OPTIONS);

export const httpTransport: Transport = {
  send(url, outgoing, path) {
    if (isFetchDirect()) return followRedirects(exchange, url, outgoing, path);
    // `node:http` has other rules for proxies than `fetch`, for example for a parent domain in NO_PROXY.
    return globalFetchTransport.send(url, { ...outgoing, signal: realSignalOf(outgoing.signal) }, path);
  },
  newController: newLightController,
};

/**
 * Whether `fetch` has its default kind of dispatcher, or none yet. NODE_USE_ENV_PROXY, `http.setGlobalProxyFromEnv` and
 * the proxies of undici each install another kind. A program can do that at any time.
 */
function isFetchDirect(): boolean {
  const dispatcher: object | undefined = Reflect.get(globalThis, DISPATCHER);
  return dispatcher === undefined || dispatcher.constructor.name === "Agent";
}

function exchange(url: URL, { method, headers, body, signal }: Outgoing): Promise<Response> {
  return new Promise((done, fail) => {
    if (signal.aborted) return fail(signal.reason);
    const { protocol, hostname } = url;
    const isSecure = protocol === "https:";
    const agent = isSecure ? httpsAgent : httpAgent;
    // A URL has an IPv6 address in brackets.
    const host = hostname.startsWith("[") ? hostname.slice(1, -1) : hostname;
    const port = url.port || (isSecure ? "443" : "80");
    const request = (isSecure ? https : http).request({
      agent,
      protocol,
      host,
      port,
      method,
      path: url.pathname + url.search,
      headers,
    });
    // Some firewalls refuse a request without this header.
    request.setHeader("User-Agent", "likewise");
    // A node does not compress its answers, but a proxy may.
    request.setHeader("Accept-Encoding", "gzip");
    // Node.js does not add this header to a DELETE.
    if (body !== undefined) request.setHeader("Content-Length", Buffer.byteLength(body));
    let received: http.IncomingMessage | undefined;
    request.on("response", (message) => {
      received = message;
      done(new HttpResponse(message).asResponse());
    });
    const giveUp = (error: Error) => {
      if (request.reusedSocket && !received) closeIdleConnections(agent, host, port);
      fail(error);
    };
    request.on("error", giveUp);
    // Each attempt has its own signal, so the listener need not be removed.
    signal.addEventListener("abort", () => {
      const error = new Error("the request was aborted", { cause: signal.reason });
      (received ?? request).destroy(error);
      giveUp(error);
    });
    request.end(body);
  });
}

/**
 * Idle connections can all die without a sign, as when a node's address moves to another machine. So after one of them has
 * brought no response, the next request must open a new connection.
 */
function closeIdleConnections(agent: http.Agent, host: string, port: string) {
  for (const [name, sockets = []] of Object.entries(agent.freeSockets)) {
    if (!name.startsWith(`${host}:${port}:`)) continue;
    for (const socket of sockets) socket.destroy();
  }
}
