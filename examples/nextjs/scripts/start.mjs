// Starts a Likewise node and the site, and stops both together. The argument is a command of Next.js: `dev` or `start`.

import { spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { appendFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { nodeFlags } from "./node-flags.mjs";

const KEY_FILE = "jwks.json";
/** The token with which the site's server reads counts. */
const SITE_TOKEN_FILE = "site.token";
/** The hashes of the tokens that the node accepts. */
const TOKENS_FILE = "tokens";

runLikewise("keygen", "--jwt", "--keep", KEY_FILE);
makeToken();
loadSettings();

const port = process.env.PORT ?? "3000";
const origins = [`http://localhost:${port}`, `http://127.0.0.1:${port}`];
const nodeAddress = new URL(process.env.NEXT_PUBLIC_LIKES_URL ?? "").host;

runTogether([
  ["likewise", "serve", "--http", nodeAddress, ...nodeFlags(KEY_FILE, TOKENS_FILE, origins)],
  // The sample login has no passwords, so only this machine may reach the site.
  ["next", process.argv[2], "--hostname", "127.0.0.1", "--port", port],
]);

/**
 * Runs the command `likewise`, and returns its output. Ends this script if the command fails.
 * @param {string[]} words
 */
function runLikewise(...words) {
  const { error, status, stdout } = spawnSync("likewise", words, { stdio: ["ignore", "pipe", "inherit"] });
  if (error) {
    console.error(`The command \`likewise\` did not start (${error.message}). Install it as README.md describes.`);
  }
  if (status !== 0) process.exit(1);
  return stdout;
}

function makeToken() {
  if (existsSync(SITE_TOKEN_FILE) && existsSync(TOKENS_FILE)) return;
  const token = runLikewise("token", "read", "--name", "site", "--add-to", TOKENS_FILE);
  writeFileSync(SITE_TOKEN_FILE, token, { mode: 0o600 });
}

/** Fills `process.env`, which the site inherits. As in Next.js, the first value of a variable wins. */
function loadSettings() {
  if (existsSync(".env.local")) process.loadEnvFile(".env.local");
  process.loadEnvFile(".env");
  process.env.LIKES_JWKS = readFileSync(KEY_FILE, "utf8");
  process.env.LIKES_READ_TOKEN = readFileSync(SITE_TOKEN_FILE, "utf8").trim();
  if (!process.env.SESSION_SECRET) {
    process.env.SESSION_SECRET = randomBytes(32).toString("base64url");
    appendFileSync(".env.local", `\nSESSION_SECRET=${process.env.SESSION_SECRET}\n`, { mode: 0o600 });
  }
}

/**
 * Runs the commands until one of them exits, or until this script gets a signal such as Ctrl-C.
 * @param {string[][]} commands
 */
function runTogether(commands) {
  // Each child has its own process group, so that Ctrl-C reaches the child only once, through this script.
  const children = commands.map(([program, ...words]) =>
    spawn(program, words, { stdio: ["ignore", "inherit", "inherit"], detached: true }),
  );
  let isStopping = false;
  /** @param {number} exitCode */
  function stopAll(exitCode) {
    if (isStopping) return;
    isStopping = true;
    process.exitCode = exitCode;
    for (const child of children) child.kill("SIGTERM");
  }
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => stopAll(0));
  for (const child of children) {
    child.on("exit", (exitCode) => stopAll(exitCode ?? 1));
    child.on("error", (error) => {
      console.error(`The command \`${child.spawnfile}\` did not start (${error.message}). Run \`npm install\`.`);
      stopAll(1);
    });
  }
}
