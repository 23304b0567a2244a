// The client goes through a proxy exactly if `fetch` does. All servers are on loopback.

import { equal, match } from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";

import { serve } from "./nodes.js";
import { runProgram } from "./program.js";

const UNSET = ["http_proxy", "https_proxy", "no_proxy", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "NODE_USE_ENV_PROXY"];
const CLEAN_ENV = Object.fromEntries(UNSET.map((name) => [name, undefined]));
const SET_PROXY = 'require("node:http").setGlobalProxyFromEnv()';

/** Starts a proxy that answers each request itself, also inside a tunnel. It never answers for the post `silent`. */
async function startForwardProxy(t: TestContext): Promise<string> {
  const proxy = createServer(({ url }, response) => url?.endsWith("/silent") || response.end('{"post":"proxy"}'));
  proxy.on("connect", (_, socket) => {
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    proxy.emit("connection", socket);
  });
  t.after(() => void proxy.close());
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  return `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}

/** Runs `code` with a client `likes`, and with a function that prints who has answered that client and `fetch`. */
async function run(t: TestContext, code: string, env: Record<string, string> = {}): Promise<string> {
  const node = await serve(t, (_, response) => response.end('{"post":"node"}'));
  const source = `
    const dns = require("node:dns");
    const { lookup } = dns;
    dns.lookup = (_name, ...rest) => lookup("127.0.0.1", ...rest);
    const url = process.argv[1];
    const { Likewise } = require("likewise");
    const likes = new Likewise(url, { attempts: 1 });
    const printRoutes = async () => console.log((await likes.count("p")).post, (await (await fetch(url)).json()).post);
    (async () => { ${code} })();
  `;
  const url = node.replace("127.0.0.1", "likes.site.test");
  return runProgram(source, url, { env: { ...CLEAN_ENV, HTTP_PROXY: await startForwardProxy(t), ...env } });
}

test("a proxy that a program sets and removes holds for a client that is already in use", async (t) => {
  const code = `await printRoutes(); const restore = ${SET_PROXY}; await printRoutes(); restore(); await printRoutes();`;
  equal(await run(t, code), "node node\nproxy proxy\nnode node");
});

test("a proxy of the package undici holds for the client", async (t) => {
  const code = `
    const { ProxyAgent, setGlobalDispatcher } = require("undici");
    setGlobalDispatcher(new ProxyAgent(process.env.HTTP_PROXY));
    await printRoutes();
  `;
  equal(await run(t, code), "proxy proxy");
});

const ROUTE_WITH_NO_PROXY = { "other.test": "proxy", "site.test": "node", "other.test likes.site.test": "node" };

for (const [NO_PROXY, route] of Object.entries(ROUTE_WITH_NO_PROXY)) {
  test(`NO_PROXY means the same as for fetch: ${NO_PROXY}`, async (t) => {
    equal(await run(t, "await printRoutes()", { NO_PROXY, NODE_USE_ENV_PROXY: "1" }), `${route} ${route}`);
    equal(await run(t, `${SET_PROXY}; await printRoutes()`, { NO_PROXY }), `${route} ${route}`);
  });
}

test("a timeout ends a request through a proxy", async (t) => {
  const code = 'await new Likewise(url, { attempts: 1, timeout: 200 }).count("silent").catch((error) => console.log(error.message))';
  match(await run(t, code, { NODE_USE_ENV_PROXY: "1" }), /timeout after 200 ms/);
});
