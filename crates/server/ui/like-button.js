// <like-button post="…" user="…">: a like button for any page; see docs/button.md.
// A like shows at once and rolls back if the node refuses it. Each write sends the version that it is based on as
// `seen`, and retries send the same one, so a write whose answer was lost counts once. Buttons share streams for counts.

/** Limits of one stream: the node accepts 100 posts and 8 KiB. Further buttons use another stream. */
const POSTS_MAX = 100;
const URL_LENGTH_MAX = 7000;
/**
 * Open streams of a window. Over HTTP/1.1 a browser opens only six connections to a node, so further streams take turns.
 * Insecure pages have no locks, and can't limit the streams of all windows.
 */
const STREAMS_MAX = navigator.locks ? 3 : 1;
const TURN_MS = 3000;
/** Open streams in all windows of a site, so that connections are left for writes. */
const SHARED_STREAMS_MAX = 4;
/** Time without a count from the stream after which a plain request gets it, and the time between further ones. */
const FIRST_POLL_MS = 1500;
const POLL_MS = 30_000;
/** Time without a byte after which a stream counts as broken. The node sends something every 15 s. */
const IDLE_MS = 40_000;
/** Failed attempts after which a like rolls back. */
const ATTEMPTS_MAX = 6;
/** A version that is further ahead of a write comes from a clear or a reopening, and not from the user's clicks. */
const CLICKS_AHEAD_MAX = 100;
const REQUEST_MS = 10_000;

/** Exponential backoff with jitter, so that a node that comes back is not overloaded. */
const backoff = (failures, least, most) =>
  new Promise((done) => setTimeout(done, Math.min(most, least * 2 ** failures) * (1 + Math.random() / 2)));

/** Sends a request. `again` of an error says whether a retry can help. */
async function send({ base, button }, url, options) {
  const source = button.token ?? (base === LikeButton.base ? LikeButton.token : null);
  const token = typeof source === "function" ? await callToken(source, options.signal) : source;
  if (token) options.headers = { Authorization: `Bearer ${token}` };
  const response = await fetch(url, { ...options, cache: "no-store" }).catch(() => Response.error());
  if (response.ok) return response;
  const { status, headers } = response;
  const problem = await response.json().catch(() => null);
  const again = [0, 408, 429].includes(status) || status >= 500;
  // Seconds, or a date.
  const after = headers.get("Retry-After") ?? "";
  const wait = 1000 * Number(after) || Date.parse(after) - Date.now() || 0;
  throw Object.assign(new Error(problem?.detail ?? `status ${status}`), { status, problem, again, wait });
}

/** Calls the page's token function, within the time limit of the request. Errors are retried. */
function callToken(source, signal) {
  return new Promise((done, failed) => {
    const fail = (error) => failed(Object.assign(new Error(`no token: ${error?.message ?? error}`), { again: true }));
    if (signal.aborted) fail(signal.reason);
    signal.addEventListener("abort", () => fail(signal.reason), { once: true });
    Promise.resolve().then(source).then(done, fail);
  });
}

/** A user's like of a post: its known state, the state that the user wants, and the writes in between. */
class Like {
  // Set by the button, and the stream by Stream.join().
  base; post; user; kind; group; button; notify; stream;
  /** The last answer of the node: the count, with `liked` and `version` of the user at that moment. */
  report = {};
  /** The newest known state of the user's like. @type {{ liked: boolean, version: number } | null} */
  known = null;
  /** The state that the user wants, until it is saved. @type {boolean | null} */
  wanted = null;
  saving = false;
  /** The highest version that a write has tried to reach. That write may still arrive, even after its last retry. */
  target = 0;

  get liked() {
    return this.wanted ?? this.known?.liked ?? false;
  }

  /** The node's count, corrected by the user's change that it does not include yet. */
  get likes() {
    const { likes, liked } = this.report;
    return liked === undefined ? likes : likes + this.liked - liked;
  }

