// A browser tells a script the same thing when a node is down and when the node does not allow the page's origin.
// Only the first case is worth a retry, so this connection finds out which one it is.
/** @import { Request } from "./connection.js" */
import { Connection, LikewiseError } from "./connection.js";

/**
 * The nodes that have let this page read a response.
 * @type {Set<string>}
 */
const allowingNodes = new Set();

/** A page's connection to one node. */
export class PageConnection extends Connection {
  /** Whether `base` is the page's own origin only because the page has not named its node so far. */
  isBaseGuessed = false;

  /** @param {string} base */
  constructor(base) {
    super([base]);
    this.base = base;
  }

  /**
   * An element has no caller that could handle another exception, such as that of a browser extension.
   * @override
   */
  isNetworkFailure() {
    return true;
  }

  /**
   * @override
   * @param {Request} request
   * @param {AbortSignal} signal
   */
  async send(request, signal) {
    try {
      const sent = await super.send(request, signal);
      allowingNodes.add(this.base);
      // The server of a single-page application responds to every path with its page.
      const isHtml = sent.response.headers.get("Content-Type")?.startsWith("text/html");
      if (isHtml) throw new LikewiseError(`the response is HTML; ${this.#remedy}`, { status: sent.response.status });
      return sent;
    } catch (error) {
      // A node explains each of its errors, so this response comes from another server.
      if (error instanceof LikewiseError && /^status 40[45]$/.test(error.message)) error.message += `; ${this.#remedy}`;
      const isUnanswered = error instanceof LikewiseError && error.status === 0 && error.isTemporary;
      if (!isUnanswered || !(await refusesOrigin(this.base, signal))) throw error;
      const message = `${this.base} does not allow pages of ${location.origin}; add that origin to the node's --cors-origins`;
      throw Object.assign(new LikewiseError(message, { cause: error }), { isTemporary: false });
    }
  }

  /**
   * Like `attempt`, but a response without these fields counts as no answer. A proxy can answer 200 with JSON of its own.
   * @template T
   * @param {string[]} fields
   * @param {Request} request
   * @returns {Promise<T>}
   */
  attemptWith(fields, request) {
    const read = async (/** @type {Response} */ response) => {
      const body = await response.json();
      if (fields.every((field) => field in Object(body))) return body;
      throw new Error("the response is not from a node");
    };
    return this.attempt(request, request.signal, { read });
  }

  get #remedy() {
    return `if ${this.base} is not your node, set LikeButton.base to the node's URL`;
  }
}

/**
 * Every origin may read the node's script. Only an allowed origin may read the node's headers on that script, and the
 * node's other routes. A failure of those routes proves little, because the errors of a proxy have no CORS headers either.
 * @param {string} base
 * @param {AbortSignal} signal
 */
async function refusesOrigin(base, signal) {
  if (allowingNodes.has(base)) return false;
  const probe = (/** @type {string} */ path) => fetch(base + path, { method: "HEAD", cache: "no-store", signal }).catch(() => null);
  const script = await probe("like-button.js");
  if (!script?.ok || script.headers.has("Likewise-Node")) return false;
  // A proxy may handle CORS itself. It may publish only the API, or allow the origin only in successful responses.
  const responses = await Promise.all([probe("v1/"), probe("livez")]);
  const isRefused = responses.every((response) => response === null);
  return isRefused && !signal.aborted;
}
