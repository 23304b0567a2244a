// One call of a method. All its requests and their retries share the client's deadline.

import { VersionLost, isSeenTooNew } from "./embedded/clicks.js";
import { type Connection, Deadline, LikewiseError, type Request, isTemporary, pause } from "./embedded/connection.js";
import { Refusals } from "./embedded/nodes.js";

/** How long a call waits for a slow node that may have made a change, after another node has answered. */
const ORIGINAL_WAIT_MS = 1000;
/** A version is lost if each node has refused it this often. The pause between the rounds lets a node catch up. */
const LOST_ROUNDS = 3;
const LOST_PAUSE_MS = 500;
/** The share of the timeout, and of the time left, that an optional read may use. */
const PEEK_SHARE = 0.25;
/** A node delays the costly reads of a visitor before it refuses them. So a deadline can pass before the node has said why. */
const WITHOUT_TOKEN =
  "this client has no token, and a node with --public slows such a client down like one visitor; on a site's server, pass a `token` with the permission `read`";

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
  /** For each node, its last failure of a click, and the end of the wait that the node has asked for. */
  readonly #busy = new Map<number, { error: LikewiseError; until: number }>();

  /** @param nodesAtOnce up to this many, a request also goes to the next node if a node is silent for half of the time left */
  constructor(connection: Connection, milliseconds: number | undefined, nodesAtOnce: number) {
    this.#connection = connection;
    this.#milliseconds = milliseconds;
    this.#nodesAtOnce = nodesAtOnce;
  }

  /** Sends a request with retries, and returns the JSON of the response. */
  async request<T>(request: Request, { watch = (attempt) => attempt, isRepetition, mayBeLost }: Hooks<T> = {}): Promise<T> {
    const connection = this.#connection;
    const refusals = new Refusals(connection);
    // This signal ends the attempts that have lost. As the request's own signal, it does not count against their nodes.
    // Signals take CPU time, and a call without a deadline needs neither of the two.
    const own = this.#milliseconds === undefined ? null : new Deadline(request.signal);
    const deadline = own && new Deadline(own.signal);
    const { signal } = deadline ?? request;
    const ask = (node: number) => watch(connection.attempt<T>({ ...request, node, signal: (own ?? request).signal }, signal));
    const attempt = mayBeLost ? (node: number) => this.#askAround(node, ask, refusals, signal) : ask;
    const begun: Promise<T>[] = [];
    if (this.#timeLeft() <= 0) deadline?.abort();
    else deadline?.start(this.#timeLeft());
    try {
      const settle = (latest: Promise<T>, node: number) => this.#race(begun, latest, node);
      const answer = await connection.retry(attempt, signal, { refusals, settle, timeLeft: () => this.#timeLeft() });
      if (begun.length < 2 || !isRepetition?.(answer)) return answer;
      // The caller may have a timeout of its own that equals the deadline, so half of the time stays unused.
      deadline?.start(Math.min(ORIGINAL_WAIT_MS, this.#timeLeft() / 2));
      const originals = begun.map(async (other) => (isRepetition(await other) ? Promise.reject() : other));
      return await Promise.any(originals).catch(() => answer);
    } catch (thrown) {
      const error = signal?.aborted && !request.signal?.aborted ? this.#missedDeadline(request, refusals.latest) : thrown;
      // A rate limit names a remedy, which the failure of a retry must not hide.
      const { rateLimit } = refusals;
      if (rateLimit && isTemporary(error) && !error.message.includes(rateLimit.message)) {
        error.message += `; an earlier attempt was refused: ${rateLimit.message}`;
      }
      throw error;
    } finally {
      // An abort takes CPU time, and a single attempt has ended by now.
      if (begun.length > 1) own?.abort();
      own?.release();
      deadline?.release();
    }
  }

  /** Makes one short attempt at an optional read, and returns null if it fails. The next request avoids a silent node. */
  peek<T>(request: Request): Promise<T | null> {
    const timeout = PEEK_SHARE * Math.min(this.#connection.timeout, this.#timeLeft());
    const answer = this.#connection.attempt<T>(request, request.signal, { timeout });
    return answer.catch((error) => (error instanceof LikewiseError ? null : Promise.reject(error)));
  }

  /**
   * Adds the latest attempt to `begun`, and returns the first answer to any attempt, because a node may be merely slow.
   * Throws a temporary error when the next attempt should begin.
   */
  #race<T>(begun: Promise<T>[], latest: Promise<T>, node: number): Promise<T> {
    if (this.#milliseconds === undefined) return latest;
    begun.push(latest);
    let timer: ReturnType<typeof setTimeout> | undefined;
    return new Promise<T>((done, fail) => {
      for (const attempt of begun) attempt.then(done, (error) => isTemporary(error) || fail(error));
      void Promise.allSettled(begun).then(() => done(latest));
      if (begun.length >= this.#nodesAtOnce) return;
      // A further node may be asked while earlier attempts go on: when the latest node fails, or stays silent.
      latest.catch((error) => (isTemporary(error) && error.meaning.changeNode ? fail(error) : clearTimeout(timer)));
      timer = setTimeout(() => {
        this.#connection.rotation.failed(node);
        fail(new LikewiseError("no answer within half of the time left"));
      }, this.#timeLeft() / 2);
    }).finally(() => clearTimeout(timer));
  }

  /**
   * One attempt of a click: if the node refuses `seen` as too new, the other nodes are asked in turn. Any other failure
   * ends the attempt, as does the refusal of a node that may lag, because the version may then still exist.
   */
  async #askAround<T>(first: number, ask: (node: number) => Promise<T>, refusals: Refusals, signal?: AbortSignal): Promise<T> {
    const { size } = this.#connection;
    for (let asked = 1; ; asked++) {
      const node = (first + asked - 1) % size;
      // `refusals` lets the earliest node be asked, because a pause usually comes first. Here none comes first.
      const busy = this.#busy.get(node);
      if (asked > 1 && busy && performance.now() < busy.until) throw busy.error;
      try {
        return await refusals.ask(node, ask);
      } catch (error) {
        if (error instanceof LikewiseError && !isSeenTooNew(error) && error !== busy?.error) {
          this.#busy.set(node, { error, until: performance.now() + error.retryAfter });
        }
        if (!(error instanceof LikewiseError && isSeenTooNew(error)) || error.isStale) throw error;
        if (asked === LOST_ROUNDS * size) throw new VersionLost(error.message);
        if (asked % size !== 0) continue;
        // A short deadline overrules `Retry-After` here, because the click could otherwise never succeed in time.
        await pause(Math.min(Math.max(LOST_PAUSE_MS, error.retryAfter), this.#timeLeft() / 4), signal);
        refusals.clear();
      }
    }
  }

  #missedDeadline(request: Request, cause: Error | undefined) {
    const reason = cause?.message ?? "its earlier requests have used up the time";
    const hint = request.path === "v1/query" && !this.#connection.sendsToken ? `; ${WITHOUT_TOKEN}` : "";
    return new LikewiseError(`the call has missed the deadline of ${this.#milliseconds} ms: ${reason}${hint}`, { cause });
  }

  #timeLeft() {
    return Math.ceil(this.#began + (this.#milliseconds ?? Infinity) - performance.now());
  }
}
