// Keeps the buttons of <like-button> and <like-reactions> still while counts change and messages appear.
//
// Sites style the elements, so no fixed room for a count and no fixed place for a message suits them all. Instead, each change
// takes the room that the page's style gives it, and gives that room up only if it has moved a button.

/** @type {Element | null} */
let elementUnderPointer = null;
/**
 * The counts that keep their earlier room until the pointer leaves.
 * @type {Set<HTMLElement>}
 */
const heldCounts = new Set();

/** @param {Element} element */
export function followPointer(element) {
  element.addEventListener("pointerenter", () => (elementUnderPointer = element));
  element.addEventListener("pointerleave", () => releaseCounts(element));
}

/** @param {Element} element an element that is no longer under the pointer */
export function releaseCounts(element) {
  if (element !== elementUnderPointer) return;
  elementUnderPointer = null;
  for (const count of heldCounts) count.style.removeProperty("margin-inline-end");
  heldCounts.clear();
}

/**
 * Renders an element. If that moves the buttons under the pointer, the margins of the counts make up for the change of width.
 * @param {Element} element
 * @param {() => void} render
 */
export function holdCounts(element, render) {
  if (!elementUnderPointer) return render();
  const widthAround = (/** @type {Element} */ count) => parseFloat(getComputedStyle(count.parentElement ?? element).inlineSize);
  const widths = new Map(partsOf(element, "[part=count]").map((count) => [count, widthAround(count)]));
  if (!movesButtons([elementUnderPointer], render)) return;
  for (const [count, width] of widths) {
    const growth = widthAround(count) - width;
    // The growth of a hidden button is not a number.
    if (!growth) continue;
    const margin = parseFloat(getComputedStyle(count).marginInlineEnd);
    count.style.setProperty("margin-inline-end", `${margin - growth}px`, "important");
    heldCounts.add(count);
  }
}

/**
 * Shows a message in its usual place. If that moves a button, the message floats. As a popover, it escapes a box that clips.
 * @param {HTMLElement} message
 * @param {string} text
 * @param {Iterable<Element>} elements all elements of the page
 */
export function showMessage(message, text, elements) {
  clearMessage(message);
  const hasMoved = movesButtons([...elements], () => (message.textContent = text));
  if (!hasMoved || !CSS.supports("position-area: block-start")) return;
  message.popover = "manual";
  message.showPopover();
}

/** @param {HTMLElement} message */
export function clearMessage(message) {
  message.textContent = "";
  message.removeAttribute("popover");
}

/**
 * Makes a change, and returns whether it has moved or resized a button of these elements.
 * @param {Element[]} elements
 * @param {() => void} change
 */
function movesButtons(elements, change) {
  const buttons = elements.flatMap((element) => partsOf(element, "button"));
  const measure = () => JSON.stringify(buttons.map((button) => button.getBoundingClientRect()));
  const before = measure();
  change();
  return measure() !== before;
}

/**
 * @param {Element} element
 * @param {string} selector
 */
function partsOf(element, selector) {
  return /** @type {HTMLElement[]} */ ([...(element.shadowRoot?.querySelectorAll(selector) ?? [])]);
}
