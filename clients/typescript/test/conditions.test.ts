// Which transport a program gets from the conditions in package.json, and from the option `fetch`.

import { equal } from "node:assert/strict";
import { test } from "node:test";

import { startNode } from "./nodes.js";
import { runProgram } from "./program.js";

const LOADERS = { import: 'import("likewise")', require: 'Promise.resolve(require("likewise"))' };
/** With this flag, `require` can't load ES modules, as in Jest. */
const ONLY_COMMONJS = "--no-require-module";

/** A program that prints the transport of one count. It replaces `fetch` after loading the package, as frameworks may do. */
const programWith = (loader: string, options = "{}") => `
${loader}.then(async ({ Likewise }) => {
  let transport = "node:http";
  const spy = (name) => async () => ((transport = name), new Response("{}"));
  const likes = new Likewise(process.argv[1], ${options});
  globalThis.fetch = spy("fetch");
  await likes.count("p");
  console.log(transport);
});
`;

for (const [name, loader] of Object.entries(LOADERS)) {
  test(`Node.js uses node:http, unless another condition comes first: ${name}`, async (t) => {
    const { url } = await startNode(t, "--in-memory");
    const transportWith = (...flags: string[]) => runProgram(programWith(loader), url, { flags });
    equal(await transportWith(), "node:http");
    equal(await transportWith(ONLY_COMMONJS), "node:http");
    for (const condition of ["react-server", "workerd", "edge-light", "browser", "bun", "deno"]) {
      equal(await transportWith(`--conditions=${condition}`, ONLY_COMMONJS), "fetch", condition);
    }
  });
}

test("the option `fetch` replaces each default", async (t) => {
  const { url } = await startNode(t, "--in-memory");
  for (const flags of [[], ["--conditions=react-server"]]) {
    equal(await runProgram(programWith(LOADERS.import, '{ fetch: spy("option") }'), url, { flags }), "option");
  }
});
