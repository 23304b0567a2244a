// The body of a function about keyboard focus. With `true`, it moves the focus to the start of the page, and returns
// descriptions of all controls that the tab key must reach, in document order. Without an argument, it returns the
// position of the focused element in that list, its description, and whether the focus is visible.

window.likewiseTestControls ??= [];
const controls = window.likewiseTestControls;

function* elements(root) {
  for (const element of root.querySelectorAll("*")) {
    yield element;
    if (element.shadowRoot) yield* elements(element.shadowRoot);
  }
}

function describe(element) {
  const words = (element.ariaLabel ?? element.textContent ?? "").trim().replace(/\s+/g, " ").slice(0, 40);
  return `<${element.localName} ${element.dataset?.test ?? element.id ?? ""}> ${JSON.stringify(words)}`;
}

if (arguments[0]) {
  const CONTROLS = "button, input, select, textarea, a[href], summary, [tabindex]";
  controls.length = 0;
  for (const element of elements(document)) {
    const isControl = element.matches(CONTROLS) && !element.matches(":disabled") && element.tabIndex >= 0;
    if (isControl && element.checkVisibility({ visibilityProperty: true })) controls.push(element);
  }
  const noteHeight = () => (window.likewiseTestHeight = document.documentElement.scrollHeight);
  document.addEventListener("focusin", noteHeight);
  // The tab key starts from the last focused element.
  document.body.tabIndex = -1;
  document.body.focus();
  document.body.removeAttribute("tabindex");
  return controls.map(describe);
}

let element = document.activeElement;
while (element?.shadowRoot?.activeElement) element = element.shadowRoot.activeElement;
if (!element || element === document.body) return null;
const style = getComputedStyle(element);
const rectangle = element.getBoundingClientRect();
// A live page can grow after the browser has scrolled to the element, and so push the element out of the window.
const hasGrown = window.likewiseTestHeight < document.documentElement.scrollHeight;
const isInWindow = rectangle.bottom > 0 && rectangle.top < innerHeight;
return {
  position: controls.indexOf(element),
  description: describe(element),
  outlined: style.outlineStyle !== "none" && parseFloat(style.outlineWidth) >= 2,
  inside: (isInWindow || hasGrown) && rectangle.width > 1 && rectangle.height > 1,
};
