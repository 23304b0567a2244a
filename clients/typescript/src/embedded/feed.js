// One query and one event stream, shared by the choices of all elements with the same node and user.
/** @import { CountEvent, Feed } from "../api.js" */
/** @import { Choice } from "./choice.js" */
/** @import { Session } from "./session.js" */
import { LikewiseError, pause, queryString } from "./connection.js";
import { logError } from "./errors.js";
import { streamEvents } from "./events.js";
import { selectorOf } from "./kind.js";

/** Limits of one stream on the node: its posts, its pairs of post and kind, and 8 KiB of URL. */
const POSTS_MAX = 100;
const COUNTS_MAX = 1000;
const URL_LENGTH_MAX = 7000;
/** Open streams in all windows of a site, so that connections are left for writes. */
const SHARED_STREAMS_MAX = 4;
/** Time between queries while the stream has no counts. */
const POLL_MS = 30_000;
/** Time in which the first counts of a connection have arrived. */
const FIRST_COUNTS_MS = 500;

export class SharedFeed {
  /** @type {Set<Choice>} */
  choices = new Set();
  /**
   * The choices that the open stream covers.
   * @type {Set<Choice>}
   */
  #streamed = new Set();
  /** @type {WeakSet<Choice>} */
  #queried = new WeakSet();
  /**
   * The kinds that the current connection has counted, by post.
   * @type {Map<string, Set<string>>}
   */
  #counted = new Map();
  #counts = 0;
  /** @type {AbortController | undefined} */
  #run;
  /** Whether the node wants a token before it tells a user's likes, as with `--public counts`. */
  #needsToken = false;
  /**
   * The user that the open stream names.
   * @type {string | null}
   */
  #streamedUser = null;
  /** The last message for the console. The query, the stream and their retries tend to fail alike. */
  #logged = "";

  /** @param {Choice} choice */
  hasRoomFor(choice) {
    const all = [...this.choices, choice];
    if (all.some(({ session }) => session.key !== choice.session.key)) return false;
    const query = streamQuery(all, choice.session.user);
    const counts = new Set(all.flatMap(({ post, kinds }) => kinds.map((kind) => `${kind}\n${post}`)));
    const length = choice.session.base.length + queryString(query).length;
    return query.post.length <= POSTS_MAX && counts.size < COUNTS_MAX && length <= URL_LENGTH_MAX;
  }

