// Simulated nodes and a simulated clock, so that the speed of the machine does not matter.

import type { TestContext } from "node:test";

import type { Likewise } from "likewise";

/** No request reaches these URLs, because each test replaces `fetch`, and uses a `FetchClient`. */
export const URLS = [1, 2, 3].map((port) => `http://127.0.0.1:${port}`);
export const STEP_MS = 50;
const CALL_MS_MAX = 600_000;

export type Behavior = (request: RequestInit, url: URL) => Promise<Response>;

export const json = async (body: object, init?: ResponseInit) => new Response(JSON.stringify(body), init);
export const problem = (type: string, seconds = 1) => json({ type: `/problems/${type}` }, { status: 503, headers: { "Retry-After": `${seconds}` } });
export const healthy: Behavior = () => json({ likes: 1 });
export const overloaded: Behavior = () => problem("overloaded");
export const proxyError = (status: number, headers = {}): Behavior => async () => new Response("", { status, headers });
export const badGateway = proxyError(502);
export const gatewayTimeout = proxyError(504);
export const shuttingDown: Behavior = () => problem("shutting-down");
export const dead: Behavior = () => Promise.reject(new TypeError("fetch failed", { cause: new Error("connect ECONNREFUSED") }));
export const dropping: Behavior = () => Promise.reject(new TypeError("fetch failed", { cause: new Error("Connect Timeout Error") }));
export const hung: Behavior = ({ signal }) => new Promise((_, fail) => signal?.addEventListener("abort", () => fail(signal.reason)));

/** Replaces the clock, and `fetch` by one behavior for each of `URLS`. */
export function simulate(t: TestContext, ...nodes: Behavior[]) {
  const world = {
    nodes,
    now: 0,
    requests: 0,
    /** The node and the time of each request. */
    log: [] as { node: number; at: number }[],
    async pass(milliseconds: number) {
      for (const end = world.now + milliseconds; ; ) {
        await new Promise(setImmediate);
        if (world.now >= end) return;
        world.now += STEP_MS;
        t.mock.timers.tick(STEP_MS);
      }
    },
    /** Lets time pass until a call has ended. */
    async finish<T>(call: Promise<T>): Promise<T> {
      let hasEnded = false;
      void Promise.allSettled([call]).then(() => (hasEnded = true));
      for (const end = world.now + CALL_MS_MAX; !hasEnded; await world.pass(STEP_MS)) {
        if (world.now > end) throw new Error(`the call has not ended within ${CALL_MS_MAX} ms`);
      }
      return call;
    },
    /** Makes calls with `gap` milliseconds between them, waits for their end, and returns how many have succeeded. */
    async call(likes: Likewise, calls: number, gap = 0) {
      const outcomes: boolean[] = [];
      const began = world.now;
      world.requests = 0;
      for (let call = 0; call < calls; call++) {
        // With an option, each count has its own request.
        void likes.count(call, { kind: "like" }).then(() => outcomes.push(true), () => outcomes.push(false));
        const due = began + (call + 1) * gap;
        if (due - world.now >= STEP_MS) await world.pass(due - world.now);
      }
      while (outcomes.length < calls) await world.pass(STEP_MS);
      return outcomes.filter(Boolean).length;
    },
  };
  const original = { fetch, now: performance.now };
  t.after(() => {
    globalThis.fetch = original.fetch;
    performance.now = original.now;
  });
  t.mock.timers.enable({ apis: ["setTimeout"] });
  performance.now = () => world.now;
  globalThis.fetch = (address, request = {}) => {
    if (request.signal?.aborted) return Promise.reject(request.signal.reason);
    const url = new URL(String(address));
    world.requests++;
    world.log.push({ node: URLS.indexOf(url.origin), at: world.now });
    return world.nodes[URLS.indexOf(url.origin)](request, url);
  };
  return world;
}
