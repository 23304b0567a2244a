// The anonymous visitor of this browser: one for each node, kept in localStorage.
/** @import { Visitor } from "../api.js" */
import { PageConnection } from "./origin.js";
import { readItem, writeItem } from "./storage.js";

const STORAGE_PREFIX = "likewise-visitor ";

/** @type {Map<string, Visitor | null>} */
const visitors = new Map();
/** @type {Map<string, Promise<void>>} */
const signUps = new Map();
/** Dispatches `change` when a visitor was created or dropped, here or in another tab. */
export const visitorEvents = new EventTarget();

/** @param {string} base */
export function visitorOf(base) {
  if (!visitors.has(base)) visitors.set(base, loadVisitor(base));
  return visitors.get(base) ?? null;
}

/**
 * Asks the node for a visitor, with one attempt. Clicks on several elements share the request.
 * @param {string} base
 * @param {Visitor} [refused] the visitor whose id the node is to sign again
 */
export function createVisitor(base, refused) {
  const signUp = signUps.get(base) ?? requestVisitor(base, refused).finally(() => signUps.delete(base));
  signUps.set(base, signUp);
  return signUp;
}

/**
 * Gets a new token for a visitor whose token the node no longer accepts. Returns the old token if the visitor can't keep its id.
 * @param {string} base
 * @param {Visitor} refused
 */
export async function renewVisitor(base, refused) {
  if (refused.seed && visitorOf(base)?.token === refused.token) await createVisitor(base, refused);
  const present = visitorOf(base);
  return present?.user === refused.user ? present.token : refused.token;
}

/**
 * Drops a visitor whose token the node no longer accepts, unless that visitor has a seed for a new token.
 * @param {string} base
 * @param {string | null} user the id of that visitor
 */
export function dropVisitor(base, user) {
  const visitor = visitorOf(base);
  if (visitor?.user === user && !visitor.seed) storeVisitor(base, null);
}

/** @param {StorageEvent} event */
export function onStorage({ key }) {
  // The key is null after localStorage.clear().
  if (key === null) visitors.clear();
  else if (key.startsWith(STORAGE_PREFIX)) visitors.delete(key.slice(STORAGE_PREFIX.length));
  else return;
  visitorEvents.dispatchEvent(new Event("change"));
}

/**
 * @param {string} base
 * @param {Visitor} [refused]
 */
async function requestVisitor(base, refused) {
  const body = refused && { seed: refused.seed };
  /** @type {Visitor} */
  const { user, token, seed } = await new PageConnection(base).attemptWith(["user", "token"], { method: "POST", path: "v1/visitors", body });
  // Another tab may have been faster.
  const stored = loadVisitor(base);
  storeVisitor(base, stored && stored.token !== refused?.token ? stored : { user, token, seed });
}

/**
 * @param {string} base
 * @returns {Visitor | null}
 */
function loadVisitor(base) {
  const { user, token, seed } = readItem(STORAGE_PREFIX + base) ?? {};
  return typeof user === "string" && typeof token === "string" ? { user, token, seed } : null;
}

/**
 * @param {string} base
 * @param {Visitor | null} visitor
 */
function storeVisitor(base, visitor) {
  visitors.set(base, visitor);
  // Without storage, the visitor lasts as long as the page.
  writeItem(STORAGE_PREFIX + base, visitor);
  visitorEvents.dispatchEvent(new Event("change"));
}
