// What the playground and the lab show of one node: what can be done to it, its messages, and its causal lengths.

import { find, h, list, mark, say } from "../shared/dom.js";

/** Messages in the list. */
const MESSAGES_MAX = 30;

const TITLES = { pause: "Pause", resume: "Resume", kill: "Crash", restart: "Start again", isolate: "Cut off" };

/** Shows in `place` what `source` knows. `onAct(action)` is called for each action. Returns `show(view, name)`. */
export function details(place, source, onAct) {
  /** @type {any[]} */
  let messages = [];
  /** @type {any} */
  let seen = null;

  /** Keeps the last messages of all nodes. */
  function collect(view) {
    if (view === seen) return;
    if (view.now < (seen?.now ?? 0)) messages = [];
    seen = view;
    const told = view.sent.filter(({ name }) => name !== "Status");
    if (told.length) messages = [...messages, ...told].slice(-100 * MESSAGES_MAX);
  }

  return (view, opened) => {
    collect(view);
    const node = view.nodes.find(({ name }) => name === opened);
    place.hidden = !node;
    if (!node) return;
    const { name, state, digest, url, sees } = node;
    say(find("opened", place), name);
    const reach = sees ? `, sees ${sees} of ${view.nodes.length} nodes` : "";
    say(find("digest", place), digest ? `digest ${digest.slice(0, 8)}${reach}` : state);
    const link = find("dashboard", place);
    mark(link, { href: url ? `../${url}ui/server.html` : null });
    link.hidden = !url;

    const fits = { pause: state === "running", resume: state === "paused", kill: state !== "killed", restart: state === "killed", isolate: true };
    const actions = find("actions", place);
    const hadFocus = actions.contains(document.activeElement);
    list(actions, source.actions.filter((action) => fits[action]), {
      key: (action) => action,
      make: (action) => h("button", { type: "button", "data-test": `do-${action}`, text: TITLES[action], onclick: () => onAct(action) }),
      fill() {},
    });
    // The button that was pressed may be gone, because it can't be repeated.
    if (hadFocus && !actions.contains(document.activeElement)) actions.querySelector("button")?.focus();

    const lengths = view.opened?.lengths ?? [];
    const [sent, versions] = [find("messages", place), find("lengths", place)];
    sent.closest(".pair")?.toggleAttribute("hidden", !view.opened);
    list(versions, lengths, {
      key: ([user]) => user,
      make: () => h("li"),
      fill: (item, [user, length]) => say(item, `${user}: ${length}${length % 2 ? " ♥" : ""}`),
    });
    const own = messages.filter(({ from, to }) => from === name || to === name).slice(-MESSAGES_MAX).reverse();
    list(sent, own, {
      key: ({ from, to, left, name: kind }) => `${from} ${to} ${left} ${kind}`,
      make({ from, to, name: kind, bytes, users }) {
        const way = from === name ? `to ${to}` : `from ${from}`;
        return h("li", { text: `${way}: ${kind}, ${bytes} B${users.length ? `, ${users.join(", ")}` : ""}` });
      },
      fill() {},
    });
  };
}
