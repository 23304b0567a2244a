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
  /**
   * @param {string} base
   * @param {ConstructorParameters<typeof Connection>[1]} [options]
   */
  constructor(base, options) {
    super([base], options);
    this.base = base;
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
      return sent;
    } catch (error) {
      const isUnanswered = error instanceof LikewiseError && error.status === 0 && error.isTemporary;
      if (!isUnanswered || !(await refusesOrigin(this.base, signal))) throw error;
      const message = `${this.base} does not allow pages of ${location.origin}; add that origin to the node's --cors-origins`;
      throw Object.assign(new LikewiseError(message, { cause: error }), { isTemporary: false });
    }
  }
}

/**
 * Every origin may read the node's script, but only an allowed origin may read its other routes.
 * @param {string} base
 * @param {AbortSignal} signal
 */
async function refusesOrigin(base, signal) {
  if (allowingNodes.has(base)) return false;
  const probe = (/** @type {string} */ path) => fetch(base + path, { method: "HEAD", cache: "no-store", signal }).catch(() => null);
  const script = await probe("like-button.js");
  if (!script?.ok) return false;
  const isRefused = (await probe("livez")) === null;
  return isRefused && !signal.aborted;
}
