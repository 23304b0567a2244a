// What the node has said about one kind of a post, or about the kinds of one exclusive group.
import { endOfRound, groupOf, plainKind } from "./kind.js";

/**
 * @typedef {object} Report a part of a response or of an event
 * @property {string} kind
 * @property {number} [likes]
 * @property {boolean} [liked] absent if the request named no user
 * @property {number} [version]
 */

/**
 * @typedef {object} Entry
 * @property {string} name the node's spelling of the kind
 * @property {boolean} [isConfirmed] whether the node has answered a request for this kind with `name`
 * @property {number} [likes]
 * @property {boolean} [includesUser] whether `likes` includes the user's like, if known
 * @property {number} [version]
 */

export class Tally {
  /**
   * By plain kind. Includes kinds of the group that the element doesn't show, because their versions count too.
   * @type {Map<string, Entry>}
   */
  #entries = new Map();
  #kinds;
  /** Whether a kind without an entry has no likes. */
  #isCounted = false;
  /** Whether a query has listed all kinds that the user likes. */
  #wasQueried = false;
  /**
   * The version that a query has given for kinds without an entry.
   * @type {number | undefined}
   */
  #otherVersion;

  /** @param {[string, ...string[]]} kinds one kind, or kinds of one group */
  constructor(kinds) {
    this.#kinds = kinds;
  }

  /** The user's highest version, or undefined if none is known. */
  get version() {
    const versions = [this.#otherVersion, ...[...this.#entries.values()].map((entry) => entry.version)];
    const known = versions.filter((version) => version !== undefined);
    return known.length ? Math.max(...known) : undefined;
  }

  /** The kind that the user likes, in the element's spelling. A like from an earlier round has been displaced. */
  get chosen() {
    const highest = Math.max(0, ...[...this.#entries.values()].map(({ version = 0 }) => version));
    for (const [key, { name, version = 0 }] of this.#entries) {
      if (version % 2 === 1 && version + 1 >= highest) return this.#kinds.find((kind) => plainKind(kind) === key) ?? name;
    }
    return null;
  }

  /** Whether the node's count lacks the user's like. Either the node lags, or the like was removed elsewhere. */
  get isInDoubt() {
    const { chosen } = this;
    return chosen !== null && this.#entries.get(plainKind(chosen))?.includesUser === false;
  }

  /**
   * Whether a report about this kind belongs here.
   * @param {string} kind
   */
  covers(kind) {
    const [first] = this.#kinds;
    const group = groupOf(first);
    return group ? groupOf(kind) === group : plainKind(kind) === plainKind(first);
  }

  /** @param {string} kind */
  versionOf(kind) {
    return this.#entries.get(plainKind(kind))?.version;
  }

  /**
   * Whether a report about this kind would be a change, and not the initial state.
   * @param {string} kind
   */
  knows(kind) {
    return this.#wasQueried || this.versionOf(kind) !== undefined;
  }

  /**
   * The node's count as it came.
   * @param {string} kind
   */
  reportedLikes(kind) {
    return this.#entries.get(plainKind(kind))?.likes ?? (this.#isCounted ? 0 : undefined);
  }

  /**
   * The node's count, corrected by the user's change that it does not include yet.
   * @param {string} kind
   * @param {boolean} liked
   */
  likes(kind, liked) {
    const { likes, includesUser } = this.#entries.get(plainKind(kind)) ?? {};
    if (likes === undefined) return this.#isCounted ? Number(liked) : undefined;
    return includesUser === undefined ? likes : likes + Number(liked) - Number(includesUser);
  }

  /**
   * @param {Report} report
   * @param {{ isNewest: boolean, isReply?: boolean }} source `isReply`: the request named exactly this kind
   */
  add({ kind, likes, liked, version }, { isNewest, isReply = false }) {
    const key = plainKind(kind);
    let entry = this.#entries.get(key);
    if (entry && entry.name !== kind) {
      // On a node without `--kinds`, two spellings of an emoji are two kinds. The element's own spelling wins.
      const isOwn = isReply || (this.#kinds.includes(kind) && !entry.isConfirmed);
      if (!isOwn) return;
      entry = undefined;
    }
    entry ??= { name: kind };
    this.#entries.set(key, entry);
    entry.isConfirmed ||= isReply;
    if (version !== undefined) entry.version = Math.max(version, entry.version ?? 0);
    if (likes !== undefined && (isNewest || entry.likes === undefined)) {
      entry.likes = likes;
      entry.includesUser = liked;
    }
  }

  /**
   * Takes a query's version for the kinds that it does not list. An older like of such a kind was cleared or displaced.
   * @param {number} version
   * @param {string[]} listed
   */
  addOtherVersion(version, listed) {
    this.#wasQueried = true;
    if (!listed.length) this.#otherVersion = Math.max(version, this.#otherVersion ?? 0);
    for (const entry of this.#entries.values()) {
      const isOlder = entry.version !== undefined && entry.version < version;
      if (isOlder && !listed.includes(entry.name)) entry.version = endOfRound(entry.version ?? 0);
    }
  }

  /** Starts a complete set of counts, in which the node leaves out the kinds without likes. */
  resetCounts() {
    this.#isCounted = true;
    for (const entry of this.#entries.values()) Object.assign(entry, { likes: 0, includesUser: false });
  }

  /** Keeps the counts for another visitor, who has liked nothing so far. */
  forgetUser() {
    this.#otherVersion = undefined;
    for (const entry of this.#entries.values()) Object.assign(entry, { version: undefined, includesUser: false });
  }
}
