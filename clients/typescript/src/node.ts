// The entry point `likewise` in Node.js, whose `fetch` takes several times the CPU time of `node:http`.
//
// In package.json, some conditions come before `node`. Next.js (`react-server`) learns from `fetch` that a page is dynamic,
// and would otherwise freeze a count during the build. The other runtimes lack `node:http`, or only imitate that module.

import { Likewise as PortableLikewise } from "./client.js";
import { httpTransport } from "./http-transport.js";

export * from "./index.js";

/** A client of a Likewise cluster. Every request is retried, at the next URL if there are several. */
export class Likewise extends PortableLikewise {
  protected static override readonly transport = httpTransport;
}
