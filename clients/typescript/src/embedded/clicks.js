// The rule that makes the user's last click stand. The elements, the client and the pages of a node all use this module,
// and clicks.py in the Python package follows the same rule. The stories in clients/stories.json test all of them.
//
// 1. Remember the newest version of a like. What a write would produce counts from the moment that it is sent.
// 2. Choose `seen` so that the click beats that version, and use the same value in each retry.
// 3. If the response is not what the user asked for, send the click again with the version of the response.
//    `isWorthResending` has the exceptions.
/** @import { Written } from "../api.js" */
import { LikewiseError } from "./connection.js";
import { endOfRound, groupOf, isCleared, sortsAfter } from "./kind.js";
import { Knowledge } from "./knowledge.js";

/** How often a click is sent again with a newer `seen`. */
const RESENDS_MAX = 3;
/** The likes that a client remembers, besides those with a click in progress. The least recently used one goes first. */
const REMEMBERED_MAX = 10_000;

/**
 * @typedef {object} Wish
 * @property {string} kind for an unlike, this may be a group
 * @property {boolean} liked
 * @property {number} [seen] the version that the user saw. The click then loses against later clicks
 * @property {boolean} [replay] whether the click may be old, and must never be sent again with a newer `seen`
 */

/**
 * A request to the route of the like. The sender may make any number of attempts, and passes each through `watch`.
 * @typedef {object} ClickRequest
 * @property {string} method
 * @property {string} kind
 * @property {number} [seen]
 * @property {boolean} [mayBeLost] whether the sender may throw `VersionLost`
 * @property {<T>(attempt: Promise<T>) => Promise<T>} watch
 */

/** @typedef {(request: ClickRequest) => Promise<Written>} Sender */

/** @typedef {() => Promise<Written | null>} Peek reads the like with one short attempt, and returns null after a failure */

/** All nodes keep refusing a `seen` from the client's memory as too new, as they do after they were emptied or restored. */
export class VersionLost extends Error {}

/** The clicks of one client. `subject` lists the texts that name a like apart from its kind, such as post and user. */
export class Clicks {
  /**
   * The likes without a click in progress, in the order of use.
   * @type {Map<string, Knowledge>}
   */
  #idle = new Map();
  /**
   * Points to the first key of `#idle`. To find that key anew, a map steps over thousands of deleted entries.
   * @type {Iterator<string, undefined> | null}
   */
  #oldest = null;
  /** @type {Map<string, { knowledge: Knowledge, running: Set<Click> }>} */
  #busy = new Map();

  /**
   * What is known about a like, or about the group of its kind.
   * @param {string[]} subject
   * @param {string} kind
   */
  knowledgeOf(subject, kind) {
    const knowledge = this.#use(keyOfLike(subject, kind));
    this.#dropOldest();
    return knowledge;
  }

  /**
   * Takes the versions from one read of the application.
   * @param {{ subject: string[], kind: string, version: number }[]} likes
   */
  confirm(likes) {
    const now = performance.now();
    for (const { subject, kind, version } of likes) {
      const knowledge = this.#use(keyOfLike(subject, kind));
      knowledge.confirm(kind, version, now);
      knowledge.wasRead = true;
    }
    this.#dropOldest();
  }

  /**
   * Saves a click, and returns the state of the like afterwards. The order of the calls is the order of the clicks.
   * @param {string[]} subject
   * @param {Wish} wish
   * @param {Sender} send
   * @param {Peek} [peek] for a client that may get only the second click of a double click
   */
  async save(subject, wish, send, peek) {
    const key = keyOfLike(subject, wish.kind);
    const like = this.#busy.get(key) ?? { knowledge: this.#use(key), running: new Set() };
    const click = new Click(like.knowledge, wish, send);
    const earlier = [...like.running];
    for (const other of earlier) {
      if (!wish.replay && contradict(wish, other.wish)) other.isOutdated = true;
    }
    like.running.add(click);
    this.#idle.delete(key);
    this.#busy.set(key, like);
    try {
      const written = await click.save(peek);
      // Earlier clicks with the same wish have nothing left to do.
      for (const other of earlier) {
        const isSame = other.wish.kind === wish.kind && other.wish.liked === wish.liked;
        if (isSame && wish.seen === undefined) other.isOutdated = true;
      }
      return written;
    } finally {
      like.running.delete(click);
      if (!like.running.size) {
        this.#busy.delete(key);
        this.#idle.set(key, like.knowledge);
        this.#dropOldest();
      }
    }
  }

