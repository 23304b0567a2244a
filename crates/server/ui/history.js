// When a post or the whole site got its likes: a bar for each hour, day or week, and the same numbers as text and as a table.

import { get } from "./api.js";
import { byId, find, h, list, mark, say, svg } from "./dom.js";
import { less, withDownvotes } from "./downvotes.js";
import { capitalized, count, counted, sentence } from "./format.js";
import { query } from "./subject.js";

/** The time zone of days and weeks: the browser's, or "" for UTC if the node does not know that one. */
let zone = new Intl.DateTimeFormat().resolvedOptions().timeZone ?? "";

/** A bar of the plot. It has the likes from `since` on and before `until`. Its `tick` is a shorter name. */
/** @typedef {{ name: string, tick: string, unit: string, likes: number, downvotes: number, since: string, until: string }} Step */

const DAYS = { step: "1d", unit: "day", hours: 25, tick: { month: "short", day: "numeric" } };
const MONTH = { month: "short", year: "numeric" };

/** The steps of each period, of which the last has only begun. A step has at most so many `hours`, also when summer time ends. */
const PERIODS = {
  "24h": { since: "23h", step: "1h", unit: "hour", hours: 1, tick: { timeStyle: "short" } },
  "7d": { since: "6d", ...DAYS },
  "30d": { since: "29d", ...DAYS },
  "52w": { since: "51w", step: "1w", unit: "week", hours: 169, tick: MONTH },
  all: { since: "50y", step: "4w", unit: "four-week period", hours: 673, tick: MONTH },
};

/** The steps that the plot of all time has at least, and the names below a plot. */
const STEPS_MIN = 13;
const TICKS_MAX = 4;

/** The height of the plot, and of its smallest bar. */
const HEIGHT = 100;
const BAR_MIN = 1;

/**
 * Loads the steps of a period from the history at `path`.
 * @type {(path: string, period: string, selection: { kind: string, prefix?: string, since?: string }) => Promise<Step[]>}
 */
export async function loadSteps(path, period, selection) {
  const { since, step, unit, hours, tick } = PERIODS[period];
  const tz = zone;
  let all, down;
  try {
    [all, down] = await withDownvotes(selection.kind, (kind) => get(`${path}${query({ since, step, tz, ...selection, kind })}`));
  } catch (error) {
    if (error.type !== "invalid-parameter" || !tz) throw error;
    zone = "";
    return loadSteps(path, period, selection);
  }
  const downvotes = new Map(down?.steps.map(({ at, likes }) => [at, likes]));
  const [names, ticks] = [{ dateStyle: "medium", timeStyle: hours > 1 ? undefined : "short" }, tick]
    .map((style) => new Intl.DateTimeFormat(undefined, { ...style, timeZone: tz || "UTC" }));
  const first = period === "all" ? all.steps.findIndex(({ likes }, index) => likes || index >= all.steps.length - STEPS_MIN) : 0;
  return all.steps.slice(first).map(({ at, likes }, index, steps) => ({
    name: `${names.format(new Date(at))}${tz ? "" : " UTC"}`,
    tick: ticks.format(new Date(at)),
    unit,
    likes: less(likes, downvotes.get(at)),
    downvotes: downvotes.get(at) ?? 0,
    since: at,
    until: steps[index + 1]?.at ?? new Date(Date.parse(at) + hours * 3_600_000).toISOString(),
  }));
}

/** @type {(steps: Step[], field: "likes" | "downvotes") => number} */
export const sumOf = (steps, field) => steps.reduce((sum, step) => sum + step[field], 0);

/** Shows the steps. `all` is the count of all time, and `noun` what is counted. @type {(steps: Step[], all: number, noun: string) => void} */
export function showSteps(steps, all, noun) {
  const filled = steps.filter(({ likes }) => likes > 0).reverse();
  say(byId("history-words"), words(steps, all, noun));
  draw(steps, noun);
  say(byId("numbers-unit"), capitalized(steps[0].unit));
  list(byId("numbers").querySelector("tbody"), filled, {
    key: ({ name }) => name,
    make: ({ name }) => h("tr", {}, h("th", { scope: "row", text: name }), h("td", { class: "number" })),
    fill: (row, { likes }) => say(row.lastChild, count(likes)),
  });
  byId("history-plot").hidden = false;
  byId("numbers").hidden = filled.length === 0;
}

/** @param {import("./client.js").LikewiseError} problem */
export function showFailure({ type, message }) {
  say(byId("history-words"), sentence(message));
  // The page is live while only a shard is missing, so an old plot would look current.
  if (type === "shard-unreachable") byId("history-plot").hidden = byId("numbers").hidden = true;
}

/** The plot in words. Likes that are older than the period or have no known time are in no bar. */
function words(steps, all, noun) {
  const sum = sumOf(steps, "likes");
  const most = steps.reduce((a, b) => (b.likes > a.likes ? b : a));
  const others = all - sum;
  return [
    `${sum ? counted(sum, noun) : `No ${noun}s`} since ${steps[0].name}.`,
    sum && `Most in one ${most.unit}: ${count(most.likes)} (${most.name}).`,
    others > 0 && `${count(others)} more ${others === 1 ? "is outside this period or has" : "are outside this period or have"} no known time.`,
  ].filter(Boolean).join(" ");
}

/** The top of a scale: a round number whose half is round and whole too. @param {number} most */
function topOf(most) {
  const unit = 10 ** Math.floor(Math.log10(Math.max(most, 1)));
  return [1, 1.2, 1.6, 2, 3, 4, 5, 6, 8, 10].map((times) => times * unit).find((top) => top >= most && top % 2 === 0) ?? most;
}

function draw(steps, noun) {
  const top = topOf(Math.max(...steps.map(({ likes }) => likes)));
  const bars = steps.map(({ name, likes }, index) => {
    const height = likes && Math.max(BAR_MIN, (HEIGHT * likes) / top);
    return svg("rect", { x: index + 0.12, y: HEIGHT - height, width: 0.76, height },
      svg("title", {}, `${name}: ${counted(likes, noun)}`));
  });
  const picture = find("history");
  mark(picture, { viewBox: `0 0 ${steps.length} ${HEIGHT}`, "aria-label": `${capitalized(noun)}s by ${steps[0].unit}` });
  picture.replaceChildren(...bars);
  find("scale").replaceChildren(...[top, top / 2, 0].map((likes) => h("span", { text: count(likes) })));
  const every = Math.ceil(steps.length / TICKS_MAX);
  const middle = Math.floor((every - 1) / 2);
  byId("ticks").replaceChildren(...steps.map(({ tick }, index) => h("span", { text: index % every === middle ? tick : "" })));
}
