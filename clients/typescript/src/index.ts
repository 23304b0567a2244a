// The entry point `likewise`: the client, for browsers and servers.

// `export type *` would need TypeScript 5 in the application.
export * from "./api.js";
export { Likewise } from "./client.js";
export { LikewiseError } from "./embedded/connection.js";
export * from "./options.js";
export type { Page, Pages } from "./pages.js";
