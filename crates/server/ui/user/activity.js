// The chart on the page of a user. The API has no history of a user, so the page counts the user's latest likes by day.

import { get } from "../shared/api.js";
import { PACES, named, sumOf } from "../shared/periods.js";
import { byId, find, say, svg } from "../shared/dom.js";
import { count, dayAndTime } from "../shared/format.js";
import { showSteps } from "../shared/bar-chart.js";
import { query } from "../shared/subject.js";

const DAYS = 30;

/** The likes that the chart counts, which is the most that one request returns. */
const LIKES_MAX = 1_000;

/**
 * Loads the last days of the user at `path`. Returns the `kinds` of these likes, and `show(noun)`, which shows the days
 * and calls the likes by the selector `noun`.
 * @type {(path: string, kind: string) => Promise<{ kinds: string[], show: (noun: string) => void }>}
 */
export async function loadActivity(path, kind) {
  const today = new Date();
  const days = Array.from({ length: DAYS }, (_, day) => new Date(today.getFullYear(), today.getMonth(), today.getDate() - DAYS + 1 + day));
  const { likes, next } = await get(`${path}/likes${query({ kind, since: days[0].toISOString(), limit: LIKES_MAX })}`);
  /** @type {string[]} */
  const dates = likes.map((/** @type {{ at: string }} */ { at }) => new Date(at).toDateString());
  const counts = days.map((day) => ({ at: day.toISOString(), likes: dates.filter((date) => date === day.toDateString()).length }));
  const steps = named(counts, PACES.days);
  // With more likes, the day of the oldest counted like is incomplete, and nothing is known of the days before.
  const firstCounted = next ? steps.findIndex(({ likes }) => likes > 0) : -1;
  for (const step of steps.slice(0, firstCounted + 1)) step.name += step.likes ? " (partly counted)" : " (not counted)";

  /** @param {string} noun */
  function show(noun) {
    showSteps(steps, 0, noun);
    say(find("recent"), `${count(sumOf(steps))}${next ? "+" : ""}`);
    byId("history-plot").hidden = sumOf(steps) === 0;
    byId("history-words").className = next ? "notice warn" : "small muted";
    if (!next) return;
    find("history").prepend(svg("path", { class: "uncounted", d: `M0 0H${firstCounted + 1}V100H0Z` }));
    const counted = `It counts only the newest ${count(LIKES_MAX)}, back to ${dayAndTime(likes.at(-1).at)}`;
    say(byId("history-words"), `This chart is incomplete. ${counted}. The shaded days may have more.`);
  }
  return { kinds: likes.flatMap((/** @type {{ kind?: string }} */ { kind }) => kind ?? []), show };
}
