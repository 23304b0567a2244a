// Who is logged in, for the elements without the attribute `user`. Their page may be the same for all readers, so only the token
// URL can tell. Its answer also has the token with which the elements of a guest read their counts.
/** @import { Grant } from "./token.js" */
import { isTemporary, pause, withJitter } from "./connection.js";
import { logMistake } from "./errors.js";
import { UserToken, askSite, tokenEvents } from "./token.js";

/** A page adds many elements at once. This delay puts all their posts into one request. */
const LOGIN_DELAY_MS = 50;
/** Time for which the counts wait for the first answer. */
const LOGIN_WAIT_MS = 1000;
/** The longest time between two requests while the site does not answer. */
const LOGIN_RETRY_MS_MAX = 30_000;

/** What the page knows about the login at one token URL. It dispatches `change` when that knowledge changes. */
export class Login extends EventTarget {
  /** Null for a guest, and until the first answer. @type {string | null} */
  user = null;
  /** Whether the last answer had a token for the elements without a user. */
  hasReadToken = false;
  /** Whether the site has answered since the reader could last have logged in or out. */
  isKnown = false;
  /** Whether the counts still wait for the first answer, so that they are not read twice. */
  isAwaited = true;
  /** Changes whenever another reader may have logged in. */
  visit = Symbol();
  /** Whether the elements have yet to hear of an answer. */
  isNews = false;
  #isAsking = false;
  #listening = new AbortController();

  /** @param {string} url */
  constructor(url) {
    super();
    this.url = url;
    UserToken.of(null).clear();
    // The requests of clicks notice a logout too.
    const onAnswer = (/** @type {Event} */ event) => {
      const { url: asked, grant } = /** @type {CustomEvent<{ url: string, grant: Grant }>} */ (event).detail;
      if (asked === url) this.#learn(grant);
    };
    tokenEvents.addEventListener("answer", onAnswer, { signal: this.#listening.signal });
  }

  /** Ends the requests, because the page has replaced this login. */
  close() {
    this.#listening.abort();
  }

  /** Lets the elements ask again. They keep their user until the answer. */
  doubt() {
    this.isKnown = false;
    this.visit = Symbol();
    this.dispatchEvent(new Event("change"));
  }

  /** Asks the site unless its answer is known, and repeats the request while the site does not answer. */
  async ask() {
    if (this.isKnown || this.#isAsking) return;
    this.#isAsking = true;
    setTimeout(() => this.#stopWaiting(), LOGIN_WAIT_MS);
    const { signal } = this.#listening;
    for (let wait = LOGIN_DELAY_MS; ; wait = Math.min(LOGIN_RETRY_MS_MAX, withJitter(wait + LOGIN_WAIT_MS))) {
      await pause(wait, signal);
      if (!this.isKnown && !signal.aborted) await this.#askOnce();
      if (this.isKnown || signal.aborted) break;
    }
    this.#isAsking = false;
  }

  async #askOnce() {
    try {
      const grant = await askSite(this.url, []);
      if (grant.user !== null) UserToken.of(grant.user).keep(this.url, grant);
      else if (grant.token) logMistake(`${this.url} names no user; put the id into the claim sub, or into the field "user"`);
    } catch (error) {
      if (isTemporary(error)) return;
      logMistake(/** @type {Error} */ (error).message);
      this.#learn(null);
    }
  }

  #stopWaiting() {
    if (!this.isAwaited) return;
    this.isAwaited = false;
    this.dispatchEvent(new Event("change"));
  }

  /** @param {Grant | null} grant null if the token URL is broken */
  #learn(grant) {
    const user = grant?.user ?? null;
    if (user !== this.user) UserToken.of(null).clear();
    if (grant?.readToken) UserToken.of(null).keep(this.url, grant);
    Object.assign(this, { user, hasReadToken: Boolean(grant?.readToken), isKnown: true, isAwaited: false, isNews: true });
    // The elements ask for the token of that user, which its requester has yet to keep.
    setTimeout(() => {
      this.isNews = false;
      this.dispatchEvent(new Event("change"));
    });
  }
}
