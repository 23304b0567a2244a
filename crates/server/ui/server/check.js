// The result of `likewise check`: the question about the backup in a panel of its own, and the others in the panel "Setup".

import { get, isDenied } from "../shared/api.js";
import { find, h, say } from "../shared/dom.js";
import { sentence } from "../shared/format.js";
import { poll } from "../shared/poll.js";

/** Milliseconds between two checks. */
const INTERVAL = 5_000;

/** @type {Record<string, string>} */
const BADGES = { ok: "good", problem: "warn" };

/** The user of a demo can't mend its findings, so they are only notes. */
let isDemo = false;

/** @param {Question} question */
function labelOf({ state, note }) {
  if (state === "finding") return isDemo ? "note" : "problem";
  return note ? "note" : state;
}

/** @typedef {{ name: string, question: string, problem: string, harm: string, remedy: string }} Finding */
/** @typedef {{ name: string, text: string, state: string, answer: string, note?: boolean }} Question */
/** @typedef {{ questions: Question[], findings: Finding[], unknown: { question: string, text: string }[] }} Report */

/** Shows the parts of a text between backticks as code. @param {string} text */
export const withCode = (text) => text.split("`").map((part, place) => (place % 2 ? h("code", { text: part }) : part));

/** The questions whose findings show only a headline until the user unfolds them. The top of the page has the main fault. */
const FOLDED = ["nodes", "failover"];

/** @param {Finding} finding */
function describe({ name, question, problem, harm, remedy }) {
  // A problem may go on with its cause, which is often a long error of the system.
  const [, first, cause] = problem.match(/^(.+?)[.:] (.+)$/s) ?? [];
  const headline = h("strong", {}, ...withCode(cause ? `${first}.` : problem));
  const details = [
    cause ? h("p", { class: "cause" }, "Details: ", ...withCode(cause)) : "",
    h("p", {}, ...withCode(remedy), " ", h("code", { class: "muted", text: `(${name})` })),
  ];
  if (!FOLDED.includes(question)) return h("div", { class: "finding" }, h("p", {}, headline, ` ${harm}`), ...details);
  return h("details", { class: "finding", "data-finding": name }, h("summary", {}, headline), h("p", { text: harm }), ...details);
}

/** @type {(question: Question, report: Report) => Element} */
function row(question, { findings, unknown }) {
  const { name, text, state, answer } = question;
  const belongsHere = (/** @type {{ question: string }} */ item) => item.question === name;
  return h("li", { "data-question": name, "data-state": state },
    h("span", { class: `badge ${BADGES[labelOf(question)] ?? ""}`, text: labelOf(question) }),
    h("h3", { text }),
    h("div", {},
      state === "finding" ? "" : h("p", { text: answer }),
      ...findings.filter(belongsHere).map(describe),
      ...unknown.filter(belongsHere).map((item) => h("p", { class: "muted" }, "The server can’t know: ", ...withCode(item.text)))));
}

/** The last report as JSON. Drawing the same report again would remove the user's selection of a command. */
let shown = "";

/** @type {(report: Report, note: string) => void} */
function show(report, note) {
  say(find("check-note"), note);
  say(find("backup-note"), report.questions.length ? "" : note);
  if (JSON.stringify(report) === shown) return;
  shown = JSON.stringify(report);
  const rows = report.questions.map((question) => row(question, report));
  const opened = [...find("check").querySelectorAll("details[open]")].map((finding) => finding.getAttribute("data-finding"));
  find("check").replaceChildren(...rows);
  for (const finding of find("check").querySelectorAll("details")) finding.open = opened.includes(finding.getAttribute("data-finding"));
  find("backup").replaceChildren(...rows.filter((row) => row.matches("[data-question=backup]")));
}

/** Starts to show the result of the check. `onShown()` follows each answer or failure. @type {(ofDemo: boolean, onShown: () => void) => void} */
export function watchSetup(ofDemo, onShown) {
  isDemo = ofDemo;
  const polling = poll(async () => show(await get("v1/cluster/check"), "The same as “likewise check”"), {
    interval: INTERVAL,
    onLive: onShown,
    onLost(error) {
      onShown();
      show({ questions: [], findings: [], unknown: [] }, isDenied(error) ? "This panel needs a token with the permission “admin”." : sentence(error.message));
      if (isDenied(error)) polling.stop();
    },
  });
}
