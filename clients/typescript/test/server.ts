// Runs the steps of a recipe of the manual on a server. They change the machine, so that server must be the one of
// verify/applications/clients/fresh-server.

import { deepEqual, ok } from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";

import { codeOf } from "./manual.js";
import { eventually } from "./nodes.js";

/** The server has no S3, so it uses the other place that the recipes offer. */
export const TARGET = "/var/lib/likewise-backups/likes";

ok(existsSync("/run/programs/fresh-server"), "this test would change the machine; run it with verify/applications/clients/fresh-server");

export function shell(commands: string): string {
  return execFileSync("bash", ["-euc", commands], { encoding: "utf8", stdio: "pipe", timeout: 60_000 });
}

/** Does what the blocks say. A block with a path in its first comment is a file, and any other block has commands. */
export function runBlocks(blocks: string[]) {
  for (const block of blocks) {
    const file = /^# (\/\S+)\n/.exec(block)?.[1];
    if (file) writeFileSync(file, block);
    // The home folder of root is that of the real machine.
    else shell(block.replaceAll("~/", "/run/"));
  }
}

/** The lines of a file of settings, without its comments and its indentation. */
function linesOf(text: string): string[] {
  return text.split("\n").map((line) => line.trim()).filter((line) => line && !line.startsWith("#"));
}

/** Follows the page's step with `likewise init`, and expects the files that the page shows under "The settings". */
export async function setUpNode(page: string) {
  const [init, ...others] = codeOf(page)("2.")[0].split(" &&\n");
  // The only line of the package's settings that `init` keeps.
  writeFileSync("/etc/likewise/likewise.toml", 'data = "/var/lib/likewise"\n');
  shell(`${init.replace("s3://backups/likes", TARGET)} --dir /etc/likewise`);
  // With --dir, `init` leaves the owners as they are. verify/deploy/package tests the owners that it sets otherwise.
  shell(`cd /etc/likewise; chown -R likewise ${TARGET} tokens $(ls anonymous.key jwks.json 2>/dev/null)`);
  shell(others.join("\n"));

  const [settings, caddyfile] = codeOf(page)("The settings");
  const written = (name: string) => linesOf(readFileSync(`/etc/likewise/${name}`, "utf8"));
  deepEqual(linesOf(settings.replace("s3://backups/likes", TARGET)).sort(), written("likewise.toml").sort());
  // To Caddy, a site's name means the same with and without https://.
  deepEqual(linesOf(caddyfile), written("Caddyfile").map((line) => line.replace(/^https:\/\//, "")));
  await eventually(() => shell("curl --fail -sS http://127.0.0.1:8080/readyz"));
}
