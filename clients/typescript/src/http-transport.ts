// Requests through `node:http` and `node:https`.

/// <reference types="node" />
import http from "node:http";
import https from "node:https";

import type { Outgoing, Transport } from "./embedded/connection.js";
import { HttpResponse } from "./http-response.js";
import { newLightController } from "./light-signal.js";
import { followRedirects } from "./redirects.js";

/** The idle connections of a process to one node. Each request in progress has a connection besides those. */
const IDLE_CONNECTIONS_MAX = 256;
/** Many servers close an idle connection after 5 s. The client closes first, so that no request crosses with that close. */
const IDLE_MS_MAX = 4000;

const httpAgent = new http.Agent(poolOptions(http.globalAgent));
const httpsAgent = new https.Agent(poolOptions(https.globalAgent));

export const httpTransport: Transport = {
  send: (url, outgoing, path) => followRedirects(exchange, url, outgoing, path),
  newController: newLightController,
};

/** With NODE_USE_ENV_PROXY, the global agent has the settings of the proxy, which `fetch` would follow too. */
function poolOptions(globalAgent: object) {
  const { proxyEnv } = Object(Object(globalAgent).options);
  return { keepAlive: true, maxFreeSockets: IDLE_CONNECTIONS_MAX, timeout: IDLE_MS_MAX, proxyEnv };
}

function exchange(url: URL, { method, headers, body, signal }: Outgoing): Promise<Response> {
  return new Promise((done, fail) => {
    if (signal.aborted) return fail(signal.reason);
    const { protocol, hostname, port } = url;
    const isSecure = protocol === "https:";
    const request = (isSecure ? https : http).request({
      agent: isSecure ? httpsAgent : httpAgent,
      protocol,
      // A URL has an IPv6 address in brackets.
      host: hostname.startsWith("[") ? hostname.slice(1, -1) : hostname,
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
    request.on("error", fail);
    // Each attempt has its own signal, so the listener need not be removed.
    signal.addEventListener("abort", () => {
      const error = new Error("the request was aborted", { cause: signal.reason });
      (received ?? request).destroy(error);
      fail(error);
    });
    request.end(body);
  });
}
