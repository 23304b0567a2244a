// Helpers to build pages. Data from a node is only ever set as text, never as HTML.

/** Creates an element. Attributes that are null or false are left out, "text" sets its text, "on…" adds a listener. */
export function h(name, attributes = {}, ...children) {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (value === null || value === undefined || value === false) continue;
    if (key === "text") element.textContent = value;
    else if (key.startsWith("on")) element.addEventListener(key.slice(2), value);
    else element.setAttribute(key, value === true ? "" : value);
  }
  element.append(...children);
  return element;
}

const SVG = "http://www.w3.org/2000/svg";

/** Creates an SVG element with attributes. */
export function svg(name, attributes = {}, ...children) {
  const element = document.createElementNS(SVG, name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
  element.append(...children);
  return element;
}

/**
 * The element with this id, which the page must have.
 * @template {HTMLElement} [T=HTMLElement]
 * @param {string} id
 */
export const byId = (id) => /** @type {T} */ (document.getElementById(id));

/**
 * The element with this data-test, which `place` must have.
 * @template {Element} [T=HTMLElement]
 * @param {string} name
 * @param {ParentNode} place
 */
export const find = (name, place = document) => /** @type {T} */ (place.querySelector(`[data-test="${name}"]`));

/** Sets the text of an element if it differs, so that screen readers announce only real changes. */
export function say(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/** Copies the text of an element, and returns whether that worked. @param {Element} element */
export async function copy(element) {
  try {
    await navigator.clipboard.writeText(element.textContent);
    return true;
  } catch {
    // Browsers offer the clipboard to secure origins only: select the text instead.
    getSelection()?.selectAllChildren(element);
    return false;
  }
}

/** Sets attributes if they differ; null removes one. */
export function mark(element, attributes) {
  for (const [key, value] of Object.entries(attributes)) {
    if (value === null) element.removeAttribute(key);
    else if (element.getAttribute(key) !== String(value)) element.setAttribute(key, value);
  }
}

/**
 * Renders `items` as the children of `place`. Elements of items that stay are reused, so that focus and selection
 * survive. `key` identifies an item, `make` creates its element, `fill(element, item, index)` updates it.
 */
export function list(place, items, { key, make, fill }) {
  const old = new Map([...place.children].map((child) => [child.dataset.key, child]));
  items.forEach((item, index) => {
    const name = key(item);
    const element = old.get(name) ?? make(item);
    old.delete(name);
    element.dataset.key = name;
    fill(element, item, index);
    if (place.children[index] !== element) place.insertBefore(element, place.children[index] ?? null);
  });
  for (const element of old.values()) element.remove();
}
