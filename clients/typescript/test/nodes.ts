// Real nodes, and servers on loopback, for the time of one test.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type RequestListener, createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { setTimeout } from "node:timers/promises";

const WAIT_SECONDS = 60;

/** Calls `check` until it stops throwing. */
export async function eventually<T>(check: () => T | Promise<T>): Promise<T> {
  // The wall clock jumps when a suspended machine wakes, and the uptime does not.
  for (const end = process.uptime() + WAIT_SECONDS; ; await setTimeout(20)) {
    try {
      return await check();
    } catch (error) {
      if (process.uptime() > end) throw error;
    }
  }
}

export interface Node {
  url: string;
  kill(): Promise<unknown>;
}

/** Starts a node with a data folder of its own, and waits until it is ready. */
export function startNode(t: TestContext, ...flags: string[]): Promise<Node> {
  return startUntil(t, "/readyz", flags);
}

/** Starts a node, and waits until it answers a path with a success. */
async function startUntil(t: TestContext, path: string, flags: string[]): Promise<Node> {
  const binary = process.env.LIKEWISE_BINARY;
  if (!binary) throw new Error("LIKEWISE_BINARY is not set; set it to the path of `likewise`");
  const folder = mkdtempSync(join(tmpdir(), "likewise-"));
  const child = spawn(binary, ["serve", "--http", "127.0.0.1:0", ...flags], { cwd: folder });
  const exited = once(child, "exit");
  const kill = () => (child.kill("SIGKILL"), exited);
  t.after(() => kill().then(() => rmSync(folder, { recursive: true })));
  let log = "";
  for (const output of [child.stdout, child.stderr]) output.on("data", (text) => (log += text));
  const url = await eventually(async () => {
    if (child.exitCode !== null) return undefined;
    const url = /http:\/\/127\.0\.0\.1:\d+/.exec(log)?.[0];
    if (!url || !(await fetch(url + path)).ok) throw new Error(`the node is not ready: ${log}`);
    return url;
  });
  if (!url) throw new Error(`the node has exited: ${log}`);
  return { url, kill };
}

/** The address at which other nodes join a node. */
async function addressOf({ url }: Node): Promise<string> {
  const { members } = (await (await fetch(`${url}/v1/cluster`)).json()) as { members: { address: string }[] };
  return members[0].address;
}

/** Starts three voters, and waits until each takes writes. */
export async function startVoters(t: TestContext): Promise<Node[]> {
  const flags = (name: string) => ["--name", name, "--cluster", "127.0.0.1:0", "--voters", "a,b,c"];
  const first = await startUntil(t, "/v1/cluster", flags("a"));
  const address = await addressOf(first);
  const nodes = [first, ...(await Promise.all(["b", "c"].map((name) => startNode(t, ...flags(name), "--join", address))))];
  for (const { url } of nodes) {
    await eventually(async () => {
      if (!(await fetch(`${url}/readyz/likes`)).ok) throw new Error(`${url} takes no writes yet`);
    });
  }
  return nodes;
}

/** Starts two nodes of one cluster, and waits until neither calls itself alone. A client would leave such a node. */
export async function startCluster(t: TestContext): Promise<[Node, Node]> {
  const first = await startNode(t, "--name", "a", "--cluster", "127.0.0.1:0", "--min-copies", "1");
  const second = await startNode(t, "--name", "b", "--cluster", "127.0.0.1:0", "--min-copies", "1", "--join", await addressOf(first));
  for (const { url } of [first, second]) {
    await eventually(async () => {
      const { headers } = await fetch(`${url}/v1/changes?after=now`);
      if (headers.has("Likewise-Alone")) throw new Error(`${url} is still alone`);
    });
  }
  return [first, second];
}

/** Starts an HTTP server, and returns its URL. */
export async function serve(t: TestContext, listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  await once(server, "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/**
 * What a proxy does to a request: answer with a status (a redirect leads to the node), answer with a page of its own,
 * forward it and lose the response, or never answer.
 */
export type Fault = number | { status: number; type: string; body: string } | "lose" | "hang";

/** What proxies, firewalls and pages of maintenance answer in place of a node. */
export const PROXY_ANSWERS = [
  { status: 404, type: "text/plain", body: "404 page not found" },
  { status: 403, type: "text/html", body: "<h1>Checking your browser</h1>" },
  { status: 401, type: "application/json", body: '{ "message": "Unauthorized" }' },
  { status: 410, type: "application/problem+json", body: '{ "type": "about:blank", "detail": "The service is gone" }' },
  { status: 200, type: "text/html", body: "<h1>Back soon</h1>" },
  { status: 200, type: "application/json", body: '{ "status": "maintenance" }' },
  { status: 200, type: "application/json", body: "null" },
  { status: 204, type: "text/plain", body: "" },
];

export interface Proxy {
  /** Has a path prefix. */
  url: string;
  /** The node that gets the requests. */
  target: string;
  /** Methods and paths, without the prefix and without CORS preflights. */
  requests: string[];
  /** The paths of the CORS preflights. */
  preflights: string[];
  /** The header Content-Type of each POST. */
  postTypes: (string | undefined)[];
  /** The faults for the next requests that match `faulty`. */
  faults: Fault[];
  faulty: RegExp;
  /** A header, in lower case, that the proxy removes from responses. */
  removedHeader?: string;
  /** Ends all event streams. */
  cutStreams(): void;
}

export async function startProxy(t: TestContext, target: string): Promise<Proxy> {
  const streams = new Set<{ destroy(): void }>();
  const url = await serve(t, (incoming, outgoing) => {
    const { method, headers } = incoming;
    const path = incoming.url?.replace(/^\/likes\//, "/");
    const line = `${method} ${path}`;
    if (method === "OPTIONS") proxy.preflights.push(`${path}`);
    else proxy.requests.push(line);
    if (method === "POST") proxy.postTypes.push(headers["content-type"]);
    // Gateways that parse JSON, such as Fastify, refuse an empty body with that type.
    const hasBody = Number(headers["content-length"]) > 0 || "transfer-encoding" in headers;
    if (headers["content-type"] === "application/json" && !hasBody) return void outgoing.writeHead(400).end();
    const fault = method !== "OPTIONS" && proxy.faulty.test(line) ? proxy.faults.shift() : undefined;
    if (fault === "hang") return;
    if (typeof fault === "object") {
      return void outgoing.writeHead(fault.status, { "Access-Control-Allow-Origin": "*", "Content-Type": fault.type }).end(fault.body);
    }
    if (typeof fault === "number") {
      if (fault >= 300 && fault < 400) outgoing.setHeader("Location", proxy.target + path);
      return void outgoing.writeHead(fault, { "Access-Control-Allow-Origin": "*" }).end();
    }
    if (path?.startsWith("/v1/events")) streams.add(outgoing);
    const forwarded = request(proxy.target + path, { method, headers }, (response) => {
      if (fault === "lose") return void outgoing.destroy();
      if (proxy.removedHeader) delete response.headers[proxy.removedHeader];
      response.on("error", () => outgoing.destroy());
      response.pipe(outgoing.writeHead(response.statusCode ?? 502, response.headers));
    });
    forwarded.on("error", () => outgoing.destroy());
    outgoing.on("close", () => forwarded.destroy());
    incoming.pipe(forwarded);
  });
  const cutStreams = () => streams.forEach((stream) => stream.destroy());
  const proxy: Proxy = { url: `${url}/likes`, target, requests: [], preflights: [], postTypes: [], faults: [], faulty: /./, cutStreams };
  return proxy;
}
