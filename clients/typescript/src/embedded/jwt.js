// Reads the claims of a JWT. Only a node verifies them.

/**
 * Says why a JWT belongs to another user, or returns null. The node may take the user from any claim, so a JWT belongs
 * to another user only if none of its claims has the id.
 * @param {string} token
 * @param {string} user
 */
export function mismatchOf(token, user) {
  const claims = claimsOf(token);
  if (!claims || Object.values(claims).some((value) => String(value) === user)) return null;
  const names = `the JWT is for ${JSON.stringify(claims.sub)}, but the element has user=${JSON.stringify(user)}`;
  return `${names}; put the same id into the attribute user and the claim sub`;
}

/**
 * Returns null for a token that is not a JWT.
 * @param {string} token
 * @returns {Record<string, unknown> | null}
 */
export function claimsOf(token) {
  try {
    const [, payload = ""] = token.split(".");
    const bytes = atob(payload.replaceAll("-", "+").replaceAll("_", "/"));
    // `escape` writes each byte as a percent escape, and `decodeURIComponent` reads the escapes as UTF-8.
    const claims = JSON.parse(quoteLongIntegers(decodeURIComponent(escape(bytes))));
    return typeof claims === "object" ? claims : null;
  } catch {
    return null;
  }
}

/**
 * `JSON.parse` may round an integer of 16 digits or more, such as an id of 64 bits. This turns them into strings.
 * @param {string} json
 */
function quoteLongIntegers(json) {
  // Strings are matched as a whole, so that the digits in them stay as they are.
  const stringOrNumber = /"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g;
  return json.replace(stringOrNumber, (value) => (/^-?\d{16,}$/.test(value) ? `"${value}"` : value));
}
