// The page "Likes": how the site is doing, and one line about the server.

import { get, isDenied } from "../shared/api.js";
import { connection, labelSample } from "../shared/connection.js";
import { byId, find } from "../shared/dom.js";
import { later } from "./later.js";
import { latestLikes } from "./latest.js";
import { overview } from "./overview.js";
import { poll } from "../shared/poll.js";
import { showLost, updateStatus } from "./status.js";
import { keepView, pageOf } from "../shared/subject.js";

/** @typedef {import("../shared/health.js").Cluster} Cluster */

/** Milliseconds between two requests for the state of the server. */
const INTERVAL = 5_000;

let hasBegun = false;

/** Starts after the first answer, which shows whether a token is needed. */
function begin() {
  hasBegun = true;
  const updateSoon = overview(latestLikes(() => updateSoon()));
}

/** @type {HTMLInputElement} */
const user = byId("user");
user.form?.addEventListener("submit", async (event) => {
  event.preventDefault();
  const known = await later(import("../shared/similar.js")).then(({ knownUser }) => knownUser(user.value)).catch(() => "");
  location.href = pageOf("user", known || user.value);
});
addEventListener("pagehide", keepView);

const connected = connection({ badge: find("connection"), place: byId("notices"), retry: () => polling.now() });
const polling = poll(
  async () => {
    /** @type {Cluster} */
    const cluster = await get("v1/cluster");
    labelSample(cluster);
    if (!hasBegun) begin();
    await updateStatus(cluster);
  },
  {
    interval: INTERVAL,
    onLive: connected.live,
    onLost(error, milliseconds) {
      showLost(error);
      connected.lost(error, milliseconds);
      if (isDenied(error)) polling.stop();
    },
  },
);
