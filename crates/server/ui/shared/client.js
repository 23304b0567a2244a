// What the pages use of the TypeScript client. A node serves this file with the imported modules in place of the imports,
// as it does with like-button.js: see src/http/assets/elements.rs.

import { Connection, LikewiseError } from "../../../../clients/typescript/src/embedded/connection.js";
import { fieldOf, streamEvents } from "../../../../clients/typescript/src/embedded/events.js";
import { endOfRound, groupOf } from "../../../../clients/typescript/src/embedded/kind.js";
import { dotIdIn } from "../../../../clients/typescript/src/embedded/urls.js";

export { Connection, LikewiseError, dotIdIn, endOfRound, fieldOf, groupOf, streamEvents };
