// What a client remembers about its nodes: which one is in use, how many retries each may get, and when.
/** @import { LikewiseError } from "./connection.js" */

/** The time between two searches for a node that is current. A search may take the timeouts of dead nodes. */
const SEARCH_MS = 30_000;
/** The retries in a full budget. Each second and each answer of the node add one retry. */
const RETRIES_MAX = 10;
/** A node counts as overloaded until it has given this many answers in a row, or for this long. */
const RECOVERY_ANSWERS = 5;
const OVERLOADED_MS = 60_000;
/** A timer may fire a little early. */
const TIMER_MARGIN_MS = 100;

/**
 * Which node gets the next request. Requests go to one node until it fails, or marks an answer as possibly old.
 * A mark begins a search: each further mark or failure moves on by one node. A search that comes back to its first node
 * ends there, because that node has answered, and each change of node can make counts step back.
 * Only the node in use can cause a move, so concurrent requests that learn the same thing move once.
 */
export class Rotation {
  inUse = 0;
  #size;
  /**
   * The node at which the open search began.
   * @type {number | null}
   */
  #origin = null;
  #nextSearch = 0;

  /** @param {number} size */
  constructor(size) {
    this.#size = size;
  }

  /** @param {number} node */
  failed(node) {
    if (node === this.inUse) this.#moveOn();
  }

