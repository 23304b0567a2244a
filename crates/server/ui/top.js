// The most liked posts on the dashboard, of all time or of the last hours, their totals, and the search for posts.

import { get } from "./api.js";
import { choice } from "./choice.js";
import { byId, find, h, list, mark, say, svg } from "./dom.js";
import { count, counted, sentence } from "./format.js";
import { chip, kindMenu, ranked } from "./kinds.js";
import { poll, sparing } from "./poll.js";
import { pageOf, query } from "./subject.js";

const POSTS_MAX = 10;

/** Kinds whose counts stand below a total. The menu has more. */
const KINDS_SHOWN = 8;

/** Milliseconds between two requests. */
const INTERVAL = 5_000;

/**
 * Starts to show the posts. `onPosts(n)` gets the number of all liked posts, or null if it is unknown, and
 * `onScope({prefix, kind})` what the user has selected.
 */
export function top({ onPosts, onScope }) {
  const period = choice(find("top-period"), () => polling.now());
  const menu = kindMenu(find("kind"), select);
  /** @type {HTMLInputElement} */
  const field = byId("post");
  const selection = () => query({ prefix: field.value, kind: menu.value() });
  const isScope = () => field.value.endsWith("/");
  const isAll = () => field.value === "" && menu.value() === "*";

  /** The total of all posts and kinds. */
  let all = null;
  const setAll = (total) => {
    all = total;
    onPosts(total?.posts ?? null);
    menu.offer(ranked(total?.kinds).map(([kind]) => kind));
    if (isAll()) showTotal(total);
    byId("total").classList.remove("loading");
  };
  poll(sparing(async () => setAll(await get("v1/total?kind=*"))), { interval: INTERVAL, onLost: () => setAll(null) });

  function select() {
    onScope({ prefix: isScope() ? field.value : "", kind: menu.value() });
    polling.now();
  }
  const request = (selected) => Promise.all([
    period.ask((since) => get(`v1/top${selected}&limit=${POSTS_MAX}${since && `&since=${since}`}`)),
    !isAll() && (isScope() || field.value === "") ? get(`v1/total${selected}`) : null,
  ]);
  const load = async () => {
    let selected, found, total;
    // The user may have typed more meanwhile.
    do {
      selected = selection();
      [found, total] = await request(selected);
    } while (selected !== selection());
    const prefix = field.value;
    showTotal(isAll() ? all : total, prefix);
    const { value, answer } = found;
    const isEmpty = answer.posts.length === 0;
    const isFiltered = value !== "" || !isAll();
    show(answer.posts);
    byId("nothing").hidden = !isEmpty || isFiltered;
    say(byId("nothing-new"), prefix ? "No liked post begins like this." : value ? "No likes in this time." : "No likes of this kind.");
    byId("nothing-new").hidden = !isEmpty || !isFiltered;
  };
  field.addEventListener("input", select);
  const polling = poll(sparing(load), {
    interval: INTERVAL,
    onLost({ type, message }) {
      // The posts of the other shards would look like all. After any other problem, the last answer stays.
      if (type !== "shard-unreachable") return;
      show([]);
      say(byId("nothing-new"), sentence(message));
      byId("nothing").hidden = true;
      byId("nothing-new").hidden = false;
    },
  });
}

/** Shows the likes of all time of the selected posts, if the node can sum them. */
function showTotal(total, prefix = "") {
  const hint = prefix ? "A prefix that ends in / also has a total." : "\u00a0";
  say(find("total"), total?.likes ? `${counted(total.likes, "like")} on ${counted(total.posts, "post")} in all` : total ? "\u00a0" : hint);
  const kinds = ranked(total?.kinds);
  list(find("total-kinds"), kinds.some(([kind]) => kind !== "like") ? kinds.slice(0, KINDS_SHOWN) : [], {
    key: ([kind]) => kind,
    make: ([kind]) => h("li", {}, chip(kind), " ", h("span")),
    fill: (item, [, likes]) => say(item.lastChild, count(likes)),
  });
}

function show(posts) {
  find("top").classList.remove("loading");
  const most = Math.max(...posts.map(({ likes }) => likes), 1);
  list(find("top"), posts, {
    key: ({ post }) => post,
    make: ({ post }) => h("li", { "data-post": post },
      h("a", { title: post },
        h("bdi", { class: "id", text: post }), h("span", { class: "likes" })),
      svg("svg", { class: "share", viewBox: "0 0 100 3", preserveAspectRatio: "none", "aria-hidden": "true" },
        svg("rect", { height: 3, rx: 0.6 }))),
    fill(element, { post, likes }) {
      mark(element.firstChild, { href: pageOf("post", post) });
      const words = element.querySelector(".likes");
      say(words, count(likes));
      mark(words, { "aria-label": counted(likes, "like") });
      mark(element.querySelector("rect"), { width: Math.max(1, (100 * likes) / most) });
    },
  });
}
