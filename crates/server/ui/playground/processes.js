// The nodes of `likewise demo --playground`, which are processes. The demo reports their state and carries out commands.

import { del, get, node as demo, put, segment } from "../shared/api.js";
import { LikewiseError } from "../shared/client.js";

/** Milliseconds between two requests for the state of the nodes. */
const INTERVAL = 400;

/** Milliseconds that a command may take. A node that starts reads its journal first. */
const TIMEOUT = 40_000;

/** Milliseconds in which a like flies from node to node on the stage. In truth it takes a few. */
const FLIGHT = 700;

/** The nodes as a source for experiment.js. `onState(problem)` is called after each request; null means success. */
export function processes(post, onState) {
  /** @type {any} */
  let latest = null;
  /** @type {any[]} */
  let sent = [];
  let guests = 0;
  /** By user: the node that took the like. @type {Map<string, string>} */
  const origins = new Map();
  const visit = Date.now().toString(36);

  /** Likes that a node has now and had not before, as flights from a node that had them. */
  function arrivals(before, now) {
    const left = performance.now();
    return now.nodes.flatMap(({ name, newest }) => {
      const known = before.nodes.find((node) => node.name === name)?.newest ?? [];
      // An unlike brings older users back into the list.
      const fresh = known.length ? newest.slice(0, newest.indexOf(known[0])) : newest;
      return fresh.filter((user) => origins.has(user) && origins.get(user) !== name)
        .map((user) => ({ from: origins.get(user), to: name, name: "Delta", users: [user], liked: true, bytes: 0, left, arrives: left + FLIGHT }));
    });
  }

  async function refresh() {
    try {
      const now = await get(`playground?post=${encodeURIComponent(post)}`);
      if (latest) sent.push(...arrivals(latest, now));
      latest = now;
      onState(null);
    } catch (error) {
      if (!(error instanceof LikewiseError)) throw error;
      onState(error);
    }
  }

  async function watch() {
    try {
      if (!document.hidden) await refresh();
    } finally {
      setTimeout(watch, INTERVAL);
    }
  }
  watch();

  return {
    actions: ["pause", "resume", "kill", "restart", "isolate"],

    frame() {
      if (!latest) return null;
      const view = { ...latest, now: performance.now(), sent };
      sent = [];
      return view;
    },

    async act(action, detail) {
      if (action === "like" || action === "unlike") {
        guests += 1;
        const user = `guest-${visit}-${detail.user ? `story-${detail.user}` : guests}`;
        const path = `nodes/${segment(detail.node)}/v1/posts/${segment(post)}/likes/${segment(user)}`;
        await (action === "like" ? put(path) : del(path));
        origins.set(user, detail.node);
        return refresh();
      }
      const command = { method: "POST", path: `playground/${action}`, headers: { "Likewise-Playground": "1" }, body: detail };
      await demo.send(command, AbortSignal.timeout(TIMEOUT)).catch((error) => {
        throw error.status ? error : new LikewiseError("can’t reach the demo: check that it is still running");
      });
      return refresh();
    },
  };
}
