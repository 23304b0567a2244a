// The style that <like-button> and <like-reactions> share, and the exceptions to it that keep their buttons still.
//
// Sites style the elements, so no fixed room for a count and no fixed place for a message suits them all. Instead, each change
// takes the room that the page's style gives it, and gives that room up only if it has moved a button.

export const SHARED_STYLE = `
:host { display: inline-flex; flex-wrap: wrap; align-items: center; vertical-align: middle; margin-block: .125em;
  --_accent: var(--like-color, #e0245e); --_size: var(--like-size, 2.25em);
  --_tint: color-mix(in srgb, var(--_accent) 14%, transparent) }
:host([hidden]), [hidden], [part=message]:empty { display: none !important }
button { all: unset; box-sizing: border-box; cursor: pointer; user-select: none;
  border: 1px solid var(--like-border, color-mix(in srgb, currentcolor 25%, transparent));
  border-radius: var(--like-radius, 99em); background: var(--like-background, none) }
[aria-expanded=true] { background: color-mix(in srgb, currentcolor 10%, transparent) }
[aria-pressed=true] { border-color: var(--_ring); box-shadow: inset 0 0 0 1px var(--_ring); background: var(--_fill) }
@media (hover: hover) {
  button:enabled:hover { background: color-mix(in srgb, currentcolor 10%, transparent) }
  button[aria-pressed=true]:enabled:hover { background: color-mix(in srgb, var(--_accent) 24%, transparent) }
}
svg { fill: none; stroke: currentcolor; stroke-width: 1.75; stroke-linejoin: round; stroke-linecap: round }
button:focus-visible { outline: 2px solid; outline-offset: 1px }
button:disabled { opacity: .5; cursor: default }
[part=count] { font-variant-numeric: tabular-nums }
[part=count], [part=message] { font-size: .875em }
[part=message] { padding: .125em .625em; border-radius: .375em; background: color-mix(in srgb, currentcolor 10%, transparent) }
:host > :first-child { anchor-name: --buttons }
[popover] { position: fixed !important; inset: auto !important; margin: .25em !important;
  position-anchor: --buttons; position-area: block-start; position-try-fallbacks: flip-block;
  max-inline-size: 20em; white-space: normal; pointer-events: none; color: inherit; border: none; backdrop-filter: blur(1em) }
[role=status] { position: absolute; inline-size: 1px; block-size: 1px; overflow: hidden; clip-path: inset(50%) }
@media (forced-colors: active) {
  button { border-color: ButtonText }
  [popover] { background: Canvas; border: 1px solid }
  [aria-pressed=true] { border: 3px solid Highlight }
}`;

/** @type {Map<string, CSSStyleSheet>} */
const sheets = new Map();

/** @param {string} style */
export function sheetOf(style) {
  let sheet = sheets.get(style);
  if (!sheet) {
    sheet = new CSSStyleSheet();
    sheet.replaceSync(style);
    sheets.set(style, sheet);
  }
  return sheet;
}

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
