// A bulk write, in which a line with an invalid id is reported and skipped like any other invalid line.

import type { BulkLine, BulkWritten } from "./api.js";
import { LikewiseError } from "./embedded/connection.js";
import { idText, jsonValue } from "./ids.js";

/**
 * Sends an empty line in place of each line with an invalid id. The node rejects the empty line, so the node's report
 * has the right counts and line numbers. Only the reason in that report has to be replaced.
 */
export async function writeLines(lines: unknown, send: (body: object[]) => Promise<BulkWritten>): Promise<BulkWritten> {
  const reasons = new Map<number, string>();
  const body = [jsonValue(lines)].flat().map((line, index) => {
    try {
      return withTextIds(line);
    } catch (error) {
      if (!(error instanceof TypeError)) throw error;
      reasons.set(index + 1, error.message);
      return {};
    }
  });
  const explain = ({ errors = [] }: Partial<BulkWritten>) => {
    for (const error of errors) error.detail = reasons.get(error.line) ?? error.detail;
  };
  try {
    const report = await send(body);
    explain(report);
    return report;
  } catch (error) {
    if (error instanceof LikewiseError && error.type === "nothing-accepted" && error.problem) {
      explain(error.problem as Partial<BulkWritten>);
      // The message quotes the reason for the first line.
      if (reasons.has(1)) error.message = error.problem.detail = `no line is valid; line 1: ${reasons.get(1)}`;
    }
    throw error;
  }
}

function withTextIds(line: unknown): BulkLine {
  // The rows of many database libraries give their fields through `toJSON`.
  const json: Partial<BulkLine> = Object(jsonValue(line));
  const fields: Partial<BulkLine> = "post" in json ? json : Object(line);
  return { ...fields, post: idText(fields.post), user: idText(fields.user) };
}
