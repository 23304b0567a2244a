// One call of a method. All its requests and their retries share the client's deadline.

import { type Connection, Deadline, LikewiseError, type Request } from "./embedded/connection.js";

export class Call {
  readonly #connection: Connection;
  readonly #milliseconds: number | undefined;
  readonly #reservesTime: boolean;
  readonly #began = performance.now();

  /** @param reservesTime whether the first attempt of a request gets only half of the time, so that another node can be asked */
  constructor(connection: Connection, milliseconds: number | undefined, reservesTime: boolean) {
    this.#connection = connection;
    this.#milliseconds = milliseconds;
    this.#reservesTime = reservesTime;
  }

  /** Sends a request with retries, and returns the JSON of the response. */
  async request<T>(request: Request): Promise<T> {
    if (this.#milliseconds === undefined) return this.#connection.request(request);
    const deadline = new Deadline(request.signal);
    const left = Math.ceil(this.#began + this.#milliseconds - performance.now());
    if (left > 0) deadline.start(left);
    else deadline.abort();
    let failure: Error | undefined;
    const attempt = async () => {
      // An attempt without any time would count as a failure of a node that was never asked.
      deadline.signal.throwIfAborted();
      const isFirst = failure === undefined;
      const limit = Math.min(this.#connection.timeout, isFirst && this.#reservesTime ? Math.ceil(left / 2) : Infinity);
      const answer = this.#connection.attempt<T>(request, deadline.signal, limit);
      return answer.catch((error: Error) => Promise.reject((failure = error)));
    };
    try {
      return await this.#connection.retry(attempt, deadline.signal);
    } catch (error) {
      if (!deadline.signal.aborted || request.signal?.aborted) throw error;
      const reason = failure?.message ?? "its earlier requests have used up the time";
      throw new LikewiseError(`the call has missed the deadline of ${this.#milliseconds} ms: ${reason}`, { cause: failure });
    } finally {
      deadline.release();
    }
  }
}
