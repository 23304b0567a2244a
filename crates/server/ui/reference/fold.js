// On a phone, the API reference shows only its headings at first. A heading opens its part, and so does a link into that part.

import { h, mark } from "../shared/dom.js";

/**
 * The elements that a heading hides: the details of its route, or the text up to the next heading or route.
 * @param {Element} heading
 */
function partOf(heading) {
  const route = heading.closest("section");
  if (route) return [...route.querySelectorAll(":scope > div:not(.example) > :not(.route), .example")];
  const part = [];
  for (let next = heading.nextElementSibling; next && !next.matches("h2, section"); next = next.nextElementSibling) part.push(next);
  return part;
}

/** Gives each heading a button. The styles hide folded parts only on narrow screens. @param {HTMLElement} main */
export function foldParts(main) {
  const headings = [...main.querySelectorAll(":scope > h2, section > h3")];
  // The few words between a heading and its routes stay.
  const parts = headings.map((heading) => ({ heading, part: partOf(heading) })).filter(({ part }) => part.length > 1 || part[0]?.matches("dl"));
  const folds = parts.map(({ heading, part }) => {
    const button = h("button", { type: "button", class: "fold", "aria-labelledby": heading.id });
    const open = (/** @type {boolean} */ isOpen) => {
      mark(button, { "aria-expanded": isOpen });
      for (const element of part) element.classList.toggle("folded", !isOpen);
    };
    button.addEventListener("click", () => open(button.ariaExpanded !== "true"));
    heading.append(button);
    open(false);
    return { elements: [heading, ...part], open };
  });

  /** @param {string} fragment */
  function reveal(fragment) {
    const target = document.getElementById(fragment.slice(1));
    folds.find(({ elements }) => elements.some((element) => element.contains(target)))?.open(true);
    return target;
  }
  addEventListener("click", ({ target }) => reveal(target instanceof Element ? target.closest("a")?.hash ?? "" : ""));
  addEventListener("hashchange", () => reveal(location.hash)?.scrollIntoView());
  reveal(location.hash)?.scrollIntoView();
}
