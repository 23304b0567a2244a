// Requests to the node that served the page. All paths are relative to it ("v1/cluster"), so that pages also work
// behind a proxy that adds a path prefix.

import { Connection, LikewiseError, dotIdIn } from "./client.js";

/** URL of the node, with a slash at the end. This file is served from its folder ui/shared/. */
export const base = new URL("../../", import.meta.url);

const TOKEN = "likewise-token";

/** Milliseconds that an answer may take. After that the node counts as unreachable. */
const TIMEOUT = 10_000;

/** How often `node.retry` sends a request. */
const ATTEMPTS_MAX = 4;

/** The first and the longest wait before a retry or a reconnection, in milliseconds. */
const BACKOFF_MIN = 1_000;
const BACKOFF_MAX = 10_000;

/**
 * Reads or writes an entry of the browser's storage. If cookies are forbidden, even reading throws.
 * @type {(storage: "localStorage" | "sessionStorage", key: string, text?: string | null) => string | null}
 */
export function keep(storage, key, text) {
  try {
    if (text === undefined) return globalThis[storage].getItem(key);
    if (text) globalThis[storage].setItem(key, text);
    else globalThis[storage].removeItem(key);
  } catch {
    // The value lasts as long as the page.
  }
  return null;
}

/** @type {string | null} */
let current = null;

/** The token of this tab, or null. */
export function token() {
  return keep("sessionStorage", TOKEN) ?? current;
}

/**
 * Keeps a token until the tab is closed; an empty one removes it.
 * @param {string} text
 */
export function setToken(text) {
  current = text || null;
  keep("sessionStorage", TOKEN, current);
}

/** Whether the node has refused a request for lack of a token or a permission. @param {{ status: number }} error */
export const isDenied = ({ status }) => status === 401 || status === 403;

/**
 * An id as a path segment.
 * @param {string} id
 */
export function segment(id) {
  return encodeURIComponent(id);
}

class NodeConnection extends Connection {
  /**
   * A browser removes the ids `.` and `..` from a path, so the request would read or delete something else.
   * @type {Connection["send"]}
   */
  async send(request, signal) {
    const id = dotIdIn(request.path);
    if (!id) return super.send(request, signal);
    throw new LikewiseError(`a browser can’t put the id “${id}” into a URL; use the command “likewise” for this id`, { status: 400 });
  }

  /** @type {(failures: number, error: LikewiseError | undefined, least: number) => number} */
  backoff(failures, error, least) {
    return super.backoff(failures, error, Math.max(least, BACKOFF_MIN), BACKOFF_MAX);
  }

  /**
   * The client reads only problems that have a type, and those of the playground have none.
   * @param {Response} response
   */
  async errorOf(response) {
    const problem = await response.clone().json().catch(() => null);
    const error = await super.errorOf(response);
    error.message = problem?.detail || problem?.title || `Status ${response.status}`;
    return error;
  }
}

export const node = new NodeConnection([base.href], { token, timeout: TIMEOUT, attempts: ATTEMPTS_MAX });

/**
 * Sends a request once, and returns the text of the answer. Throws an error with the status 0 if there is no answer.
 * @type {(method: string, path: string, body?: object) => Promise<string>}
 */
async function request(method, path, body) {
  const signal = AbortSignal.timeout(TIMEOUT);
  try {
    const { response } = await node.send({ method, path, body, cache: "no-store" }, signal);
    return await response.text();
  } catch (error) {
    if (error.status) throw error;
    throw new LikewiseError(signal.aborted ? "this node did not answer in time" : "can’t reach this node");
  }
}

/** @param {string} method @param {string} path @param {object} [body] */
async function json(method, path, body) {
  const text = await request(method, path, body);
  return text ? JSON.parse(text) : null;
}

/** @param {string} path */
export const get = (path) => json("GET", path);
/** @param {string} path */
export const put = (path) => json("PUT", path);
/** @param {string} path */
export const del = (path) => json("DELETE", path);
/** @param {string} path @param {object} [body] */
export const post = (path, body) => json("POST", path, body);

/** GET of an answer that is not JSON. @param {string} path */
export const text = (path) => request("GET", path);