  /** Whether a clear has made all earlier writes void. The click still stands, and needs the new version. */
  get wasCleared() {
    return (this.known?.version ?? 0) > this.target + CLICKS_AHEAD_MAX;
  }

  update({ likes, liked, version }, isFromStream) {
    // A live stream is newer than the answer to a request.
    if (likes !== undefined && (isFromStream || !this.stream.live)) this.report = { likes, liked, version };
    if (version !== undefined && !(this.known && version < this.known.version)) {
      const hasChanged = this.known && this.known.liked !== liked && !this.saving;
      this.known = { liked, version };
      if (hasChanged) this.notify("change", { source: "elsewhere" });
    }
    this.notify("show");
  }

  async set(liked) {
    this.wanted = liked;
    this.notify("show");
    // The loop in save() reads `wanted` again after each answer.
    if (this.saving) return;
    this.saving = true;
    const before = this.known?.liked;
    const error = await this.save().catch((error) => error);
    this.saving = false;
    this.wanted = null;
    this.notify(error ? "error" : "saved", error);
    if (!error && this.liked !== before) this.notify("change", { source: "here" });
  }

  /** Sends writes until the node has the wanted state. */
  async save() {
    for (let failures = 0, isUncertain = false; ; ) {
      const { wanted, known } = this;
      try {
        if (!known) {
          this.update(await this.request("GET"));
          continue;
        }
        if (this.wasCleared) isUncertain = false;
        if (isUncertain ? this.target % 2 === Number(wanted) && known.version >= this.target : known.liked === wanted) return;
        // Builds on a write with unknown outcome as if it had succeeded, so that it can't undo this one if it arrives
        // late.
        const from = Math.max(known.version, this.target);
        this.target = from + Number(from % 2 !== Number(wanted));
        this.update(await this.request(wanted ? "PUT" : "DELETE", this.target - 1));
        // A version newer than that write may be a later change from elsewhere, which wins.
        if (isUncertain && this.wanted === wanted && !this.wasCleared) return;
        isUncertain = false;
        if (this.known?.liked !== wanted && ++failures >= ATTEMPTS_MAX) {
          throw new Error("the like keeps changing elsewhere");
        }
      } catch (error) {
        if (!error.again || ++failures >= ATTEMPTS_MAX) throw error;
        // A request that hit the rate limit has written nothing.
        isUncertain ||= known !== null && error.status !== 429;
        await backoff(failures, Math.max(150, error.wait / 2), 8000);
      }
    }
  }

  async request(method, seen) {
    const [post, user] = [this.post, this.user].map(encodeURIComponent);
    const url = address(this, `v1/posts/${post}/likes/${user}`, seen === undefined ? [] : [["seen", seen]]);
    // keepalive: a write completes even if the user leaves the page.
    const options = { method, keepalive: seen !== undefined, signal: AbortSignal.timeout(REQUEST_MS) };
    const response = await send(this, url, options);
    return response.json().catch((error) => Promise.reject(Object.assign(error, { again: true })));
  }
}

