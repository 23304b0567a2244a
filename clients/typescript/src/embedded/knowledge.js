// What a client knows about one like, or about a user's choice in one group, and the `seen` that follows from it.
// versions.py in the Python package is the same in Python.
import { CLICKS_VERSION_MAX, endOfRound, groupOf, sortsAfter } from "./kind.js";

/** For this long, a version from a node counts as known. Later it is a guess, because other clients change likes too. */
const KNOWN_FOR_MS = 5000;

/**
 * A kind with its version. An odd version is a like. A group as `kind` stands for a choice whose name is unknown.
 * @typedef {{ kind: string, version: number }} Version
 */

/**
 * What the writes of this client produce if they arrive, which they may do at any later time.
 * @typedef {object} Sent
 * @property {Version} newest
 * @property {number} groupSeen the highest `seen` of an unlike of the whole group
 */

/** @type {Version} */
const NO_VERSION = { kind: "", version: 0 };
/** @type {Sent} */
const NOTHING_SENT = { newest: NO_VERSION, groupSeen: 0 };

export class Knowledge {
  /**
   * The newest version that a node has reported.
   * @type {Version | null}
   */
  #confirmed = null;
  #confirmedAt = 0;
  #sent = NOTHING_SENT;

  /** Whether a write that was sent could still change what the nodes have reported. */
  get isPending() {
    return beats(this.#sent.newest, this.#confirmed ?? NO_VERSION);
  }

  get newest() {
    return this.isPending ? this.#sent.newest : (this.#confirmed ?? NO_VERSION);
  }

  /** The kind that is liked, or that a pending write could leave liked. */
  get possibleChoice() {
    const { kind, version } = this.newest;
    const mayBeLiked = version % 2 === 1 || this.isPending;
    return mayBeLiked && kind !== groupOf(kind) ? kind : null;
  }

  /**
   * Takes a version from a node, unless a newer one is known. Nodes may lag, and responses may overtake each other.
   * @param {string} kind
   * @param {number} version
   * @param {number} [now]
   */
  confirm(kind, version, now = performance.now()) {
    this.#confirmed = newerOf(this.#confirmed ?? NO_VERSION, { kind, version });
    this.#confirmedAt = now;
  }

  /**
   * Whether a node has just reported a version, and a write would change that version.
   * @param {string} kind
   * @param {boolean} liked
   * @param {number} seen
   */
  isKnownToChange(kind, liked, seen) {
    const known = this.#confirmed;
    if (known === null || performance.now() - this.#confirmedAt > KNOWN_FOR_MS) return false;
    return kind === groupOf(kind) ? known.version % 2 === 1 : beats(resultOf(kind, liked, seen), known);
  }

  /**
   * The `seen` with which a click beats everything that is known, pending writes included.
   * @param {string} kind
   * @param {boolean} liked
   */
  seenFor(kind, liked) {
    const known = this.newest;
    const { groupSeen } = this.#sent;
    if (liked) {
      // An unlike of the group may remove every like of the known round.
      const isRoundOpen = known.version % 2 === 1 && known.version > groupSeen;
      const staysInRound = isRoundOpen && (known.kind === kind || this.#winsByName(kind));
      return staysInRound ? known.version - 1 : Math.max(endOfRound(known.version), groupSeen);
    }
    // A node refuses to remove a choice that it has not heard of, so a pending choice does not count here.
    if (kind === groupOf(kind)) return endOfRound(this.#confirmed?.version ?? 0);
    if (kind === known.kind) return known.version;
    // The unlike of another kind must not remove the known choice.
    if (!this.isPending) return 0;
    // A pending choice may never arrive, so the unlike has to remove what that choice would replace.
    const confirmed = this.#confirmed?.kind === kind ? this.#confirmed.version : 0;
    return Math.max(endOfRound(known.version) - 2, confirmed);
  }

  /**
   * Whether a choice replaces the confirmed one without a new round. A client that knows nothing makes such a switch within
   * the round. If this client began a new round for the same switch, a double click would count as two changes.
   * @param {string} kind
   */
  #winsByName(kind) {
    const chosen = this.newest.kind;
    return !this.isPending && chosen !== groupOf(chosen) && sortsAfter(kind, chosen);
  }

  /**
   * Counts what a write would produce as known. Returns a function to call if the write has certainly had no effect.
   * @param {string} kind
   * @param {boolean} liked
   * @param {number} seen
   */
  expect(kind, liked, seen) {
    const before = this.#sent;
    const after = { ...before };
    if (kind === groupOf(kind)) {
      if (seen > before.groupSeen) after.groupSeen = seen;
    } else {
      after.newest = newerOf(before.newest, resultOf(kind, liked, seen));
    }
    this.#sent = after;
    return () => {
      // A later write has built on this one, and then both have to stay.
      if (this.#sent === after) this.#sent = before;
    };
  }

  /**
   * Reacts to nodes that keep refusing a `seen` as too new. A cluster that was restored or emptied would do so forever.
   * @param {string} kind
   * @param {number} seen
   */
  forget(kind, seen) {
    // Nodes that only lack a choice still accept the unlike of that choice by name, so the choice becomes pending.
    const lacksOnlyChoice = kind === groupOf(kind) && seen <= CLICKS_VERSION_MAX && this.possibleChoice !== null;
    this.#sent = lacksOnlyChoice ? { ...this.#sent, newest: this.newest } : NOTHING_SENT;
    this.#confirmed = null;
  }
}

/**
 * The kind that is liked, given the versions of one kind or of the kinds of one group. Returns null if none is liked.
 * @param {Version[]} versions
 */
export function likedAmong(versions) {
  const newest = versions.reduce(newerOf, NO_VERSION);
  return newest.version % 2 === 1 ? newest.kind : null;
}

/**
 * What a write of one kind produces.
 * @param {string} kind
 * @param {boolean} liked
 * @param {number} seen
 */
function resultOf(kind, liked, seen) {
  return { kind, version: liked ? seen + 1 : endOfRound(seen) };
}

/**
 * The order in which nodes merge: first the round, then the name of the kind, then the version.
 * @param {Version} one
 * @param {Version} other
 */
function beats(one, other) {
  const lead = endOfRound(one.version) - endOfRound(other.version);
  if (lead !== 0 || one.version === 0) return lead > 0;
  return one.kind === other.kind ? one.version > other.version : sortsAfter(one.kind, other.kind);
}

/**
 * @param {Version} known
 * @param {Version} other
 */
function newerOf(known, other) {
  return beats(other, known) ? other : known;
}
