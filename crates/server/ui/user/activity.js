// The chart on the page of a user. The API has no history of a user, so the page counts the user's latest likes by day.

import { get } from "../shared/api.js";
import { PACES, named, sumOf } from "../shared/periods.js";
import { byId, find, say } from "../shared/dom.js";
import { count } from "../shared/format.js";
import { showSteps } from "../shared/bar-chart.js";
import { query } from "../shared/subject.js";

const DAYS = 30;

/** The likes that the chart counts, which is the most that one request returns. */
const LIKES_MAX = 1_000;

/**
 * Loads the last days of the user at `path`. Returns a function that shows them, and calls them by the selector `noun`.
 * @type {(path: string, kind: string) => Promise<(noun: string) => void>}
 */
export async function loadActivity(path, kind) {
  const today = new Date();
  const days = Array.from({ length: DAYS }, (_, day) => new Date(today.getFullYear(), today.getMonth(), today.getDate() - DAYS + 1 + day));
  const { likes, next } = await get(`${path}/likes${query({ kind, since: days[0].toISOString(), limit: LIKES_MAX })}`);
  /** @type {string[]} */
  const dates = likes.map((/** @type {{ at: string }} */ { at }) => new Date(at).toDateString());
  const counts = days.map((day) => ({ at: day.toISOString(), likes: dates.filter((date) => date === day.toDateString()).length }));
  const steps = named(counts, PACES.days);
  return (noun) => {
    showSteps(steps, 0, noun);
    say(find("recent"), `${count(sumOf(steps))}${next ? "+" : ""}`);
    if (next) say(byId("history-words"), `The chart has only the newest ${count(LIKES_MAX)}.`);
    byId("history-plot").hidden = sumOf(steps) === 0;
  };
}
