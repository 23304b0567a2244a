// The bundled package in workerd, the runtime of Cloudflare Workers.

import { deepEqual } from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";

import { build } from "esbuild";

import { eventually, startNode, startProxy } from "./nodes.js";

const WORKER = `
import { Likewise } from "likewise";

async function useClient(urls) {
  const likes = new Likewise(urls, { keepOrder: true, attempts: urls.length, deadline: 20000 });
  const results = [(await likes.like("p", "ann")).liked, (await likes.write([{ post: "p", user: "bob" }])).changed];
  results.push((await likes.count("p")).likes, (await likes.query(["p"]))[0].likes);
  for await (const line of likes.export()) results.push(line.post);
  for await (const event of likes.events({ posts: ["p"] })) {
    if (event.type === "count") return [...results, event.likes];
  }
}

export default { fetch: async (request) => Response.json(await useClient(await request.json()).catch(String)) };
`;

/** The Worker can connect only to the loopback address. */
const CONFIGURATION = `
using Workerd = import "/workerd/workerd.capnp";

const config :Workerd.Config = (
  services = [
    (name = "main", worker = (
      modules = [(name = "main", esModule = embed "worker.js")], compatibilityDate = "2025-06-01", globalOutbound = "loopback")),
    (name = "loopback", network = (allow = ["127.0.0.1/32"]))],
  sockets = [(name = "http", address = "127.0.0.1:0", http = (), service = "main")]);
`;

/** Starts the Worker, and returns its URL. */
async function startWorker(t: TestContext): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "likewise-"));
  const stdin = { contents: WORKER, resolveDir: process.cwd() };
  await build({ stdin, bundle: true, format: "esm", outfile: join(folder, "worker.js") });
  writeFileSync(join(folder, "config.capnp"), CONFIGURATION);
  const program: string = createRequire(import.meta.url)("workerd").default;
  // workerd reports its port to the control descriptor, which is its standard output here.
  const child = spawn(program, ["serve", "config.capnp", "--control-fd=1"], { cwd: folder, stdio: ["ignore", "pipe", "inherit"] });
  const exited = once(child, "exit");
  t.after(async () => {
    child.kill("SIGKILL");
    await exited;
    rmSync(folder, { recursive: true });
  });
  let output = "";
  child.stdout.on("data", (text) => (output += text));
  const { port } = await eventually(() => JSON.parse(output));
  return `http://127.0.0.1:${port}`;
}

test("a Cloudflare Worker writes, reads and streams, also through redirects", async (t) => {
  const worker = await startWorker(t);
  for (const faults of [[], [307, 308, 303, 302]]) {
    const proxy = await startProxy(t, (await startNode(t)).url);
    proxy.faults = faults;
    const response = await fetch(worker, { method: "POST", body: JSON.stringify([proxy.url]) });
    deepEqual(await response.json(), [true, 1, 2, 2, "p", "p", 2]);
  }
});

test("a Cloudflare Worker switches to the next node after a network failure", async (t) => {
  const [worker, stopped, running] = await Promise.all([startWorker(t), startNode(t), startNode(t)]);
  await stopped.kill();
  const response = await fetch(worker, { method: "POST", body: JSON.stringify([stopped.url, running.url]) });
  deepEqual(await response.json(), [true, 1, 2, 2, "p", "p", 2]);
});
