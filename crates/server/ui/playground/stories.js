// The stories of the playground and of the lab. Each step has a caption, and what happens meanwhile.

/**
 * @typedef {object} Step
 * @property {string} say One short sentence.
 * @property {[number, string, object][]} [acts] What happens: milliseconds after the act before, action and detail.
 * @property {boolean} [meet] Whether the step ends when all nodes are in sync.
 */

/** @typedef {{ title: string, steps: Step[] }} Story */

const NUMBERS = ["No", "One", "Two", "Three", "Four", "Five", "Six", "Seven", "Eight", "Nine"];

/** Likes by new users, one after the other, on these nodes. @returns {[number, string, object][]} */
export const likes = (nodes, pause = 120) => nodes.map((node, index) => [index ? pause : 0, "like", { node }]);

/** The links between the two halves of the nodes. */
export function partition(nodes) {
  const half = Math.floor(nodes.length / 2);
  const [left, right] = [nodes.slice(0, half), nodes.slice(half)];
  return { links: left.flatMap((a) => right.map((b) => [a, b])) };
}

/** The stories for these nodes, by name. @returns {Record<string, Story>} */
export function stories(nodes) {
  const [first, last] = [nodes[0], nodes[nodes.length - 1]];
  const split = partition(nodes);
  /** @type {Step} */
  const copies = { say: `${NUMBERS[nodes.length] ?? nodes.length} copies, no leader.`, acts: likes([first]), meet: true };
  const user = 1;
  return {
    split: {
      title: "Split",
      steps: [
        copies,
        { say: "The network splits.", acts: [[0, "cut", split]] },
        { say: "Both sides keep taking likes, because these nodes have --min-copies 1.", acts: likes([first, last, first]) },
        { say: "Each side has likes that the other hasn’t seen. That’s fine." },
        { say: "The network heals.", acts: [[0, "heal", { all: true }]], meet: true },
        { say: "Each side sent the names that the other lacked.", meet: true },
        { say: "Merged lists keep every name, once." },
      ],
    },
    crash: {
      title: "Crash",
      steps: [
        copies,
        { say: "A node crashes. The others go on.", acts: [[0, "kill", { node: last }], ...likes([first, nodes[1], first])] },
        { say: "It starts again, with the likes on its disk.", acts: [[0, "restart", { node: last }]], meet: true },
        { say: "The others sent only what it had missed.", meet: true },
      ],
    },
    twice: {
      title: "Send twice",
      steps: [
        { say: "Ann likes the post. It’s saved, but her phone never hears back.", acts: [[0, "like", { node: first, user }]], meet: true },
        { say: "So her phone sends the like again, to another node.", acts: [[50, "like", { node: last, user }]] },
        { say: "Still one like: Ann is on the list already.", meet: true },
      ],
    },
    both: {
      title: "Like and unlike at once",
      steps: [
        { say: "Ann likes the post. Her first change is version 1.", acts: [[0, "like", { node: first, user }]], meet: true },
        { say: "The network splits.", acts: [[0, "cut", split]] },
        { say: `On ${first}, Ann unlikes: version 2.`, acts: [[0, "unlike", { node: first, user }]] },
        { say: `On ${last}, she unlikes (2) and likes again (3).`, acts: [[0, "unlike", { node: last, user }], [100, "like", { node: last, user }]] },
        { say: "The network heals.", acts: [[0, "heal", { all: true }]], meet: true },
        { say: "The highest version won on every node: Ann likes it.", meet: true },
      ],
    },
    hot: {
      title: "Hot post",
      steps: [
        { say: "Everyone likes the same post at once.", acts: likes(Array.from({ length: 40 }, (_, index) => nodes[index % nodes.length]), 12) },
        { say: "No queue: each node takes likes and tells the others.", meet: true },
      ],
    },
  };
}
