// One query and one event stream, shared by the choices of all elements with the same node and user.
/** @import { CountEvent, Feed } from "../api.js" */
/** @import { Choice } from "./choice.js" */
/** @import { Session } from "./session.js" */
import { Deadline, LikewiseError, pause, withJitter } from "./connection.js";
import { isFromNode, logMistake } from "./errors.js";
import { streamEvents } from "./events.js";
import { selectorOf } from "./kind.js";
import { PageConnection } from "./origin.js";
import { isDenial } from "./session.js";
import { TokenError, fitsTokenUrl } from "./token.js";
import { queryString } from "./urls.js";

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
/** Time for which the counts wait for a token. It is also the first wait before the subscription asks again for a token. */
const TOKEN_WAIT_MS = 1000;

export class Subscription {
  #base;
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
  /** Whether the page's token has failed. The subscription then reads the public counts, without a token. */
  lacksToken = false;
  /** Whether the open stream was opened without the page's token. */
  #isStreamPublic = false;
  #tokenRetryMs = TOKEN_WAIT_MS;
  /** The end of the wait that the node has asked for. The wait also holds if the subscription is closed and opened again. */
  #nextStreamAt = 0;
  /** True until the first poll. A page that bundles the elements may name its node only after their first read. */
  #isFirstRead = true;

  /** @param {string} base A subscription stays with this node, because its wait and its need for a token come from there. */
  constructor(base) {
    this.#base = base;
  }

