// The client for tests that replace the global `fetch`, which the client does not use in Node.js by default.
// This client keeps the order of its URLs, so that a test knows which node gets the first request.

import { type ClientOptions, Likewise } from "likewise";

export class FetchClient extends Likewise {
  constructor(urls: ConstructorParameters<typeof Likewise>[0], options: ClientOptions = {}) {
    super(urls, { keepOrder: true, ...options, fetch: (url, request) => fetch(url, request) });
  }
}
