// The top of the page of a post: its counts, a button for each kind, and the name of the user who presses them.

import { keep } from "../shared/api.js";
import { groupOf } from "../shared/client.js";
import { byId, find, h, list, mark, say } from "../shared/dom.js";
import { count, counted, sentence } from "../shared/format.js";
import { KINDS_MAX, chip, isSeveral, nounOf, ranked, selects } from "../shared/kinds.js";
import { parameter } from "../shared/subject.js";

const USER = "likewise-user";

/** Kinds whose counts stand below the large number. The buttons have more. */
const KINDS_SHOWN = 12;

/** The user until the controls for likes are opened. @type {ReturnType<typeof import("./own.js").ownLikes>} */
const NOBODY = { user: "", likes: () => false, update() {}, async load() {}, write: () => Promise.reject(new Error("no user")) };

/**
 * Controls the counter. `selector()` says what the large number counts. `onSaved(like)` is called for each change that
 * a click has made, and `onRefused(problem)` if a click needs another token.
 * @param {{
 *   post: string, selector: () => string, onSaved: (like: any) => void, onRefused: (problem: any) => void,
 * }} options
 */
export function counter({ post, selector, onSaved, onRefused }) {
  /** @type {HTMLButtonElement} */
  const heart = find("like");
  /** @type {HTMLInputElement} */
  const field = find("user");
  /** @type {HTMLInputElement} */
  const another = find("another");
  const tell = (words = "") => say(byId("outcome"), words);

  /** By kind, in the order of the buttons. A button stays at 0, so that it can be pressed again. @type {Map<string, number>} */
  const counts = new Map();
  let isLoaded = false;
  /** How many counts the stream has sent. An answer may be older than those that came while it was under way. */
  let streamed = 0;
  field.value = keep("localStorage", USER) ?? "";
  let own = NOBODY;
  /** The latest change of the user, which may still wait for the script of the controls. */
  let renamed = Promise.resolve();
  /** The click that is being saved. @type {{ kind: string, liked: boolean } | null} */
  let wanted = null;

  const heartKind = () => (isSeveral(selector()) ? "like" : selector());

  /** @param {string} kind */
  function isPressed(kind) {
    if (wanted?.kind === kind) return wanted.liked;
    const isDisplaced = wanted?.liked && selects(groupOf(wanted.kind) ?? "", kind);
    return !isDisplaced && own.likes(kind);
  }

  /** The count, corrected by the click that it does not include yet. @param {string} kind */
  const countOf = (kind) => Math.max(0, (counts.get(kind) ?? 0) + Number(isPressed(kind)) - Number(own.likes(kind)));
  const total = () => [...counts.keys()].reduce((sum, kind) => sum + (selects(selector(), kind) ? countOf(kind) : 0), 0);

  /** @type {(button: Element, kind: string) => void} */
  const showPressed = (button, kind) =>
    mark(button, { "aria-pressed": isPressed(kind), "aria-busy": wanted?.kind === kind ? "true" : null });

  function show() {
    if (!isLoaded) return;
    say(find("count"), count(total()));
    say(byId("unit"), nounOf(selector()));
    heart.disabled = false;
    heart.hidden = !selects(selector(), heartKind());
    showPressed(heart, heartKind());
    say(byId("verb"), isPressed(heartKind()) ? "Liked" : "Like");

    // The choices of a group stand together.
    const all = [...counts.keys()].filter((kind) => kind !== "like" || counts.size > 1);
    const shown = all.filter((kind, index) => index < KINDS_MAX || isPressed(kind));
    const groups = shown.map((kind) => groupOf(kind) ?? kind);
    const place = (kind) => groups.indexOf(groupOf(kind) ?? kind);
    list(find("kinds"), shown.sort((a, b) => place(a) - place(b)), {
      key: (kind) => kind,
      make: (kind) => h("button", { type: "button", onclick: () => press(kind) }, chip(kind), " ", h("span")),
      fill(button, kind) {
        showPressed(button, kind);
        say(button.lastChild, count(countOf(kind)));
      },
    });
    const others = all.filter((kind) => countOf(kind) && kind !== selector());
    // The item after the last shown kind stands for all the rest. No kind is empty.
    const rest = others.length > KINDS_SHOWN ? [""] : [];
    list(find("tally"), [...others.slice(0, KINDS_SHOWN), ...rest], {
      key: (kind) => kind,
      make: (kind) => (kind ? h("li", {}, chip(kind, 0), " ", h("strong")) : h("li", {}, "and ", h("span"))),
      fill: (item, kind) => say(item.lastChild, kind ? count(countOf(kind)) : counted(others.length - KINDS_SHOWN, "more kind")),
    });
    say(byId("kinds-note"), all.length > shown.length ? `and ${counted(all.length - shown.length, "more kind")}` : "");
  }

  /** @type {(kind: string, liked?: boolean) => Promise<void>} */
  async function press(kind, liked = !isPressed(kind)) {
    await renamed;
    const author = own;
    if (!author.user) {
      tell("Enter your name to like this.");
      field.focus();
    }
    // A click can overrule the one that is being saved. A click on an unrelated kind is ignored until then.
    const isUnrelated = wanted && (groupOf(wanted.kind) ?? wanted.kind) !== (groupOf(kind) ?? kind);
    if (!author.user || isUnrelated) return;
    const isNew = !counts.has(kind);
    if (isNew) counts.set(kind, 0);
    const click = { kind, liked };
    wanted = click;
    const before = streamed;
    const expected = [...counts.keys()].map((kind) => ({ kind, likes: countOf(kind), wasLiked: own.likes(kind) }));
    tell();
    show();
    try {
      const saved = await author.write(kind, liked, ({ message }) => {
        if (wanted === click) tell(`${sentence(message)} Retrying …`);
      });
      if (wanted !== click) return;
      for (const other of expected) {
        if (streamed === before && saved.liked === liked) counts.set(other.kind, other.likes);
        if (other.wasLiked && !own.likes(other.kind)) onSaved({ user: own.user, kind: other.kind, liked: false });
      }
      if (streamed === before && saved.likes !== undefined) counts.set(saved.kind ?? "like", saved.likes);
      wanted = null;
      onSaved(saved);
      tell(saved.liked === liked ? "Saved." : "Not changed: a newer change was made elsewhere.");
      // The node may spell an emoji differently.
      if ((saved.kind ?? "like") !== kind) counts.delete(kind);
    } catch (error) {
      if (wanted !== click) return;
      wanted = null;
      if (isNew && !counts.get(kind)) counts.delete(kind);
      tell(error.isTemporary
        ? `Couldn’t confirm your ${liked ? "like" : "unlike"}. It’s safe to try again. ${sentence(error.message)}`
        : `Not saved: ${error.message}.`);
      if (error.status === 401) onRefused(error);
    }
    show();
  }

  /** Loads the user's likes, and returns whether that worked. The counts are of use without them. */
  async function loadOwn() {
    try {
      if (own.user) await own.load();
      show();
      return true;
    } catch (error) {
      tell(sentence(error.message));
      return false;
    }
  }

  /** Most visits give no like, so the script for likes loads only now. */
  async function becomeUser() {
    try {
      const { ownLikes } = await import("./own.js");
      if (own.user !== field.value) [own, wanted] = [ownLikes(post, field.value), null];
      tell();
    } catch {
      tell("Couldn’t load the buttons. Reload the page.");
    }
  }

  async function rename() {
    keep("localStorage", USER, field.value);
    renamed = becomeUser();
    await renamed;
    show();
    return loadOwn();
  }

  /** @type {HTMLDetailsElement} */
  const controls = byId("write");
  controls.addEventListener("toggle", () => controls.open && rename());
  controls.open = location.hash === "#write";
  heart.addEventListener("click", () => press(heartKind()));
  byId("give").addEventListener("submit", async (event) => {
    event.preventDefault();
    const kind = another.value.trim();
    if (kind) await press(kind, true);
    if (counts.has(kind)) another.value = "";
  });
  field.addEventListener("change", () => {
    if (field.value !== own.user) rename();
  });
  field.addEventListener("keydown", async ({ key, isComposing }) => {
    // While a name is composed, in Japanese for example, Enter only ends the word.
    if (key !== "Enter" || isComposing || !field.value) return;
    // Next to other kinds, the user may have meant one of those.
    const isMeant = parameter("kind") === heartKind() || (!heart.hidden && find("kinds").children.length === 0);
    if (await rename() && isMeant && !own.likes(heartKind())) press(heartKind(), true);
  });

  return {
    show,
    total,
    loadOwn,
    kinds: () => [...counts.keys()].filter((kind) => counts.get(kind)),
    /** Replaces all counts. @param {() => Promise<{ kinds?: Record<string, number> }>} request */
    async load(request) {
      const before = streamed;
      const { kinds } = await request();
      if (streamed !== before) return;
      for (const kind of counts.keys()) counts.set(kind, 0);
      for (const [kind, likes] of ranked(kinds)) counts.set(kind, likes);
      isLoaded = true;
      show();
    },
    /** Whether the post has no likes of any kind. */
    isEmpty: () => isLoaded && [...counts.values()].every((likes) => likes === 0),
    /** Applies a count of the stream. @type {(kind: string, likes: number) => void} */
    count(kind, likes) {
      streamed += 1;
      if (likes > 0 || counts.has(kind)) counts.set(kind, likes);
    },
    /** Applies a change of the stream. @param {{ user: string, kind: string, version: number }} like */
    change(like) {
      if (like.user === own.user) own.update(like);
    },
  };
}
