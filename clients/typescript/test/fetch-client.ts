// The client for tests that replace the global `fetch`, which the client does not use in Node.js by default.
// This client keeps the order of its URLs, so that a test knows which node gets the first request.

import type * as likewise from "likewise";

/** The entry point that other runtimes get. The option `fetch` is no substitute, because it keeps each count alone. */
const portable: typeof likewise = await import(import.meta.resolve("likewise").replace(/node\.js$/, "index.js"));

export class FetchClient extends portable.Likewise {
  constructor(urls: ConstructorParameters<typeof likewise.Likewise>[0], options: likewise.ClientOptions = {}) {
    super(urls, { keepOrder: true, ...options });
  }
}
