// When a post or the whole site got its likes: a bar for each hour, day or week, and the same numbers as text and as a table.

import { choice } from "./choice.js";
import { byId, find, h, list, mark, say, svg } from "./dom.js";
import { count, counted, sentence } from "./format.js";

const dateAndTime = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });
const hour = (moment) => dateAndTime.format(moment);

/** The time zone of days and weeks: the browser's, or "" for UTC if the node does not know that one. */
let zone = dateAndTime.resolvedOptions().timeZone ?? "";
const day = (moment) => `${moment.toLocaleDateString(undefined, { dateStyle: "medium", timeZone: zone || "UTC" })}${zone ? "" : " UTC"}`;

/** A bar of the plot. It has the likes from `since` on and before `until`. */
/** @typedef {{ name: string, unit: string, likes: number, since: string, until: string }} Step */

/** The steps of each period. A step has at most so many `hours`, also when summer time ends. */
const STEPS = {
  "24h": { step: "1h", unit: "hour", name: hour, hours: 1 },
  "30d": { step: "1d", unit: "day", name: day, hours: 25 },
  "52w": { step: "1w", unit: "week", name: day, hours: 169 },
};

/** The height of the plot, and of its smallest bar. */
const HEIGHT = 100;
const BAR_MIN = 2;

/**
 * Controls the plot. `request(parameters)` returns a history from the API, and `total()` the number of all likes.
 * `onChange()` is called when the user has chosen another period, and `onDrawn(steps)` after each drawing. Returns
 * `{load(), fail(problem)}`.
 * @param {{ request: (parameters: object) => Promise<any>, total?: () => number, onChange: () => void, onDrawn?: (steps: Step[]) => void }} options
 */
export function history({ request, total = () => 0, onChange, onDrawn = () => {} }) {
  const period = choice(find("period"), onChange);
  async function ask(since) {
    try {
      return await request({ since, step: STEPS[since].step, tz: zone });
    } catch (error) {
      if (error.type !== "invalid-parameter" || !zone) throw error;
      zone = "";
      return ask(since);
    }
  }
  return {
    async load() {
      const all = total();
      const { value, answer } = await period.ask(ask);
      const { unit, name, hours } = STEPS[value];
      const endOf = (at) => new Date(Date.parse(at) + hours * 3_600_000).toISOString();
      const steps = answer.steps.map(({ at, likes }, index) =>
        ({ name: name(new Date(at)), unit, likes, since: at, until: answer.steps[index + 1]?.at ?? endOf(at) }));
      say(byId("history-words"), words(steps, unit, all));
      draw(steps, unit);
      const filled = steps.filter(({ likes }) => likes > 0);
      fill(filled.reverse(), unit);
      reveal(filled.length > 0);
      onDrawn(steps);
    },
    /** @param {import("./client.js").LikewiseError} problem */
    fail({ type, message }) {
      say(byId("history-words"), sentence(message));
      // The page is live while only a shard is missing, so an old plot would look current.
      if (type === "shard-unreachable") reveal(false);
    },
  };
}

/** @param {boolean} isShown */
function reveal(isShown) {
  byId("history-plot").hidden = !isShown;
  byId("numbers").hidden = !isShown;
}

/** The plot in words. Likes that are older than the period or have no known time are in no bar. */
function words(steps, unit, all) {
  const sum = steps.reduce((before, { likes }) => before + likes, 0);
  const most = steps.reduce((a, b) => (b.likes > a.likes ? b : a));
  const others = all - sum;
  return [
    `${sum ? counted(sum, "like") : "No likes"} since ${steps[0].name}.`,
    sum && `Most in one ${unit}: ${count(most.likes)} (${most.name}).`,
    others > 0 && `${count(others)} more ${others === 1 ? "is older or has" : "are older or have"} no known time.`,
  ].filter(Boolean).join(" ");
}

function draw(steps, unit) {
  const most = Math.max(...steps.map(({ likes }) => likes));
  const bars = steps.map(({ name, likes }, index) => {
    const height = likes && Math.max(BAR_MIN, (HEIGHT * likes) / most);
    return svg("rect", { x: index + 0.1, y: HEIGHT - height, width: 0.8, height },
      svg("title", {}, `${name}: ${counted(likes, "like")}`));
  });
  const picture = find("history");
  mark(picture, { viewBox: `0 0 ${steps.length} ${HEIGHT}`, "aria-label": `Likes by ${unit}` });
  picture.replaceChildren(...bars);
  say(byId("history-start"), steps[0].name);
}

function fill(steps, unit) {
  say(byId("numbers-unit"), `${unit[0].toUpperCase()}${unit.slice(1)}`);
  list(byId("numbers").querySelector("tbody"), steps, {
    key: ({ name }) => name,
    make: ({ name }) => h("tr", {}, h("th", { scope: "row", text: name }), h("td", { class: "number" })),
    fill: (row, { likes }) => say(row.lastChild, count(likes)),
  });
}
