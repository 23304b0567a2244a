// The simulated nodes, as a source for experiment.js. They run the protocol of real nodes, compiled to WebAssembly.
//
// Everything that happens to them is kept with its time. So a run can go back, and an address can repeat it.
// A plain counter gets the same acts at the same times.

import { plainCounter } from "./plain-counter.js";

/** Simulated milliseconds for each real one. */
const PACES = { slow: 0.1, real: 1, step: 0 };

/** The likes with which a run begins, and the time that they get to reach all nodes. */
const LIKES = 101;
const START_TIME = 6_000;

/** Acts in an address. Later ones happen, but a link does not repeat them. */
const ACTS_MAX = 200;

/** The number of the first user of a story, of whom there are a few, and of the first of all others. */
const STORY_USERS = 900;
const USERS = 1_000;

const ACTIONS = ["like", "unlike", "cut", "heal", "kill", "restart"];

/** What an address says of a run: "seed=7&nodes=5&story=split&step=3", or its acts: "acts=250l0.1000~900c0.3". */
export function scenario(address) {
  const fields = new URLSearchParams(address);
  const whole = (name, usual, most) => Math.min(Math.max(Math.trunc(Number(fields.get(name) ?? usual)) || 0, 0), most);
  const nodes = Math.max(whole("nodes", 5, 9), 2);
  const acts = (fields.get("acts") ?? "").split("~").slice(0, ACTS_MAX).flatMap((text) => {
    const [, at, letter, numbers] = /^(\d{1,9})([a-z])(\d{1,4}(?:\.\d{1,4})?)$/.exec(text) ?? [];
    const name = ACTIONS.find((action) => action[0] === letter);
    const values = (numbers ?? "").split(".").map(Number);
    const isKnown = name && values[0] < nodes && (!["cut", "heal"].includes(name) || (values[1] < nodes && values[1] !== values[0]));
    return isKnown ? [{ at: Number(at), name, values }] : [];
  });
  return { seed: whole("seed", 1, 4_294_967_295), nodes, acts, story: fields.get("story") ?? "", step: whole("step", 0, 9) };
}

/**
 * Starts the nodes. `code` is the WebAssembly module, `onShare(address)` gets the address of the run whenever it changes.
 * @param {BufferSource} code
 * @param {ReturnType<typeof scenario>} run
 * @param {(address: string) => void} onShare
 */
export async function simulation(code, { seed, nodes, acts }, onShare) {
  const { instance } = await WebAssembly.instantiate(code);
  const wasm = /** @type {any} */ (instance.exports);
  const decoder = new TextDecoder();
  /** What has happened, and what is still to happen. */
  let [done, planned] = [/** @type {typeof acts} */ ([]), acts];
  let [now, pace, users] = [0, "slow", USERS];
  /** The arrival of the next messages, for steps. @type {number[]} */
  let arrivals = [];
  let plain = plainCounter(nodes, LIKES);
  /** The users whose last request to a running node was a like. Neither Likewise nor the counter sees this set. */
  const likers = new Set();

  function start() {
    wasm.start(nodes, seed);
    plain = plainCounter(nodes, LIKES);
    likers.clear();
    for (let user = 0; user < LIKES; user += 1) {
      wasm.like(user % nodes, user);
      likers.add(user);
    }
    wasm.advance(START_TIME);
    // Takes the messages of that time, which are not shown.
    wasm.text(nodes);
    [now, done, users, arrivals] = [0, [], USERS, []];
  }

  function apply(act) {
    wasm[act.name](...act.values);
    plain[act.name](...act.values);
    const [node, user = 0] = act.values;
    const isRunning = plain.values()[node] !== null;
    if (isRunning && act.name === "like") likers.add(user);
    if (isRunning && act.name === "unlike") likers.delete(user);
    done.push(act);
    if (user >= USERS) users = Math.max(users, user + 1);
  }

  function advance(time) {
    wasm.advance(time);
    plain.advance(time);
  }

  /** Lets simulated time pass, and does what is planned for it. */
  function skip(time) {
    const end = now + time;
    while (planned.length && planned[0].at <= end) {
      const act = planned[0];
      planned = planned.slice(1);
      advance(Math.max(act.at - now, 0));
      now = Math.max(now, act.at);
      apply(act);
    }
    advance(end - now);
    now = end;
  }

  const index = (name) => Number(name.split("-")[1]) - 1;
  // Rounded up, because `rewind` keeps what happened before a time, and not what happens at it.
  const perform = (name, ...values) => apply({ at: Math.ceil(now), name, values });
  start();

  return {
    actions: ["kill", "restart", "isolate"],

    frame(elapsed, opened) {
      skip(elapsed * PACES[pace]);
      const begin = wasm.text(opened ? index(opened) : nodes);
      const view = JSON.parse(decoder.decode(new Uint8Array(wasm.memory.buffer, begin, wasm.text_length())));
      // The run begins after the first likes have reached all nodes.
      view.now -= START_TIME;
      for (const message of view.sent) {
        message.left -= START_TIME;
        message.arrives -= START_TIME;
        if (message.name !== "Heartbeat" && message.name !== "Ack") arrivals.push(message.arrives);
      }
      return { ...view, plain: { values: plain.values(), isQuiet: plain.isQuiet() }, likers: likers.size };
    },

    async act(action, detail) {
      if (action === "cut" || action === "heal") {
        const all = detail.all ? Array.from({ length: nodes }, (_, a) => Array.from({ length: a }, (__, b) => [b, a])).flat() : [];
        for (const [a, b] of detail.links?.map((link) => link.map(index)) ?? all) perform(action, a, b);
      } else if (action === "like" || action === "unlike") {
        const user = detail.user ? STORY_USERS + detail.user : users;
        if (!detail.user) users += 1;
        perform(action, index(detail.node), user);
      } else {
        perform(action, index(detail.node));
      }
    },

    pace(chosen) {
      pace = chosen;
      if (pace !== "step") return;
      // To the next message that arrives, or a tenth of a second if none is under way.
      arrivals = arrivals.filter((at) => at > now).sort((a, b) => a - b);
      skip((arrivals[0] ?? now + 100) - now + 0.01);
    },

    skip,

    rewind(time) {
      const earlier = done.filter(({ at }) => at < time);
      start();
      planned = earlier;
      skip(time);
      planned = [];
    },

    restart() {
      planned = [];
      start();
    },

    share(story, step, isOwn) {
      const base = `nodes=${nodes}&seed=${seed}&story=${story}`;
      if (!isOwn) return onShare(`${base}&step=${step}`);
      const written = done.slice(0, ACTS_MAX).map(({ at, name, values }) => `${at}${name[0]}${values.join(".")}`);
      return onShare(`${base}&acts=${written.join("~")}`);
    },
  };
}
