// JSON in localStorage. The storage may be full, and if the browser forbids storage, even reading throws.

export function storageKeys() {
  return withStorage(Object.keys) ?? [];
}

/**
 * Returns null for a missing key, and an object without fields for a damaged value.
 * @param {string} key
 */
export function readItem(key) {
  const text = withStorage((storage) => storage.getItem(key));
  return text === null ? null : Object(parseOrKeep(text));
}

/**
 * Returns whether the storage has taken the value.
 * @param {string} key
 * @param {object | null} value null removes the key
 */
export function writeItem(key, value) {
  const result = withStorage((storage) => (value ? storage.setItem(key, JSON.stringify(value)) : storage.removeItem(key)));
  return result !== null;
}

/** @param {string} text */
export function parseOrKeep(text) {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/**
 * Returns null if the storage throws.
 * @template T
 * @param {(storage: Storage) => T} use
 */
function withStorage(use) {
  try {
    return use(localStorage);
  } catch {
    return null;
  }
}