  /** Whether the stream is closed, lacks a choice, or names the wrong user. */
  get isOutdated() {
    const [first] = this.choices;
    const hasNewUser = first !== undefined && this.#userOf(first.session) !== this.#streamedUser;
    return hasNewUser || [...this.choices].some((choice) => !this.#streamed.has(choice));
  }

  /** Gets the counts of new choices while the stream waits for its turn. */
  queryNew() {
    if ([...this.choices].some((choice) => !this.#queried.has(choice))) void this.#query();
  }

  close() {
    this.#run?.abort();
    this.#endConnection();
    this.#streamed = new Set();
  }

  open() {
    this.close();
    const [first] = this.choices;
    if (!first) return;
    this.#streamed = new Set(this.choices);
    this.#streamedUser = this.#userOf(first.session);
    this.#run = new AbortController();
    void this.#poll(this.#run.signal);
    void this.#listen(first.session, this.#run.signal);
  }

  /** @param {Session} session */
  #userOf(session) {
    return this.#needsToken && !session.hasToken ? null : session.user;
  }

  /**
   * The first query has the user's versions of all kinds. Later ones stand in for the stream: a proxy may hold events
   * back, other windows may have all streams, or the posts may have more kinds than a stream counts.
   * @param {AbortSignal} signal
   */
  async #poll(signal) {
    void this.#query(signal);
    for (;;) {
      await pause(POLL_MS, signal);
      if (signal.aborted) return;
      if ([...this.choices].some((choice) => !choice.isLive || choice.isInDoubt)) await this.#query(signal);
    }
  }

  /** @param {AbortSignal} [signal] */
  async #query(signal) {
    const choices = [...this.choices];
    const session = choices[0]?.session;
    if (!session) return;
    for (const choice of choices) this.#queried.add(choice);
    const [reader, user] = [session.user, this.#userOf(session)];
    const { post: posts, kind } = streamQuery(choices, user);
    const body = { posts, kind, user: user ?? undefined };
    try {
      /** @type {Feed} */
      const feed = await session.request({ method: "POST", path: "v1/query", query: { consistency: "local" }, body, signal });
      if (session.user !== reader) return;
      const byPost = new Map(feed.posts.map((post) => [post.post, post]));
      for (const choice of choices) {
        const post = byPost.get(choice.post);
        if (post) choice.onQuery(post, feed.kind ?? kind);
      }
    } catch (error) {
      // The stream or the next query may succeed.
      this.#onFailure(session, user, error);
    }
  }

  /**
   * @param {Session} session
   * @param {AbortSignal} signal
   */
  async #listen(session, signal) {
    const user = this.#streamedUser;
    const query = streamQuery([...this.#streamed], user);
    const onBreak = (/** @type {unknown} */ error) => {
      this.#endConnection();
      this.#onFailure(session, user, error);
    };
    const release = await takeTurn(signal);
    try {
      for await (const event of streamEvents(session, { query, signal, onBreak })) {
        if (event.type === "count" && !signal.aborted) this.#onCount(event);
      }
    } finally {
      release();
    }
  }

  /** @param {CountEvent} count */
  #onCount(count) {
    if (!this.#counted.size) void this.#resolveDoubts(this.#run?.signal);
    const isFirst = !this.#counted.has(count.post);
    const kinds = this.#counted.get(count.post) ?? new Set();
    const isNew = !kinds.has(count.kind);
    this.#counted.set(count.post, kinds.add(count.kind));
    if (isNew) this.#counts++;
    const isComplete = this.#counts < COUNTS_MAX;
    // Also the choices of removed elements, which the page may put back.
    for (const choice of this.#streamed) {
      if (choice.post !== count.post) continue;
      choice.isLive = isComplete;
      choice.onCount(count, isFirst);
    }
    if (isNew && this.#counts === COUNTS_MAX) {
      // The node leaves out all further kinds.
      for (const choice of this.#streamed) choice.isLive = false;
      void this.#query(this.#run?.signal);
    }
  }

  /**
   * A connection leaves out the kinds without likes, and so an unlike that happened before it.
   * @param {AbortSignal} [signal]
   */
  async #resolveDoubts(signal) {
    await pause(FIRST_COUNTS_MS, signal);
    if (!signal?.aborted && [...this.choices].some((choice) => choice.isInDoubt)) await this.#query(signal);
  }

  #endConnection() {
    for (const choice of this.#streamed) choice.isLive = false;
    this.#counted.clear();
    this.#counts = 0;
  }

  /**
   * Falls back to the counts alone, which may be public, or says why the node has refused the request.
   * @param {Session} session
   * @param {string | null} user
   * @param {unknown} error
   */
  #onFailure(session, user, error) {
    if (!(error instanceof LikewiseError)) return;
    const lacksToken = [401, 403].includes(error.status) && user !== null && !session.hasToken;
    const isRefused = !error.isTemporary || error.status === 429;
    if (lacksToken) {
      this.#readWithoutUser();
    } else if (isRefused && error.message !== this.#logged) {
      this.#logged = error.message;
      logError(`can't read the counts: ${error.message}`);
    }
  }

  #readWithoutUser() {
    if (this.#needsToken) return;
    this.#needsToken = true;
    if (this.#streamed.size) this.open();
    else void this.#query();
  }
}

/**
 * @param {Choice[]} choices
 * @param {string | null} user
 */
function streamQuery(choices, user) {
  const post = [...new Set(choices.map((choice) => choice.post))];
  return { post, kind: selectorOf(choices.flatMap((choice) => choice.kinds)), user, changes: false };
}

/**
 * Waits until this window may open a stream. The result is a function to call once the stream is closed.
 * @param {AbortSignal} signal
 * @returns {Promise<() => void>}
 */
function takeTurn(signal) {
  return new Promise((done) => {
    if (!navigator.locks) return done(() => {});
    signal.addEventListener("abort", () => done(() => {}));
    let isTaken = false;
    const take = () => {
      if (isTaken || signal.aborted) return null;
      isTaken = true;
      return new Promise((release) => done(() => release(null)));
    };
    for (let place = 0; place < SHARED_STREAMS_MAX; place++) {
      navigator.locks.request(`like-button ${place}`, { signal }, take).catch(() => {});
    }
  });
}
