// The counts that an element shows until its node has answered.
import { logMistake } from "./errors.js";
import { plainKind } from "./kind.js";

/**
 * The count that a server has rendered for a kind, or undefined. The attribute `count` has one number for each kind.
 * @param {Element} element
 * @param {string[]} kinds the kinds as the element's attribute lists them
 * @param {string} kind
 */
export function renderedCount(element, kinds, kind) {
  const text = element.getAttribute("count")?.trim();
  if (!text) return undefined;
  const numbers = text.split(/\s+/);
  if (numbers.length === kinds.length && numbers.every((number) => /^\d+$/.test(number))) {
    return Number(numbers[kinds.findIndex((listed) => plainKind(listed) === plainKind(kind))]);
  }
  logMistake(`count=${JSON.stringify(text)} does not fit the kinds "${kinds.join(" ")}"; write one whole number for each kind, with spaces between them`);
  return undefined;
}
