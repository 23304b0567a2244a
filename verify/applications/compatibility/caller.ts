// Makes calls with the TypeScript package of either release.
// Each line of the input is a call of seeded_calls.py, and each line of the output is the result. caller.py does the same.

import { createInterface } from "node:readline";

import { Likewise, type LikewiseError } from "likewise";

interface Call {
  url: string;
  /** In seconds. */
  timeout: number;
  client: string;
  /** The name in Python, such as `clear_post`. */
  method: string;
  arguments: unknown[];
  options: object;
}

async function resultOf(client: Likewise, call: Call): Promise<object> {
  const method = call.method.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());
  try {
    const answer = await Reflect.get(client, method).call(client, ...call.arguments, call.options);
    if (Array.isArray(answer)) return { value: answer };
    if (!(Symbol.asyncIterator in answer)) return answer;
    return { items: await Array.fromAsync(answer) };
  } catch (error) {
    const { name, status, type, isTemporary } = error as LikewiseError;
    return { error: name, status, type, isTemporary };
  }
}

const clients = new Map<string, Likewise>();
for await (const line of createInterface({ input: process.stdin })) {
  const call: Call = JSON.parse(line);
  const client = clients.get(call.client) ?? new Likewise(call.url, { timeout: call.timeout * 1000 });
  clients.set(call.client, client);
  console.log(JSON.stringify(await resultOf(client, call)));
}
