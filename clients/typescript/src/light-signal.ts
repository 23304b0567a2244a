// A signal that only this package listens to. In Node.js, a real `AbortSignal` takes much of the CPU time of a request.

class LightSignal {
  aborted = false;
  reason: unknown;
  #listeners: (() => void)[] = [];

  addEventListener(_type: "abort", listener: () => void) {
    this.#listeners.push(listener);
  }

  removeEventListener(_type: "abort", listener: () => void) {
    this.#listeners = this.#listeners.filter((other) => other !== listener);
  }

  abort(reason: unknown) {
    if (this.aborted) return;
    this.aborted = true;
    this.reason = reason ?? new Error("the request was aborted");
    for (const listener of this.#listeners) listener();
  }
}

class LightController {
  readonly signal = new LightSignal();

  abort(reason?: unknown) {
    this.signal.abort(reason);
  }
}

/** The signal has only the members that this package uses. Never pass the signal to `fetch`, or to the application. */
export function newLightController(): AbortController {
  return new LightController() as unknown as AbortController;
}

/** A signal for `fetch` that aborts together with a light signal. */
export function realSignalOf(signal: AbortSignal): AbortSignal {
  if (signal.aborted) return AbortSignal.abort(signal.reason);
  const controller = new AbortController();
  signal.addEventListener("abort", () => controller.abort(signal.reason));
  return controller.signal;
}
