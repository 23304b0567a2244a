// What a failed attempt means. attempts.py in the Python package has the same rules, and clients/failures.json tests both.

/** The temporary problems with which a node refuses a click before it writes anything. */
const REFUSED_UNWRITTEN = ["behind", "keys-unavailable", "memory-full", "not-ready", "overloaded", "shutting-down"];

/**
 * @typedef {object} Meaning
 * @property {boolean} retry whether the same request may succeed later
 * @property {boolean} changeNode whether the next attempt goes to another node
 * @property {boolean} mayHaveWritten whether a write may take effect in spite of the failure
 * @property {boolean | null} overloaded null if the failure says nothing about the node's load
 */

/**
 * @param {{ status: number, problem?: { type?: string } | null, cause?: unknown }} failure has the status 0 without a response
 * @returns {Meaning}
 */
export function meaningOf({ status, problem, cause }) {
  if (status === 0) {
    const { syscall = "", code = "", name, message } = rootCause(cause);
    const isUnconnected = ["connect", "getaddrinfo"].includes(syscall) || ["ECONNREFUSED", "UND_ERR_CONNECT_TIMEOUT"].includes(code);
    // Cloudflare Workers, React Native and Expo give no code, so only the text shows a timeout there.
    const isTimeout = name === "TimeoutError" || /time(d ?)?out/i.test(code || message);
    return { retry: true, changeNode: true, mayHaveWritten: !isUnconnected, overloaded: isTimeout ? true : null };
  }
  // Each node has its own rate limits, so a change of node after a 429 would evade them.
  if (status < 500 && status !== 408) return { retry: status === 429, changeNode: false, mayHaveWritten: false, overloaded: false };
  const type = problem?.type?.match(/^\/problems\/(.*)/)?.[1];
  if (type) return { retry: true, changeNode: true, mayHaveWritten: !REFUSED_UNWRITTEN.includes(type), overloaded: type === "overloaded" };
  // A proxy has answered. Its 504 is a timeout. Its other errors are like a refused connection, which costs a node nothing.
  return { retry: true, changeNode: true, mayHaveWritten: true, overloaded: status === 504 ? true : null };
}

/**
 * The innermost cause: Node.js reports every network error as "fetch failed", with a cause.
 * @param {unknown} error
 * @returns {{ message: string, name?: string, code?: string, syscall?: string }}
 */
export function rootCause(error) {
  // A name with several addresses has one error for each.
  const { cause, errors, message, name, code, syscall } = Object(error);
  const inner = cause ?? errors?.[0];
  return inner ? rootCause(inner) : { message: message ?? String(error), name, code, syscall };
}
