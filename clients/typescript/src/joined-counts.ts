// Counts that begin together, as in `Promise.all(posts.map(…))`, share one query.

import type { Count } from "./api.js";
import type { Call, Failure } from "./call.js";
import { type Connection, isTemporary } from "./embedded/connection.js";
import { newLightController } from "./light-signal.js";

/** The posts of one query. A node treats a longer query of a visitor as costly. */
const POSTS_MAX = 100;
/** The bytes of a query or of its answer. A node charges a larger one to the budgets of a visitor, unlike single counts. */
const BYTES_MAX = 4000;
/** The bytes of a count in the answer, besides its id. */
const COUNT_BYTES = 28;
/** The temporary problems that can be due to the size of a query, to a single post, or to the shard of that post. */
const PROBLEMS_OF_QUERY = ["over-budget", "shard-unreachable", "no-majority", "contended"];

/** A character beyond ASCII takes up to three bytes. */
const bytesOf = (post: string) => COUNT_BYTES + post.length * (/^[ -~]*$/.test(post) ? 1 : 3);

export class JoinedCounts {
  readonly #connection: Connection;
  readonly #beginCall: () => Call;
  /** The query that further counts can join. */
  #open: SharedQuery | undefined;

  constructor(connection: Connection, beginCall: () => Call) {
    this.#connection = connection;
    this.#beginCall = beginCall;
  }

  /** @param path the route of the post, for a count that goes alone */
  async count(post: string, path: string): Promise<Count> {
    const bytes = bytesOf(post);
    if (!this.#open?.hasRoomFor(bytes)) this.#open = new SharedQuery(this.#connection, this.#beginCall());
    const query = this.#open;
    const place = query.add(post, bytes);
    // Other counts can join until the next microtask. That takes no time, and none of the timers that a test may have replaced.
    await null;
    query.close();
    if (query.size === 1) return await query.call.request<Count>({ method: "GET", path });
    await query.ask();
    // Each caller sends its own request, because a framework may attribute a request to the page that is being rendered.
    return query.counts?.[place] ?? (await query.countAlone(place, path));
  }
}

/** One attempt at the counts of several posts. Without its answer, each count goes alone, and gets its own result. */
class SharedQuery {
  /** All counts have begun together, so they have the same deadline. */
  readonly call: Call;
  counts: Count[] | undefined;
  readonly #connection: Connection;
  readonly #posts: string[] = [];
  #bytes = 0;
  #isOpen = true;
  #asked: Promise<void> | undefined;
  /** A failure that would also have met each single count, and so is the first attempt of each count. */
  #failure: Failure | undefined;
  /** Ends the requests that have lost: the query, or the counts that have gone alone. */
  #losers: AbortController | undefined;
  #aloneInProgress = 0;

  constructor(connection: Connection, call: Call) {
    this.#connection = connection;
    this.call = call;
  }

  get size() {
    return this.#posts.length;
  }

  hasRoomFor(bytes: number) {
    return this.#isOpen && this.#posts.length < POSTS_MAX && this.#bytes + bytes <= BYTES_MAX;
  }

  /** Returns the place of the post in `counts`. */
  add(post: string, bytes: number): number {
    this.#bytes += bytes;
    return this.#posts.push(post) - 1;
  }

  close() {
    this.#isOpen = false;
  }

  /** Sends the query once for all callers. Waits until the query has its answer, or until the counts must go alone. */
  ask(): Promise<void> {
    return (this.#asked ??= this.#waitForAnswer());
  }

  async countAlone(place: number, path: string): Promise<Count> {
    const request = { method: "GET", path, signal: this.#losers?.signal };
    this.#aloneInProgress++;
    try {
      return await (this.#failure ? this.call.retry<Count>(request, {}, this.#failure) : this.call.request<Count>(request));
    } catch (error) {
      const lateCount = this.counts?.[place];
      if (lateCount) return lateCount;
      throw error;
    } finally {
      if (--this.#aloneInProgress === 0) this.#losers?.abort();
    }
  }

  /**
   * One silent shard holds up a whole query. So after half of the time, the counts go alone, and to the next node.
   * The query goes on, because its node may be merely slow.
   */
  async #waitForAnswer() {
    const preparation = this.call.prepare();
    if (preparation) await preparation;
    const { rotation } = this.#connection;
    const node = rotation.inUse;
    const timeout = this.call.timeForAttempt;
    if (timeout <= 0) return;
    await new Promise<void>((done) => {
      const timer = setTimeout(() => {
        rotation.failed(node);
        done();
      }, timeout / 2);
      void this.#attempt(node, timeout).then(() => {
        clearTimeout(timer);
        done();
      });
    });
  }

  async #attempt(node: number, timeout: number) {
    const losers = (this.#losers = newLightController());
    const { signal } = losers;
    const request = { method: "POST", path: "v1/query", body: { posts: this.#posts }, node, signal };
    try {
      const { posts } = await this.#connection.attempt<{ posts?: Count[] }>(request, signal, { timeout });
      // A node leaves out the posts that a JWT must not read.
      if (posts?.length !== this.#posts.length) return;
      this.counts = posts;
      if (this.#aloneInProgress > 0) losers.abort();
    } catch (error) {
      if (isTemporary(error) && !PROBLEMS_OF_QUERY.includes(error.type ?? "")) this.#failure = { node, error };
    }
  }
}
