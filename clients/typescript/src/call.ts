// One call of a method. All its requests and their retries share the client's deadline.

import { VersionLost, isSeenTooNew } from "./embedded/clicks.js";
import { type Connection, Deadline, LikewiseError, type Request, pause } from "./embedded/connection.js";

/** How long a call waits for a slow node that may have made a change, after another node has answered. */
const ORIGINAL_WAIT_MS = 1000;
/** A version is lost if each node has refused it this often. The pause between the rounds lets a node catch up. */
const LOST_ROUNDS = 3;
const LOST_PAUSE_MS = 500;
/** A node delays the costly reads of a visitor before it refuses them. So a deadline can pass before the node has said why. */
const WITHOUT_TOKEN =
  "this client has no token, and a node with --public slows such a client down like one visitor; on a site's server, pass a `token` with the permission `read`";

/** Makes one attempt of a request. `signal` is that of `Connection.attempt`. */
type Ask<T> = (request: Request, signal?: AbortSignal) => Promise<T>;

/** How the caller takes part in the attempts of a request. */
export interface Hooks<T> {
  /** Each attempt passes through this function. */
  watch?: (attempt: Promise<T>) => Promise<T>;
  /** Whether an answer says that another attempt may have done the work. The call then waits briefly for the answers of those. */
  isRepetition?: (answer: T) => boolean;
  /** Whether to throw `VersionLost` if all nodes keep refusing the request's `seen`. */
  mayBeLost?: boolean;
}

export class Call {
  readonly #connection: Connection;
  readonly #milliseconds: number | undefined;
  readonly #nodesAtOnce: number;
  readonly #began = performance.now();

  /** @param nodesAtOnce up to this many, a request also goes to the next node if a node is silent for half of the time left */
  constructor(connection: Connection, milliseconds: number | undefined, nodesAtOnce: number) {
    this.#connection = connection;
    this.#milliseconds = milliseconds;
    this.#nodesAtOnce = nodesAtOnce;
  }

  /** Sends a request with retries, and returns the JSON of the response. */
  async request<T>(request: Request, { watch = (attempt) => attempt, ...hooks }: Hooks<T> = {}): Promise<T> {
    let rateLimit: LikewiseError | undefined;
    const noteRateLimit = (error: unknown) => {
      if (error instanceof LikewiseError && error.status === 429) rateLimit = error;
      throw error;
    };
    try {
      return await this.#retry(request, { ...hooks, watch: (attempt) => watch(attempt).catch(noteRateLimit) });
    } catch (error) {
      // A rate limit names a remedy, which the failure of a retry must not hide.
      if (rateLimit && error instanceof LikewiseError && error.isTemporary && !error.message.includes(rateLimit.message)) {
        error.message += `; an earlier attempt was refused: ${rateLimit.message}`;
      }
      throw error;
    }
  }