  /**
   * Finds or adds a like, and makes it the most recently used one.
   * @param {string} key
   */
  #use(key) {
    const busy = this.#busy.get(key);
    if (busy) return busy.knowledge;
    let knowledge = this.#idle.get(key);
    if (knowledge) this.#idle.delete(key);
    else knowledge = new Knowledge();
    this.#idle.set(key, knowledge);
    return knowledge;
  }

  #dropOldest() {
    // An iterator that rests would keep each earlier table of the map in memory.
    if (this.#idle.size <= REMEMBERED_MAX) this.#oldest = null;
    while (this.#idle.size > REMEMBERED_MAX) {
      this.#oldest ??= this.#idle.keys();
      this.#idle.delete(this.#oldest.next().value ?? "");
    }
  }
}

/** One click, from its first request to its last response. */
class Click {
  #knowledge;
  #send;
  /** Whether this click has read the like. Every version that it has not heard of is then as new as the click itself. */
  #hasRead = false;
  /** Whether a later click has taken over. An outdated click starts no further write. */
  isOutdated = false;

  /**
   * @param {Knowledge} knowledge
   * @param {Wish} wish
   * @param {Sender} send
   */
  constructor(knowledge, wish, send) {
    this.#knowledge = knowledge;
    this.wish = wish;
    this.#send = send;
  }

  /**
   * @param {Peek} [peek]
   * @returns {Promise<Written>}
   */
  async save(peek) {
    const { kind, seen } = this.wish;
    const mayRepeatSwitch = this.wish.liked && seen === undefined && this.#knowledge.mayHaveSwitchedTo(kind);
    const firstSeen = peek && mayRepeatSwitch ? await this.#seenForSwitch(peek) : seen;
    const written = await this.#saveKind(kind, firstSeen);
    // The unlike of a group removes only a choice that the node has. A choice that is still on its way needs an unlike
    // by name, which a node accepts in advance.
    const choice = this.#knowledge.possibleChoice;
    if (kind !== groupOf(kind) || seen !== undefined || written.liked || choice === null || this.isOutdated) return written;
    const { liked, version } = await this.#saveKind(choice);
    return { ...written, liked, version: Math.max(written.version, endOfRound(version)) };
  }

