// What <like-button> and <like-reactions> share: attributes, tokens, messages and events.
/** @import { Token } from "../api.js" */
/** @import { Notice } from "./choice.js" */
import { resolveUrl } from "./address.js";
import { Choice } from "./choice.js";
import { LikewiseError } from "./connection.js";
import { renderedCount } from "./counts.js";
import { isWorthRetrying, logError, logMistake } from "./errors.js";
import { groupOf } from "./kind.js";
import { checkPage, followPage, unfollowPage, warnOfOtherLink, warnOfRoute } from "./page.js";
import { dependsOnPage, flawOf, postOf } from "./post.js";
import { make } from "./render.js";
import { joinSubscription, leaveSubscription, onVisitorChange, retryTokens, scheduleSubscriptions } from "./schedule.js";
import { Session } from "./session.js";
import { clearMessage, followPointer, holdCounts, releaseCounts, showMessage } from "./still.js";
import { SHARED_STYLE, sheetOf } from "./style.js";
import { TokenError, UserToken } from "./token.js";
import { onStorage, visitorEvents } from "./visitor.js";

/** A server has no HTMLElement, and must still be able to import the classes. */
const BaseElement = globalThis.HTMLElement ?? /** @type {typeof HTMLElement} */ (/** @type {unknown} */ (Object));

const DISMISSING_EVENTS = ["click", "keydown"];

/** @type {Set<LikeElement>} */
const connectedElements = new Set();
let defaultBase = "/";
let hasDefaultBase = false;
/** @type {Token} */
let defaultToken = null;
/** @type {string | null} */
let defaultTokenUrl = null;

export class LikeElement extends BaseElement {
  static observedAttributes = ["post", "page", "href", "user", "anonymous", "disabled", "base", "count", "label", "label-count", "label-error", "label-login"];

  /** The node for all elements without the attribute `base`. */
  static get base() {
    return defaultBase;
  }
  static set base(url) {
    checkCopy();
    defaultBase = typeof document === "undefined" ? url : (folderOf(url) ?? url);
    hasDefaultBase = true;
    for (const element of connectedElements) element.#attach();
  }

  /** The token for all elements. It is sent only to the node in `base`. */
  static get token() {
    return defaultToken;
  }
  static set token(token) {
    checkCopy();
    defaultToken = token;
    retryTokens();
  }

  /**
   * The URL on your site that returns the token of the logged-in user. The token is sent only to the node in `base`.
   * @returns {string | null}
   */
  static get tokenUrl() {
    return defaultTokenUrl;
  }
  static set tokenUrl(url) {
    checkCopy();
    defaultTokenUrl = url && typeof document !== "undefined" ? (resolveUrl(url)?.href ?? url) : url;
    retryTokens();
  }

  /** @type {Token} */
  #token = null;
  /** @type {Choice[]} */
  #choices = [];
  /** The attributes that the choices were made for. */
  #key = "";
  /**
   * The counts from before a change of the user or of the kinds, until the node has answered again.
   * @type {Map<string, number | undefined>}
   */
  #keptCounts = new Map();
  /** Whether the attribute `count` was set for an earlier post. */
  #isCountOutdated = false;
  #wasConnected = false;
  /**
   * A value of `disabled` that is not in the attribute yet.
   * @type {boolean | null}
   */
  #pendingDisabled = null;
  #status = make("span", { role: "status" });
  #message = make("span", { part: "message", role: "alert" });
  /**
   * The choice whose failure the message reports.
   * @type {Choice | null}
   */
  #failedChoice = null;
  #onPage = () => this.#attach();
  #onVisitor = () => {
    for (const choice of this.#choices) choice.followUser();
    holdCounts(this, () => this.render(), connectedElements);
  };
  #dismissMessage = (/** @type {Event} */ event) => {
    if (this.#message.popover && dismissesMessages(event)) clearMessage(this.#message);
  };

