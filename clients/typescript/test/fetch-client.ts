// The client for tests that replace the global `fetch`, which the client does not use in Node.js by default.

import { type ClientOptions, Likewise } from "likewise";

export class FetchClient extends Likewise {
  constructor(urls: ConstructorParameters<typeof Likewise>[0], options: ClientOptions = {}) {
    super(urls, { ...options, fetch: (url, request) => fetch(url, request) });
  }
}
