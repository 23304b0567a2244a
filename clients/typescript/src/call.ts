// One call of a method. All its requests and their retries share the client's deadline.

import { VersionLost, isSeenTooNew } from "./embedded/clicks.js";
import { type Connection, Deadline, LikewiseError, type Request, isTemporary, pause, throwIfAborted } from "./embedded/connection.js";
import { Refusals } from "./embedded/nodes.js";
import { newLightController } from "./light-signal.js";
import type { Rebalancer } from "./spread.js";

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

/** A first attempt that has failed. */
export interface Failure {
  node: number;
  error: unknown;
}

export class Call {
  readonly #connection: Connection;
  readonly #rebalancer: Rebalancer;
  readonly #milliseconds: number | undefined;
  readonly #nodesAtOnce: number;
  /** The time of the deadline. */
  readonly #end: number;
  /** For each node, its last failure of a click, and the end of the wait that the node has asked for. */
  #busy: Map<number, { error: LikewiseError; until: number }> | undefined;

  /** @param nodesAtOnce up to this many, a request also goes to the next node if a node is silent for half of the time left */
  constructor(connection: Connection, rebalancer: Rebalancer, milliseconds: number | undefined, nodesAtOnce: number) {
    this.#connection = connection;
    this.#rebalancer = rebalancer;
    this.#milliseconds = milliseconds;
    this.#end = milliseconds === undefined ? Infinity : performance.now() + milliseconds;
    this.#nodesAtOnce = milliseconds === undefined ? 1 : nodesAtOnce;
  }

  /** The milliseconds for which an attempt may last if it begins now. */
  get timeForAttempt() {
    return Math.min(this.#connection.timeout, this.#timeLeft());
  }

  /** Must come before the first attempt of each request. See `Rebalancer.prepare`. */
  prepare(signal?: AbortSignal): Promise<void> | null {
    return this.#rebalancer.prepare(() => this.#timeLeft(), signal);
  }

  /** Sends a request with retries, and returns the JSON of the response. */
  async request<T>(request: Request, hooks: Hooks<T> = {}): Promise<T> {
    const preparation = this.prepare(request.signal);
    if (preparation) await preparation;
    const { returns } = this.#rebalancer;
    const answer = await this.#send(request, hooks);
    this.#rebalancer.noteSuccess(request, returns);
    return answer;
  }

  async #send<T>(request: Request, hooks: Hooks<T>): Promise<T> {
    if (this.#nodesAtOnce > 1 || request.signal?.aborted || this.#timeLeft() <= 0) return this.retry(request, hooks);
    // Nearly every request ends with its first attempt, and needs none of the records of retries.
    const connection = this.#connection;
    const node = connection.rotation.inUse;
    const deadline = this.#startDeadline(request.signal);
    connection.inProgress++;
    try {
      const attempt = connection.attempt<T>(request, (deadline ?? request).signal);
      return await (hooks.watch?.(attempt) ?? attempt);
    } catch (error) {
      if (deadline?.signal.aborted && !request.signal?.aborted) throw this.#missedDeadline(request, error);
      return this.retry(request, hooks, { node, error });
    } finally {
      connection.inProgress--;
      deadline?.release();
    }
  }

  /** Makes all attempts of a request, or those that follow a `failure`. */
  async retry<T>(request: Request, { watch = (attempt) => attempt, isRepetition, mayBeLost }: Hooks<T>, failure?: Failure): Promise<T> {
    const connection = this.#connection;
    const refusals = new Refusals(connection);
    // This signal ends the attempts that have lost. As the request's own signal, it does not count against their nodes.
    const own = new Deadline(request.signal, newLightController());
    const deadline = this.#startDeadline(own.signal);
    const { signal } = deadline ?? own;
    let asked = 0;
    const ask = (node: number) => {
      // The failed attempt takes the place of the first one, so that the same rules judge every failure.
      if (asked++ === 0 && failure) return Promise.reject(failure.error);
      return watch(connection.attempt<T>({ ...request, node, signal: own.signal }, signal));
    };
    const attempt = mayBeLost ? (node: number) => this.#askAround(node, ask, refusals, signal) : ask;
    const begun: Promise<T>[] = [];
    try {
      const settle = (latest: Promise<T>, node: number) => this.#race(begun, latest, node);
      const answer = await connection.retry(attempt, signal, { refusals, firstNode: failure?.node, settle, timeLeft: () => this.#timeLeft() });
      if (begun.length < 2 || !isRepetition?.(answer)) return answer;
      // The caller may have a timeout of its own that equals the deadline, so half of the time stays unused.
      deadline?.start(Math.min(ORIGINAL_WAIT_MS, this.#timeLeft() / 2));
      const originals = begun.map(async (other) => (isRepetition(await other) ? Promise.reject() : other));
      return await Promise.any(originals).catch(() => answer);
    } catch (thrown) {
      throwIfAborted(request.signal);
      const error = signal.aborted ? this.#missedDeadline(request, refusals.latest ?? failure?.error) : thrown;
      // A rate limit names a remedy, which the failure of a retry must not hide.
      const { rateLimit } = refusals;
      if (rateLimit && isTemporary(error) && !error.message.includes(rateLimit.message)) {
        error.message += `; an earlier attempt was refused: ${rateLimit.message}`;
      }
      throw error;
    } finally {
      // An abort takes CPU time, and a single attempt has ended by now.
      if (begun.length > 1) own.abort();
      own.release();
      deadline?.release();
    }
  }

  /** Makes one short attempt at an optional read, and returns null if it fails. The next request avoids a silent node. */
  async peek<T>(request: Request): Promise<T | null> {
    const preparation = this.prepare(request.signal);
    if (preparation) await preparation;
    const timeout = PEEK_SHARE * this.timeForAttempt;
    const answer = this.#connection.attempt<T>(request, request.signal, { timeout });
    return answer.catch((error) => (error instanceof LikewiseError ? null : Promise.reject(error)));
  }

  /**
   * Adds the latest attempt to `begun`, and returns the first answer to any attempt, because a node may be merely slow.
   * Throws a temporary error when the next attempt should begin.
   */
  #race<T>(begun: Promise<T>[], latest: Promise<T>, node: number): Promise<T> {
    if (this.#nodesAtOnce === 1) return latest;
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
    this.#busy ??= new Map();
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

  /** Returns null for a call without a deadline. */
  #startDeadline(parent: AbortSignal | undefined) {
    if (this.#milliseconds === undefined) return null;
    const deadline = new Deadline(parent, newLightController());
    const timeLeft = this.#timeLeft();
    if (timeLeft <= 0) deadline.abort();
    else deadline.start(timeLeft);
    return deadline;
  }

  #missedDeadline(request: Request, cause: unknown) {
    const reason = (cause as Error | undefined)?.message ?? "its earlier requests have used up the time";
    const hint = request.path === "v1/query" && !this.#connection.sendsToken ? `; ${WITHOUT_TOKEN}` : "";
    return new LikewiseError(`the call has missed the deadline of ${this.#milliseconds} ms: ${reason}${hint}`, { cause });
  }

  #timeLeft() {
    return this.#end === Infinity ? Infinity : Math.ceil(this.#end - performance.now());
  }
}
