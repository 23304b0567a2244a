// The panel "Setup": the result of `likewise check`, and a link to the panel beside the verdict.

import { get, isDenied } from "./api.js";
import { find, h, say } from "./dom.js";
import { counted, sentence } from "./format.js";
import { poll } from "./poll.js";

/** Milliseconds between two checks. */
const INTERVAL = 5_000;

/** @type {Record<string, string>} */
const BADGES = { ok: "good", finding: "warn" };

/** @typedef {{ name: string, question: string, problem: string, harm: string, remedy: string }} Finding */
/** @typedef {{ name: string, text: string, state: string, answer: string }} Question */
/** @typedef {{ questions: Question[], findings: Finding[], unknown: { question: string, text: string }[] }} Report */

/** Shows the parts of a text between backticks as code. @param {string} text */
const withCode = (text) => text.split("`").map((part, place) => (place % 2 ? h("code", { text: part }) : part));

/** @param {Finding} finding */
function describe({ problem, harm, remedy }) {
  return h("div", { class: "finding" },
    h("p", {}, h("strong", {}, ...withCode(problem)), ` ${harm}`),
    h("p", {}, ...withCode(remedy)));
}

/** @type {(question: Question, report: Report) => Element} */
function row({ name, text, state, answer }, { findings, unknown }) {
  const belongsHere = (/** @type {{ question: string }} */ item) => item.question === name;
  return h("li", { "data-question": name, "data-state": state },
    h("span", { class: `badge ${BADGES[state] ?? ""}`, text: state }),
    h("h3", { text }),
    h("div", {},
      h("p", { class: state === "finding" && "mono", text: answer }),
      ...findings.filter(belongsHere).map(describe),
      ...unknown.filter(belongsHere).map((item) => h("p", { class: "muted" }, "Unknown: ", ...withCode(item.text)))));
}

/** The last report as JSON. Drawing the same report again would remove the user's selection of a command. */
let shown = "";

/** @type {(report: Report, note: string) => void} */
function show(report, note) {
  say(find("check-note"), note);
  if (JSON.stringify(report) === shown) return;
  shown = JSON.stringify(report);
  find("check").replaceChildren(...report.questions.map((question) => row(question, report)));
  say(find("findings"), `Setup: ${counted(report.findings.length, "finding")}`);
  find("findings").hidden = !report.findings.length;
}

/** Starts to show the result of the check. */
export function watchSetup() {
  const polling = poll(async () => show(await get("v1/cluster/check"), "The same as “likewise check”"), {
    interval: INTERVAL,
    onLost(error) {
      show({ questions: [], findings: [], unknown: [] }, isDenied(error) ? "This panel needs a token with the permission “admin”." : sentence(error.message));
      if (isDenied(error)) polling.stop();
    },
  });
}
