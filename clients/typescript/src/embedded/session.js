// An element's connection to its node, as a named user, as an anonymous visitor, or without a user.
/** @import { Token } from "../api.js" */
/** @import { Request } from "./connection.js" */
import { LikewiseError } from "./connection.js";
import { PageConnection } from "./origin.js";
import { dropVisitor, visitorOf } from "./visitor.js";

export class Session extends PageConnection {
  #user;
  #pageToken;

  /**
   * @param {string} base
   * @param {string | null} user
   * @param {boolean} isAnonymous applies only without `user`
   * @param {() => Token} pageToken returns the token that the page has set by now
   */
  constructor(base, user, isAnonymous, pageToken) {
    super(base, { token: () => this.#currentToken() });
    this.#user = user;
    this.#pageToken = pageToken;
    this.isAnonymous = isAnonymous && !user;
    /** Sessions with the same key share queries and streams. */
    this.key = JSON.stringify([base, user, this.isAnonymous]);
  }

  get user() {
    return this.#user ?? this.#visitor?.user ?? null;
  }

  get mayWrite() {
    return this.isAnonymous || this.#user !== null;
  }

  get hasToken() {
    return Boolean(this.#visitor ?? this.#pageToken());
  }

  /**
   * @override
   * @param {Request} request
   * @param {AbortSignal} signal
   */
  async send(request, signal) {
    const visitor = this.#visitor;
    try {
      return await super.send(request, signal);
    } catch (error) {
      if (visitor && error instanceof LikewiseError && error.type === "invalid-token") {
        // The node has a new secret. The next attempt starts without a visitor.
        dropVisitor(this.base, visitor);
        error.isTemporary = true;
      }
      throw error;
    }
  }

  get #visitor() {
    return this.isAnonymous ? visitorOf(this.base) : null;
  }

  #currentToken() {
    const source = this.#visitor?.token ?? this.#pageToken();
    return typeof source === "function" ? source() : source;
  }
}
