// The periods that an owner can choose, and their steps: the likes of each hour, day or week, from the history routes.

import { get, keep } from "./api.js";
import { h } from "./dom.js";
import { parameter, query, remember } from "./subject.js";

/**
 * @typedef {object} Step A bar of a chart. It has the likes from `since` on and before `until`.
 * @property {string} name
 * @property {string} tick a shorter name
 * @property {string} unit
 * @property {number} likes
 * @property {string} since
 * @property {string} until
 */

/** @typedef {{ kind: string, prefix?: string, until?: string }} Selection */
/** @typedef {{ step: string, unit: string, minutes: number, tick: Intl.DateTimeFormatOptions }} Pace */

/** The time zone of days and weeks: the browser's, or "" for UTC if the node does not know that one. */
let zone = new Intl.DateTimeFormat().resolvedOptions().timeZone ?? "";

const MINUTE = 60_000;

/** @type {Record<string, Pace>} */
export const PACES = {
  minutes: { step: "1m", unit: "minute", minutes: 1, tick: { timeStyle: "short" } },
  quarters: { step: "15m", unit: "quarter of an hour", minutes: 15, tick: { timeStyle: "short" } },
  hours: { step: "1h", unit: "hour", minutes: 60, tick: { weekday: "short", hour: "numeric" } },
  days: { step: "1d", unit: "day", minutes: 1_440, tick: { month: "short", day: "numeric" } },
  weeks: { step: "1w", unit: "week", minutes: 10_080, tick: { month: "short", year: "numeric" } },
  months: { step: "4w", unit: "four-week period", minutes: 40_320, tick: { month: "short", year: "numeric" } },
};

/** The periods that end now: their number of steps, of which the last has only begun, and a pace that divides a step. */
const RECENT = new Map([
  ["24h", { name: "24 hours", length: 24, pace: PACES.hours, finer: "5m" }],
  ["7d", { name: "7 days", length: 7, pace: PACES.days, finer: "15m" }],
  ["30d", { name: "30 days", length: 30, pace: PACES.days, finer: "1h" }],
  ["52w", { name: "52 weeks", length: 52, pace: PACES.weeks, finer: "1d" }],
]);

export const LAST_MONTH = "last-month";
const DEFAULT = "30d";
const KEY = "likewise-period";

/** The steps that the chart of all time has at least. */
const STEPS_MIN = 13;

/** The beginning of the month that was so many months ago. @param {number} months */
const monthAgo = (months) => new Date(new Date().getFullYear(), new Date().getMonth() - months);

/** @param {number} months */
const nameOfMonth = (months) => monthAgo(months).toLocaleDateString("en", { month: "long" });

/** A period as the end of a sentence. @param {string} period */
export function during(period) {
  if (period === "all") return "of all time";
  return period === LAST_MONTH ? `in ${nameOfMonth(1)}` : `in the last ${RECENT.get(period)?.name}`;
}

/** The name of the period before this one. @param {string} period */
export const nameBefore = (period) => (period === LAST_MONTH ? nameOfMonth(2) : `the ${RECENT.get(period)?.name} before`);

/**
 * Controls the menu of periods, which keeps its choice in the address of the page, and for the other pages of this tab.
 * @param {HTMLSelectElement} menu
 * @param {() => void} onChange
 */
export function periodMenu(menu, onChange) {
  const recent = [...RECENT].map(([period, { name }]) => [period, `Last ${name}`]);
  const periods = [...recent.slice(0, 3), [LAST_MONTH, `Last month (${nameOfMonth(1)})`], ...recent.slice(3), ["all", "All time"]];
  menu.append(...periods.map(([value, text]) => h("option", { value, text })));
  menu.value = parameter("period") || (keep("sessionStorage", KEY) ?? "");
  menu.value ||= DEFAULT;
  keep("sessionStorage", KEY, menu.value);
  menu.addEventListener("change", () => {
    remember("period", menu.value === DEFAULT ? "" : menu.value);
    keep("sessionStorage", KEY, menu.value);
    onChange();
  });
  return { value: () => menu.value };
}

/**
 * Gives names and ends to the steps of a history.
 * @type {(steps: { at: string, likes: number }[], pace: Pace) => Step[]}
 */
export function named(steps, { unit, minutes, tick }) {
  const timeZone = zone || "UTC";
  const names = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: minutes > 60 ? undefined : "short", timeZone });
  const ticks = new Intl.DateTimeFormat(undefined, { ...tick, timeZone });
  // A day has an hour more when summer time ends.
  const longest = (minutes > 60 ? minutes + 60 : minutes) * MINUTE;
  return steps.map(({ at, likes }, index) => ({
    name: `${names.format(new Date(at))}${zone ? "" : " UTC"}`,
    tick: ticks.format(new Date(at)),
    unit,
    likes,
    since: at,
    until: steps[index + 1]?.at ?? new Date(Date.parse(at) + longest).toISOString(),
  }));
}

/**
 * Loads the steps from `since` on, from the history at `path`.
 * @type {(path: string, selection: Selection, since: string, pace: Pace) => Promise<Step[]>}
 */
export async function loadSteps(path, selection, since, pace) {
  const tz = zone;
  try {
    return named((await get(`${path}${query({ ...selection, since, step: pace.step, tz })}`)).steps, pace);
  } catch (error) {
    if (error.type !== "invalid-parameter" || !tz) throw error;
    zone = "";
    return loadSteps(path, selection, since, pace);
  }
}

/** @type {(steps: Step[], since: number, until: number) => Step[]} */
export const between = (steps, since, until) => steps.filter((step) => since <= Date.parse(step.since) && Date.parse(step.since) < until);

/** @param {Step[]} steps */
export const sumOf = (steps) => steps.reduce((sum, { likes }) => sum + likes, 0);

/**
 * Loads the steps of a period, and the `earlier` steps of the period before.
 * @type {(path: string, selection: Selection, period: string) => Promise<{ steps: Step[], earlier: Step[] }>}
 */
export async function loadPeriod(path, selection, period) {
  const recent = RECENT.get(period);
  if (recent) {
    const { length, pace } = recent;
    const both = await loadSteps(path, selection, `${2 * length * pace.minutes}m`, pace);
    return { steps: both.slice(-length), earlier: both.slice(-2 * length, -length) };
  }
  if (period === LAST_MONTH) {
    const [first, second, end] = [2, 1, 0].map((months) => monthAgo(months).getTime());
    const both = await loadSteps(path, selection, new Date(first).toISOString(), PACES.days);
    return { steps: between(both, second, end), earlier: between(both, first, second) };
  }
  const all = await loadSteps(path, selection, "50y", PACES.months);
  return { steps: all.slice(all.findIndex(({ likes }, index) => likes || index >= all.length - STEPS_MIN)), earlier: [] };
}

/**
 * The likes of the period before. The last step of a recent period has only begun, so the period before ends at the
 * same point of its own last step. Otherwise a steady site would seem to lose likes every morning.
 * @type {(path: string, selection: Selection, period: string, loaded: { steps: Step[], earlier: Step[] }) => Promise<number>}
 */
export async function loadBefore(path, selection, period, { steps, earlier }) {
  const recent = RECENT.get(period);
  if (!recent || !earlier.at(-1)?.likes) return sumOf(earlier);
  const start = Date.parse(steps[0].since);
  const end = Date.now() - (start - Date.parse(earlier[0].since));
  const finer = await loadSteps(path, selection, new Date(end).toISOString(), { ...recent.pace, step: recent.finer });
  return Math.max(0, sumOf(earlier) - sumOf(between(finer, end, start)));
}
