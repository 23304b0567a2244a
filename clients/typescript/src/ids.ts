// The ids of posts and users. Every method turns its ids into text here, so an id means the same in each.

/** The classes that have caused a warning. */
const reportedClasses = new Set<string>();

/** An id as a node stores it. */
export function idText(id: unknown): string {
  if (typeof id !== "object" || id === null) return primitiveText(id);
  const className = id.constructor?.name ?? "Object";
  const text = objectText(id, className);
  if (!reportedClasses.has(className)) {
    reportedClasses.add(className);
    // The text of an object, such as a row of a database, need not be its id, and can be the same for many users.
    console.warn(
      `Likewise: an object of the class ${className} is used as an id, and its text is sent. ` +
        "Check that this text identifies the post or the user, and pass the text as a string to silence this warning.",
    );
  }
  return text;
}

/** The value that `JSON.stringify` would write in place of this one. */
export function jsonValue(value: unknown): unknown {
  const { toJSON } = Object(value) as { toJSON?: unknown };
  return typeof toJSON === "function" ? toJSON.call(value) : value;
}

function primitiveText(id: unknown): string {
  if (typeof id === "string" || typeof id === "bigint" || Number.isSafeInteger(id)) return String(id);
  if (Number.isInteger(id)) {
    throw new TypeError(`invalid id ${id}: JavaScript rounds numbers of this size; keep the id in a string or a bigint`);
  }
  throw new TypeError(`invalid id ${String(id)}; use a string or an integer`);
}

/** The result of `toJSON` comes first, because bulk writes have always stored that text. */
function objectText(id: object, className: string): string {
  const value = id instanceof Number || id instanceof Boolean ? id.valueOf() : jsonValue(id);
  if (typeof value !== "object" || value === null) return primitiveText(value);
  const hasMethod = typeof id.toString === "function" && id.toString !== Array.prototype.toString;
  const text = hasMethod ? String(id) : undefined;
  if (text === undefined || text.startsWith("[object ")) {
    throw new TypeError(`invalid id: an object of the class ${className} has no text of its own; use a string or an integer`);
  }
  return text;
}
