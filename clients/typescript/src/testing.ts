// The entry point `likewise/testing`: an empty node for each test of an application. It needs Node.js.

/// <reference types="node" />
import { type ChildProcessByStdio, spawn } from "node:child_process";
import type { Readable } from "node:stream";

import { Likewise } from "./node.js";

/** The time that a node may take to start. A start takes a few milliseconds. */
const START_MS_MAX = 30_000;
/** The line that a node prints when it is ready, as text or with `--log-format json`. */
const READY = /(?:serving|url)\W+(http:\/\/127\.0\.0\.1:\d+)\D/;
/** The optional package with the server. The name is in a constant, so that compilers and bundlers don't require the package. */
const SERVER_PACKAGE: string = "likewise-server";

/** The client of a temporary node. */
export interface TemporaryNode extends Likewise {
  /** The address of the node, for the application that you test. */
  readonly url: string;
  /** Stops the node. Calling it again does nothing. */
  stop(): Promise<void>;
}

/** The hooks of a test runner, such as `node:test`, Jest, Vitest or Mocha. */
export interface Hooks {
  beforeEach(hook: () => Promise<void>): unknown;
  afterEach(hook: () => Promise<void>): unknown;
}

/**
 * Starts an empty node in memory, on a free port of this machine.
 * The package `likewise-server` must be installed, or the program `likewise` must be on `PATH`.
 * @param flags are added to `likewise serve`, as in `temporaryNode("--kinds", "like,star")`
 */
export async function temporaryNode(...flags: string[]): Promise<TemporaryNode> {
  // The settings of a real node, such as LIKEWISE_JOIN, could send the likes of a test to a real cluster.
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("LIKEWISE_")));
  const words = ["serve", "--in-memory", "--http", "127.0.0.1:0", ...flags];
  const program = await findProgram();
  const child = spawn(program.path, words, { env, stdio: ["ignore", "ignore", "pipe"] });
  const closed = new Promise((done) => child.once("close", done));
  const kill = () => void child.kill("SIGKILL");
  // A runner may end the process without running its hooks.
  process.once("exit", kill);
  const stop = async () => {
    process.off("exit", kill);
    kill();
    await closed;
  };
  try {
    const url = await waitForUrl(child, program.remedy);
    // A node that has stopped never comes back, so retries would only delay the test.
    return Object.assign(new Likewise(url, { attempts: 1 }), { url, stop });
  } catch (error) {
    await stop();
    throw error;
  }
}

/** Gives each test its own node. Returns a function that returns the node of the running test. */
export function nodeForEachTest({ beforeEach, afterEach }: Hooks, ...flags: string[]): () => TemporaryNode {
  let node: TemporaryNode | undefined;
  beforeEach(async () => {
    if (node) throw new Error("another test is still using its node; call temporaryNode() in tests that overlap");
    node = await temporaryNode(...flags);
  });
  afterEach(async () => {
    await node?.stop();
    node = undefined;
  });
  return () => {
    if (!node) throw new Error("no test is running; ask for the node inside a test, or in a later `beforeEach`");
    return node;
  };
}

/** Returns the program to start, and what the user should do if the program does not start. */
async function findProgram(): Promise<{ path: string; remedy: string }> {
  let server: { findBinary(): string };
  try {
    server = await import(/* webpackIgnore: true */ /* @vite-ignore */ SERVER_PACKAGE);
  } catch {
    const remedy = "add its folder to PATH, or install the server's npm packages as docs/operating/installing.md shows";
    return { path: "likewise", remedy };
  }
  try {
    return { path: server.findBinary(), remedy: `install ${SERVER_PACKAGE} again` };
  } catch (error) {
    // The package has no binary for this machine, and its error says what to do. A script on PATH may still start a node.
    return { path: "likewise", remedy: (error as Error).message };
  }
}

function waitForUrl(child: ChildProcessByStdio<null, null, Readable>, remedy: string): Promise<string> {
  let output = "";
  let timer: NodeJS.Timeout;
  return new Promise<string>((done, failed) => {
    const fail = (problem: string) => failed(new Error(`the temporary node ${problem}; its output was:\n${output}`));
    timer = setTimeout(() => fail(`has printed no URL within ${START_MS_MAX} ms`), START_MS_MAX);
    child.once("close", () => fail("has exited"));
    child.once("error", (cause) => {
      failed(new Error(`the program \`likewise\` did not start (${cause.message}); ${remedy}`, { cause }));
    });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      output += text;
      const url = READY.exec(output)?.[1];
      if (url) done(url);
    });
  }).finally(() => {
    clearTimeout(timer);
    // Later output is dropped, because a pipe that nobody reads would block the node.
    child.stderr.removeAllListeners("data").resume();
  });
}
