// A proxy for stories. It holds back, loses or misdirects a chosen write, until the story releases that write.

import { once } from "node:events";
import { Agent, type IncomingMessage, type ServerResponse, request } from "node:http";
import type { TestContext } from "node:test";

import { serve } from "./nodes.js";

/**
 * - `delay`: the request reaches the node at its release.
 * - `cancel`: the same, and the story cancels the call in between, if the client can do that.
 * - `give-up`: the call fails at once, and the request reaches the node at its release anyway.
 * - `late-answer`: the request reaches the node at once, and the client gets the answer at the release.
 * - `lose-answer`: the same, but the client gets a 502 at the release, and retries.
 * - `lose-request`: the request reaches no node, and the client gets a 502, and retries.
 * - `overloaded`: the request is refused as a node refuses it, and the client retries.
 * - `lagging`: the request goes to a node that has heard nothing of the story.
 */
export type Fault = "delay" | "cancel" | "give-up" | "late-answer" | "lose-answer" | "lose-request" | "overloaded" | "lagging";

export interface Write {
  method: string;
  path: string;
}

interface Answer {
  status: number;
  headers?: Record<string, string>;
  body?: string;
}

/** Lets a write that was held back go on. */
export type Release = () => Promise<void>;

const CORS = {
  "Access-Control-Allow-Origin": "*",
  "Access-Control-Allow-Methods": "*",
  "Access-Control-Allow-Headers": "*",
  "Access-Control-Expose-Headers": "*",
};
/** No client waits for an hour. */
const GIVE_UP: Answer = { status: 504, headers: { "Retry-After": "3600" } };
const OVERLOADED: Answer = { status: 503, body: JSON.stringify({ type: "/problems/overloaded" }) };

const agent = new Agent({ keepAlive: true });

export class Gate {
  url = "";
  /** The node that gets the requests. */
  node: string;
  /** Whether pages may load likes. Streams always fail, so that a page learns only what the story tells it. */
  allowsQueries = false;
  /** The requests to the route of a like. */
  requests: Write[] = [];
  readonly #lagging: string;
  #trap: { fault: Fault; skips: number; sprung: (release: Release) => void } | null = null;

  private constructor(node: string, lagging: string) {
    this.node = node;
    this.#lagging = lagging;
  }

  static async start(t: TestContext, node: string, lagging: string): Promise<Gate> {
    const gate = new Gate(node, lagging);
    gate.url = await serve(t, (incoming, outgoing) => void gate.#handle(incoming, outgoing).catch(() => outgoing.destroy()));
    return gate;
  }

  /** Applies a fault to the write that follows `skips` other writes. The promise is fulfilled when that has happened. */
  setTrap(fault: Fault, skips: number): Promise<Release> {
    return new Promise((sprung) => (this.#trap = { fault, skips, sprung }));
  }

  removeTrap() {
    this.#trap = null;
  }

  async #handle(incoming: IncomingMessage, outgoing: ServerResponse) {
    const { method = "GET", url: path = "/" } = incoming;
    const respond = ({ status, headers, body }: Answer) => void outgoing.writeHead(status, { ...CORS, ...headers }).end(body);
    if (method === "OPTIONS") return respond({ status: 204 });
    if (path.startsWith("/v1/events") || (path.startsWith("/v1/query") && !this.allowsQueries)) return respond(GIVE_UP);
    const body = await textOf(incoming);
    const forward = (node = this.node) => send(node, { method, path }, body);
    if (path.includes("/likes/")) this.requests.push({ method, path });
    const trap = this.#trap;
    if (!trap || !["PUT", "DELETE"].includes(method)) return respond(await forward());
    if (trap.skips-- > 0) return respond(await forward());
    this.#trap = null;
    switch (trap.fault) {
      case "delay":
      case "cancel":
        return trap.sprung(async () => respond(await forward()));
      case "give-up":
        respond(GIVE_UP);
        return trap.sprung(async () => void (await forward()));
      case "late-answer":
      case "lose-answer": {
        const answer = await forward();
        return trap.sprung(async () => respond(trap.fault === "late-answer" ? answer : { status: 502 }));
      }
      case "lose-request":
        return respond({ status: 502 });
      case "overloaded":
        return respond(OVERLOADED);
      case "lagging":
        return respond(await forward(this.#lagging));
    }
  }
}

/** Sends one request. `fetch` would take several times as much CPU time. */
export async function send(node: string, { method, path }: Write, body = ""): Promise<Required<Answer>> {
  const { response, text } = await exchange(node + path, method, body);
  const headers = { "Content-Type": response.headers["content-type"] ?? "text/plain" };
  return { status: response.statusCode ?? 502, headers, body: text };
}

/** Sends one request, and returns the response with all its headers. */
export async function exchange(url: string, method: string, body: string) {
  const outgoing = request(url, { method, agent, headers: body ? { "Content-Type": "application/json" } : {} }).end(body);
  const [response]: IncomingMessage[] = await once(outgoing, "response");
  return { response, text: await textOf(response) };
}

async function textOf(message: IncomingMessage): Promise<string> {
  let text = "";
  message.setEncoding("utf8").on("data", (chunk) => (text += chunk));
  await once(message, "end");
  return text;
}
