// The playground and the lab: a stage, stories with captions, and what the user does on the stage.
//
// Both pages use this file with another source: processes.js talks to real nodes, and the lab simulates them.

import { details } from "./details.js";
import { byId, find, h, mark, say } from "../shared/dom.js";
import { bytes, duration, sentence } from "../shared/format.js";
import { groups, stage } from "./stage.js";
import { stories } from "./stories.js";

/** Milliseconds to read a caption before the next step of a story that plays. */
const READING_TIME = 3_000;

/** Milliseconds between two frames that count. A tab that was hidden goes on where it stopped. */
const FRAME_MAX = 100;

/** Simulated milliseconds for the steps before the one that an address names. */
const MEETING_TIME = 3_000;
const SETTLING_TIME = 300;

/**
 * Where the nodes are.
 * @typedef {object} Source
 * @property {(elapsed: number, opened: string) => any} frame The state of the cluster, after so many milliseconds: `now`,
 *   `nodes`, `links`, `repair`, `opened`, and the messages that were `sent` since the last frame. Null if unknown.
 * @property {(action: string, detail: any) => Promise<void>} act Carries out an action, such as "cut".
 * @property {string[]} actions The actions for a single node.
 * @property {(time: number) => void} [skip] Lets time pass at once.
 * @property {(time: number) => void} [rewind] Goes back to an earlier time.
 * @property {(pace: string) => void} [pace] Sets the speed of time.
 * @property {(story: string, step: number, isOwn: boolean) => void} [share] Keeps the address of the page up to date.
 * @property {() => void} [restart] Starts from the beginning.
 */

/** The actions after which nodes compare their likes. */
const HEALING = ["heal", "restart", "resume"];

const COMMENTS = {
  like: ({ node }) => `A like on ${node}. It travels to every node in reach.`,
  cut: ({ links: [[a, b]] }) => `No link between ${a} and ${b}. Both keep taking likes.`,
  heal: () => "The link works again. The nodes compare what they have.",
  isolate: ({ node }) => `${node} is cut off, and keeps taking likes.`,
  kill: ({ node }) => `${node} crashed. The others go on.`,
  restart: ({ node }) => `${node} starts with the likes on its disk, and asks for the rest.`,
  pause: ({ node }) => `${node} is paused.`,
  resume: ({ node }) => `${node} goes on.`,
};

/**
 * Runs the page. `start` names the story and the step to begin with. With a hint, the story waits, and the caption is
 * the hint. A page may have other stories, and draw more in each frame.
 * @param {Source} source
 * @param {{ story?: string, step?: number, hint?: string }} start
 * @param {{ storiesFor?: typeof stories, onFrame?: (view: any, story: string) => void }} page
 */
