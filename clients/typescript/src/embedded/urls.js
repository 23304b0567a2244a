// The parts of a request's URL: the ids in the path, and the query.

/**
 * An id as a segment of a path. A URL drops the segments `.` and `..`, which would turn the request into another one.
 * @param {string} text
 */
export function segment(text) {
  if (["", ".", ".."].includes(text)) throw new TypeError(`invalid id "${text}"; use one other than "", "." and ".."`);
  return encodeURIComponent(text);
}

/**
 * The id `.` or `..` in the finished path of a post or a user, if the path has one.
 * @param {string} path
 */
export function dotIdIn(path) {
  const [route = ""] = path.split("?");
  const [, ids = ""] = /(?:^|\/)v1\/(?:posts|users)\/(.*)/.exec(route) ?? [];
  // A URL also drops these segments if their dots are percent-encoded.
  const segments = ids.replace(/%2e/gi, ".").split("/");
  return segments.find((id) => id === "." || id === "..");
}

/** @param {Record<string, unknown>} [query] */
export function queryString(query = {}) {
  const parameters = new URLSearchParams();
  for (const name of Object.keys(query)) {
    const values = query[name] ?? [];
    // `flat` would take more time than the rest of this function.
    for (const value of Array.isArray(values) ? values : [values]) {
      parameters.append(name, value instanceof Date ? value.toISOString() : String(value));
    }
  }
  // The node refuses a kind that starts with "+", the form's spelling of a space.
  const text = parameters.toString().replaceAll("+", "%20");
  return text && `?${text}`;
}
