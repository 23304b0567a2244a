// The route for Express of docs/building/logins.md, in the sites that owners have.

import { equal, ok, rejects } from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { type TestContext, test } from "node:test";

import { Likewise } from "likewise";

import { writeKeys } from "./jwt.js";
import { codeOf } from "./manual.js";
import { eventually, startNode } from "./nodes.js";

const [ROUTE] = codeOf("building/logins.md")("In Express");
const SITES = [
  { file: "app.cjs", firstLine: 'const express = require("express4");' },
  { file: "app.mjs", firstLine: 'import express from "express";' },
  { file: "app.cjs", firstLine: 'const express = require("express");' },
  { file: "app.mjs", firstLine: 'import express from "express4";' },
];

/** The user 1234 is logged in, unless the query has `guest`. The site prints its port. */
const appWith = (firstLine: string, keys: string) => `${firstLine}
const app = express();
app.use((request, _, next) => {
  request.session = "guest" in request.query ? {} : { userId: 1234 };
  next();
});
${ROUTE.replace("/etc/likewise/site-key.json", keys)}
const server = app.listen(0, "127.0.0.1", () => console.log(server.address().port));
`;

/** Returns the address of the site's route. */
async function startSite(t: TestContext, file: string): Promise<string> {
  const site = spawn(process.execPath, [file]);
  t.after(() => site.kill());
  let [port, errors] = ["", ""];
  site.stdout.on("data", (text) => (port += text));
  site.stderr.on("data", (text) => (errors += text));
  await eventually(() => ok(port.endsWith("\n"), `the site has not started: ${errors}`));
  return `http://127.0.0.1:${port.trim()}/like-token`;
}

for (const { file, firstLine } of SITES) {
  test(`the route works after ${firstLine}`, async (t) => {
    // The folder is inside the application, so that it finds Express.
    const folder = resolve(mkdtempSync("express-"));
    t.after(() => rmSync(folder, { recursive: true }));
    const keys = writeKeys(folder);
    const node = await startNode(t, "--jwks-file", keys, "--jwt-issuer", "https://shop.example", "--jwt-audience", "likes", "--jwt-posts");
    writeFileSync(`${folder}/${file}`, appWith(firstLine, keys));
    const route = await startSite(t, `${folder}/${file}`);

    // Express 4 parses one value as a string, and many values as an object.
    for (const count of [1, 100]) {
      const query = Array.from({ length: count }, (_, number) => `post=product%2F${number + 1}`).join("&");
      const { token } = await (await fetch(`${route}?${query}`)).json();
      equal((await new Likewise(node.url, { token }).like(`product/${count}`, "1234")).likes, 1);
    }

    const { token, guest } = await (await fetch(`${route}?guest&post=product%2F1&post=draft`)).json();
    equal(token, null);
    const asGuest = new Likewise(node.url, { token: guest });
    equal((await asGuest.count("product/1")).likes, 1);
    await rejects(asGuest.count("draft"), { status: 403 });
    await rejects(asGuest.like("product/1", "undefined"), { status: 403 });

    // In Express 4, a rejected promise of a route would end the whole site.
    rmSync(keys);
    equal((await fetch(route)).status, 500);
    writeKeys(folder);
    equal((await fetch(route)).status, 200);
  });
}