  /** @param {string} style */
  constructor(style) {
    super();
    const root = this.attachShadow({ mode: "open", delegatesFocus: true });
    // jsdom, in which applications test their components, may lack this property.
    if (root.adoptedStyleSheets) root.adoptedStyleSheets = [sheetOf(SHARED_STYLE), sheetOf(style)];
    root.append(this.#status, this.#message);
    followPointer(this);
  }

  /** The element's own token. */
  get token() {
    return this.#token;
  }
  set token(token) {
    this.#token = token;
    retryTokens();
  }

  /** Whether the element ignores clicks. An assignment changes the attribute `disabled` once the element has been added to a page. */
  get disabled() {
    return this.#pendingDisabled ?? isSwitchedOn(this, "disabled");
  }
  set disabled(isDisabled) {
    // The caller may be the constructor of a subclass, and browsers forbid a constructor to add attributes.
    if (!this.#wasConnected) this.#pendingDisabled = Boolean(isDisabled);
    else if (!isDisabled) this.removeAttribute("disabled");
    // A subclass may assign the property whenever the attribute is set, which must not set the attribute again.
    else if (!isSwitchedOn(this, "disabled")) this.setAttribute("disabled", "");
  }

  connectedCallback() {
    const pending = this.#pendingDisabled;
    this.#pendingDisabled = null;
    this.#wasConnected = true;
    if (pending !== null) this.disabled = pending;
    // A value that the page has assigned before this script has loaded would hide the setter.
    if (Object.hasOwn(this, "disabled")) {
      const { disabled } = this;
      Reflect.deleteProperty(this, "disabled");
      // The field `disabled = false` of a subclass must not remove the attribute.
      if (disabled) this.disabled = true;
    }
    connectedElements.add(this);
    visitorEvents.addEventListener("change", this.#onVisitor);
    for (const type of DISMISSING_EVENTS) document.addEventListener(type, this.#dismissMessage, { capture: true });
    if (this.matches("[token-url], [tokenurl]")) logMistake("there is no attribute for tokens; set LikeButton.tokenUrl in a script");
    this.#attach();
  }

  disconnectedCallback() {
    connectedElements.delete(this);
    visitorEvents.removeEventListener("change", this.#onVisitor);
    for (const type of DISMISSING_EVENTS) document.removeEventListener(type, this.#dismissMessage, { capture: true });
    // Browsers close a popover that is removed, and send no event if an element is removed from under the pointer.
    if (this.#message.popover) clearMessage(this.#message);
    releaseCounts(this);
    unfollowPage(this.#onPage);
    this.#choices.forEach(leaveSubscription);
  }

  /**
   * @param {string} name
   * @param {string | null} before
   * @param {string | null} after
   */
  attributeChangedCallback(name, before, after) {
    if (name === "user" && before !== null) {
      if (before !== after) UserToken.forget(before);
      retryTokens();
    }
    if (name === "disabled") this.#pendingDisabled = null;
    if (name === "count") this.#isCountOutdated = false;
    if (connectedElements.has(this)) this.#attach();
  }

  /**
   * The kinds that the attributes name.
   * @protected
   * @returns {string[]}
   */
  namedKinds() {
    return [];
  }

  /**
   * The same with repetitions, as the attribute `count` must match them.
   * @protected
   */
  listedKinds() {
    return this.namedKinds();
  }

  /**
   * Brings the shadow tree up to date.
   * @protected
   */
  render() {}

  /**
   * What screen readers announce once a click on a kind is saved.
   * @protected
   * @param {string} kind
   */
  describe(kind) {
    return kind;
  }

  /**
   * Called when a click starts to be saved, when that ends, and when the element gets another post or user.
   * @protected
   * @type {(state: "idle" | "saving" | "error") => void}
   */
  onState = () => {};

  /**
   * @protected
   * @param {string} kind
   */
  choiceOf(kind) {
    return this.#choices.find((choice) => choice.kinds.includes(kind));
  }

  /**
   * The count to show: that of the node, or else the last one known, or else the one that a server has rendered.
   * @protected
   * @param {string} kind
   */
  likesOf(kind) {
    const choice = this.choiceOf(kind);
    const likes = choice?.likes(kind);
    if (likes !== undefined) return likes;
    const rendered = this.#isCountOutdated ? undefined : renderedCount(this, this.listedKinds(), kind);
    const earlier = this.#keptCounts.get(kind) ?? rendered;
    return earlier === undefined ? undefined : earlier + Number(choice?.chosen === kind);
  }

  /**
   * Does what a click on a kind does.
   * @protected
   * @param {string} kind
   * @param {boolean} [liked] by default, the opposite of the present state
   */
  choose(kind, liked) {
    if (dependsOnPage(this)) checkPage();
    if (dependsOnPage(this) && !this.hasAttribute("href")) warnOfOtherLink();
    if (dependsOnPage(this)) warnOfRoute(this.getAttribute("href"));
    const choice = this.choiceOf(kind);
    clearMessage(this.#message);
    if (choice?.session.mayWrite) {
      this.onState("saving");
      void choice.set(kind, liked === undefined ? choice.chosen !== kind : liked);
    } else if (choice) {
      this.#askForLogin(choice, kind);
    }
  }

  /**
   * The request to log in, or nothing if a login would make no difference.
   * @protected
   */
  loginHint() {
    const mustLogIn = !this.disabled && this.#choices[0]?.session.mayWrite === false;
    return mustLogIn ? this.#loginLabel : "";
  }

  get #loginLabel() {
    return this.getAttribute("label-login") ?? "Log in to like this";
  }

  /**
   * @param {Choice} choice
   * @param {string} kind
   */
  #askForLogin(choice, kind) {
    if (this.#dispatch("login", choice, kind)) showMessage(this.#message, this.#loginLabel, connectedElements);
  }

  /**
   * Markup can name any node, so the page's token goes only to the node that a script has named.
   * @param {string} base
   */
  #tokenSettings(base) {
    if (this.token !== null && this.token !== undefined) return { token: this.token };
    if (base === folderOf(defaultBase)) return { token: defaultToken, url: defaultTokenUrl };
    return { isWithheld: Boolean(defaultToken || defaultTokenUrl) };
  }

  /** Applies the attributes. A write in progress still completes, for its own user. */
  #attach() {
    if (dependsOnPage(this)) followPage(this.#onPage);
    else unfollowPage(this.#onPage);
    if (dependsOnPage(this)) warnOfRoute(this.getAttribute("href"));
    const url = this.getAttribute("base") ?? defaultBase;
    const base = folderOf(url) ?? "";
    if (!base) logMistake(`the base ${JSON.stringify(url)} is not a URL; use the URL of your node`);
    const post = base ? postOf(this) : null;
    const isAnonymous = isSwitchedOn(this, "anonymous");
    const session = new Session(base, this.getAttribute("user") || null, isAnonymous, () => this.#tokenSettings(base));
    const kinds = this.namedKinds();
    const key = JSON.stringify([session.key, post, kinds]);
    if (key !== this.#key) {
      this.#key = key;
      this.#choices.forEach(leaveSubscription);
      const flaw = post === null ? null : flawOf(post);
      if (flaw) logError(flaw);
      this.#keepCounts(base, post);
      this.#choices = post && !flaw ? byGroup(kinds).map((group) => this.#newChoice(session, post, group)) : [];
      clearMessage(this.#message);
      this.onState("idle");
    }
    for (const choice of this.#choices) {
      choice.session.isBaseGuessed = !hasDefaultBase && !this.hasAttribute("base");
      joinSubscription(choice);
    }
    this.#onVisitor();
  }

  /**
   * A count does not depend on the reader, so it holds as long as the node and the post stay the same.
   * @param {string} base
   * @param {string | null} post
   */
  #keepCounts(base, post) {
    this.#isCountOutdated ||= this.#choices.some((choice) => choice.post !== post);
    const staying = this.#choices.filter((choice) => choice.session.base === base && choice.post === post);
    const counts = staying.flatMap((choice) => choice.kinds.map((kind) => ({ kind, likes: choice.reportedLikes(kind) })));
    this.#keptCounts = new Map(counts.map(({ kind, likes }) => [kind, likes ?? this.#keptCounts.get(kind)]));
  }

  /**
   * @param {Session} session
   * @param {string} post
   * @param {[string, ...string[]]} kinds
   */
  #newChoice(session, post, kinds) {
    /** @type {Choice} */
    const choice = new Choice(session, post, kinds, (notice) => {
      if (this.#choices.includes(choice)) this.#onNotice(choice, notice);
    });
    return choice;
  }

  /**
   * @param {Choice} choice
   * @param {Notice} notice
   */
  #onNotice(choice, notice) {
    holdCounts(this, () => this.render(), connectedElements);
    if (notice.type === "change") this.#dispatch("change", choice, notice.kind, { source: notice.source });
    if (notice.type === "saved") {
      // A click that has failed can turn out to have arrived.
      if (choice === this.#failedChoice) clearMessage(this.#message);
      this.onState("idle");
      this.#status.textContent = this.describe(notice.kind);
      retryTokens();
    }
    if (notice.type === "error" && notice.error instanceof TokenError && notice.error.isLoggedOut) {
      this.onState("idle");
      this.#askForLogin(choice, notice.kind);
    } else if (notice.type === "error") {
      const { error } = notice;
      const { status, problem } = error instanceof LikewiseError ? error : { status: 0, problem: null };
      this.onState("error");
      this.#failedChoice = choice;
      showMessage(this.#message, this.#labelOfError(error), connectedElements);
      logError(`a click on ${JSON.stringify(choice.post)} was not saved: ${error.message}`);
      this.#dispatch("error", choice, notice.kind, { status, problem, message: error.message });
    }
  }

  /** @param {Error} error */
  #labelOfError(error) {
    const label = this.getAttribute("label-error");
    if (isWorthRetrying(error)) return label ?? "Not saved. Try again.";
    // A page that has translated only `label-error` should not show English.
    return this.getAttribute("label-refused") ?? label ?? "Not saved. Likes are unavailable.";
  }

  /**
   * Returns false if a listener has prevented the default.
   * @param {string} name
   * @param {Choice} choice
   * @param {string} kind
   * @param {object} [more]
   */
  #dispatch(name, choice, kind, more) {
    const isNamed = this.getAttribute("kind") || this.getAttribute("kinds");
    const state = { liked: choice.chosen === kind, likes: this.likesOf(kind) };
    const detail = { post: choice.post, user: choice.session.user, kind: isNamed ? kind : null, ...state, ...more };
    return this.dispatchEvent(new CustomEvent(`like-${name}`, { detail, bubbles: true, composed: true, cancelable: true }));
  }
}

/**
 * Defines custom elements, unless this is a server, or the page has loaded them from another node.
 * @param {Record<string, CustomElementConstructor>} classes
 */
export function defineElements(classes) {
  if (typeof customElements === "undefined") return;
  document.addEventListener("visibilitychange", scheduleSubscriptions);
  addEventListener("storage", onStorage);
  visitorEvents.addEventListener("change", onVisitorChange);
  for (const [name, element] of Object.entries(classes)) {
    if (!customElements.get(name)) customElements.define(name, element);
  }
}

/**
 * A floating message covers a bit of the page, so Escape and a click on the page remove it. A click on another element's
 * button leaves the message, because the reader may not have seen yet that the earlier click was not saved.
 * @param {Event} event
 */
function dismissesMessages(event) {
  if (event instanceof KeyboardEvent) return event.key === "Escape";
  return event.type === "click" && !event.composedPath().some((target) => target instanceof LikeElement);
}

/** A page that both bundles the elements and loads them from a node has two classes, and only the first one is in use. */
function checkCopy() {
  const defined = globalThis.customElements?.get("like-button");
  if (defined && !(defined.prototype instanceof LikeElement)) {
    logMistake("the page has two copies of the elements, and sets up the unused one; load only one copy");
  }
}

/**
 * Reads a boolean attribute. React 18 writes `disabled={false}` as the text "false".
 * @param {Element} element
 * @param {string} name
 */
export function isSwitchedOn(element, name) {
  return (element.getAttribute(name) ?? "false") !== "false";
}

/**
 * Puts the kinds of each exclusive group together.
 * @param {string[]} kinds
 */
function byGroup(kinds) {
  /** @type {Map<string, [string, ...string[]]>} */
  const groups = new Map();
  for (const kind of kinds) {
    const name = groupOf(kind) ?? kind;
    const others = groups.get(name);
    groups.set(name, others ? [...others, kind] : [kind]);
  }
  return [...groups.values()];
}

/**
 * A normalized base URL, so that different spellings compare equal. Returns undefined for an invalid URL.
 * @param {string} url
 */
function folderOf(url) {
  return resolveUrl(url)?.href.replace(/\/*$/, "/");
}
