// Selects a period in the chart of a post, by pointer or with two menus, and removes the likes of that period.

import { get, post as send, segment } from "../shared/api.js";
import { byId, find, h, list, mark, say } from "../shared/dom.js";
import { count, dayAndTime, sentence } from "../shared/format.js";
import { amountOf } from "../shared/kinds.js";
import { askFirst } from "../shared/removal.js";
import { query } from "../shared/subject.js";
import { followDrags, showBand } from "./zoom.js";

/** @typedef {import("../shared/periods.js").Step} Step */
/** @typedef {{ user: string, kind?: string, at: string }} Like */

/** Likes in one request, which is the most that a page of the API has. */
const PAGE = 1_000;

/** Likes in one removal, because the page holds them in memory. The question says when the period has more. */
const LIKES_MAX = 100_000;

/**
 * The oldest likes of a period, and whether it has more.
 * @param {string} post
 * @param {{ kind: string, since: string, until: string }} selection
 */
async function likesIn(post, selection) {
  /** @type {Like[]} */
  const likes = [];
  let cursor = "";
  do {
    const parameters = { ...selection, order: "oldest", limit: PAGE, consistency: "local", cursor };
    const page = await get(`v1/posts/${segment(post)}/likes${query(parameters)}`);
    likes.push(...page.likes);
    cursor = page.next;
  } while (cursor && likes.length < LIKES_MAX);
  return { likes, hasMore: Boolean(cursor) };
}

/** Unlikes as each user. A list of one kind does not name it. @type {(post: string, kind: string, likes: Like[]) => Promise<void>} */
async function unlike(post, kind, likes) {
  for (let start = 0; start < likes.length; start += PAGE) {
    const lines = likes.slice(start, start + PAGE).map((like) => ({ post, user: like.user, kind: like.kind ?? kind, liked: false }));
    const { errors } = await send("v1/likes", lines);
    if (errors.length) throw new Error(errors[0].detail);
  }
}

/**
 * Lists the likes first, so that exactly those are removed that the question has counted.
 * @param {string} post
 * @param {{ kind: string, since: string, until: string }} selection
 * @param {() => void} onRemoved
 */
async function offerRemoval(post, selection, onRemoved) {
  const outcome = byId("cleanup-outcome");
  say(outcome, "Counting …");
  const { likes, hasMore } = await likesIn(post, selection);
  say(outcome, likes.length ? "" : "This period has no likes.");
  if (!likes.length) return;
  const amount = amountOf(likes.length, selection.kind);
  const [oldest, newest] = [likes[0], likes[likes.length - 1]].map(({ at }) => dayAndTime(at));
  const when = oldest === newest ? `on ${oldest}` : `between ${oldest} and ${newest}`;
  askFirst({
    question: `Remove ${amount} given ${when}?`,
    consequences: [
      "You can undo this only with a continuous backup, but the users can like the post again.",
      ...(hasMore ? ["The period has more likes; repeat this to remove them too."] : []),
    ],
    verb: `Remove ${amount}`,
    act: () => unlike(post, selection.kind, likes),
    onDone() {
      say(outcome, `Removed ${amount}.`);
      // The pressed button is disabled once the period is empty.
      find("cleanup").focus();
      onRemoved();
    },
  });
}

/**
 * Controls the selection. `selector()` returns the kinds in the chart. Returns `show(steps)`, which must follow each
 * drawing of the chart, `allow(mayWrite)`, and `isOpen()`, which says whether a drag selects.
 * @param {{ post: string, selector: () => string, onRemoved: () => void }} options
 */
export function periodRemoval({ post, selector, onRemoved }) {
  const button = find("remove-period");
  /** @type {HTMLDetailsElement} */
  const place = byId("cleanup");
  const menus = /** @type {HTMLSelectElement[]} */ ([find("first-step"), find("last-step")]);
  /** @type {Step[]} */
  let steps = [];
  /** The first option of a menu is no step. */
  const ends = () => menus.map((menu) => menu.selectedIndex - 1);
  const selected = () => steps.slice(ends()[0], ends()[1] + 1);

  /** Selects the steps between two, or none if either is -1. @type {(one: number, other: number) => void} */
  function select(one, other) {
    const first = Math.min(one, other);
    const last = first < 0 ? -1 : Math.max(one, other);
    [menus[0].selectedIndex, menus[1].selectedIndex] = [first + 1, last + 1];
    const likes = selected().reduce((sum, step) => sum + step.likes, 0);
    showBand(first, last);
    say(button, likes ? `Remove ${amountOf(likes, selector())} …` : "Nothing selected");
    mark(button, { disabled: likes ? null : "" });
  }

  // A menu takes the other one along if that is empty, or on the wrong side.
  menus.forEach((menu, number) => menu.addEventListener("change", () => {
    const [first, last] = ends();
    if (first >= 0 && first <= last) select(first, last);
    else select(ends()[number], ends()[number]);
  }));
  let before = ends();
  followDrags({
    onStart: () => (before = ends()),
    onDrag: (first, last) => place.open && select(first, last),
    onCancel: () => select(before[0], before[1]),
  });
  place.addEventListener("toggle", () => place.open || select(-1, -1));

  let isCounting = false;
  button.addEventListener("click", async () => {
    if (isCounting) return;
    isCounting = true;
    const [first, last] = ends();
    const selection = { kind: selector(), since: steps[first].since, until: steps[last].until };
    await offerRemoval(post, selection, onRemoved).catch((error) => say(byId("cleanup-outcome"), sentence(error.message)));
    isCounting = false;
  });

  return {
    /** @param {Step[]} drawn */
    show(drawn) {
      steps = drawn;
      const values = menus.map((menu) => menu.value);
      const options = [{ key: "", text: "Choose …" }, ...steps.map(({ since, unit, name, likes }) =>
        ({ key: `${unit} ${since}`, text: likes ? `${name} (${count(likes)})` : name }))];
      for (const menu of menus) {
        list(menu, options, { key: ({ key }) => key, make: ({ key }) => h("option", { value: key }), fill: (option, { text }) => say(option, text) });
      }
      // A selection lasts as long as the chart has its steps.
      const [first, last] = values.map((value) => options.findIndex(({ key }) => key === value) - 1);
      select(Math.max(first, -1), Math.max(last, -1));
    },
    /** @param {boolean} mayWrite */
    allow(mayWrite) {
      place.hidden = !mayWrite;
    },
    isOpen: () => place.open,
  };
}
