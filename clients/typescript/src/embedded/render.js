// Makes what the elements show: tags, icons and counts.

/**
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 * @param {Record<string, string>} attributes
 */
export function make(name, attributes) {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
  return element;
}

/**
 * Leaves an equal text alone, because a browser lays out the page again after each assignment.
 * @param {Element} element
 * @param {string} text
 */
export function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/**
 * An icon of 24 by 24 units. Not from markup, which a page with Trusted Types would refuse.
 * @param {string} outline the data of its path
 */
export function makeIcon(outline) {
  const namespace = "http://www.w3.org/2000/svg";
  const icon = document.createElementNS(namespace, "svg");
  icon.setAttribute("viewBox", "0 0 24 24");
  icon.setAttribute("aria-hidden", "true");
  icon.appendChild(document.createElementNS(namespace, "path")).setAttribute("d", outline);
  return icon;
}

/**
 * A count in the language of an element, or nothing if the count is unknown.
 * @param {Element} element
 * @param {number | undefined} count
 * @param {"standard" | "compact"} notation
 */
export function formatCount(element, count, notation) {
  // Pages also write "en_US", or an invalid tag.
  const language = element.closest("[lang]")?.getAttribute("lang")?.replaceAll("_", "-") || undefined;
  try {
    return count?.toLocaleString(language, { notation }) ?? "";
  } catch {
    return count?.toLocaleString(undefined, { notation }) ?? "";
  }
}

/**
 * Reads a boolean attribute. React 18 writes `disabled={false}` as the text "false".
 * @param {Element} element
 * @param {string} name
 */
export function isSwitchedOn(element, name) {
  return (element.getAttribute(name) ?? "false") !== "false";
}
