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
   * Begins or continues the last round. Returns the milliseconds until its next attempt, or null if the request has failed.
   * @param {number} waitMax the round leaves out the nodes that need a longer wait
   */
  lastRoundDelay(waitMax) {
    const { waits } = this;
    const delayOf = (/** @type {number} */ node) => (waits[node] ? waits[node] + TIMER_MARGIN_MS : 0);
    const nodes = this.#lastRound ?? [...this.#skipped];
    this.#lastRound = nodes.filter((node) => delayOf(node) <= waitMax);
    this.#lastRound.sort((first, second) => delayOf(first) - delayOf(second));
    const [next] = this.#lastRound;
    if (next !== undefined) return delayOf(next);
    this.#endRequest();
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
  }

  /** @param {number} node */
  #isDue(node) {
    // The caller has waited for the earliest node, so that node is due even if the timer has fired a little early.
    return (this.#dueAt[node] ?? 0) <= Math.max(performance.now(), Math.min(...this.#dueAt));
  }
}
