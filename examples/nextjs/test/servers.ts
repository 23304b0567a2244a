// A production build of the site, and nodes for that build.

import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:net";
import { Likewise } from "likewise";
import { expect, vi } from "vitest";
import { nodeFlags } from "@/scripts/node-flags.mjs";
import { jwks, keyFile, readToken, tokensFile } from "./key";

export const siteUrl = new URL(`http://localhost:${await freePort()}`);
// The build contains this address, so the nodes of all tests use the same port.
const nodeUrl = new URL(`http://127.0.0.1:${await freePort()}`);

/** Builds the site and starts it. The build has no node, and of the secrets only the token, which it must not publish. */
export async function startSite(): Promise<ChildProcess> {
  const env = { ...process.env, NODE_ENV: "production" as const, NEXT_PUBLIC_LIKES_URL: nodeUrl.origin };
  execFileSync("next", ["build"], { env: { ...env, LIKES_READ_TOKEN: readToken }, stdio: "inherit" });
  const site = spawn("next", ["start", "--hostname", "127.0.0.1", "--port", siteUrl.port], {
    env: { ...env, LIKES_JWKS: jwks, LIKES_READ_TOKEN: readToken, SESSION_SECRET: crypto.randomUUID() },
    stdio: "inherit",
  });
  return whenServing(site, new URL("/favicon.ico", siteUrl));
}

/** Starts an empty node. */
export function startNode(): Promise<ChildProcess> {
  const flags = ["--in-memory", "--http", nodeUrl.host, ...nodeFlags(keyFile, tokensFile, [siteUrl.origin])];
  const node = spawn("likewise", ["serve", ...flags], { stdio: "ignore" });
  return whenServing(node, new URL("/readyz", nodeUrl));
}

export async function stop(server: ChildProcess | undefined): Promise<void> {
  if (server?.kill("SIGKILL")) await once(server, "exit");
}

/** Returns all likes in the node, each as "post user kind". */
export async function storedLikes(): Promise<string[]> {
  const client = new Likewise(nodeUrl.origin, { token: readToken });
  const likes = [];
  for await (const { post, user, kind = "like", liked = true } of client.export()) {
    if (liked) likes.push(`${post} ${user} ${kind}`);
  }
  return likes.sort();
}

async function whenServing(server: ChildProcess, url: URL): Promise<ChildProcess> {
  try {
    await vi.waitFor(async () => expect((await fetch(url)).status).toBe(200), { timeout: 60_000 });
    return server;
  } catch (error) {
    await stop(server);
    throw error;
  }
}

/** The port is below the range from which the system assigns ports, so the port stays free while no server uses it. */
async function freePort(): Promise<number> {
  const port = randomInt(20_000, 32_000);
  const probe = createServer().listen(port, "127.0.0.1");
  try {
    await once(probe, "listening");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EADDRINUSE") return freePort();
    throw error;
  }
  await once(probe.close(), "close");
  return port;
}
