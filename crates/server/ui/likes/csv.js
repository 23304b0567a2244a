// Tables as files for a spreadsheet.

import { h } from "../shared/dom.js";

/** A spreadsheet runs a cell that begins like this as a formula, even if the cell is in quotes. */
const FORMULA = /^[\t\r]|^\s*[=+\-@]/;

/** A spreadsheet shows these numbers as they are. It would shorten a longer one, and drop a zero at the beginning. */
const SMALL_INTEGER = /^(0|[1-9]\d{0,10})$/;

/** The words and letters that can be a part of a number, a date or a time. */
const PARTS_OF_VALUES = /(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]{0,6}|[ap]m?\b|[etz]/gi;

/** Whether a spreadsheet would turn a text into a number, a date, a truth value or an error. @param {string} text */
function isTakenForValue(text) {
  if (/^\s*(true|false|#.*)\s*$/i.test(text)) return true;
  return /\d/.test(text) && !SMALL_INTEGER.test(text) && !/\p{L}/u.test(text.replace(PARTS_OF_VALUES, ""));
}

/** @param {string} text */
export const needsApostrophe = (text) => FORMULA.test(text) || isTakenForValue(text);

/** Without this mark, Excel does not read a file as UTF-8. */
const BYTE_ORDER_MARK = "\uFEFF";

/** A number stays a number, and a text stays text. @param {string | number} value */
function cellOf(value) {
  if (typeof value === "number") return String(value);
  const text = needsApostrophe(value) ? `'${value}` : value;
  return `"${text.replaceAll('"', '""')}"`;
}

/** Lets the browser save rows as a file. @type {(name: string, rows: (string | number)[][]) => void} */
export function download(name, rows) {
  const lines = rows.map((row) => `${row.map(cellOf).join(",")}\r\n`);
  const href = URL.createObjectURL(new Blob([BYTE_ORDER_MARK, ...lines], { type: "text/csv" }));
  h("a", { href, download: name }).click();
  // The browser may read the file only after it has asked where to save it.
  addEventListener("pagehide", () => URL.revokeObjectURL(href), { once: true });
}
