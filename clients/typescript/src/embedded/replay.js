// Sends the clicks of the outbox again. A replay keeps its `seen`, so a later click on any device stands, and so does a clear.
/** @import { Written } from "../api.js" */
/** @import { StoredClick } from "./outbox.js" */
/** @import { Session } from "./session.js" */
import { LikewiseError, pause } from "./connection.js";
import { BUDGET_WAIT_MS_MAX, OVERRULED, isFromNode, isOutage } from "./errors.js";
import { endOfRound, isCleared } from "./kind.js";
import { endClick, endOldClicks, isStillStored, liveClicks, loadClick, storeClick, storedKeys } from "./outbox.js";
import { segment } from "./urls.js";
import { createVisitor, dropVisitor } from "./visitor.js";

const REPLAY_MS_MIN = 2000;
const REPLAY_MS_MAX = 30_000;

/** The keys of the sessions whose clicks this page is replaying. @type {Set<string>} */
const replayingSessions = new Set();

/**
 * Sends one request to the route of a like.
 * @param {Session} session
 * @param {{ method: string, post: string, user: string, kind: string, seen?: number }} like
 * @returns {Promise<Written>}
 */
export function attemptLike(session, { method, post, user, kind, seen }) {
  const path = `v1/posts/${segment(post)}/likes/${segment(user)}`;
  const query = { kind: kind === "like" ? null : kind, seen };
  return session.attemptWith(["liked", "version"], { method, path, query, posts: [post], keepalive: seen !== undefined });
}

/**
 * Sends the stored clicks of the session's node and user, one at a time, until none is left.
 * @param {Session} session
 * @param {number} wait the time before the first request
 */
export async function replayClicks(session, wait) {
  if (!session.mayWrite || replayingSessions.has(session.key)) return;
  const waitingKeys = () => storedKeys(session).filter((key) => !liveClicks.has(key));
  replayingSessions.add(session.key);
  for (let failures = 0; waitingKeys().length; failures++) {
    await pause(Math.min(wait, BUDGET_WAIT_MS_MAX));
    wait = session.backoff(failures + 1, undefined, REPLAY_MS_MIN, REPLAY_MS_MAX);
    endOldClicks();
    const keys = waitingKeys().sort();
    // Each round begins with another click, so that a click that keeps failing holds up no other.
    keys.push(...keys.splice(0, failures % keys.length));
    try {
      for (const key of keys) await replayClick(session, key);
    } catch (error) {
      // The user is logged out, or another user is logged in. The clicks wait for a later page.
      if (!isOutage(error)) break;
      wait = Math.max(wait, error.retryAfter);
    }
  }
  replayingSessions.delete(session.key);
}

/**
 * Throws if the click must wait.
 * @param {Session} session
 * @param {string} key
 * @returns {Promise<void>}
 */
async function replayClick(session, key) {
  if (!session.user) await createVisitor(session.base);
  const click = loadClick(key);
  const { user } = session;
  if (!click || !user || liveClicks.has(key)) return;
  let outcome;
  try {
    const written = await attemptLike(session, { ...click, user, method: click.liked ? "PUT" : "DELETE" });
    if (hasGuessedWrong(click, written) && isStillStored(key, click)) {
      const seen = click.liked ? endOfRound(written.version) : written.version;
      if (storeClick(key, { ...click, seen, isGuess: false })) return await replayClick(session, key);
    }
    outcome = { written, error: written.liked === click.liked ? undefined : new Error(OVERRULED) };
  } catch (error) {
    if (error instanceof LikewiseError && error.type === "invalid-token" && session.isAnonymous) {
      dropVisitor(session.base, user);
      if (!session.user) return;
    }
    if (maySucceedLater(error)) throw error;
    outcome = { error: /** @type {Error} */ (error) };
  }
  endClick(key, click, outcome);
}

/**
 * Only a guess gets a second `seen`. Any other click that has no effect has lost against a change elsewhere, or against a clear.
 * @param {StoredClick} click
 * @param {Written} written
 */
function hasGuessedWrong({ isGuess, liked, seen }, written) {
  return isGuess && written.liked !== liked && !isCleared(written.version, seen);
}

/**
 * Only a node's refusal ends a click, and not even that one if a later page may have a better token.
 * @param {unknown} error
 */
function maySucceedLater(error) {
  if (!(error instanceof LikewiseError)) return false;
  return !isFromNode(error) || error.isTemporary || error.status === 401 || "isAboutToken" in error;
}
