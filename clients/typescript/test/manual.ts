// The code in the pages of the manual.

import { ok } from "node:assert/strict";
import { readFileSync } from "node:fs";

/** The text between a heading of the page and the next heading. */
export function sectionOf(page: string, heading: string): string {
  const sections = readFileSync(`${process.env.DOCS}/${page}`, "utf8").split(/^##+ /m);
  return sections.find((text) => text.startsWith(heading)) ?? "";
}

/** Returns a function that lists the code blocks between a heading of the page and the next heading, but no `output`. */
export function codeOf(page: string): (heading: string) => string[] {
  return (heading) => {
    const section = sectionOf(page, heading);
    const blocks = [...section.matchAll(/^```(?!output)\w+\n(.*?)^```/gms)].map(([, block]) => block);
    ok(blocks.length, `${page} has no code under "${heading}"`);
    return blocks;
  };
}

/** The first piece of code that stands in a sentence or a table under the heading, and that begins with `start`. */
export function inlineCode(page: string, heading: string, start: string): string {
  const prose = sectionOf(page, heading).replace(/^```.*?^```/gms, "");
  const pieces = [...prose.matchAll(/`([^`]+)`/g)].map(([, piece]) => piece);
  const piece = pieces.find((code) => code.startsWith(start));
  ok(piece, `${page} has no code that begins with "${start}" under "${heading}"`);
  return piece;
}