  /** @param {number} node */
  marked(node) {
    if (node !== this.inUse) return;
    if (this.#origin === null && performance.now() >= this.#nextSearch) this.#origin = node;
    if (this.#origin !== null) this.#moveOn();
  }

  /**
   * Notes a success without a mark. It does not end a search at once, because some routes never have a mark.
   * @param {number} node
   */
  succeeded(node) {
    if (node === this.inUse && performance.now() >= this.#nextSearch) this.#origin = null;
  }

  #moveOn() {
    this.inUse = (this.inUse + 1) % this.#size;
    if (this.#origin !== null) this.#nextSearch = performance.now() + SEARCH_MS;
    if (this.#origin === this.inUse) this.#origin = null;
  }
}

/**
 * The retries that a client may send to one node. Retries at a node that is not overloaded are free, so any number of
 * calls can fail over to a healthy node. budget.py in the Python package has the same rule.
 */
export class Budget {
  #retries = RETRIES_MAX;
  #refilledAt = 0;
  #overloadEnd = 0;
  /** The normal answers in a row. */
  #answers = 0;

  /** @param {boolean | null} isOverloaded what an attempt says about the node, if anything */
  note(isOverloaded) {
    if (isOverloaded === null) return;
    this.#answers = isOverloaded ? 0 : this.#answers + 1;
    if (isOverloaded) this.#overloadEnd = performance.now() + OVERLOADED_MS;
    else this.#retries++;
  }

  /** Returns whether a retry may be sent now. */
  take() {
    const now = performance.now();
    if (now >= this.#overloadEnd || this.#answers >= RECOVERY_ANSWERS) return true;
    this.#retries = Math.min(RETRIES_MAX, this.#retries + (now - this.#refilledAt) / 1000);
    this.#refilledAt = now;
    if (this.#retries < 1) return false;
    this.#retries--;
    return true;
  }
}

/**
 * Keeps one request away from each node until the `Retry-After` of that node has passed. The request goes on at the other
 * nodes, and skips the node that waits. Dead nodes could use up all attempts in that way. So the request ends with a last
 * round, in which each skipped node gets one attempt.
 *
 * Dead nodes also use up the attempts quickly, because the pauses between those attempts are short. So the last round is
 * repeated, with all nodes, at the times at which the request would have made its attempts if every node had asked for a wait.
 */
export class Refusals {
  #rotation;
  /** @type {number[]} */
  #dueAt;
  /** @type {unknown[]} */
  #errors = [];
  /**
   * The last `Retry-After` that holds for each node, in milliseconds.
   * @type {number[]}
   */
  #retryAfters;
  /**
   * The nodes that were skipped since their last attempt.
   * @type {Set<number>}
   */
  #skipped = new Set();
  /**
   * The remaining nodes of the last round, or null before that round.
   * @type {number[] | null}
   */
  #lastRound = null;
  /**
   * The time of the request's first `Retry-After`.
   * @type {number | null}
   */
  #firstWaitAt = null;
  /** The time for which the last round was most recently repeated. */
  #repeatedAt = 0;
  /**
   * The error of the attempt that has failed last.
   * @type {Error | undefined}
   */
  latest;
  /**
   * The last error with the status 429.
   * @type {Error | undefined}
   */
  rateLimit;

  /** @param {{ rotation: Rotation, size: number }} connection */
  constructor({ rotation, size }) {
    this.#rotation = rotation;
    this.#dueAt = Array(size).fill(0);
    this.#retryAfters = Array(size).fill(0);
  }

  /** For each node, the milliseconds until the node may be asked. */
  get waits() {
    return this.#dueAt.map((due) => Math.max(0, due - performance.now()));
  }

  /** The shortest wait that a node has asked for. It is 0 unless all nodes have asked for a wait. */
  get shortestRetryAfter() {
    return Math.min(...this.#retryAfters);
  }

  /** Moves the rotation to the node for the next attempt, and returns that node. */
  nextNode() {
    const rotation = this.#rotation;
    const awaited = this.#lastRound?.shift();
    if (awaited !== undefined) {
      while (rotation.inUse !== awaited) rotation.failed(rotation.inUse);
      return awaited;
    }
    while (!this.#isDue(rotation.inUse)) {
      this.#skipped.add(rotation.inUse);
      rotation.failed(rotation.inUse);
    }
    return rotation.inUse;
  }

  /**
   * Begins, continues or repeats the last round. Returns the milliseconds until its next attempt, or null if the request has failed.
   * @param {number} waitMax the round leaves out the nodes that need a longer wait
   * @param {(retryAfter: number) => number[]} pausesAfter the pauses of a request if every node asks for this wait
   */
  lastRoundDelay(waitMax, pausesAfter) {
    const delays = this.waits.map((wait) => (wait ? wait + TIMER_MARGIN_MS : 0));
    const delayOf = (/** @type {number} */ node) => delays[node] ?? 0;
    const inOrder = (/** @type {Iterable<number>} */ nodes) =>
      [...nodes].filter((node) => delayOf(node) <= waitMax).sort((first, second) => delayOf(first) - delayOf(second));
    this.#lastRound = inOrder(this.#lastRound ?? this.#skipped);
    const [next] = this.#lastRound;
    if (next !== undefined) return delayOf(next);

    const nodes = inOrder(delays.keys());
    const busy = nodes.filter((node) => this.#retryAfters[node]);
    const others = nodes.filter((node) => !busy.includes(node));
    const repeatAt = others.length > 0 ? this.#nextRepetition(busy, pausesAfter) : null;
    if (repeatAt === null) {
      this.#endRequest();
      return null;
    }
    this.#repeatedAt = repeatAt;
    // The busy nodes come last, because the error of a node says more than a refused connection.
    this.#lastRound = [...others, ...busy];
    const untilRepetition = repeatAt - performance.now();
    // If the deadline comes first, the round is repeated as soon as a busy node may be asked.
    return untilRepetition < waitMax ? untilRepetition : Math.min(...busy.map(delayOf));
  }

  /**
   * The next time at which the request would make an attempt if all nodes were busy, or null if it would have failed by now.
   * @param {number[]} busy the nodes that have asked for a wait
   * @param {(retryAfter: number) => number[]} pausesAfter
   */
  #nextRepetition(busy, pausesAfter) {
    if (busy.length === 0 || this.#firstWaitAt === null) return null;
    const retryAfter = Math.min(...busy.map((node) => this.#retryAfters[node] ?? 0));
    let attemptAt = this.#firstWaitAt;
    for (const pause of pausesAfter(retryAfter)) {
      attemptAt += pause;
      if (attemptAt > Math.max(performance.now(), this.#repeatedAt)) return attemptAt;
    }
    return null;
  }

  /**
   * Makes an attempt, and notes its `Retry-After`. If the node must not be asked yet, throws the node's last error instead.
   * @template T
   * @param {number} node
   * @param {(node: number) => Promise<T>} attempt
   */
  async ask(node, attempt) {
    if (!this.#isDue(node)) throw this.#errors[node];
    this.#skipped.delete(node);
    try {
      const result = await attempt(node);
      this.#retryAfters[node] = 0;
      this.#endRequest();
      return result;
    } catch (error) {
      this.#note(node, /** @type {LikewiseError | undefined} */ (error));
      throw error;
    }
  }

  clear() {
    this.#dueAt.fill(0);
  }

  /**
   * @param {number} node
   * @param {LikewiseError | undefined} error
   */
  #note(node, error) {
    this.latest = error;
    // The attempt of a click may go on to further nodes. The error of such a node says nothing about the first node.
    if (this.#errors.includes(error)) return;
    this.#errors[node] = error;
    if (error?.status === 429) this.rateLimit = error;
    const retryAfter = error?.retryAfter ?? 0;
    if (retryAfter > 0) this.#firstWaitAt ??= performance.now();
    // If the request must not change its node, the wait holds for all nodes.
    const isForAll = !error?.meaning?.changeNode;
    for (const [other, due] of this.#dueAt.entries()) {
      if (other !== node && !isForAll) continue;
      this.#dueAt[other] = Math.max(due, performance.now() + retryAfter);
      this.#retryAfters[other] = retryAfter;
    }
  }

  /** A stream and the change feed go on with further requests, for which only the waits still hold. */
  #endRequest() {
    this.#skipped.clear();
    this.#lastRound = null;
    this.#firstWaitAt = null;
    this.#repeatedAt = 0;
  }

  /** @param {number} node */
  #isDue(node) {
    // The caller has waited for the earliest node, so that node is due even if the timer has fired a little early.
    return (this.#dueAt[node] ?? 0) <= Math.max(performance.now(), Math.min(...this.#dueAt));
  }
}
