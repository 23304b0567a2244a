// Names of kinds, and the arithmetic of versions.

/** Clicks alone lead to no higher version. A clear or a reopening always does. */
export const CLICKS_VERSION_MAX = 2 ** 31 - 1;
/** A clear raises a version by more than this. */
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
 * Whether a kind comes after another one in the order of a node, which compares the bytes of UTF-8.
 * @param {string} kind
 * @param {string} other
 */
export function sortsAfter(kind, other) {
  // The operator compares units of UTF-16, which have another order. So each unit of these texts is one byte.
  const bytesOf = (/** @type {string} */ text) => String.fromCharCode(...new TextEncoder().encode(text));
  return bytesOf(kind) > bytesOf(other);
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
 * Whether a clear or a reopening has made a write void. A node makes the same test for the field `void`.
 * @param {number} version the version on the node
 * @param {number} seen the version that the write was based on
 */
export function isCleared(version, seen) {
  return version > CLICKS_VERSION_MAX && version > seen + CLICKS_AHEAD_MAX;
}

/**
 * Puts the kinds of each exclusive group together.
 * @param {string[]} kinds
 */
export function byGroup(kinds) {
  /** @type {Map<string, [string, ...string[]]>} */
  const groups = new Map();
  for (const kind of kinds) {
    const name = groupOf(kind) ?? kind;
    const others = groups.get(name);
    groups.set(name, others ? [...others, kind] : [kind]);
  }
  return [...groups.values()];
}
