// What both transports must do with real connections.

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { IncomingHttpHeaders, RequestListener, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { createGzip, gzipSync } from "node:zlib";

import { Likewise } from "likewise";

import { eventually, serve, startNode } from "./nodes.js";

ok(process.env.CLIENTS, "CLIENTS is not set; set it to the folder `clients` of the checkout");
const FAILURES: { network?: string; meaning: object }[] = JSON.parse(readFileSync(join(process.env.CLIENTS, "failures.json"), "utf8")).failures;
const meaningOf = (network: string) => FAILURES.find((row) => row.network === network)?.meaning;

const COUNT = '{"post":"p","likes":1}';
const EVENT = `event: count\ndata: ${COUNT}\n\n`;
const EVENT_STREAM = { "Content-Type": "text/event-stream" };
const GZIP = { "Content-Encoding": "gzip" };

test("real network failures mean what the table says", async (t) => {
  const stopped = await startNode(t, "--in-memory");
  await stopped.kill();
  const urls = {
    refused: stopped.url,
    reset: await serve(t, ({ socket }) => socket.resetAndDestroy()),
    timeout: await serve(t, () => {}),
  };
  for (const [network, url] of Object.entries(urls)) {
    const likes = new Likewise(url, { attempts: 1, timeout: network === "timeout" ? 50 : 60_000 });
    await rejects(likes.count("p"), { status: 0, meaning: meaningOf(network) }, network);
  }
});

const BROKEN_ANSWERS: Record<string, RequestListener> = {
  "no HTTP": ({ socket }) => socket.end("hello\r\n"),
  "no JSON": (_, response) => response.end("<html>"),
  empty: (_, response) => response.end(),
  "cut off": ({ socket }) => socket.end(`HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n${COUNT}`),
  "invalid chunk": ({ socket }) => socket.end("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nhello\r\n"),
  "invalid gzip": (_, response) => response.writeHead(200, GZIP).end(COUNT),
};

for (const [name, listener] of Object.entries(BROKEN_ANSWERS)) {
  test(`a broken answer leads to the next node: ${name}`, { timeout: 60_000 }, async (t) => {
    const urls = [await serve(t, listener), await serve(t, (_, response) => response.end(COUNT))];
    equal((await new Likewise(urls, { keepOrder: true, attempts: 2, timeout: 600_000 }).count("p")).likes, 1);
  });
}

test("calls reuse their connections, and replace those that the server has closed", async (t) => {
  const sockets = new Set<Socket>();
  const url = await serve(t, ({ socket }, response) => {
    sockets.add(socket);
    response.end(COUNT);
  });
  const likes = new Likewise(url);
  for (let call = 0; call < 20; call++) await likes.count("p");
  // A call may begin just before the connection of the previous call is free.
  ok(sockets.size <= 2, `${sockets.size} connections`);
  for (const socket of sockets) socket.destroy();
  equal((await likes.count("p")).likes, 1);
});

/** Starts a server, and leaves idle connections to it. From then on, `dead` gets each request on one of those connections. */
async function serveWithDeadConnections(t: TestContext, dead: RequestListener): Promise<string> {
  const connections = 8;
  const first = new Map<Socket, ServerResponse>();
  const url = await serve(t, (request, response) => {
    if (first.has(request.socket)) return dead(request, response);
    if (first.size === connections) return response.end(COUNT);
    first.set(request.socket, response);
    if (first.size === connections) first.forEach((waiting) => waiting.end(COUNT));
  });
  const likes = new Likewise(url, { attempts: 1, timeout: 600_000 });
  await Promise.all(Array.from({ length: connections }, () => likes.count("p", { kind: "like" })));
  // A connection becomes idle a moment after its call has ended.
  await new Promise(setImmediate);
  return url;
}

test("after a reset of an idle connection, the retry takes a new connection", { timeout: 60_000 }, async (t) => {
  const url = await serveWithDeadConnections(t, ({ socket }) => socket.resetAndDestroy());
  equal((await new Likewise(url, { attempts: 2, timeout: 600_000 }).count("p")).likes, 1);
});

test("after the silence of an idle connection, the retry takes a new connection", { timeout: 60_000 }, async (t) => {
  let silentRequests = 0;
  const url = await serveWithDeadConnections(t, () => silentRequests++);
  equal((await new Likewise(url, { timeout: 500 }).count("p")).likes, 1);
  equal(silentRequests, 1);
});

test("an answer in several chunks is read to its end, also if the chunks arrive together", async (t) => {
  const answer = { post: "ü🎉", likes: 1 };
  // Each byte is a chunk, so the chunks also split characters.
  const chunks = Array.from(Buffer.from(JSON.stringify(answer)), (byte) => `1\r\n${String.fromCharCode(byte)}\r\n`);
  const response = `HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n${chunks.join("")}0\r\n\r\n`;
  const url = await serve(t, ({ socket }) => socket.end(response, "latin1"));
  deepEqual(await new Likewise(url, { attempts: 1 }).count("p"), answer);
});

test("an abort, a timeout and the end of a loop each close the connection", { timeout: 60_000 }, async (t) => {
  const closes: Promise<unknown>[] = [];
  const url = await serve(t, (request, response) => {
    closes.push(once(response, "close"));
    if (request.url === "/v1/events") response.writeHead(200, EVENT_STREAM).write(EVENT);
  });
  const likes = new Likewise(url, { timeout: 600_000 });
  const stop = new AbortController();
  const count = likes.count("p", { signal: stop.signal });
  await eventually(() => equal(closes.length, 1));
  stop.abort("no longer needed");
  await rejects(count, (reason) => reason === "no longer needed");
  for await (const event of likes.events()) {
    if (event.type === "count") break;
  }
  await rejects(new Likewise(url, { timeout: 200, attempts: 1 }).count("p"), /timeout after 200 ms/);
  await Promise.all(closes);
});

test("a proxy may compress answers, errors and streams", async (t) => {
  const encodings: unknown[] = [];
  const url = await serve(t, ({ url, headers }, response) => {
    encodings.push(headers["accept-encoding"]?.includes("gzip"));
    if (url === "/v1/posts/p") return response.writeHead(200, GZIP).end(gzipSync(COUNT));
    if (url === "/v1/export") return response.writeHead(200, GZIP).end(gzipSync('{"post":"p"}\n{"end":true}\n'));
    if (url !== "/v1/events") return response.writeHead(410, GZIP).end(gzipSync('{"type":"/problems/post-deleted"}'));
    const gzip = createGzip();
    gzip.pipe(response.writeHead(200, { ...GZIP, ...EVENT_STREAM }));
    gzip.write(EVENT);
    gzip.flush();
  });
  const likes = new Likewise(url, { attempts: 1 });
  equal((await likes.count("p")).likes, 1);
  deepEqual(await Array.fromAsync(likes.export()), [{ post: "p" }]);
  await rejects(likes.like("p", "ann"), { type: "post-deleted" });
  const events = likes.events();
  t.after(() => events.return());
  deepEqual([(await events.next()).value?.type, (await events.next()).value?.type], ["open", "count"]);
  deepEqual(encodings, [true, true, true, true]);
});

test("long bodies with characters beyond ASCII arrive whole, with any method", async (t) => {
  const likes = new Likewise(await serve(t, (request, response) => request.pipe(response)), { attempts: 1 });
  const body = { text: "ü🎉".repeat(100_000) };
  for (const method of ["POST", "PUT", "DELETE"]) deepEqual(await likes.request(method, "v1/echo", { body }), body);
});

test("a redirect keeps the token only within its origin, and a loop of redirects ends", async (t) => {
  const received: IncomingHttpHeaders[] = [];
  const other = await serve(t, ({ headers }, response) => {
    received.push(headers);
    response.end(COUNT);
  });
  const first = await serve(t, ({ url = "", headers }, response) => {
    received.push(headers);
    response.writeHead(307, { Location: url.startsWith("/moved") ? other + url : `/moved${url}` }).end();
  });
  equal((await new Likewise(first, { token: "secret" }).count("p")).likes, 1);
  deepEqual(received.map(({ authorization }) => authorization), ["Bearer secret", "Bearer secret", undefined]);
  const loop = await serve(t, ({ url }, response) => response.writeHead(307, { Location: url }).end());
  await rejects(new Likewise(loop).count("p"), { message: /redirects to/, isTemporary: false });
});

test("a token may end in a line break, and an invalid token is neither sent nor shown", async (t) => {
  const tokens: unknown[] = [];
  const url = await serve(t, ({ headers }, response) => {
    tokens.push(headers.authorization);
    response.end(COUNT);
  });
  await new Likewise(url, { token: "secret\r\n" }).count("p");
  for (const token of ["secret\nline", "secret…"]) {
    await rejects(new Likewise(url, { token }).count("p"), (error) => error instanceof TypeError && !error.message.includes("secret"));
  }
  deepEqual(tokens, ["Bearer secret"]);
});
