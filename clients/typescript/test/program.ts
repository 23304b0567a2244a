// Small programs that use the package in a process of their own.

import { execFile } from "node:child_process";
import { promisify } from "node:util";

interface Settings {
  flags?: string[];
  /** A variable with the value `undefined` is removed. */
  env?: Record<string, string | undefined>;
}

/** Writes, reads and streams at the URL in the program's argument, and prints the results. */
export const TOUR = `
import("likewise").then(async ({ Likewise }) => {
  const likes = new Likewise(process.argv[1], { attempts: 1 });
  const results = [(await likes.like("p", "ann")).liked, (await likes.write([{ post: "p", user: "bob" }])).changed];
  for (const count of await Promise.all([likes.count("p"), likes.count("q")])) results.push(count.likes);
  for await (const line of likes.export()) results.push(line.post);
  for await (const event of likes.events({ posts: ["p"] })) {
    if (event.type === "count") return [...results, event.likes].join(" ");
  }
}).catch((error) => error.message).then(console.log);
`;
/** What `TOUR` prints with an empty node. */
export const TOUR_OUTPUT = "true 1 2 0 p p 2";

/** Waits until the program ends by itself, and returns its output. */
export async function runProgram(source: string, url: string, { flags = [], env }: Settings = {}): Promise<string> {
  const options = { env: { ...process.env, ...env }, timeout: 120_000 };
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, "--eval", source, url], options);
  return stdout.trim();
}
