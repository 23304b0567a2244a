// The stage of the playground and of the lab: nodes in a ring, the links between them, and likes that travel as hearts.

import { h, list, mark, say, svg } from "../shared/dom.js";
import { count, counted } from "../shared/format.js";

/** Messages that are drawn at once. Further ones are not drawn. */
const HEARTS_MAX = 150;

/** Where on a line its mark stands. In a ring of an even number of nodes, lines cross in the middle. */
const markAt = (nodes) => (nodes % 2 ? 0.5 : 0.3);

/** The likes that each node shows as dots. */
const DOTS = 16;

/** Messages that are drawn as hearts, and those that are not drawn. All others are dots. */
const LIKES = ["Delta", "Chunk"];
const SILENT = ["Ack", "Status", "Equal"];

const LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";

/** One letter per node; nodes with the same likes have the same one. */
export function groups(nodes) {
  const seen = [];
  return nodes.map(({ digest }) => {
    if (!digest) return "";
    if (!seen.includes(digest)) seen.push(digest);
    return LETTERS[seen.indexOf(digest)] ?? "+";
  });
}

/** The colour of a user, which is the same on all nodes. */
function hue(user) {
  let hash = 7;
  for (const character of user) hash = (hash * 31 + (character.codePointAt(0) ?? 0)) % 100_003;
  return Math.round((hash * 137.5) % 360);
}

/**
 * Draws into `place`. `onLike(node)`, `onLink(link)` and `onOpen(node)` are called when the user presses a node, a link
 * or the name of a node. Returns `show(view, flying)`: see experiment.js.
 * @param {HTMLElement} place
 * @param {{ onLike: (name: string) => void, onLink: (link: any) => void, onOpen: (name: string) => void }} listeners
 */
export function stage(place, { onLike, onLink, onOpen }) {
  const lines = svg("svg", { viewBox: "0 0 100 100", preserveAspectRatio: "none", "aria-hidden": "true" });
  const marks = h("ul", { class: "marks", "aria-label": "Links" });
  const spots = h("ul", { class: "spots", "aria-label": "Nodes" });
  const hearts = h("div", { class: "hearts", "aria-hidden": "true" });
  place.append(lines, marks, hearts, spots);
  const still = matchMedia("(prefers-reduced-motion: reduce)");
  /** By name: where the node stands, in percent of the stage. @type {Map<string, number[]>} */
  let places = new Map();
  /** By user: the place of the dot, which is the same on all nodes. So a missing like shows as another colour. */
  const dotPlaces = new Map();
  const placeOf = (name) => places.get(name) ?? [50, 50];

  const between = ([a, b], part) => {
    const [[x1, y1], [x2, y2]] = [placeOf(a), placeOf(b)];
    return [x1 + (x2 - x1) * part, y1 + (y2 - y1) * part];
  };
  const put = (element, place) => {
    element.style.left = `${place[0].toFixed(2)}%`;
    element.style.top = `${place[1].toFixed(2)}%`;
  };
  const key = ({ between: [a, b] }) => `${a} – ${b}`;

  function showLinks(links) {
    list(lines, links, {
      key,
      make({ between: ends }) {
        const [[x1, y1], [x2, y2]] = ends.map(placeOf);
        return svg("line", { x1, y1, x2, y2 });
      },
      fill: (line, { state }) => mark(line, { "data-state": state }),
    });
    list(marks, links, {
      key,
      make(link) {
        const button = h("button", { type: "button", "data-test": `link-${link.between.join("-")}` });
        const item = h("li", {}, button);
        put(item, between(link.between, markAt(places.size)));
        return item;
      },
      fill(item, link) {
        const isUp = link.state === "up";
        mark(item.firstChild, { "data-state": link.state, "aria-label": `Link ${key(link)} is ${link.state}: ${isUp ? "cut" : "heal"} it` });
        say(item.firstChild, isUp ? "" : "✂");
        item.firstChild.onclick = () => onLink(link);
      },
    });
  }

  const makeSpot = ({ name }) => {
    const spot = h("li", { "data-test": "node", "data-node": name },
      h("span", { class: "dots", "aria-hidden": "true" }),
      h("button", { type: "button", class: "count", "data-test": `like-${name}`, onclick: () => onLike(name) },
        h("span", { "data-test": `count-${name}` }), h("span", { class: "heart", "aria-hidden": "true", text: "♥" })),
      h("button", { type: "button", class: "name", "data-test": `open-${name}`, "aria-label": `Details of ${name}`, text: name, onclick: () => onOpen(name) }));
    put(spot, placeOf(name));
    return spot;
  };

  function fillSpot(spot, { name, state, likes, newest = [] }, letter) {
    mark(spot, { "data-state": state, "data-group": letter });
    const [dots, button] = spot.children;
    const shown = { paused: "Ⅱ", killed: "✕", starting: "…" }[state] ?? (likes === null ? "…" : count(likes));
    if (button.firstChild.textContent !== shown) {
      say(button.firstChild, shown);
      mark(button, { "aria-label": `Like on ${name}: ${likes === null ? state : counted(likes, "like")}` });
    }
    button.disabled = state !== "running";
    // Oldest first, so that the places follow the order of the likes.
    for (const user of [...newest].reverse()) if (!dotPlaces.has(user)) dotPlaces.set(user, dotPlaces.size % DOTS);
    // Where a node lacks a like, it shows the one that had the place before.
    const latest = new Map([...newest].reverse().map((user) => [dotPlaces.get(user), user]));
    list(dots, [...latest.values()], {
      key: (user) => user,
      make(user) {
        const dot = h("i");
        dot.style.setProperty("--hue", String(hue(user)));
        dot.style.setProperty("--turn", `${(dotPlaces.get(user) / DOTS).toFixed(4)}turn`);
        return dot;
      },
      fill() {},
    });
  }

  function showHearts(flying, now) {
    const drawn = still.matches ? [] : flying.filter(({ name }) => !SILENT.includes(name)).slice(-HEARTS_MAX);
    list(hearts, drawn, {
      key: ({ number }) => String(number),
      make({ name, users, liked }) {
        const isLike = LIKES.includes(name);
        const element = h("span", { class: isLike ? "like" : "message", text: isLike ? (liked ? "♥" : "♡") : "" });
        element.style.setProperty("--hue", String(hue(users[0] ?? "")));
        return element;
      },
      fill: (element, { from, to, left, arrives }) => put(element, between([from, to], (now - left) / (arrives - left))),
    });
  }

  return (view, flying) => {
    const { nodes, links, now } = view;
    if (places.size !== nodes.length) {
      const angle = (index) => (index / nodes.length) * 2 * Math.PI - Math.PI / 2;
      places = new Map(nodes.map(({ name }, index) => [name, [50 + 38 * Math.cos(angle(index)), 49 + 36 * Math.sin(angle(index))]]));
    }
    const letters = groups(nodes);
    showLinks(links);
    list(spots, nodes, { key: ({ name }) => name, make: makeSpot, fill: (spot, node, index) => fillSpot(spot, node, letters[index]) });
    showHearts(flying, now);
  };
}
