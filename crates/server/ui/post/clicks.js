// The TypeScript client's rule for clicks. A node joins this file like client.js, and only pages with buttons load it.

import { Clicks } from "../../../../clients/typescript/src/embedded/clicks.js";

export { Clicks };
