// The load behind a proxy that blocks /metrics, from what the API tells: the likes, their pace, and the time of an answer.

import { get } from "../shared/api.js";
import { count, counted, duration } from "../shared/format.js";
import { tileRow } from "./tiles.js";

/** Milliseconds between two updates. Counting the likes of all posts takes the node longer than its metrics do. */
const INTERVAL = 10_000;

/** Creates the tiles in `place`. Returns `update(seconds)`, which takes the time of the node's latest answer. @param {HTMLElement} place */
export function loadTiles(place) {
  const tile = tileRow(place);
  const stored = tile("likes", "Stored, all kinds", ["stored"], count);
  const pace = tile("pace", "New in a minute", ["new"], count);
  const answers = tile("answer", "Answer time", ["answer"], duration);
  pace.choose();
  let updated = -Infinity;

  return async (/** @type {number} */ seconds) => {
    answers.show([seconds], [duration(seconds), ""], "from this browser");
    if (performance.now() - updated < INTERVAL) return;
    updated = performance.now();
    try {
      const [total, { steps }] = await Promise.all([get("v1/total?kind=*"), get("v1/history?kind=*&since=59m&step=1m")]);
      stored.show([total.likes], [count(total.likes), ""], `on ${counted(total.posts, "post")}`);
      /** @type {{ at: number, values: number[] }[]} */
      const minutes = steps.map(({ at, likes }) => ({ at: Date.parse(at), values: [likes] }));
      const sum = minutes.reduce((sum, { values }) => sum + values[0], 0);
      // The last minute has only begun.
      const whole = minutes.slice(0, -1);
      pace.replace(whole, [count(whole[whole.length - 1].values[0]), ""], `${count(sum)} in the last hour`);
    } catch (error) {
      for (const failed of [stored, pace]) failed.show([null], ["–", ""], error.message);
    }
  };
}