  async #retry<T>(request: Request, { watch = (attempt) => attempt, isRepetition, mayBeLost }: Hooks<T>): Promise<T> {
    const askOne: Ask<T> = (request, signal) => watch(this.#connection.attempt<T>(request, signal));
    const ask = mayBeLost ? this.#askingAround(askOne) : askOne;
    const milliseconds = this.#milliseconds;
    if (milliseconds === undefined) return this.#connection.retry(() => ask(request), request.signal);
    const deadline = new Deadline(request.signal);
    if (this.#timeLeft() > 0) deadline.start(this.#timeLeft());
    else deadline.abort();
    const race = new Race<T>(this.#connection, request, deadline.signal, this.#withinBudget(ask));
    let asked = 0;
    let failure: Error | undefined;
    const attempt = async () => {
      // An attempt without any time would count as a failure of a node that was never asked.
      deadline.signal.throwIfAborted();
      const patience = ++asked < this.#nodesAtOnce ? this.#timeLeft() / 2 : undefined;
      return race.attempt(patience).catch((error: Error) => Promise.reject((failure = error)));
    };
    try {
      // The race applies the budget, so that a skipped retry still waits for the attempts that are running.
      const answer = await this.#connection.retry(attempt, deadline.signal, false);
      if (!isRepetition?.(answer)) return answer;
      // The caller may have a timeout of its own that equals the deadline, so half of the time stays unused.
      deadline.start(Math.min(ORIGINAL_WAIT_MS, this.#timeLeft() / 2));
      return await race.firstAnswer((other) => !isRepetition(other)).catch(() => answer);
    } catch (error) {
      if (!deadline.signal.aborted || request.signal?.aborted) throw error;
      const reason = failure?.message ?? "its earlier requests have used up the time";
      const hint = request.path === "v1/query" && !this.#connection.sendsToken ? `; ${WITHOUT_TOKEN}` : "";
      throw new LikewiseError(`the call has missed the deadline of ${milliseconds} ms: ${reason}${hint}`, { cause: failure });
    } finally {
      race.end();
      deadline.release();
    }
  }

  /** Extends the attempts of one request: a retry without budget is not sent, and fails as the previous attempt did. */
  #withinBudget<T>(ask: Ask<T>): Ask<T> {
    let hasBegun = false;
    let failure: Error | undefined;
    return async (request, signal) => {
      // A retry can begin before any attempt has failed.
      if (hasBegun && !this.#connection.takeRetry()) throw failure ?? new LikewiseError("no answer so far");
      hasBegun = true;
      return ask(request, signal).catch((error: Error) => Promise.reject((failure = error)));
    };
  }

  #timeLeft() {
    return Math.ceil(this.#began + (this.#milliseconds ?? Infinity) - performance.now());
  }

  /**
   * Extends an attempt: if its node refuses `seen` as too new, the other nodes are asked in turn. Any other failure ends
   * that, as does the refusal of a node that may lag, because the version may then still exist.
   */
  #askingAround<T>(askOne: Ask<T>): Ask<T> {
    const { rotation, size } = this.#connection;
    return async (request, signal = request.signal) => {
      const first = rotation.inUse;
      let node: number | undefined;
      for (let refusals = 1; ; refusals++) {
        try {
          return await askOne({ ...request, node }, signal);
        } catch (error) {
          if (!(error instanceof LikewiseError && isSeenTooNew(error)) || error.isStale) throw error;
          if (refusals === LOST_ROUNDS * size) throw new VersionLost(error.message);
        }
        if (refusals % size === 0) await pause(Math.min(LOST_PAUSE_MS, this.#timeLeft() / 4), signal);
        node = (first + refusals) % size;
      }
    };
  }
}

/** The attempts of one request. An attempt goes on while later ones begin, because its node may be merely slow. */
class Race<T> {
  readonly #connection: Connection;
  readonly #request: Request;
  readonly #attempts: Deadline;
  /** The attempts that lose are aborted through the request's own signal too, so that they are no failures of their nodes. */
  readonly #own: Deadline;
  /** The first answer to any attempt so far. If all attempts fail, it has the error of the last one. */
  #answer: Promise<T> | undefined;
  readonly #begun: Promise<T>[] = [];
  readonly #ask: Ask<T>;

  constructor(connection: Connection, request: Request, signal: AbortSignal, ask: Ask<T>) {
    this.#ask = ask;
    this.#connection = connection;
    this.#own = new Deadline(request.signal);
    this.#attempts = new Deadline(signal);
    this.#request = { ...request, signal: this.#own.signal };
  }

  /**
   * Asks the node in use, and returns the first answer of any node. With `patience`, it throws a temporary error as soon as
   * the next node should be asked: when this node has failed, or has been silent for that many milliseconds.
   */
  async attempt(patience?: number): Promise<T> {
    const { signal } = this.#attempts;
    const node = this.#connection.rotation.inUse;
    const latest = this.#ask(this.#request, signal);
    this.#begun.push(latest);
    const earlier = this.#answer ? orElse(this.#answer, latest) : latest;
    const answer = (this.#answer = Promise.race([earlier, orElse(latest, earlier)]));
    if (patience === undefined) return answer;
    // A rate limit is no reason to ask the next node.
    const failure = latest.catch((error) => (error instanceof LikewiseError && error.status === 429 ? answer : Promise.reject(error)));
    const isSilent = await Promise.race([Promise.race([answer, failure]).then(() => false), pause(patience, signal).then(() => true)]);
    if (!isSilent || signal.aborted) return answer;
    this.#connection.rotation.failed(node);
    throw new LikewiseError(`no answer within ${Math.round(patience)} ms`);
  }

  /** The first answer that passes a test. Throws if all attempts have ended without one, as they do at the deadline. */
  firstAnswer(passes: (answer: T) => boolean): Promise<T> {
    return Promise.any(this.#begun.map((attempt) => attempt.then((answer) => (passes(answer) ? answer : Promise.reject(answer)))));
  }

  end() {
    for (const deadline of [this.#own, this.#attempts]) {
      deadline.abort();
      deadline.release();
    }
  }
}

/** The result of `answer`, or that of `other` if `answer` is a temporary failure. */
async function orElse<T>(answer: Promise<T>, other: Promise<T>): Promise<T> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof LikewiseError && error.isTemporary) return other;
    throw error;
  }
}
