// Runs calls against real nodes with a simulated clock. The clock stands still while a node works, so the speed of the
// machine can't make a call miss its deadline. The calls must be those of a `FetchClient`.

import { ok } from "node:assert/strict";
import type { TestContext } from "node:test";

import { exchange } from "./gate.js";

const STEP_MS = 10;
/** The simulated time after which a call counts as stuck. */
const CALL_MS_MAX = 60_000;

/** Says by how many milliseconds the response to a request is late. With Infinity, the request reaches no node. */
type DelayOf = (url: string) => number;

/** Returns the result of `call`, and the simulated milliseconds that the call has taken. */
export async function inSimulatedTime<T>(t: TestContext, call: () => Promise<T>, delayOf: DelayOf = () => 0) {
  const exchanges: Promise<unknown>[] = [];
  const respond = async (url: string, { method = "GET", body }: RequestInit) => {
    const delay = delayOf(url);
    if (delay === Infinity) return new Promise<Response>(() => {});
    const exchanged = exchange(url, method, String(body ?? ""));
    exchanges.push(exchanged);
    const { response, text } = await exchanged;
    if (delay > 0) await new Promise((done) => setTimeout(done, delay));
    return new Response(text, { status: response.statusCode, headers: response.headers as Record<string, string> });
  };
  const simulatedFetch: typeof fetch = (url, request = {}) =>
    new Promise((done, fail) => {
      request.signal?.throwIfAborted();
      const onAbort = () => fail(request.signal?.reason);
      request.signal?.addEventListener("abort", onAbort);
      void respond(String(url), request).then(done, fail).finally(() => request.signal?.removeEventListener("abort", onAbort));
    });
  const began = Math.ceil(performance.now());
  let took = 0;
  const mocks = [
    t.mock.method(globalThis, "fetch", simulatedFetch),
    t.mock.method(performance, "now", () => began + took),
    t.mock.method(Math, "random", () => 0.5),
  ];
  t.mock.timers.enable({ apis: ["setTimeout"] });
  try {
    let hasEnded = false;
    const result = call();
    void Promise.allSettled([result]).then(() => (hasEnded = true));
    for (;;) {
      await Promise.allSettled(exchanges.splice(0));
      await new Promise(setImmediate);
      if (hasEnded) return { result: await result, took };
      if (exchanges.length) continue;
      ok(took < CALL_MS_MAX, "the call does not end");
      took += STEP_MS;
      t.mock.timers.tick(STEP_MS);
    }
  } finally {
    t.mock.timers.reset();
    for (const { mock } of mocks) mock.restore();
  }
}
