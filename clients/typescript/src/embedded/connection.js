// Requests to a cluster: tokens, time limits, retries and failover. Runs in browsers and on servers.
/** @import { Problem, Token } from "../api.js" */
import { meaningOf, rootCause } from "./failures.js";
import { Budget, Refusals, Rotation } from "./nodes.js";
import { queryString } from "./urls.js";

const ATTEMPTS = 6;
const TIMEOUT_MS = 10_000;
/** The shortest and the longest wait between attempts, before jitter. */
const RETRY_MS_MIN = 300;
const RETRY_MS_MAX = 8000;
/** A request fails at once if every node asks for a longer wait. */
export const RETRY_AFTER_MS_MAX = 30_000;
/** A client with at most this many requests in progress needs no budget. */
const FEW_REQUESTS = 4;
/** A timer with a longer delay fires at once. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/**
 * @typedef {object} Request
 * @property {string} method
 * @property {string} path relative to the node's URL
 * @property {Record<string, unknown>} [query] an array repeats its parameter; null and undefined are left out
 * @property {unknown} [body] sent as JSON
 * @property {Record<string, string>} [headers]
 * @property {string[]} [posts] those that the token of an element must be for
 * @property {boolean} [keepalive] completes the request even if the user leaves the page
 * @property {"no-store"} [cache] for a response that has no header against caching
 * @property {number} [node] the place of a node in the list of URLs; by default, the node in use
 * @property {AbortSignal} [signal]
 */

/**
 * The part of the options of `fetch` that a connection uses.
 * @typedef {Pick<Request, "method" | "keepalive" | "cache"> & { headers: Record<string, string>, body?: string, signal: AbortSignal }} Outgoing
 */

/**
 * The means by which requests reach a node.
 * @typedef {object} Transport
 * @property {(url: URL, outgoing: Outgoing, path: string) => Promise<Response>} send follows redirects. `path` names the route
 * @property {() => AbortController} newController makes a signal that `send` accepts
 */

/** @type {Transport} */
const PAGE_TRANSPORT = { send: (url, outgoing) => fetch(url, outgoing), newController: () => new AbortController() };

/** A request that a node refused or did not answer. */
export class LikewiseError extends Error {
  /**
   * @param {string} message
   * @param {{ status?: number, problem?: Problem | null, retryAfter?: number, isStale?: boolean, cause?: unknown }} [details]
   */
  constructor(message, { status = 0, problem = null, retryAfter = 0, isStale = false, cause } = {}) {
    super(message, cause === undefined ? {} : { cause });
    this.name = "LikewiseError";
    /** The HTTP status, or 0 without a response. */
    this.status = status;
    /** The node's problem document. */
    this.problem = problem;
    /** The problem's stable name, such as `post-deleted`. */
    this.type = problem?.type?.replace("/problems/", "");
    /** The wait that the node asked for, in milliseconds. */
    this.retryAfter = retryAfter;
    /** Whether the node has said that it may lag behind the others. */
    this.isStale = isStale;
    /** Whether the same request may succeed later. */
    this.isTemporary = this.meaning.retry;
  }

  /** @internal */
  get meaning() {
    return meaningOf(this);
  }
}

/**
 * @param {unknown} error
 * @returns {error is LikewiseError}
 */
export function isTemporary(error) {
  return error instanceof LikewiseError && error.isTemporary;
}

/**
 * Adds up to half of a wait, so that clients don't return together. A long wait gets no more jitter than one of 30 s.
 * @param {number} milliseconds
 */
export function withJitter(milliseconds) {
  return milliseconds + (Math.random() * Math.min(milliseconds, RETRY_AFTER_MS_MAX)) / 2;
}

/** The nodes of a cluster. Requests stay with one node while it is well, so that a client reads its own writes. */
export class Connection {
  #urls;
  #token;
  #transport;
  #budgets;
  /** The requests that are making an attempt, or are waiting for their next one. */
  inProgress = 0;

