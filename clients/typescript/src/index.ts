// The entry point `likewise`: the client, for browsers and servers.

export type * from "./api.js";
export { Likewise } from "./client.js";
export { LikewiseError } from "./embedded/connection.js";
export type * from "./options.js";
export type { Page, Pages } from "./pages.js";
