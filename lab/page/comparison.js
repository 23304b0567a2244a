// The first story of the lab: a retry and a split, with a plain counter next to Likewise, and the board that judges both.

import { find, h, mark, say } from "../../crates/server/ui/shared/dom.js";
import { likes, partition } from "../../crates/server/ui/playground/stories.js";

/** The story for these nodes. @returns {import("../../crates/server/ui/playground/stories.js").Story} */
export function counterStory(nodes) {
  const [first, last, user] = [nodes[0], nodes[nodes.length - 1], 1];
  return {
    title: "Plain counter",
    steps: [
      { say: "Why not just count? Each node gets a plain counter too." },
      { say: "Ann likes the post. The counter adds 1 and tells the others.", acts: [[0, "like", { node: first, user }]], meet: true },
      { say: "Her phone never hears back, and retries on another node.", acts: [[100, "like", { node: last, user }]] },
      { say: "The counter counted Ann twice. Likewise has her name once." },
      { say: "The network splits. Both sides keep taking likes.", acts: [[0, "cut", partition(nodes)], ...likes([first, last, first, last, first])] },
      { say: "The network heals. The counters keep the newest number.", acts: [[0, "heal", { all: true }]], meet: true },
      { say: "The counter lost one side’s likes, and still has Ann twice.", meet: true },
      { say: "Likewise keeps names, not a number. So it ends right." },
    ],
  };
}

/** The text for the counts of all nodes, and how they compare with the number of users who like the post. */
function judge(counts, likers) {
  const known = counts.filter((count) => count !== null);
  if (!known.length) return { figure: "–", verdict: "no node", tone: "" };
  const [low, high] = [Math.min(...known), Math.max(...known)];
  if (low !== high) return { figure: `${low}–${high}`, verdict: "differs", tone: "warn" };
  if (low === likers) return { figure: `${low}`, verdict: "right", tone: "good" };
  return { figure: `${low}`, verdict: `${Math.abs(low - likers)} too ${low > likers ? "many" : "few"}`, tone: "bad" };
}

/** Adds the board below the caption. Returns `show(view, isShown)`. */
export function comparison() {
  const column = (name, title, ...more) => h("div", {}, h("dt", { text: title }), h("dd", {}, h("strong", { "data-test": name }), ...more));
  const judged = (name, title) => column(name, title, h("span", { "data-test": `${name}-verdict` }));
  const board = h("dl", { class: "board", "data-test": "board", hidden: true },
    column("likers", "True count"), judged("plain", "Plain counter"), judged("likewise", "Likewise"));
  const spoken = h("p", { class: "unseen", "aria-live": "polite", "data-test": "spoken" });
  find("payoff").after(board, spoken);

  return ({ nodes, plain, likers }, isShown) => {
    board.hidden = !isShown;
    // The payoff speaks of Likewise alone, which would contradict the captions.
    find("payoff").hidden = isShown;
    if (!isShown) return say(spoken, "");
    say(find("likers"), String(likers));
    const results = { plain: judge(plain.values, likers), likewise: judge(nodes.map((node) => node.likes), likers) };
    for (const [name, { figure, verdict, tone }] of Object.entries(results)) {
      say(find(name), figure);
      say(find(`${name}-verdict`), verdict);
      mark(find(`${name}-verdict`), { class: `badge ${tone}` });
    }
    // Screen readers get the results, and not each number on the way.
    const words = ({ figure, verdict }) => `${figure}, ${verdict}`;
    if (plain.isQuiet) say(spoken, `Plain counter: ${words(results.plain)}. Likewise: ${words(results.likewise)}.`);
  };
}