  /**
   * A switch begins a new round. If another client has already made the switch, a new round would be a second change,
   * so this click only repeats that client's write.
   * @param {Peek} peek
   */
  async #seenForSwitch(peek) {
    const { kind } = this.wish;
    const seen = this.#knowledge.seenFor(kind, true);
    // A click that begins during the read must beat this one. For the same reason, the read never raises `seen`.
    const retract = this.#knowledge.expect(kind, true, seen);
    const like = await peek().finally(retract);
    if (like?.version !== seen - 1) return seen;
    this.#knowledge.confirm(kind, like.version);
    return like.version - 1;
  }

  /**
   * @param {string} kind
   * @param {number} [firstSeen]
   */
  async #saveKind(kind, firstSeen) {
    const { liked } = this.wish;
    let version = firstSeen ?? this.#knowledge.seenFor(kind, liked);
    for (let resends = 0; ; resends++) {
      // A like with an odd `seen` has the same effect as one with the even number below, but would get no time.
      const seen = liked && version % 2 === 1 ? version - 1 : version;
      const known = this.#knowledge.newest.version;
      const isChange = this.#knowledge.isKnownToChange(kind, liked, seen);
      const isLast = resends === RESENDS_MAX;
      const { written, wasRepeated } = await this.#write(kind, seen, this.wish.seen === undefined && !isLast);
      if (written) {
        if (written.liked === liked || isLast || this.isOutdated) return written;
        if (!isWorthResending(this.wish, { kind, seen: version, known, mayBeUndone: wasRepeated && isChange }, written)) return written;
      } else if (this.isOutdated) {
        return this.#read(kind);
      } else {
        this.#knowledge.forget(kind, seen);
      }
      version = Math.max(written?.version ?? 0, this.#knowledge.seenFor(kind, liked));
    }
  }

  /**
   * Sends one write with its retries. `wasRepeated` says whether another attempt than the answered one may have arrived.
   * `written` is null if the nodes have lost the version.
   * @param {string} kind
   * @param {number} seen
   * @param {boolean} mayBeLost
   */
  async #write(kind, seen, mayBeLost) {
    const { liked } = this.wish;
    const retract = this.#knowledge.expect(kind, liked, seen);
    let unrefused = 0;
    /** @type {ClickRequest["watch"]} */
    const watch = (attempt) => {
      unrefused++;
      return attempt.catch((error) => {
        if (error instanceof LikewiseError && !(error.isTemporary && error.meaning.mayHaveWritten)) unrefused--;
        throw error;
      });
    };
    let written;
    try {
      written = await this.#send({ method: liked ? "PUT" : "DELETE", kind, seen, mayBeLost, watch });
    } catch (error) {
      if (unrefused === 0) retract();
      if (error instanceof VersionLost) return { written: null, wasRepeated: false };
      if (this.wish.seen === undefined && isSeenTooNew(error)) this.#knowledge.forget(kind, seen);
      throw error;
    }
    const isRemoval = kind === groupOf(kind) && !written.liked;
    this.#knowledge.confirm(isRemoval ? (written.replaced ?? kind) : kind, written.version);
    // Only the response of voters lacks `changed`. It has the version of this write, even if the like has a newer one.
    const mayHideNewer = written.changed === undefined && written.liked === liked && this.wish.seen === undefined;
    if (mayHideNewer && !this.isOutdated) written = await this.#readAfter(kind, written);
    return { written, wasRepeated: unrefused > 1 };
  }

  /**
   * @param {string} kind
   * @param {Written} written
   */
  async #readAfter(kind, written) {
    try {
      const like = await this.#read(kind);
      const isNews = like.version > written.version || (like.version === written.version && like.liked !== written.liked);
      return isNews ? like : written;
    } catch (error) {
      // A token may be allowed to write, but not to read. Any other failure matters if an earlier click may have won.
      if (error instanceof LikewiseError && (error.status === 403 || this.#hasRead || this.isOutdated)) return written;
      throw error;
    }
  }

  /** @param {string} kind */
  async #read(kind) {
    const like = await this.#send({ method: "GET", kind, watch: (attempt) => attempt });
    this.#knowledge.confirm(kind, like.version);
    this.#hasRead = true;
    return like;
  }
}

/**
 * Whether to send a click again whose wish is not the state of the like.
 * @param {Wish} wish
 * @param {{ kind: string, seen: number, known: number, mayBeUndone: boolean }} sent `known` is the newest version that was
 *   known then. `mayBeUndone`: an attempt with an unknown outcome came before the response, and was known to change the like
 * @param {Written} written
 */
function isWorthResending(wish, { kind, seen, known, mayBeUndone }, written) {
  if (wish.replay) return false;
  if (wish.seen !== undefined) {
    // Of two choices with the same version, the later name wins. So a like that has lost against a later name has only
    // been sent with the version of the choice that it is meant to replace.
    const hasSameVersion = wish.liked && seen % 2 === 1 && written.version === seen + 1;
    return isCleared(written.version, seen) || (hasSameVersion && sortsAfter(written.choice ?? "", kind));
  }
  // The unlike of a group can run into a choice of this client that was pending.
  const isOwnChoice = kind === groupOf(kind) && written.version <= endOfRound(known);
  // The unknown attempt may have arrived, and another device may have undone it since. That later click must stand.
  // An attempt that repeats the known state leaves nothing to undo. After a guess, the guess was most likely wrong.
  return !mayBeUndone || isOwnChoice || isCleared(written.version, known);
}

/**
 * Whether two wishes for one like or group exclude each other. The unlike of one choice leaves room for another choice.
 * @param {Wish} later
 * @param {Wish} earlier
 */
function contradict(later, earlier) {
  if (later.liked) return !earlier.liked || earlier.kind !== later.kind;
  return earlier.liked && (later.kind === earlier.kind || later.kind === groupOf(later.kind));
}

/**
 * Whether the nodes have refused `seen`. The error of a missed deadline has the last refusal as its cause.
 * @param {unknown} error
 */
export function isSeenTooNew(error) {
  const { type, cause } = Object(error);
  return ["behind", "seen-too-far"].includes(type ?? cause?.type);
}

/**
 * @param {string[]} subject
 * @param {string} kind
 */
function keyOfLike(subject, kind) {
  // The lengths keep the texts apart, whichever characters they contain. `JSON.stringify` is slower.
  let key = groupOf(kind) ?? kind;
  for (const text of subject) key = `${text.length} ${text}${key}`;
  return key;
}
