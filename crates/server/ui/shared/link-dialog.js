// The dialog that sets up the links to the owner's site. It works out a rule from an address and the ids of the posts.

import { get } from "./api.js";
import { byId, h, say } from "./dom.js";
import { keepRules } from "./link-settings.js";
import { PLACE, isFor, isValid, linkOf, ruleFor, rules } from "./links.js";
import { parameter } from "./subject.js";

/** @typedef {import("./links.js").Rule} Rule */
/** @typedef {{ rule: Rule, post: string }} Match A rule, and a post that it is for. */

/** The top posts whose ids the dialog looks for in an address. */
const POSTS_MAX = 1_000;

const HOST = /^https?:\/\/[^\s/\\?#{}]+(?=[/?#]|$)/i;

/** What may follow an id in the address of its post. A further folder would make it the address of another page. */
const AFTER_ID = /^(\/|\.\w+)?($|[?&#])/;

/** The id up to its first slash, or "". @param {string} id */
const folderOf = (id) => id.slice(0, id.indexOf("/") + 1);

/** Each way to cut an id after a slash, beginning with the whole id. @param {string} post */
function cutsOf(post) {
  const parts = post.split("/");
  return parts.map((_, cut) => {
    const rest = parts.slice(cut);
    return { post, prefix: post.slice(0, post.length - rest.join("/").length), encoded: rest.map(encodeURIComponent).join("/") };
  });
}

/** The rules that give this address to one of the posts. Only the longest end of an id counts. @type {(url: URL, ids: string[]) => Match[]} */
function matchesOf({ origin, pathname, search, hash }, ids) {
  const path = pathname.replace(/\/index\.html$/, "/") + search + hash;
  const all = ids.flatMap(cutsOf).flatMap(({ post, prefix, encoded }) => {
    const start = path.lastIndexOf(encoded);
    const [before, after] = [path.slice(0, start), path.slice(start + encoded.length)];
    if (!encoded || start < 0 || !/[/=#]$/.test(before) || !AFTER_ID.test(after)) return [];
    const rule = { scope: prefix || folderOf(post), pattern: `${origin}${before}${PLACE}${after}`, prefix };
    return [{ rule, post, length: encoded.length }];
  });
  const longest = Math.max(...all.map(({ length }) => length));
  return all.filter(({ length }) => length === longest);
}

/** The rule for the address of a post, or why there is none. @type {(url: URL, ids: string[]) => Match | string} */
function matchOfAddress(url, ids) {
  const matches = matchesOf(url, ids);
  const lacksPosts = ids.length > POSTS_MAX;
  if (matches.length === 0) {
    const searched = lacksPosts ? "none of the most liked posts" : "no liked post";
    // The address of a home page does not show where an id belongs.
    const example = ids.find((id) => !id.endsWith("/")) ?? ids[0];
    return `This address has the id of ${searched}. Paste the address of the post “${example}”, or write ${PLACE} where the id belongs.`;
  }
  // Two sites can have the same path. On the page of a post, the owner means that post.
  const own = matches.find(({ post }) => post === parameter("post"));
  const [first] = matches;
  const other = matches.find(({ post }) => post !== first.post);
  if (own) return own;
  if (other) return `This address fits both “${first.post}” and “${other.post}”. Paste the address of another post.`;
  // A post that the list lacks may have the same path after another prefix.
  if (lacksPosts && first.rule.prefix) {
    return `This address fits “${first.post}”, but there are too many posts to rule out another one. Open that post in this dashboard, and paste its address there.`;
  }
  return first;
}

/** The rule for a pattern. @type {(pattern: string, ids: string[]) => Match} */
function matchOfPattern(pattern, ids) {
  // The folder would be there twice if the address and the id both had it.
  const inFolder = ids.find((id) => folderOf(id) && pattern.includes(`/${folderOf(id)}${PLACE}`));
  const prefix = folderOf(inFolder ?? "");
  return { rule: { scope: prefix || "*", pattern, prefix }, post: inFolder ?? ids[0] };
}

/** The rule for what the owner has typed, or what is wrong with that text. @type {(text: string, ids: string[]) => Match | string} */
function matchOf(text, ids) {
  const [post] = ids;
  const present = ruleFor(post);
  if (text === present?.pattern) return { rule: present, post };
  if (text.includes(PLACE) && isValid(text)) return matchOfPattern(text, ids);
  if (!text.includes(PLACE) && HOST.test(text) && URL.canParse(text)) return matchOfAddress(new URL(text), ids);
  return `“${text}” is no web address. Copy one from your browser, such as https://example.com/posts/hello.`;
}

/** All rules after a new one. It replaces those for the same post, except for a wider rule. @param {Match} match */
function rulesWith({ rule, post }) {
  const isWider = (/** @type {Rule} */ { scope }) => rule.scope !== "*" && (scope === "*" || scope.length < rule.scope.length);
  return [rule, ...rules.filter((other) => !isFor(other, post) || isWider(other))];
}

/** Which posts a new rule gives a link. @param {Rule} rule */
function reachOf({ scope }) {
  if (scope === "*") return " The rule is for all ids, so it does not suit several sites.";
  return ` The rule is for the ids ${scope ? `that begin with “${scope}”` : "without a slash"}.`;
}

/** @type {(text: string, ids: string[]) => string} */
function previewOf(text, ids) {
  if (!text) return "Without an address, no post has a link.";
  const match = matchOf(text, ids);
  if (typeof match === "string") return match;
  const link = linkOf(match.post, rulesWith(match));
  if (!link) return `The post “${match.post}” gets no link, because a browser would change its id.`;
  return `The post “${match.post}” will open ${link}.${reachOf(match.rule)}`;
}

/** The ids of the top posts, or none if the node does not list them. */
async function loadIds() {
  /** @type {{ posts: { post: string }[] }} */
  const { posts } = await get(`v1/top?kind=*&limit=${POSTS_MAX}`).catch(() => ({ posts: [] }));
  return posts.map(({ post }) => post);
}

/** Asks for an address, and shows what follows for the post `example`. @type {(example: string, onSaved: () => void) => void} */
export function askForPattern(example, onSaved) {
  // A second click may have come while this script was loading.
  if (document.querySelector("dialog")) return;
  const ids = [example];
  const loading = loadIds().then((more) => {
    ids.push(...more);
    preview();
  });
  const field = h("input", {
    id: "link-pattern", value: ruleFor(example)?.pattern, placeholder: "https://example.com/posts/hello", inputmode: "url",
    autocomplete: "off", autocapitalize: "off", spellcheck: "false", oninput: preview,
  });
  const outcome = h("p", { class: "small", id: "link-preview", role: "status" });
  const dialog = h("dialog", { "aria-labelledby": "link-title", onclose: () => dialog.remove() },
    h("form", { class: "stack", onsubmit: save },
      h("h2", { id: "link-title", text: "Open posts on your site" }),
      h("p", { text: "Give one address, and the posts with similar ids get links. Repeat that for each further site. Only this browser keeps the setting." }),
      h("div", { class: "field" }, h("label", { for: field.id, text: "Paste the address of a post that has likes" }), field),
      outcome,
      h("p", { class: "small muted", text: `You can also write a pattern, such as https://example.com/posts/${PLACE}.` }),
      h("div", { class: "row" },
        h("button", { type: "button", text: "Cancel", onclick: () => dialog.close() }),
        h("button", { class: "main", text: "Save" }))));

  function preview() {
    outcome.classList.remove("problem");
    say(outcome, previewOf(field.value.trim(), ids));
  }

  /** @param {Event} event */
  async function save(event) {
    event.preventDefault();
    await loading;
    if (!dialog.open) return;
    const text = field.value.trim();
    const match = text ? matchOf(text, ids) : null;
    if (typeof match === "string") return outcome.classList.add("problem");
    keepRules(match ? rulesWith(match) : []);
    dialog.close();
    onSaved();
  }

  preview();
  byId("main").append(dialog);
  dialog.showModal();
  field.select();
}
