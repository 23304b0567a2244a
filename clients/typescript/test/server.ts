// Runs the steps of a recipe of the manual on a server. They change the machine, so that server must be the one of
// verify/applications/clients/fresh-server.

import { ok } from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";

import { codeOf } from "./manual.js";

/** The server has no S3, so it uses the other place that the recipes offer. */
const TARGET = "/var/lib/likewise-backups/likes";

ok(existsSync("/run/programs/fresh-server"), "this test would change the machine; run it with verify/applications/clients/fresh-server");

export function shell(commands: string): string {
  return execFileSync("bash", ["-euc", commands], { encoding: "utf8", stdio: "pipe", timeout: 60_000 });
}

/** Does what the blocks say. A block with a path in its first comment is a file, and any other block has commands. */
export function runBlocks(blocks: string[]) {
  for (const block of blocks) {
    const file = /^# (\/\S+)\n/.exec(block)?.[1];
    if (file) writeFileSync(file, block.replace("s3://backups/likes", TARGET));
    // The home folder of root is that of the real machine.
    else shell(block.replaceAll("~/", "/run/"));
  }
}

export function createTarget() {
  // The first block is the line for /etc/fstab.
  const [, command] = codeOf("operating/single-node.md")("On a second disk");
  shell(command.replace("sudo ", ""));
}
