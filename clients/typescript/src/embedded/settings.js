// What the page's script has set for all elements, and which of that applies to one element.
/** @import { Token } from "../api.js" */
import { folderOf } from "./address.js";
import { Login } from "./login.js";

/** @type {{ base: string, hasBase: boolean, token: Token, tokenUrl: string | null, login: Login | null }} */
export const pageSettings = { base: "/", hasBase: false, token: null, tokenUrl: null, login: null };

/**
 * Makes the elements without the attribute `user` ask anew who is logged in.
 * @param {() => void} onChange
 */
export function forgetLogin(onChange) {
  const { login, tokenUrl } = pageSettings;
  login?.close();
  pageSettings.login = tokenUrl && typeof document !== "undefined" ? new Login(tokenUrl) : null;
  pageSettings.login?.addEventListener("change", onChange);
}

/**
 * Markup can name any node, so the page's token goes only to the node that a script has named.
 * @param {string} base the element's node
 * @param {Token} own the element's own token
 */
export function tokenSettings(base, own) {
  const { token, tokenUrl, login } = pageSettings;
  if (own !== null && own !== undefined) return { token: own };
  if (base === folderOf(pageSettings.base)) return { token, url: tokenUrl, login };
  return { isWithheld: Boolean(token || tokenUrl) };
}
