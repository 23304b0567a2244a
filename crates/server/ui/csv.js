// Tables as files for a spreadsheet.

import { h } from "./dom.js";

/** A spreadsheet runs a cell that begins like this as a formula, even if the cell is in quotes. */
const FORMULA = /^[\t\r]|^\s*[=+\-@]/;

/** Without this mark, Excel does not read a file as UTF-8. */
const BYTE_ORDER_MARK = "\uFEFF";

/** A number stays a number, and a text stays text. @param {string | number} value */
function cellOf(value) {
  if (typeof value === "number") return String(value);
  const text = FORMULA.test(value) ? `'${value}` : value;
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
