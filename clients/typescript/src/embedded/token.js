// Gets the tokens of logged-in users from the site's token URL, and keeps each token until shortly before it expires.
import { Deadline, LikewiseError } from "./connection.js";
import { meaningOf } from "./failures.js";

const TOKEN_TIMEOUT_MS = 10_000;
/** How long before its expiry a token is replaced. A short-lived token is replaced after half of its life. */
const RENEWAL_MS = 30_000;

/** @type {Map<string, UserToken>} */
const userTokens = new Map();

/** The site has given no token that the elements can use. */
export class TokenError extends LikewiseError {
  /**
   * @param {string} message
   * @param {{ isTemporary?: boolean, isLoggedOut?: boolean }} [details]
   */
  constructor(message, { isTemporary = false, isLoggedOut = false } = {}) {
    super(message);
    this.isTemporary = isTemporary;
    this.isLoggedOut = isLoggedOut;
  }
}

/** The token of one user. All elements of that user share the token, and the request for it. */
export class UserToken {
  #user;
  /** @type {{ url: string, promise: Promise<string>, token?: string, renewAt: number } | null} */
  #kept = null;

  /** @param {string} user */
  constructor(user) {
    this.#user = user;
  }

  /** @param {string} user */
  static of(user) {
    const token = userTokens.get(user) ?? new UserToken(user);
    userTokens.set(user, token);
    return token;
  }

  /**
   * Makes the next login of a user ask for a new token. A write in progress keeps the token that it has.
   * @param {string} user
   */
  static forget(user) {
    userTokens.delete(user);
  }

  /** @param {string} url */
  get(url) {
    if (this.#kept?.url === url && Date.now() < this.#kept.renewAt) return this.#kept.promise;
    const promise = fetchToken(url, this.#user).then(
      (fetched) => Object.assign(kept, fetched).token,
      (error) => {
        kept.renewAt = 0;
        throw error;
      },
    );
    /** @type {{ url: string, promise: Promise<string>, renewAt: number }} */
    const kept = { url, promise, renewAt: Infinity };
    this.#kept = kept;
    return promise;
  }

  /**
   * Drops a token that the node has refused, unless another request has replaced the token already.
   * @param {string} token
   */
  drop(token) {
    if (this.#kept?.token === token) this.#kept = null;
  }
}

/**
 * Says why a JWT belongs to another user, or returns null. The node may take the user from any claim, so a JWT belongs
 * to another user only if none of its claims has the id.
 * @param {string} token
 * @param {string} user
 */
export function mismatchOf(token, user) {
  const claims = claimsOf(token);
  if (!claims || Object.values(claims).some((value) => String(value) === user)) return null;
  const names = `the JWT is for ${JSON.stringify(claims.sub)}, but the element has user=${JSON.stringify(user)}`;
  return `${names}; put the same id into the attribute user and the claim sub`;
}

/**
 * @param {string} url
 * @param {string} user
 */
async function fetchToken(url, user) {
  const deadline = new Deadline();
  deadline.start(TOKEN_TIMEOUT_MS);
  let response, text;
  try {
    response = await fetch(url, { credentials: "include", cache: "no-store", signal: deadline.signal });
    text = (await response.text()).trim();
  } catch {
    throw new TokenError(`no answer from ${url}; check LikeButton.tokenUrl`, { isTemporary: true });
  } finally {
    deadline.release();
  }
  const token = tokenIn(response, text, url);
  if (!token) {
    const message = `${url} says that ${JSON.stringify(user)} is logged out; remove the attribute user, or check the login's cookie`;
    throw new TokenError(message, { isLoggedOut: true });
  }
  const mismatch = mismatchOf(token, user);
  if (mismatch) throw new TokenError(mismatch);
  // The reader's clock may be wrong, so the server's clock says how long the token lasts.
  const now = Date.parse(response.headers.get("Date") ?? "") || Date.now();
  const lifetime = 1000 * Number(claimsOf(token)?.exp ?? Infinity) - now;
  return { token, renewAt: Date.now() + lifetime - Math.min(RENEWAL_MS, lifetime / 2) };
}

/**
 * Returns null if the reader is logged out.
 * @param {Response} response
 * @param {string} text the body of the response
 * @param {string} url
 */
function tokenIn({ ok, status, redirected }, text, url) {
  const isHtml = text.startsWith("<");
  // Many frameworks redirect a reader without a session to their login page.
  if (status === 401 || status === 403 || (ok && redirected && isHtml)) return null;
  if (!ok) {
    const isTemporary = meaningOf({ status }).retry;
    throw new TokenError(`${url} responds with status ${status}; check LikeButton.tokenUrl and its route`, { isTemporary });
  }
  const body = parseOrKeep(text);
  const token = body && typeof body === "object" ? body.token : body;
  if (token === null || token === "") return null;
  if (typeof token === "string" && /^[\w.~+/=:-]+$/.test(token)) return token;
  throw new TokenError(`${url} responds with ${isHtml ? "HTML" : "no token"}; let LikeButton.tokenUrl return {"token": "..."}`);
}

/**
 * Returns null for a token that is not a JWT.
 * @param {string} token
 * @returns {Record<string, unknown> | null}
 */
function claimsOf(token) {
  try {
    const [, payload = ""] = token.split(".");
    const bytes = atob(payload.replaceAll("-", "+").replaceAll("_", "/"));
    // `escape` writes each byte as a percent escape, and `decodeURIComponent` reads the escapes as UTF-8.
    const claims = JSON.parse(quoteLongIntegers(decodeURIComponent(escape(bytes))));
    return typeof claims === "object" ? claims : null;
  } catch {
    return null;
  }
}

/**
 * `JSON.parse` may round an integer of 16 digits or more, such as an id of 64 bits. This turns them into strings.
 * @param {string} json
 */
function quoteLongIntegers(json) {
  // Strings are matched as a whole, so that the digits in them stay as they are.
  const stringOrNumber = /"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g;
  return json.replace(stringOrNumber, (value) => (/^-?\d{16,}$/.test(value) ? `"${value}"` : value));
}

/** @param {string} text */
function parseOrKeep(text) {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}