export function experiment(source, start, { storiesFor = stories, onFrame } = {}) {
  /** @type {any} */
  let view = null;
  let [story, step, isPlaying] = [start.story || "split", -1, false];
  /** When each step of the story began. @type {number[]} */
  let began = [];
  /** Stops the step that is running. */
  let running = new AbortController();
  /** Messages under way. @type {any[]} */
  let flying = [];
  let sent = 0;
  let opened = "";
  /**
   * What was healed last, until all nodes are in sync: a link or a node, and the likes of each side before.
   * @type {{ action: string, apart: number[], node?: string }}
   */
  let healed = { action: "", apart: [] };
  /** Called after each frame; those that return true are done. @type {Set<() => boolean>} */
  const waiting = new Set();

  const draw = stage(byId("stage"), {
    onLike: (node) => own("like", { node }),
    onLink: ({ between, state }) => own(state === "up" ? "cut" : "heal", { links: [between] }),
    onOpen(node) {
      opened = opened === node ? "" : node;
      showDetails(view, opened);
      if (opened) byId("details").scrollIntoView({ block: "nearest" });
    },
  });
  const showDetails = details(byId("details"), source, (action) => own(action, { node: opened }));

  /** Waits until `isDone()`, unless the step is stopped. @type {(isDone: () => boolean) => Promise<void>} */
  const until = (isDone) => new Promise((resolve) => {
    const { signal } = running;
    const check = () => {
      if (signal.aborted) return true;
      if (!isDone()) return false;
      resolve();
      return true;
    };
    if (!check()) waiting.add(check);
  });
  const pause = (time) => {
    const end = view.now + time;
    return until(() => view.now >= end);
  };
  const isActive = ({ state }) => state === "running" || state === "starting";
  const isInSync = () => {
    const active = view.nodes.filter(isActive);
    return active.length > 0 && active.every(({ digest }) => digest && digest === active[0].digest);
  };

  async function act(action, detail) {
    if (HEALING.includes(action)) {
      const letters = groups(view.nodes);
      const sides = new Map(view.nodes.map(({ likes }, index) => [letters[index], likes]));
      sides.delete("");
      healed = { action, apart: [...sides.values()], node: detail.node };
      say(find("payoff"), "");
    }
    if (action === "isolate") {
      const links = view.links.map(({ between }) => between).filter((between) => between.includes(detail.node));
      return source.act("cut", { links });
    }
    return source.act(action, detail);
  }

  /** The user acts, which ends the story. */
  async function own(action, detail) {
    running.abort();
    running = new AbortController();
    setPlaying(false);
    try {
      await act(action, detail);
      say(find("caption"), COMMENTS[action](detail));
      source.share?.(story, step, true);
      if (HEALING.includes(action)) await meet();
    } catch (error) {
      say(find("caption"), sentence(error.message));
    }
  }

  /** Waits until all nodes are in sync, and says what healing has cost. */
  async function meet() {
    const old = view;
    const { action, apart, node } = healed;
    const away = () => view.nodes.filter((one) => !isActive(one)).map(({ name }) => name);
    const isMeasured = () => action === "resume" || away().length > 0 || view.repair.equal_after_ms !== null;
    await until(() => view !== old && !away().includes(node) && isInSync() && isMeasured());
    healed = { action: "", apart: [] };
    const together = view.nodes.find(isActive).likes;
    if (away().length) {
      const names = away().join(" and ");
      return say(find("payoff"), `${together} likes on the running nodes. Any likes that are only on ${names} will join them later.`);
    }
    if (action === "resume") return say(find("payoff"), `${together} likes on every node again.`);
    const { bytes: moved, equal_after_ms: took } = view.repair;
    const cost = `It took ${duration(took / 1000)} and ${bytes(moved)}.`;
    if (action === "restart") return say(find("payoff"), `${together} likes on every node again. ${cost}`);
    if (apart.length < 2) return undefined;
    const counts = apart.length === 2 ? `${apart[0]} here, ${apart[1]} there` : `${apart.join(", ")} apart`;
    return say(find("payoff"), `${counts}, ${together} together. Nothing lost, nothing counted twice. ${cost}`);
  }

  const steps = () => storiesFor(view.nodes.map(({ name }) => name))[story].steps;

  async function go(to) {
    running.abort();
    running = new AbortController();
    const { signal } = running;
    if (to < began.length && source.rewind) {
      source.rewind(began[to]);
      flying = [];
      say(find("payoff"), "");
      began.length = to;
      refresh(0);
    }
    step = to;
    began[to] = view.now;
    source.share?.(story, step, false);
    const { say: caption, acts = [], meet: meets } = steps()[to];
    say(find("caption"), caption);
    showControls();
    try {
      for (const [after, action, detail] of acts) {
        await pause(after);
        await act(action, detail);
      }
      if (meets) await meet();
    } catch (error) {
      if (!signal.aborted) say(find("caption"), sentence(error.message));
      return setPlaying(false);
    }
    if (!isPlaying) return;
    await new Promise((resolve) => { setTimeout(resolve, READING_TIME); });
    if (signal.aborted || !isPlaying) return;
    if (step + 1 < steps().length) go(step + 1);
    else setPlaying(false);
  }

  function setPlaying(isOn) {
    isPlaying = isOn;
    showControls();
  }

  function showControls() {
    const last = step >= steps().length - 1;
    find("back").toggleAttribute("disabled", step < 1 || !source.rewind);
    find("back").toggleAttribute("hidden", !source.rewind);
    find("next").toggleAttribute("disabled", last);
    say(find("play"), isPlaying ? "Pause" : last ? "Play again" : "Play");
    for (const button of find("stories").querySelectorAll("button")) mark(button, { "aria-pressed": button.value === story });
  }

  /** Begins a story with all nodes running, connected and in sync. */
  async function begin(name, to = 0) {
    running.abort();
    running = new AbortController();
    [story, step, began] = [name, -1, []];
    healed = { action: "", apart: [] };
    say(find("payoff"), "");
    if (source.restart) {
      source.restart();
      flying = [];
      for (const { acts = [], meet: meets } of steps().slice(0, to)) {
        refresh(0);
        began.push(view.now);
        for (const [after, action, detail] of acts) {
          source.skip?.(after);
          await source.act(action, detail);
        }
        source.skip?.(meets ? MEETING_TIME : SETTLING_TIME);
      }
      refresh(0);
      return go(to);
    }
    if (view.links.some(({ state }) => state === "cut")) await source.act("heal", { all: true });
    for (const { name: node, state } of view.nodes) {
      if (state === "paused") await source.act("resume", { node });
      if (state === "killed") await source.act("restart", { node });
    }
    await until(isInSync);
    return go(to);
  }

  function showVerdict() {
    const place = find("verdict");
    const sides = new Set(groups(view.nodes).filter(Boolean)).size;
    mark(place, { "data-equal": String(isInSync()), class: `badge ${isInSync() ? "good" : "warn"}` });
    say(place, isInSync() ? "in sync" : `${sides} different copies`);
  }

  function refresh(elapsed) {
    const next = source.frame(elapsed, opened);
    if (!next) return;
    view = next;
    for (const message of view.sent) {
      sent += 1;
      flying.push({ ...message, number: sent });
    }
    const cut = view.links.filter(({ state }) => state === "cut").map(({ between }) => between);
    const isCut = ({ from, to }) => cut.some((between) => between.includes(from) && between.includes(to));
    flying = flying.filter((message) => message.arrives > view.now && !isCut(message));
  }

  let before = performance.now();
  function frame(time) {
    const isFirst = !view;
    refresh(Math.min(Math.max(time - before, 0), FRAME_MAX));
    before = time;
    if (view) {
      if (isFirst) ready();
      draw(view, flying);
      showVerdict();
      onFrame?.(view, story);
      showDetails(view, opened);
      find("heal-all").hidden = view.links.every(({ state }) => state === "up");
      for (const check of waiting) if (check()) waiting.delete(check);
    }
    requestAnimationFrame(frame);
  }

  function ready() {
    const all = Object.entries(storiesFor(view.nodes.map(({ name }) => name)));
    const buttons = all.map(([name, { title }]) => h("button", { type: "button", value: name, text: title, onclick: () => { setPlaying(true); begin(name); } }));
    find("stories").append(...buttons);
    byId("pace").hidden = !source.pace;
    say(find("caption"), start.hint ?? "");
    isPlaying = !start.hint && !start.step;
    showControls();
    if (!start.hint) begin(story, start.step);
  }

  find("back").addEventListener("click", () => { setPlaying(false); go(step - 1); });
  find("next").addEventListener("click", () => { setPlaying(false); go(step + 1); });
  find("play").addEventListener("click", () => {
    if (isPlaying) return setPlaying(false);
    const isOver = step >= steps().length - 1;
    setPlaying(true);
    return isOver ? begin(story) : go(step + 1);
  });
  find("heal-all").addEventListener("click", () => {
    own("heal", { all: true });
    // The button hides itself.
    find("play").focus();
  });
  byId("pace").addEventListener("click", ({ target }) => {
    if (!(target instanceof HTMLButtonElement)) return;
    source.pace?.(target.value);
    for (const button of byId("pace").querySelectorAll("button")) mark(button, { "aria-pressed": button === target });
  });
  requestAnimationFrame(frame);
}
