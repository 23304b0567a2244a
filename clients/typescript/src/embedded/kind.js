// Names of kinds, and the arithmetic of versions.

/** A version that is further ahead of a write comes from a clear or a reopening, and not from the user's clicks. */
const CLICKS_AHEAD_MAX = 100;

/**
 * The group of an exclusive kind, such as `vote:` for `vote:up`.
 * @param {string} kind
 */
export function groupOf(kind) {
  return /^[a-z0-9_-]{1,32}:/.exec(kind)?.[0];
}

/**
 * A kind without U+FE0F. A node with `--kinds` answers with the listed spelling of an emoji, whichever it was sent.
 * @param {string} kind
 */
export function plainKind(kind) {
  return kind.replaceAll("\uFE0F", "");
}

/**
 * The narrowest value of the parameter `kind` that covers all of `kinds`.
 * @param {string[]} kinds
 */
export function selectorOf(kinds) {
  const [first = "like"] = kinds;
  if (kinds.every((kind) => kind === first)) return first;
  const group = groupOf(first);
  return group && kinds.every((kind) => groupOf(kind) === group) ? group : "*";
}

/**
 * Rounds a version up to even. The next like then starts a new round, and so beats every other kind of its group.
 * @param {number} version
 */
export function endOfRound(version) {
  return version + (version % 2);
}

/**
 * Whether a clear or a reopening has made a write void.
 * @param {number} version the version on the node
 * @param {number} seen the version that the write was based on
 */
export function isCleared(version, seen) {
  return version > seen + CLICKS_AHEAD_MAX;
}
