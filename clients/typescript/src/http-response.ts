// A response of `node:http`, in the shape of a response of `fetch`.

/// <reference types="node" />
import type { IncomingMessage } from "node:http";
import { type Readable, pipeline } from "node:stream";
import { createGunzip } from "node:zlib";

/** Has only the members that this package uses. A real `Response` would take more CPU time than the request. */
export class HttpResponse implements Pick<Response, "status" | "ok" | "redirected" | "text" | "json"> {
  readonly status: number;
  readonly ok: boolean;
  readonly redirected = false;
  readonly headers: HttpHeaders;
  readonly #message: IncomingMessage;
  readonly #content: Readable;
  #body: ReadableStream<Uint8Array> | undefined;

  constructor(message: IncomingMessage) {
    this.status = message.statusCode ?? 0;
    this.ok = this.status >= 200 && this.status < 300;
    this.#message = message;
    this.headers = new HttpHeaders(message);
    // The pipeline passes an error on to its last stream, where the reader finds the error.
    this.#content = message.headers["content-encoding"] === "gzip" ? pipeline(message, createGunzip(), () => {}) : message;
  }

  asResponse(): Response {
    return this as unknown as Response;
  }

  get body(): ReadableStream<Uint8Array> {
    return (this.#body ??= webStreamOf(this.#content));
  }

  text(): Promise<string> {
    const content = this.#content;
    return new Promise((done, fail) => {
      if (content.destroyed) return fail(content.errored);
      const chunks: Buffer[] = [];
      content.on("data", (chunk: Buffer) => chunks.push(chunk));
      content.on("end", () => done(Buffer.concat(chunks).toString()));
      content.on("error", fail);
    });
  }

  async json() {
    // A short answer arrives together with its headers.
    const isThere = this.#content === this.#message && this.#message.complete && !this.#message.destroyed;
    return JSON.parse(isThere ? bufferedText(this.#message) : await this.text());
  }
}

/** Reads a message that has arrived completely. In early releases of Node.js 26, one call of `read` returns only one chunk. */
function bufferedText(message: IncomingMessage): string {
  const chunks: Buffer[] = [];
  for (let chunk = message.read(); chunk !== null; chunk = message.read()) chunks.push(chunk);
  return Buffer.concat(chunks).toString();
}

class HttpHeaders implements Pick<Headers, "get" | "has"> {
  readonly #values: IncomingMessage["headers"];

  constructor(message: IncomingMessage) {
    this.#values = message.headers;
  }

  get(name: string) {
    return this.#values[name.toLowerCase()]?.toString() ?? null;
  }

  has(name: string) {
    return this.get(name) !== null;
  }
}

/** Reads a chunk only when the consumer asks for one. `Readable.toWeb` is experimental, and reads far ahead. */
function webStreamOf(content: Readable): ReadableStream<Uint8Array> {
  const chunks = content[Symbol.asyncIterator]();
  const source: UnderlyingDefaultSource<Uint8Array> = {
    async pull(controller) {
      const { value, done } = await chunks.next();
      if (done) controller.close();
      else controller.enqueue(value);
    },
    cancel: () => void content.destroy(),
  };
  return new ReadableStream(source, { highWaterMark: 0 });
}