/** A normalized base URL, so that different spellings compare equal. */
const folder = (url) => new URL(url, document.baseURI).href.replace(/\/*$/, "/");

function address({ base, kind }, path, query) {
  return new URL(`${path}?${new URLSearchParams(kind ? [["kind", kind], ...query] : query)}`, base);
}

/** All streams. The first STREAMS_MAX are open. */
const streams = new Set();
let scheduled, rotation;

/** Opens and closes streams after a short delay, because pages add, move and remove many elements at once. */
function schedule() {
  scheduled ??= setTimeout(() => {
    scheduled = null;
    for (const stream of streams) if (!stream.likes.size && streams.delete(stream)) stream.close();
    [...streams].forEach((stream, place) => {
      if (document.hidden || place >= STREAMS_MAX) stream.close();
      else if ([...stream.likes].some((like) => !stream.opened.has(like))) stream.open();
    });
    if (document.hidden || streams.size <= STREAMS_MAX) return;
    rotation ??= setTimeout(() => {
      rotation = null;
      const [first] = streams;
      if (streams.delete(first)) streams.add(first);
      schedule();
    }, TURN_MS);
  }, 50);
}

/** The language of an element in the form that Intl accepts. Pages also write "en_US", or an invalid tag. */
function languageOf(element) {
  try {
    return Intl.getCanonicalLocales(element.closest("[lang]")?.lang.replaceAll("_", "-") || [])[0];
  } catch {
    return undefined;
  }
}

/** Waits until this window may open a stream. The result is a function to call once the stream is closed. */
function takeTurn(signal) {
  return new Promise((done) => {
    if (!navigator.locks) return done(() => {});
    signal.addEventListener("abort", () => done(() => {}));
    let isTaken = false;
    const take = () => {
      if (isTaken || signal.aborted) return null;
      isTaken = true;
      return new Promise((free) => done(free));
    };
    for (let place = 0; place < SHARED_STREAMS_MAX; place++) {
      navigator.locks.request(`like-button ${place}`, { signal }, take).catch(() => {});
    }
  });
}

/** The ids of the posts, each once. */
const postsOf = (likes) => [...new Set([...likes].map(({ post }) => post))];

/** One event stream, shared by likes with the same node, user and kind. */
class Stream {
  likes = new Set();
  /** The likes that the current connection covers. */
  opened = new Set();
  live = false;

  static join(like) {
    const hasRoom = ({ group, likes }) => {
      const all = new Set([...likes, like]);
      return group === like.group && all.size <= POSTS_MAX && Stream.url(all).href.length <= URL_LENGTH_MAX;
    };
    like.stream = [...streams].find(hasRoom) ?? Object.assign(new Stream(), { group: like.group });
    streams.add(like.stream);
    like.stream.likes.add(like);
    schedule();
  }

  static url(likes) {
    const [one] = likes;
    const query = postsOf(likes).map((post) => ["post", post]);
    if (one.user) query.push(["user", one.user]);
    return address(one, "v1/events", [...query, ["changes", false]]);
  }

  close() {
    this.run?.abort();
    this.opened = new Set();
    this.live = false;
  }

  async open() {
    this.close();
    this.opened = new Set(this.likes);
    const { signal } = (this.run = new AbortController());
    this.poll(signal);
    const free = await takeTurn(signal);
    for (let failures = 0; !signal.aborted; failures++) {
      await this.read(signal, () => (failures = 0)).catch(() => {});
      if (signal.aborted) break;
      this.live = false;
      await backoff(failures, 500, 20_000);
    }
    free();
  }

  /** Asks for the counts while the stream has none: a proxy may hold events back, or other windows have all streams. */
  async poll(signal) {
    for (let wait = FIRST_POLL_MS; ; wait = POLL_MS) {
      await new Promise((done) => setTimeout(done, wait));
      if (signal.aborted) return;
      if (!this.live) await this.count(signal).catch(() => {});
    }
  }

  async count(signal) {
    const [one] = this.opened;
    const body = new Blob([JSON.stringify({ posts: postsOf(this.opened), user: one.user ?? undefined })], { type: "application/json" });
    const response = await send(one, address(one, "v1/query", []), { method: "POST", body, signal });
    for (const count of (await response.json()).posts) {
      for (const like of this.likes) if (like.post === count.post) like.update(count);
    }
  }

  async read(signal, onEvent) {
    const [like] = this.opened;
    const connection = new AbortController();
    // Safari has AbortSignal.any only since version 17.4.
    signal.addEventListener("abort", () => connection.abort());
    let idle;
    const onData = () => {
      clearTimeout(idle);
      idle = setTimeout(() => connection.abort(), IDLE_MS);
    };
    onData();
    try {
      const { body } = await send(like, Stream.url(this.opened), { signal: connection.signal });
      if (body) await this.listen(body.pipeThrough(new TextDecoderStream()).getReader(), signal, onData, onEvent);
    } finally {
      // Closes the connection also after an error.
      clearTimeout(idle);
      connection.abort();
    }
  }

  async listen(reader, signal, onData, onEvent) {
    for (let text = ""; ; ) {
      const { value, done } = await reader.read();
      if (done || signal.aborted) return;
      onData();
      const events = (text + value).split("\n\n");
      text = events.pop() ?? "";
      for (const event of events.filter((it) => /^event: ?count$/m.test(it))) {
        const count = JSON.parse(event.match(/^data: ?(.*)$/m)?.[1] ?? "");
        onEvent();
        this.live = true;
        for (const like of this.likes) if (like.post === count.post) like.update(count, true);
      }
    }
  }
}

const STYLE = `
:host { display: inline-flex; flex-wrap: wrap; align-items: center; gap: var(--like-gap, .25em); vertical-align: middle }
:host([hidden]), span:empty:not([role=status]) { display: none }
button { all: unset; box-sizing: border-box; display: grid; place-items: center; cursor: pointer;
  inline-size: var(--like-size, 2.5em); block-size: var(--like-size, 2.5em); border-radius: var(--like-radius, 50%);
  border: 1px solid var(--like-border, transparent); background: var(--like-background, none) }
button:hover { background: color-mix(in srgb, currentcolor 12%, transparent) }
button:focus-visible { outline: 2px solid; outline-offset: 1px }
button:disabled { opacity: .5; cursor: default }
[aria-pressed=true] { color: var(--like-color, #e0245e) }
svg, ::slotted(*) { inline-size: 50% }
svg { fill: none; stroke: currentcolor; stroke-width: 2 }
[aria-pressed=true] svg { fill: currentcolor }
[part=count] { min-inline-size: 1.5ch; font-variant-numeric: tabular-nums }
[part=message] { font-size: .875em }
[role=status] { position: absolute; inline-size: 1px; block-size: 1px; overflow: hidden; clip-path: inset(50%) }
@media (prefers-reduced-motion: no-preference) {
  :host([state=saving]) [aria-pressed=true] svg { animation: pop .3s }
  @keyframes pop { 40% { scale: 1.3 } }
}
@media (forced-colors: active) {
  button { border-color: ButtonText }
  [aria-pressed=true] { color: Highlight; border-color: Highlight }
}`;
let sheet;

function make(name, attributes, namespace) {
  const element = namespace ? document.createElementNS(namespace, name) : document.createElement(name);
  for (const key in attributes) element.setAttribute(key, attributes[key]);
  return element;
}

export class LikeButton extends HTMLElement {
  static observedAttributes = ["post", "user", "kind", "base", "label", "label-count", "label-error", "label-login"];
  /** The node for elements without the attribute `base`: the one that served this file. */
  static get base() {
    return LikeButton.#base;
  }
  static set base(url) {
    LikeButton.#base = folder(url);
    for (const button of LikeButton.#all) button.#attach();
  }
  static #base = folder(new URL(".", import.meta.url));
  static #all = new Set();
  /**
   * A token, or a function that returns one. It is sent to that node only. An element can have its own `token`.
   * @type {string | Function | null}
   */
  static token = null;

  /** @type {Like | null} */
  #like = null;
  #button = make("button", { part: "button", type: "button" });
  #count = make("span", { part: "count", role: "img" });
  #status = make("span", { role: "status" });
  #message = make("span", { part: "message", role: "alert" });

  constructor() {
    super();
    if (!sheet) (sheet = new CSSStyleSheet()).replaceSync(STYLE);
    const root = this.attachShadow({ mode: "open", delegatesFocus: true });
    root.adoptedStyleSheets = [sheet];
    root.append(this.#button, this.#count, this.#status, this.#message);
    const svg = "http://www.w3.org/2000/svg";
    const heart = make("path", { d: "M12 20.3 4.2 12.5a4.9 4.9 0 0 1 7-6.9l.8.8.8-.8a4.9 4.9 0 0 1 7 6.9Z" }, svg);
    const slot = this.#button.appendChild(make("slot", { name: "icon" }));
    slot.appendChild(make("svg", { viewBox: "0 0 24 24", "aria-hidden": true }, svg)).append(heart);
    this.#button.onclick = (event) => {
      // The button may be inside a link.
      event.preventDefault();
      this.toggle();
    };
  }

  get liked() {
    return this.#like?.liked ?? false;
  }
  get likes() {
    return this.#like?.likes;
  }

  connectedCallback() {
    LikeButton.#all.add(this);
    this.#attach();
  }
  disconnectedCallback() {
    LikeButton.#all.delete(this);
    this.#leave();
  }
  attributeChangedCallback() {
    if (this.isConnected) this.#attach();
  }

  /** Likes or unlikes, like a click. */
  toggle(liked = !this.liked) {
    this.#message.textContent = "";
    if (this.#like?.user) {
      this.setAttribute("state", "saving");
      this.#like.set(liked);
    } else if (this.#like && this.#dispatch("login")) this.#message.textContent = this.#label("login");
  }

  /** Applies the attributes. A write in progress still completes, for its own user. */
  #attach() {
    const [post, user, kind] = ["post", "user", "kind"].map((name) => this.getAttribute(name) || null);
    const base = folder(this.getAttribute("base") ?? LikeButton.base);
    const group = JSON.stringify([base, user, kind]);
    this.#leave();
    if (this.#like?.post !== post || this.#like?.group !== group) {
      const notify = (...event) => like === this.#like && this.#onEvent(...event);
      const like = post ? Object.assign(new Like(), { base, post, user, kind, group, button: this, notify }) : null;
      this.#like = like;
      this.#message.textContent = "";
      this.setAttribute("state", "idle");
    }
    if (post) Stream.join(this.#like);
    this.#show();
  }

  #leave() {
    this.#like?.stream.likes.delete(this.#like);
    schedule();
  }

  #onEvent(name, detail) {
    this.#show();
    if (name === "change") this.#dispatch(name, detail);
    if (name === "saved") {
      this.setAttribute("state", "idle");
      this.#status.textContent = this.#count.title;
    }
    if (name === "error") {
      const { status = 0, problem, message } = detail;
      this.setAttribute("state", name);
      this.#message.textContent = this.#label(name);
      this.#dispatch(name, { status, problem, message });
    }
  }

  #dispatch(name, more) {
    const { post, user, kind, liked, likes } = /** @type {Like} */ (this.#like);
    const detail = { post, user, kind, liked, likes, ...more };
    return this.dispatchEvent(new CustomEvent(`like-${name}`, { detail, bubbles: true, composed: true, cancelable: true }));
  }

  #label(name) {
    const defaults = { error: "Not saved. Try again.", login: "Log in to like this", count: "Likes: {n}" };
    return this.getAttribute(`label-${name}`) ?? defaults[name];
  }

  #show() {
    const { liked, likes } = this;
    const number = (style) => likes?.toLocaleString(languageOf(this), style) ?? "";
    this.toggleAttribute("liked", liked);
    this.#button.disabled = !this.#like;
    this.#button.ariaLabel = this.getAttribute("label") ?? "Like";
    this.#button.setAttribute("aria-pressed", liked);
    this.#button.title = this.#like && !this.#like.user ? this.#label("login") : "";
    this.#count.textContent = number({ notation: "compact" });
    this.#count.title = this.#label("count").replace("{n}", number());
  }
}

document.addEventListener("visibilitychange", schedule);
// A page may load this file from two nodes.
customElements.get("like-button") ?? customElements.define("like-button", LikeButton);