  /**
   * @param {string[]} urls absolute, each with a slash at the end
   * @param {{ token?: Token, timeout?: number, attempts?: number, transport?: Transport }} [options]
   */
  constructor(urls, { token, timeout = TIMEOUT_MS, attempts = Math.max(ATTEMPTS, urls.length), transport = PAGE_TRANSPORT } = {}) {
    this.#urls = urls;
    this.#token = token;
    this.#transport = transport;
    this.#budgets = urls.map(() => new Budget());
    this.sendsToken = Boolean(token);
    this.size = urls.length;
    this.rotation = new Rotation(urls.length);
    this.timeout = timeout;
    this.attempts = attempts;
  }

  /**
   * Sends a request with retries, and returns the JSON of the response.
   * @template T
   * @param {Request} request
   * @returns {Promise<T>}
   */
  request(request) {
    return this.retry((node) => this.attempt({ ...request, node }), request.signal);
  }

  /**
   * Calls `attempt` until it succeeds, fails permanently, or has used all attempts. A retry without budget is not sent,
   * and fails as the previous attempt did. The request goes on, because the node may recover before a later attempt.
   * @template T
   * @param {(node: number) => Promise<T>} attempt
   * @param {AbortSignal} [signal]
   * @param {object} [options]
   * @param {boolean} [options.needsBudget]
   * @param {Refusals} [options.refusals]
   * @param {number} [options.firstNode] the node of the first attempt, if the caller has already made that attempt
   * @param {(latest: Promise<T>, node: number) => Promise<T>} [options.settle] waits for the outcome of each attempt
   * @param {() => number} [options.timeLeft] the milliseconds for which the last round may wait for a busy node
   * @returns {Promise<T>}
   */
  async retry(attempt, signal, { needsBudget = true, refusals = new Refusals(this), firstNode, settle = (latest) => latest, timeLeft = () => Infinity } = {}) {
    for (let failures = 1; ; failures++) {
      throwIfAborted(signal);
      this.inProgress++;
      try {
        const node = (failures === 1 ? firstNode : null) ?? refusals.nextNode();
        const maySend = failures === 1 || !needsBudget || this.inProgress <= FEW_REQUESTS || this.#budgets[node]?.take();
        return await settle(maySend ? refusals.ask(node, attempt) : Promise.reject(refusals.latest ?? new LikewiseError("no budget for a retry")), node);
      } catch (error) {
        throwIfAborted(signal);
        if (!isTemporary(error) || Math.min(...refusals.waits) > RETRY_AFTER_MS_MAX) throw error;
        const delay =
          failures < this.attempts
            ? this.retryDelay(refusals, failures, error, RETRY_MS_MIN, RETRY_MS_MAX)
            : this.lastRoundDelay(refusals, timeLeft());
        if (delay === null) throw error;
        await pause(delay, signal);
      } finally {
        this.inProgress--;
      }
    }
  }

  /**
   * Extends the backoff until a node may be asked. A `Retry-After` changes the result only if all nodes have asked for a wait.
   * @param {Refusals} refusals
   * @param {number} failures
   * @param {LikewiseError | undefined} error
   * @param {number} least
   * @param {number} most
   */
  retryDelay({ waits, shortestRetryAfter }, failures, error, least, most) {
    const backoff = this.backoff(failures, error, Math.max(least, shortestRetryAfter), most);
    const untilFirstNode = withJitter(Math.min(...waits));
    return Math.max(backoff, untilFirstNode);
  }

  /**
   * The wait before the next attempt of a request that has used its usual attempts, or null if the request has failed.
   * @param {Refusals} refusals
   * @param {number} [timeLeft]
   */
  lastRoundDelay(refusals, timeLeft = Infinity) {
    // The first attempt at each node needs no pause.
    const length = Math.max(0, this.attempts - this.size);
    const pausesAfter = (/** @type {number} */ retryAfter) =>
      Array.from({ length }, (_, doublings) => Math.min(RETRY_MS_MAX, retryAfter * 2 ** doublings));
    return refusals.lastRoundDelay(Math.min(RETRY_AFTER_MS_MAX, timeLeft), pausesAfter);
  }

