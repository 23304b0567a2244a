// A project with `"module": "commonjs"`, as NestJS generates it.

import { equal } from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";

import { startNode } from "./nodes.js";

const PROGRAM = `
import { Likewise, LikewiseError, type Written } from "likewise";
import { LikeButton } from "likewise/elements";
import { LikeReactions } from "likewise/react";
import { temporaryNode } from "likewise/testing";

new Likewise(process.argv[2]).like("p", "ann").then((like: Written) => {
  console.log(String(like.likes), LikewiseError.name, LikeButton.name, LikeReactions.name, temporaryNode.name);
});
declare const process: { argv: string[] };
`;

test("a CommonJS project compiles and runs", async (t) => {
  const { url } = await startNode(t);
  // The folder is inside the application, so that it finds the installed package.
  const cwd = mkdtempSync("commonjs-");
  t.after(() => rmSync(cwd, { recursive: true }));
  const compilerOptions = { module: "commonjs", target: "es2021", strict: true, skipLibCheck: true, types: [] };
  writeFileSync(`${cwd}/tsconfig.json`, JSON.stringify({ compilerOptions }));
  writeFileSync(`${cwd}/package.json`, "{}");
  writeFileSync(`${cwd}/main.ts`, PROGRAM);
  const run = async (...words: string[]) => (await promisify(execFile)(process.execPath, words, { cwd })).stdout;
  // In such a project, TypeScript 5 ignores `exports` in package.json, and needs `types` and `typesVersions`.
  await run(resolve("node_modules/typescript5/bin/tsc"), "--noEmit");
  await run(resolve("node_modules/typescript/bin/tsc"));
  const expected = "1 LikewiseError LikeButton LikeReactions temporaryNode\n";
  equal(await run("main.js", url), expected);
  // With this flag, `require` can't load ES modules, as in Jest.
  equal(await run("--no-require-module", "main.js", url), expected);
});
