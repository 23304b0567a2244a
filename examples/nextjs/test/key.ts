// A key for JWTs and a token for reads, which last as long as the tests of one file.

import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll } from "vitest";

export const secretsFolder = mkdtempSync(join(tmpdir(), "likewise-nextjs-"));
afterAll(() => rmSync(secretsFolder, { recursive: true }));

export const keyFile = join(secretsFolder, "jwks.json");
execFileSync("likewise", ["keygen", "--jwt", keyFile], { stdio: "pipe" });

export const jwks = readFileSync(keyFile, "utf8");

export const tokensFile = join(secretsFolder, "tokens");
export const readToken = execFileSync("likewise", ["token", "read", "--add-to", tokensFile], { stdio: "pipe" })
  .toString()
  .trim();
