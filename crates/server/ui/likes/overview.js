// The figures, the chart, the top posts and the most active users of one period or one bar, which change together.

import { get } from "../shared/api.js";
import { LAST_MONTH, during, loadBefore, loadPeriod, nameBefore, periodMenu, sumOf } from "../shared/periods.js";
import { byId, find, h, say } from "../shared/dom.js";
import { capitalized, count, counted, sentence } from "../shared/format.js";
import { busiestOf, showFailure, showSteps } from "../shared/bar-chart.js";
import { barChoice, duringStep, selectedOf } from "./bar-choice.js";
import { kindMenu, nounOf, ranked } from "../shared/kinds.js";
import { later } from "./later.js";
import { poll, sparing } from "../shared/poll.js";
import { ranking, typedPrefix } from "./top-panel.js";
import { parameter, query, remember } from "../shared/subject.js";
import { minusOf } from "./top-requests.js";

/** Milliseconds between two updates: at least while likes arrive, and at most while the node is fast. */
const INTERVAL_MIN = 1_000;
const INTERVAL_MAX = 5_000;

/** Above this factor, a change in percent says less than the earlier number. */
const GROWTH_MAX = 10;

/** @typedef {{ period: string, kind: string, prefix: string }} Scope The prefix is empty or ends in "/". */
/** @typedef {Awaited<ReturnType<typeof loadSummary>>} Summary */
/** @typedef {Pick<Summary, "since" | "until" | "figure" | "before"> & { when: string, earlier: string }} Span */

/** Loads all but the top posts. @param {Scope} scope */
async function loadSummary({ period, kind, prefix }) {
  const [loaded, total] = await Promise.all([loadPeriod("v1/history", { kind, prefix }, period), get(`v1/total${query({ kind, prefix })}`)]);
  const { steps } = loaded;
  const before = period === "all" ? null : await loadBefore("v1/history", { kind, prefix }, period, loaded);
  return {
    steps,
    total,
    before,
    // Likes without a time are in no step.
    figure: period === "all" ? total.likes : sumOf(steps),
    since: period === "all" ? "" : steps[0].since,
    until: period === LAST_MONTH ? steps[steps.length - 1].until : "",
  };
}

/** The change against the period before. @type {(now: number, before: number | null, name: string) => (string | Element)[]} */
function changeOf(now, before, name) {
  if (before === null) return [];
  if (before === 0) return [`None in ${name}`];
  if (now === before) return [`The same as in ${name}`];
  const percent = Math.round((100 * Math.abs(now - before)) / before);
  const amount = now > GROWTH_MAX * before ? "" : ` ${percent || "less than 1"}%`;
  const [look, words] = now > before ? ["up", "↑ Up"] : ["down", "↓ Down"];
  return [h("b", { class: look, text: `${words}${amount}` }), ` from ${count(before)} in ${name}`];
}

/** The selected bar, or else the whole period: its times, its figure, and what to compare it with. @type {(summary: Summary, period: string) => Span} */
function spanOf(summary, period) {
  const { steps } = summary;
  const step = selectedOf(steps);
  if (!step) return { ...summary, when: during(period), earlier: nameBefore(period) };
  // A bar that is still growing has no end yet, and can't be compared with a whole bar.
  const until = Date.parse(step.until) > Date.now() ? "" : step.until;
  const before = until ? steps[steps.indexOf(step) - 1]?.likes ?? null : null;
  return { since: step.since, until, figure: step.likes, before, when: duringStep(step), earlier: `the ${step.unit} before` };
}

/** @type {(summary: Summary, span: Span, scope: Scope) => void} */
function showSummary({ steps, total, figure }, span, { kind, prefix }) {
  // The heading of the page says "Likes" already.
  say(byId("history-title"), `${kind === "like" ? "Total" : capitalized(nounOf(kind))}${prefix && ` of ${prefix}`} ${span.when}`);
  say(find("figure"), count(span.figure));
  find("change").replaceChildren(...changeOf(span.figure, span.before, span.earlier));
  const best = busiestOf(steps);
  say(byId("best-title"), `Best ${best.unit}${best.likes ? `: ${best.name}` : ""}`);
  say(find("best"), best.likes ? count(best.likes) : "–");
  const ties = steps.filter(({ likes }) => likes === best.likes).length - 1;
  say(byId("ties"), best.likes && ties ? `tied with ${counted(ties, `other ${best.unit}`)}` : "");
  say(byId("ever"), count(total.likes));
  say(byId("ever-posts"), `on ${counted(total.posts, "post")}`);
  showSteps(steps, figure, kind);
  // The figures above the chart say the same, unless the chart lacks some of the likes.
  byId("history-words").classList.toggle("unseen", figure === sumOf(steps));
}

