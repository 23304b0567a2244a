// A shell for the commands of the manual.

import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";

export interface Shell {
  folder: string;
  /** Runs commands in the folder, and returns their output. Throws if they fail. */
  bash(commands: string): string;
}

/** Makes a folder for the time of one test, and a shell that finds `likewise`. */
export function openShell(t: TestContext): Shell {
  const folder = mkdtempSync(join(tmpdir(), "likewise-owner-"));
  t.after(() => rmSync(folder, { recursive: true }));
  symlinkSync(String(process.env.LIKEWISE_BINARY), join(folder, "likewise"));
  const env = { PATH: `${folder}:${process.env.PATH}` };
  const bash = (commands: string) => execFileSync("bash", ["-euc", commands], { cwd: folder, env, encoding: "utf8", stdio: "pipe" });
  return { folder, bash };
}
