// A node behind TLS, with a certificate that the test makes.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer as createHttpServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { type TestContext, test } from "node:test";
import { createServer } from "node:tls";

import { Likewise } from "likewise";

import { serve, startNode } from "./nodes.js";
import { TOUR, TOUR_OUTPUT, runProgram } from "./program.js";

/** Starts a node, and a proxy with a certificate for `localhost`. A program with the variables `trust` accepts that certificate. */
async function startSecureNode(t: TestContext) {
  const node = await startNode(t, "--in-memory");
  const folder = mkdtempSync(join(tmpdir(), "likewise-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const [key, certificate] = [join(folder, "key.pem"), join(folder, "certificate.pem")];
  const words = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost";
  execFileSync("openssl", [...words.split(" "), "-keyout", key, "-out", certificate], { stdio: "pipe" });
  /** The name that the client has asked for in each connection. */
  const serverNames: unknown[] = [];
  const proxy = createServer({ key: readFileSync(key), cert: readFileSync(certificate) }, (socket) => {
    serverNames.push(socket.servername);
    pipeline(socket, connect(Number(new URL(node.url).port), "127.0.0.1"), socket, () => {});
  });
  t.after(() => void proxy.close());
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const url = `https://localhost:${(proxy.address() as AddressInfo).port}`;
  return { url, serverNames, direct: new Likewise(node.url), trust: { NODE_EXTRA_CA_CERTS: certificate } };
}

test("a client writes, reads and streams over HTTPS, and reuses its connections", async (t) => {
  const { url, serverNames, trust } = await startSecureNode(t);
  equal(await runProgram(TOUR, url, { env: trust }), TOUR_OUTPUT);
  deepEqual(new Set(serverNames), new Set(["localhost"]));
  ok(serverNames.length < 5, `${serverNames.length} connections for 5 requests`);
});

test("a client follows a redirect from HTTP to HTTPS", async (t) => {
  const { url, trust } = await startSecureNode(t);
  const plain = await serve(t, (request, response) => response.writeHead(301, { Location: url + request.url }).end());
  equal(await runProgram(TOUR, plain, { env: trust }), TOUR_OUTPUT);
});

test("with NODE_USE_ENV_PROXY, a client goes through the proxy of the environment", async (t) => {
  const { url, serverNames, trust } = await startSecureNode(t);
  const { host, port } = new URL(url);
  const tunnels: unknown[] = [];
  const proxy = createHttpServer().on("connect", (request, socket) => {
    tunnels.push(request.url);
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    pipeline(socket, connect(Number(port), "127.0.0.1"), socket, () => {});
  });
  t.after(() => void proxy.close());
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const address = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const env = { ...trust, NODE_USE_ENV_PROXY: "1", https_proxy: address, no_proxy: "", NO_PROXY: "" };
  equal(await runProgram(TOUR, url, { env }), TOUR_OUTPUT);
  deepEqual(new Set(tunnels), new Set([host]));
  ok(serverNames.length <= tunnels.length, "a connection has bypassed the proxy");
});

test("a client refuses an unknown certificate, and one for another name", async (t) => {
  const { url, direct, trust } = await startSecureNode(t);
  match(await runProgram(TOUR, url), /^no answer from https:.*self.signed certificate/);
  match(await runProgram(TOUR, url.replace("localhost", "127.0.0.1"), { env: trust }), /^no answer from https:.*does not match/);
  deepEqual(await Array.fromAsync(direct.export()), []);
});
