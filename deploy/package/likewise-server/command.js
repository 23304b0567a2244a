#!/usr/bin/env node
// The command `likewise`. This wrapper runs the binary with the wrapper's arguments and streams, and ends as the binary ends.

const { spawn } = require("node:child_process");
const fs = require("node:fs");
const os = require("node:os");
const path = require("node:path");

const { findBinary } = require("./binary.js");

/** @typedef {import("node:child_process").ChildProcess} ChildProcess */

/** @type {NodeJS.Signals[]} The signals that the binary must receive. guard.sh has the same list. */
const SIGNALS = ["SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM"];
/** Two requests to stop count as one within this time, because npm repeats a Ctrl-C that the wrapper has already received. */
const REPEAT_MS = 250;
/** How often the wrapper checks that its parent is still running. */
const PARENT_CHECK_MS = 200;
/** A parent that ends within this time of a SIGHUP has ended with its terminal. */
const HANGUP_MS = 2000;
/** In a shell command: an `&` that is no part of `&&` or of a redirection such as `2>&1`, or a program that detaches. */
const BACKGROUND = /(?<![&<>])&(?!&)|\b(nohup|setsid)\b/;

/**
 * When the wrapper has last passed on a SIGHUP, and a request to stop.
 * @typedef {{ hangupMs: number, stopMs: number }} LastSignals
 */

function main() {
  // Read first, because the parent may end while the wrapper starts.
  const parent = process.ppid;
  let binaryPath;
  try {
    binaryPath = findBinary();
  } catch (error) {
    fail(error instanceof Error ? error.message : String(error));
    return;
  }

  const binary = spawn(binaryPath, process.argv.slice(2), { stdio: "inherit" });
  binary.on("error", (error) => fail(`${binaryPath} did not start (${error.message}); install likewise-server again`));
  if (binary.pid === undefined) return;

  const sendSignal = startGuard(binary);
  const last = forwardSignals(sendSignal);
  stopWithPackageManager(parent, last, sendSignal);
  binary.on("exit", exitLikeBinary);
}

/** @param {string} problem */
function fail(problem) {
  console.error(`likewise: ${problem}`);
  process.exitCode = 1;
}

/**
 * Starts guard.sh, which explains its own purpose.
 * @param {ChildProcess} binary
 * @returns {(signal: NodeJS.Signals) => void} a function that makes sure that the binary receives a signal once
 */
function startGuard(binary) {
  const script = path.join(__dirname, "guard.sh");
  const guard = spawn("/bin/sh", [script, String(binary.pid)], { stdio: ["pipe", "ignore", "ignore"] });
  // Some container images have no shell. The wrapper then sends the signals itself.
  guard.on("error", () => {});
  guard.stdin.on("error", () => {});
  // The system may now give the binary's process id to another process, which the guard must not kill.
  binary.on("exit", () => guard.kill("SIGKILL"));

  return (signal) => {
    guard.stdin.write(`${signal}\n`, (error) => {
      if (error) binary.kill(signal);
    });
  };
}

/**
 * @param {(signal: NodeJS.Signals) => void} sendSignal
 * @returns {LastSignals} an object that each later signal updates
 */
function forwardSignals(sendSignal) {
  const last = { hangupMs: -Infinity, stopMs: -Infinity };
  for (const signal of SIGNALS) {
    process.on(signal, () => {
      const nowMs = performance.now();
      // SIGHUP makes a node reload its files, which may have changed again. So no SIGHUP counts as a repetition.
      if (signal === "SIGHUP") last.hangupMs = nowMs;
      else if (nowMs - last.stopMs < REPEAT_MS) return;
      else last.stopMs = nowMs;
      sendSignal(signal);
    });
  }
  return last;
}

/**
 * A package manager starts the wrapper through a shell, and passes SIGTERM only to that shell. The shell of Debian and
 * Ubuntu then ends without passing the signal on. The wrapper notices that by getting a new parent.
 * @param {number} parent is the process id of the wrapper's first parent
 * @param {LastSignals} last
 * @param {(signal: NodeJS.Signals) => void} sendSignal
 */
function stopWithPackageManager(parent, last, sendSignal) {
  const { npm_lifecycle_event: event, npm_lifecycle_script: script = "", npm_config_user_agent: manager } = process.env;
  const isNpx = event === "npx" && /^["']?likewise\b/.test(script);
  // Any other parent may have put the node into the background on purpose.
  if (!isNpx && !(manager && isWaitingShell(parent))) return;

  const stop = () => {
    // A signal to the whole process group has reached the node too, and a second one would drop its open requests.
    if (last.stopMs !== -Infinity) return;
    // After `nohup npm start &`, closing the terminal ends npm and its shell, because Node.js undoes what nohup does.
    if (!isNpx && performance.now() - last.hangupMs < HANGUP_MS) return;
    sendSignal("SIGTERM");
  };
  const timer = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(timer);
    // The signal that has ended the parent may be waiting for its handler in this process.
    setImmediate(stop);
  }, PARENT_CHECK_MS);
  timer.unref();
}

/**
 * Whether a process is `sh -c COMMAND`, where COMMAND runs this wrapper and puts nothing into the background.
 * Such a shell waits for the wrapper, so only a signal can end the shell first.
 * @param {number} processId
 * @returns {boolean}
 */
function isWaitingShell(processId) {
  let commandLine;
  try {
    commandLine = fs.readFileSync(`/proc/${processId}/cmdline`, "utf8");
  } catch {
    // The process has ended, or the system is not Linux.
    return false;
  }
  const [program, flag, command = ""] = commandLine.split("\0");
  if (!program.endsWith("sh") || flag !== "-c" || BACKGROUND.test(command)) return false;
  const words = command.split(/[\s"';&|()]+/);
  return words.some((word, place) => path.basename(word) === "likewise" && words[place + 1] === process.argv[2]);
}

/**
 * @param {number | null} code
 * @param {NodeJS.Signals | null} signal
 */
function exitLikeBinary(code, signal) {
  if (signal === null) process.exit(code ?? 1);
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
  // Node.js ignores some signals, such as SIGPIPE. A shell reports the signal with this code.
  process.exit(128 + os.constants.signals[signal]);
}

main();