/** The likes of the other shards would look like all. After any other problem, the last answer stays. */
function forgetFigures() {
  for (const figure of [find("figure"), find("best"), byId("ever")]) say(figure, "–");
  for (const words of [find("change"), byId("ties"), byId("ever-posts")]) say(words, "");
  byId("kinds").hidden = true;
}

/**
 * Returns a function that takes each selection. Counting users takes many requests, so the page counts only while a
 * bar is selected or after the owner has asked, and only once for each selection.
 */
function activeUsers() {
  let isAsked = false;
  let shown = "";
  /** @type {import("./users.js").Scope | null} */
  let selected = null;

  /** @param {boolean} isWanted */
  function update(isWanted) {
    const scope = isWanted ? selected : null;
    const key = scope ? query(scope) : "";
    if (key === shown) return;
    shown = key;
    later(import("./users.js")).then(({ showUsers }) => showUsers(scope), ({ message }) => say(byId("users-note"), sentence(message)));
  }
  byId("count-users").addEventListener("click", () => {
    [isAsked, shown] = [true, ""];
    update(true);
  });
  return (/** @type {typeof selected} */ scope, /** @type {boolean} */ isBar) => {
    selected = scope;
    update(isAsked || isBar);
  };
}

/**
 * Starts to show the likes. `onScope` gets what is selected. Returns a function that asks for an early update.
 * @param {(scope: Scope) => void} onScope
 */
export function overview(onScope) {
  const periods = periodMenu(find("period"), () => {
    remember("bar", "");
    select();
  });
  const menu = kindMenu(find("kind"), select);
  const top = ranking(select);
  const markBar = barChoice(select);
  const followWithUsers = activeUsers();
  const wishes = () => `${parameter("bar")} ${top.wish()}`;
  const scope = () => ({ period: periods.value(), kind: menu.value(), prefix: typedPrefix() });
  /** The summary of a scope, which a search for a post does not load again. @type {{ key: string, summary: Summary, all: any } | null} */
  let kept = null;
  let mayReuse = false;
  /** The time of the next update. */
  let due = 0;

  function select() {
    [mayReuse, due] = [true, 0];
    // The numbers on the page are still those of the earlier selection.
    if (kept?.key !== query(scope())) say(byId("history-title"), "Loading …");
    polling.now();
  }

  /** The kinds come first, because they decide what the menu selects. */
  async function loadAnew() {
    const all = await get("v1/total?kind=*");
    menu.offer(ranked(all.kinds).map(([kind]) => kind));
    const selected = scope();
    onScope(selected);
    return { key: query(selected), summary: await loadSummary(selected), all };
  }

  /** @returns {Promise<void>} */
  async function load() {
    const { key, summary, all } = mayReuse && kept?.key === query(scope()) ? kept : await loadAnew();
    [kept, mayReuse] = [{ key, summary, all }, false];
    const [selected, wish] = [scope(), wishes()];
    const span = spanOf(summary, selected.period);
    const listed = { kind: selected.kind, prefix: selected.prefix, since: span.since, until: span.until, when: span.when };
    const showTop = await top.load({ ...listed, minus: minusOf(selected.kind, all.kinds) });
    const kinds = selected.prefix ? [] : ranked(all.kinds);
    const totals = kinds.length > 1 ? await later(import("./kind-totals.js")) : null;
    // The user may have selected something else meanwhile.
    if (key !== query(selected) || key !== query(scope()) || wish !== wishes()) return load();
    if (!all.likes) await (await later(import("./welcome.js"))).welcome();
    showSummary(summary, span, selected);
    markBar(summary.steps, selected.period);
    followWithUsers(listed, Boolean(selectedOf(summary.steps)));
    totals?.showKinds(kinds, menu.choose);
    byId("kinds").hidden = !totals;
    showTop();
    byId("only-likes").hidden = selected.kind !== "like" || ranked(all.kinds).every(([kind]) => kind === "like");
    byId("main").dataset.likes = all.likes ? "some" : "none";
  }

  async function loadIfDue() {
    if (performance.now() < due) return 0;
    due = performance.now() + INTERVAL_MAX;
    return sparing(load)();
  }

  const polling = poll(loadIfDue, {
    interval: INTERVAL_MIN,
    onLost(problem) {
      due = 0;
      showFailure(problem);
      byId("history-words").classList.remove("unseen");
      if (byId("main").dataset.likes === "unknown") byId("main").dataset.likes = "some";
      if (problem.type !== "shard-unreachable") return;
      kept = null;
      forgetFigures();
      top.fail(problem.message);
    },
  });
  return () => {
    due = 0;
  };
}
