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
  /** Whether the application has read the like since this client's last write began. */
  wasRead = false;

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
      // The same wish repeats the known like, unless an unlike of the group may remove that like.
      const isRepeat = known.kind === kind && known.version % 2 === 1 && known.version > groupSeen;
      return isRepeat ? known.version - 1 : Math.max(endOfRound(known.version), groupSeen);
    }
    // A node refuses to remove a choice that it has not heard of, so a pending choice does not count here.
    if (kind === groupOf(kind)) return endOfRound(this.#confirmed?.version ?? 0);
    // Without a known like, the unlike guesses a first one. It then also beats that like if an import brings it later.
    if (!groupOf(kind)) return Math.max(known.version, 1);
    if (kind === known.kind) return known.version;
    // The unlike of another kind must not remove the known choice. If that choice is pending, it may never arrive, so
    // the unlike has to end the round before it.
    return this.isPending ? endOfRound(known.version) - 2 : 0;
  }

  /**
   * Whether another client may have switched to this choice within the round that the application has read.
   * A client that knows no version does that if the new name sorts after the old one.
   * @param {string} kind
   */
  mayHaveSwitchedTo(kind) {
    const known = this.newest;
    const choice = this.possibleChoice;
    const isSettled = !this.isPending && known.version > this.#sent.groupSeen;
    return this.wasRead && isSettled && choice !== null && sortsAfter(kind, choice);
  }

  /**
   * Counts what a write would produce as known. Returns a function to call if the write has certainly had no effect.
   * @param {string} kind
   * @param {boolean} liked
   * @param {number} seen
   */
  expect(kind, liked, seen) {
    this.wasRead = false;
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
