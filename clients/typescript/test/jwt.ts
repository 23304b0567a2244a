// The JWTs of a site's login, and the key with which a node checks them.

import { createHmac } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

const KEY = Buffer.alloc(32, "right");
export const LIFETIME_SECONDS = 3600;

let issuedTokens = 0;

export function jwtOf(sub: string | undefined, claims = {}, key = KEY): string {
  const exp = Math.floor(Date.now() / 1000) + LIFETIME_SECONDS;
  const parts = [{ alg: "HS256" }, { sub, exp, jti: String(++issuedTokens), ...claims }];
  return sign(parts.map((part) => JSON.stringify(part)), key);
}

export function sign(parts: string[], key = KEY): string {
  const signed = parts.map((part) => Buffer.from(part).toString("base64url")).join(".");
  return `${signed}.${createHmac("sha256", key).update(signed).digest("base64url")}`;
}

/** Writes a file for `--jwks-file`, and returns its path. */
export function writeKeys(folder: string): string {
  const file = join(folder, "jwks.json");
  writeFileSync(file, JSON.stringify({ keys: [{ kty: "oct", alg: "HS256", k: KEY.toString("base64url") }] }));
  return file;
}
