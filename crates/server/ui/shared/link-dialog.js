// The dialog that sets up the links to the owner's site. It works out the rule from an address and the ids of the posts.

import { get } from "./api.js";
import { byId, h, say } from "./dom.js";
import { PAGES, PLACE, isValid, keepRule, linkOf, rule, siteOrigin } from "./links.js";

/** @typedef {import("./links.js").Rule} Rule */

/** The top posts whose ids the dialog looks for in an address. */
const POSTS_MAX = 1_000;

const HOST = /^https?:\/\/[^\s/\\?#{}]+(?=[/?#]|$)/i;

/** Each way to cut an id after a slash, beginning with the whole id. @param {string} id */
function cutsOf(id) {
  const parts = id.split("/");
  return parts.map((_, cut) => {
    const rest = parts.slice(cut);
    return { prefix: id.slice(0, id.length - rest.join("/").length), encoded: rest.map(encodeURIComponent).join("/") };
  });
}

/** The rule that gives this address to one of the posts. The longest end of an id wins. @type {(url: URL, ids: string[]) => Rule | null} */
function ruleOfAddress({ origin, pathname, search, hash }, ids) {
  const path = pathname + search + hash;
  const cuts = ids.flatMap(cutsOf).filter(({ encoded }) => encoded).sort((a, b) => b.encoded.length - a.encoded.length);
  for (const { prefix, encoded } of cuts) {
    const start = path.lastIndexOf(encoded);
    const [before, after] = [path.slice(0, start), path.slice(start + encoded.length)];
    if (start < 0 || !/[/=#]$/.test(before) || !/^($|[/.?&#])/.test(after)) continue;
    // Without a prefix, an id with this beginning would count as one of our snippet.
    const kept = !prefix && encoded.startsWith(PAGES) ? PAGES : "";
    return { pattern: `${origin}${before}${kept}${PLACE}${after}`, prefix: prefix || kept };
  }
  return null;
}

/** The rule for what the owner has typed, or what is wrong with that text. @type {(text: string, ids: string[]) => Rule | string} */
function ruleOf(text, ids) {
  if (!text) return { pattern: "", prefix: "" };
  if (text === rule.pattern) return rule;
  const isAddress = text.includes(PLACE) ? isValid(text) : HOST.test(text) && URL.canParse(text);
  if (!isAddress) return `“${text}” is no web address. Copy one from your browser, such as https://example.com/posts/hello.`;
  const folders = ids.map((id) => id.slice(0, id.indexOf("/") + 1)).filter(Boolean);
  // The folder would be there twice if the address and the id both had it.
  if (text.includes(PLACE)) return { pattern: text, prefix: folders.find((folder) => text.includes(`/${folder}${PLACE}`)) ?? "" };
  const url = new URL(text);
  const found = ruleOfAddress(url, ids);
  if (found) return found;
  const isLikeIds = url.pathname + url.search === "/" || folders.some((folder) => url.pathname.startsWith(`/${folder}`));
  if (isLikeIds) return { pattern: `${url.origin}/${PLACE}`, prefix: "" };
  return `This address has the id of no liked post. Paste the address of the post “${ids[0]}”, or write ${PLACE} where the id belongs.`;
}

/** @type {(found: Rule | string, post: string) => string} */
function previewOf(found, post) {
  if (typeof found === "string") return found;
  if (!found.pattern) return "Without an address, posts have no links.";
  const link = linkOf(post, found);
  return link ? `The post “${post}” will open ${link}` : `The post “${post}” gets no link, because a browser would change its id.`;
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
    id: "link-pattern", value: rule.pattern || siteOrigin(), placeholder: "https://example.com/posts/hello", inputmode: "url",
    autocomplete: "off", autocapitalize: "off", spellcheck: "false", oninput: preview,
  });
  const outcome = h("p", { class: "small", id: "link-preview", role: "status" });
  const typed = () => ruleOf(field.value.trim(), ids);
  const dialog = h("dialog", { "aria-labelledby": "link-title", onclose: () => dialog.remove() },
    h("form", { class: "stack", onsubmit: save },
      h("h2", { id: "link-title", text: "Open posts on your site" }),
      h("p", { text: "Give the address once, and each post gets a link. Only this browser keeps the setting." }),
      h("div", { class: "field" }, h("label", { for: field.id, text: "Paste the address of any post, or of your site" }), field),
      outcome,
      h("p", { class: "small muted", text: `You can also write a pattern, such as https://example.com/posts/${PLACE}.` }),
      h("div", { class: "row" },
        h("button", { type: "button", text: "Cancel", onclick: () => dialog.close() }),
        h("button", { class: "main", text: "Save" }))));

  function preview() {
    outcome.classList.remove("problem");
    say(outcome, previewOf(typed(), example));
  }

  /** @param {Event} event */
  async function save(event) {
    event.preventDefault();
    await loading;
    if (!dialog.open) return;
    const found = typed();
    if (typeof found === "string") return outcome.classList.add("problem");
    keepRule(found);
    dialog.close();
    onSaved();
  }

  preview();
  byId("main").append(dialog);
  dialog.showModal();
  field.select();
}