  /** @param {Choice} choice */
  hasRoomFor(choice) {
    if (choice.session.base !== this.#base) return false;
    const all = [...this.choices, choice];
    if (all.some(({ session }) => session.key !== choice.session.key)) return false;
    const query = streamQuery(all, choice.session.user);
    const counts = new Set(all.flatMap(({ post, kinds }) => kinds.map((kind) => `${kind}\n${post}`)));
    const length = choice.session.base.length + queryString(query).length;
    // One token must be for all posts of a request.
    const { tokenUrl } = choice.session;
    if (tokenUrl && !fitsTokenUrl(tokenUrl, query.post)) return false;
    return query.post.length <= POSTS_MAX && counts.size < COUNTS_MAX && length <= URL_LENGTH_MAX;
  }

  /** Whether the stream is closed, lacks a choice, or has the wrong user or token. */
  get isOutdated() {
    const [first] = this.choices;
    const hasNewUser = first !== undefined && this.#userOf(first.session) !== this.#streamedUser;
    const hasNewToken = this.#isStreamPublic !== this.lacksToken;
    return hasNewUser || hasNewToken || [...this.choices].some((choice) => !this.#streamed.has(choice));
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
    this.#isStreamPublic = this.lacksToken;
    this.#run = new AbortController();
    void this.#poll(this.#run.signal);
    void this.#listen(first.session, this.#run.signal);
    // A visitor has only one token, which the node would refuse again and again.
    const isVisitor = first.session.isAnonymous && first.session.user !== null;
    if (this.lacksToken && !isVisitor) void this.#awaitToken(first, this.#run.signal);
  }

  /** @param {Session} session */
  #userOf(session) {
    return this.lacksToken || (this.#needsToken && !session.hasToken) ? null : session.user;
  }

  /** @param {Session} session */
  #connectionOf(session) {
    return this.lacksToken ? new PageConnection(session.base) : session;
  }

  /**
   * Tries the page's token from time to time, and returns to the user's stream once the node accepts the token.
   * @param {Choice} choice
   * @param {AbortSignal} signal
   */
  async #awaitToken(choice, signal) {
    const { session } = choice;
    for (let failures = 1; !signal.aborted; failures++) {
      await pause(session.backoff(failures, undefined, this.#tokenRetryMs, POLL_MS), signal);
      if (signal.aborted) return;
      const isAccepted = await session.attempt(queryRequest([choice], session.user, signal)).then(() => true, () => false);
      if (isAccepted && !signal.aborted) {
        this.lacksToken = false;
        this.open();
      }
    }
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
      this.#isFirstRead = false;
      if ([...this.choices].some((choice) => !choice.isLive || choice.isInDoubt)) await this.#query(signal);
    }
  }

  /** @param {AbortSignal} [signal] */
  async #query(signal) {
    const choices = [...this.choices];
    const session = choices[0]?.session;
    if (!session) return;
    for (const choice of choices) this.#queried.add(choice);
    const user = this.#userOf(session);
    const preview = new Deadline(signal);
    if (!this.lacksToken) void previewCounts(session, choices, preview.signal);
    try {
      await queryChoices(this.#connectionOf(session), choices, user, signal);
    } catch (error) {
      // The stream or the next query may succeed.
      if (!signal?.aborted) this.#onFailure(session, user, error);
    } finally {
      preview.abort();
      preview.release();
    }
  }

  /**
   * @param {Session} session
   * @param {AbortSignal} signal
   */
  async #listen(session, signal) {
    const user = this.#streamedUser;
    const query = streamQuery([...this.#streamed], user);
    const stream = new Deadline(signal);
    const onBreak = (/** @type {LikewiseError | undefined} */ error) => {
      // The queries go on, and notice if the site opens a post.
      if (session.isUnlisted(error, query.post)) return stream.abort();
      this.#nextStreamAt = performance.now() + withJitter(error?.retryAfter ?? 0);
      this.#endConnection();
      this.#onFailure(session, user, error);
    };
    const wait = this.#nextStreamAt - performance.now();
    if (wait > 0) await pause(wait, signal);
    await takeTurn(stream.signal);
    for await (const event of streamEvents(this.#connectionOf(session), { query, posts: query.post, signal: stream.signal, onBreak })) {
      if (event.type === "count" && !signal.aborted) this.#onCount(event);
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
    const mayBeFromSite = !(error instanceof TokenError) && !isFromNode(error);
    if (this.#isFirstRead && session.isBaseGuessed && mayBeFromSite) return;
    const isRefused = !error.isTemporary || error.status === 429;
    const isAboutToken = error instanceof TokenError || (isDenial(error) && isRefused);
    if (isAboutToken && session.hasToken) {
      if (this.lacksToken) return;
      // A token function returns nothing while its library has no user. That is no mistake.
      if (error.type !== "missing-token") logMistake(`can't use the page's token: ${error.message}`);
      this.lacksToken = true;
      // A token URL that has given a definite answer would only repeat that answer.
      this.#tokenRetryMs = session.tokenUrl && isRefused ? POLL_MS : TOKEN_WAIT_MS;
      this.#readAgain();
    } else if (isAboutToken && user !== null) {
      if (session.isTokenWithheld) logMistake(error.message);
      if (this.#needsToken) return;
      this.#needsToken = true;
      this.#readAgain();
    } else if (isRefused && !(isAboutToken && session.mayGetToken)) {
      logMistake(isAboutToken && session.isTokenWithheld ? error.message : `can't read the counts: ${error.message}`);
    }
  }

  #readAgain() {
    if (this.#streamed.size) this.open();
    else void this.#query();
  }
}

/**
 * Shows the public counts if the token takes long.
 * @param {Session} session
 * @param {Choice[]} choices
 * @param {AbortSignal} signal aborts when the query with the token has ended
 */
async function previewCounts(session, choices, signal) {
  await pause(TOKEN_WAIT_MS, signal);
  if (signal.aborted || !session.isWaitingForToken) return;
  // The counts may not be public. The query with the token reports all other failures.
  await queryChoices(new PageConnection(session.base), choices, null, signal).catch(() => {});
}

/**
 * Sends one query, and gives each choice its part of the response.
 * @param {PageConnection} connection
 * @param {Choice[]} choices
 * @param {string | null} user
 * @param {AbortSignal} [signal]
 */
async function queryChoices(connection, choices, user, signal) {
  const reader = choices[0]?.session.user;
  const request = queryRequest(choices, user, signal);
  /** @type {Feed} */
  const answer = await connection.request(request);
  if (choices[0]?.session.user !== reader) return;
  const byPost = new Map(answer.posts.map((post) => [post.post, post]));
  for (const choice of choices) choice.onQuery(byPost.get(choice.post), answer.kind ?? request.body.kind);
}

/**
 * @param {Choice[]} choices
 * @param {string | null} user
 * @param {AbortSignal} [signal]
 */
function queryRequest(choices, user, signal) {
  const { post: posts, kind } = streamQuery(choices, user);
  return { method: "POST", path: "v1/query", query: { consistency: "local" }, body: { posts, kind, user: user ?? undefined }, posts, signal };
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
 * Waits until this window may open a stream. The window keeps its turn until `signal` aborts.
 * @param {AbortSignal} signal
 * @returns {Promise<void>}
 */
function takeTurn(signal) {
  return new Promise((done) => {
    if (!navigator.locks || signal.aborted) return done();
    const aborted = new Promise((release) => signal.addEventListener("abort", release));
    void aborted.then(() => done());
    let isTaken = false;
    const take = () => {
      if (isTaken) return null;
      isTaken = true;
      done();
      return aborted;
    };
    for (let place = 0; place < SHARED_STREAMS_MAX; place++) {
      navigator.locks.request(`like-button ${place}`, { signal }, take).catch(() => {});
    }
  });
}
