// Spreads the clients of a cluster over its nodes. spread.py in the Python package has the same rules.
//
// Each client puts the URLs into an order of its own, and uses the first node of that order. After a failure, the client
// moves on in its order. Without a way back, a rolling restart would leave the last restarted node without clients.

import { type Connection, Deadline, LikewiseError, type Request, pause } from "./embedded/connection.js";
import { newLightController } from "./light-signal.js";

/** The time between two tries to return to an earlier node of the order. */
const RETURN_INTERVAL_MS = 60_000;
/** A client prefers to return when its last write is this old, so that the other node has that write. */
const QUIET_MS = 5000;
/** A client that keeps writing waits this long for such a moment, and then returns anyway. */
const QUIET_WAIT_MS_MAX = 60_000;
/** After a return, calls wait until the last write at the previous node is this old. */
const REPLICATION_MS = 250;
/** The time in which a node must answer the probe. */
const PROBE_TIMEOUT_MS = 500;
/** The probe and the wait for replication may each use this share of the time that a call has left. */
const DEADLINE_SHARE = 0.25;

export function shuffled(urls: readonly string[]): string[] {
  const remaining = [...urls];
  const order: string[] = [];
  // A single URL needs no random number, which Next.js refuses while it prerenders a page.
  while (remaining.length > 1) {
    const place = Math.floor(Math.random() * remaining.length);
    order.push(...remaining.splice(place, 1));
  }
  return [...order, ...remaining];
}

/**
 * Brings a client back to an earlier node of its order, when that node is healthy again.
 * A call does this work before its own request, because some runtimes allow no request outside of a call.
 */
export class Rebalancer {
  /** How often the client has returned. */
  returns = 0;
  readonly #connection: Connection;
  /** The time of the next try to return. Null while the client is at its first node. */
  #dueAt: number | null = null;
  #failedProbes = 0;
  #writtenAt = -Infinity;
  /** The time at which the node in use should have the writes from before the last return. */
  #replicatedAt = -Infinity;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /**
   * Returns to an earlier node if that is due, and waits until that node should have the client's writes.
   * The result is null if the call can begin at once, which saves nearly every call a promise.
   */
  prepare(timeLeft: () => number, signal?: AbortSignal): Promise<void> | null {
    const candidate = this.#takeCandidate();
    if (candidate === null) return this.#waitForReplication(timeLeft(), signal);
    return this.#tryToReturn(candidate, timeLeft, signal);
  }

  /** @param returnsBefore the value of `returns` when the request began */
  noteSuccess({ method, path }: Request, returnsBefore: number) {
    if (method.toUpperCase() === "GET" || path.startsWith("v1/query")) return;
    this.#writtenAt = performance.now();
    // The client has returned while the previous node was working on this write.
    if (returnsBefore !== this.returns) this.#replicatedAt = this.#writtenAt + REPLICATION_MS;
  }

  /** Returns the node to probe, if a try is due. Of several concurrent calls, only one gets that node. */
  #takeCandidate(): number | null {
    const { inUse } = this.#connection.rotation;
    if (inUse === 0) {
      this.#dueAt = null;
      this.#failedProbes = 0;
      return null;
    }
    const now = performance.now();
    this.#dueAt ??= now + RETURN_INTERVAL_MS;
    const isQuiet = now >= this.#writtenAt + QUIET_MS;
    if (now < (isQuiet ? this.#dueAt : this.#dueAt + QUIET_WAIT_MS_MAX)) return null;
    this.#dueAt = now + RETURN_INTERVAL_MS;
    // The earlier nodes take turns, because the first node may be gone permanently.
    return this.#failedProbes % inUse;
  }

  async #tryToReturn(node: number, timeLeft: () => number, signal?: AbortSignal) {
    if (await this.#isHealthy(node, timeLeft(), signal)) {
      this.#connection.rotation.inUse = node;
      this.#failedProbes = 0;
      this.returns++;
      this.#replicatedAt = this.#writtenAt + REPLICATION_MS;
    } else {
      this.#failedProbes++;
    }
    await this.#waitForReplication(timeLeft(), signal);
  }

  /** A node that is not current could lack the client's writes, and a silent node would use up a call's time. */
  async #isHealthy(node: number, timeLeft: number, signal?: AbortSignal) {
    // As the request's own signal, this short time limit does not make the node count as overloaded.
    const deadline = new Deadline(signal, newLightController());
    deadline.start(Math.min(PROBE_TIMEOUT_MS, DEADLINE_SHARE * timeLeft));
    try {
      const probe = { method: "GET", path: "readyz", node, signal: deadline.signal };
      const status = await this.#connection.attempt<{ health?: string } | null>(probe);
      return status?.health === "current";
    } catch (error) {
      if (error instanceof LikewiseError) return false;
      throw error;
    } finally {
      deadline.release();
    }
  }

  #waitForReplication(timeLeft: number, signal?: AbortSignal): Promise<void> | null {
    const wait = this.#replicatedAt - performance.now();
    return wait > 0 ? pause(Math.min(wait, DEADLINE_SHARE * timeLeft), signal) : null;
  }
}