  /**
   * The wait after a failure. It doubles with each round through the nodes, and has jitter, so that a node that comes
   * back is not overloaded. A node that has not failed yet is tried at once.
   * @param {number} failures
   * @param {LikewiseError | undefined} error
   * @param {number} least
   * @param {number} most
   */
  backoff(failures, error, least, most) {
    if (failures < this.#urls.length && error?.meaning.changeNode) return 0;
    const doublings = Math.max(0, failures - this.#urls.length);
    return withJitter(Math.min(most, least * 2 ** doublings));
  }

  /**
   * Sends a request once, and returns the JSON of the response.
   * @template T
   * @param {Request} request
   * @param {AbortSignal} [signal] ends the attempt. Unlike the request's own signal, it counts as a failure of the node
   * @param {object} [options]
   * @param {number} [options.timeout] replaces the timeout of the connection
   * @param {(response: Response) => Promise<T>} [options.read]
   * @returns {Promise<T>}
   */
  async attempt(request, signal = request.signal, { timeout = this.timeout, read = (response) => response.json() } = {}) {
    const deadline = new Deadline(signal, this.#transport.newController());
    deadline.start(timeout);
    try {
      const { response, failed } = await this.send(request, deadline.signal);
      return await read(response).catch((cause) => Promise.reject(failed(cause)));
    } finally {
      deadline.release();
    }
  }

  /**
   * Sends a request once, and returns a successful response. If the body then breaks off, the caller passes the cause to
   * `failed`, which moves on to the next node and returns the error.
   * @param {Request} request
   * @param {AbortSignal} signal
   */
  async send(request, signal) {
    const { method, path, query, keepalive, cache, node = this.rotation.inUse } = request;
    const headers = { ...request.headers };
    const token = await resolveToken(this.#token, signal);
    if (token) headers.Authorization = authorizationOf(token);
    // A node accepts a POST from any origin only with the type of JSON, because a browser then sends a preflight first.
    // A gateway that parses JSON refuses that type without a body.
    const lacksType = method.toUpperCase() === "POST" && !headers["Content-Type"];
    const body = request.body === undefined && lacksType ? emptyBodyOf(path) : request.body;
    if (body !== undefined) headers["Content-Type"] = "application/json";
    // The `URL` of React Native refuses many hosts in a base that is a string.
    const base = new URL(this.#urls[node] ?? "");
    const url = new URL(path + queryString(query), base);
    const noted = (/** @type {LikewiseError} */ error) => {
      if (request.signal?.aborted) return error;
      // `signal` is the client's own time limit.
      this.#budgets[node]?.note(signal.aborted || error.meaning.overloaded);
      if (error.meaning.changeNode) this.rotation.failed(node);
      return error;
    };
    const failed = (/** @type {unknown} */ cause) =>
      noted(new LikewiseError(`no answer from ${url.origin}: ${rootCause(cause).message}; check the URL and the node`, { cause }));
    const outgoing = { method, headers, body: JSON.stringify(body), keepalive, signal, cache };
    const response = await this.#transport.send(url, outgoing, path).catch((cause) => {
      throw signal.aborted || this.isNetworkFailure(cause) ? failed(cause) : cause;
    });
    // Only pages of the change feed have the second header.
    if (response.headers.has("Likewise-Stale") || response.headers.has("Likewise-Alone")) this.rotation.marked(node);
    else if (response.ok) this.rotation.succeeded(node);
    // React Native follows every redirect, and reports only the final URL.
    const isRedirected = response.redirected ?? (response.url && response.url !== url.href);
    const isMisled = isRedirected && !(await isIntendedResponse(response, method, url, path));
    if (isMisled || isRedirect(response)) throw redirectError(response, url, isMisled ? response.url : response.headers.get("Location"));
    if (!response.ok) throw noted(await this.errorOf(response));
    this.#budgets[node]?.note(false);
    return { response, failed };
  }

  /** @param {Response} response */
  async errorOf(response) {
    const { status, headers } = response;
    // A proxy's error has another body.
    const body = await response.json().catch(() => null);
    const problem = typeof body?.type === "string" ? body : null;
    // Seconds, or a date.
    const after = headers.get("Retry-After") ?? "";
    const retryAfter = /^\d+$/.test(after) ? 1000 * Number(after) : Math.max(0, Date.parse(after) - Date.now() || 0);
    return new LikewiseError(problem?.detail ?? `status ${status}`, { status, problem, retryAfter, isStale: headers.has("Likewise-Stale") });
  }

  /**
   * Whether an exception of `fetch` means that the node has not answered. Frameworks replace `fetch`, and throw exceptions
   * of their own that must reach the framework again. For example, Next.js learns in this way that a page is dynamic.
   * @param {unknown} exception
   */
  isNetworkFailure(exception) {
    if (isSignalOfNext(exception)) return false;
    // The standard asks for a TypeError. Bun and node-fetch set `code`. Cloudflare Workers and Expo give only a text.
    const { name, code, message, retryable } = Object(exception);
    const hasKnownName = ["TypeError", "AbortError", "TimeoutError", "NetworkError"].includes(name);
    return hasKnownName || typeof code === "string" || retryable === true || /network|connection|^internal error|^fetch failed/i.test(message);
  }
}

/** A signal that aborts with its parent, or after a time. Safari has `AbortSignal.any` only since version 17.4. */
export class Deadline {
  #controller;
  #parent;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #follow = () => this.#controller.abort(this.#parent?.reason);

  /** @param {AbortSignal} [parent] */
  constructor(parent, controller = new AbortController()) {
    this.#controller = controller;
    this.signal = controller.signal;
    this.#parent = parent;
    if (parent?.aborted) this.#follow();
    parent?.addEventListener("abort", this.#follow);
  }

  /** @param {number} milliseconds */
  start(milliseconds) {
    this.stop();
    this.#timer = setTimeout(() => this.abort(new Error(`timeout after ${milliseconds} ms`)), Math.min(milliseconds, TIMER_MS_MAX));
  }

  stop() {
    clearTimeout(this.#timer);
  }

  /** @param {unknown} [reason] */
  abort(reason) {
    this.#controller.abort(reason);
  }

  release() {
    this.stop();
    this.#parent?.removeEventListener("abort", this.#follow);
  }
}

/**
 * The signals of React Native have neither the method `throwIfAborted` nor a reason.
 * @param {AbortSignal} [signal]
 */
export function throwIfAborted(signal) {
  if (signal?.aborted) throw signal.reason ?? Object.assign(new Error("the call was aborted"), { name: "AbortError" });
}

/**
 * A token from a file may end in a line break. A transport would report any other invalid character like a network failure.
 * @param {string} token
 */
function authorizationOf(token) {
  const value = `Bearer ${token}`.trimEnd();
  if (/[^ -\xff]/.test(value)) throw new TypeError("the token has an invalid character, such as a line break; pass only the token");
  return value;
}

/**
 * JSON that means the same to a node as no body. A bulk write would take an object for one invalid like.
 * @param {string} path
 */
function emptyBodyOf(path) {
  return /^v1\/likes(\?|$)/.test(path) ? [] : {};
}

/**
 * Waits for a time, or until `signal` aborts.
 * @param {number} milliseconds
 * @param {AbortSignal} [signal]
 */
export async function pause(milliseconds, signal) {
  if (signal?.aborted) return;
  const deadline = new Deadline(signal);
  deadline.start(milliseconds);
  await new Promise((done) => deadline.signal.addEventListener("abort", done));
  deadline.release();
}

/**
 * Calls a token function, within the time limit of the request. Its errors are temporary, because the function
 * usually asks a server.
 * @param {Token} source
 * @param {AbortSignal} signal
 * @returns {Promise<string | null | undefined>}
 */
export function resolveToken(source, signal) {
  if (typeof source !== "function") return Promise.resolve(source);
  return new Promise((done, failed) => {
    const fail = (/** @type {unknown} */ cause) =>
      failed(isSignalOfNext(cause) ? cause : new LikewiseError(`no token: ${rootCause(cause).message}`, { cause }));
    if (signal.aborted) fail(signal.reason);
    signal.addEventListener("abort", () => fail(signal.reason));
    Promise.resolve().then(source).then(done, fail);
  });
}

/**
 * Whether Next.js has thrown an exception to control the rendering of a page, as `cookies()` and `redirect()` do.
 * @param {unknown} exception
 */
function isSignalOfNext(exception) {
  const { digest, code, $$typeof } = Object(exception);
  return Boolean(digest ?? $$typeof) || String(code).startsWith("NEXT_");
}

/**
 * Whether the path of a URL ends with a route. A proxy may change which characters are percent-encoded.
 * @param {URL} url
 * @param {string} path
 */
export function hasRoute(url, path) {
  // `unescape` gives one character for each byte. Unlike `decodeURIComponent`, it accepts any input.
  const segmentsOf = (/** @type {URL} */ { pathname }) => pathname.split("/").slice(1).map(unescape);
  const route = segmentsOf(new URL(`${url.origin}/${path}`));
  const end = segmentsOf(url).slice(-route.length);
  return route.every((name, place) => name === end[place]);
}

/**
 * Whether a redirect has kept all parameters. Without its `kind` or its `seen`, a write would mean something else.
 * @param {URL} target
 * @param {URL} url
 */
export function keepsParameters(target, url) {
  return [...url.searchParams].every(([name, value]) => target.searchParams.getAll(name).includes(value));
}

/**
 * Whether a response answers the request that was sent, after `fetch` has followed a redirect.
 * The response could also be a login page, or the answer to a GET that has replaced a write.
 * @param {Response} response
 * @param {string} method
 * @param {URL} url
 * @param {string} path
 */
async function isIntendedResponse(response, method, url, path) {
  const target = new URL(response.url);
  if (!hasRoute(target, path)) return false;
  if (method === "GET") return true;
  // A route without a GET responds with 405.
  if (response.status === 405 || !keepsParameters(target, url)) return false;
  return !(await isAnswerToRead(response, method, url));
}

/**
 * `fetch` does not say which method has reached the node, so the content of the response has to show the method.
 * @param {Response} response
 * @param {string} method of the write
 * @param {URL} url
 */
async function isAnswerToRead(response, method, url) {
  // If the body is not JSON, the caller reports that error.
  const body = Object(await response.clone().json().catch(() => null));
  if ("changed" in body) return false;
  // A GET at the URL of a bulk write, a clear or a deletion returns a count or a list.
  if (!("liked" in body)) return "likes" in body || "next" in body;
  // A click that voters have confirmed has no `changed` either. But only the read of a like has an ETag.
  if (response.headers.has("ETag")) return true;
  // A proxy may have removed the ETag. No click is lost if the like has the wanted state, or if a later change, such as a
  // clear, has overruled the click.
  const isWanted = body.liked === (method === "PUT");
  const isOverruled = Number(body.version) > Number(url.searchParams.get("seen") ?? Infinity);
  return !isWanted && !isOverruled;
}

/** @param {Response} response */
function isRedirect({ type, status, headers }) {
  // A runtime that acts like a browser hides the status and the target of a redirect that it did not follow.
  return type === "opaqueredirect" || (status < 400 && headers.has("Location"));
}

/**
 * The error for a redirect that was not followed, or that has changed the request.
 * @param {Response} response
 * @param {URL} url
 * @param {string | null} location
 */
function redirectError(response, url, location) {
  response.body?.cancel().catch(() => {});
  const message = `${url.origin} redirects to ${location ?? "another URL"}; give the client the final URL of the node`;
  const error = new LikewiseError(message, { status: response.status });
  return Object.assign(error, { isTemporary: false, isRedirect: true });
}
