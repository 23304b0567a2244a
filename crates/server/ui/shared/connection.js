// The state of the connection to the node, on every page: live, lost since some time, or waiting for a token.

import { isDenied, setToken, token } from "./api.js";
import { byId, find, h, mark, say } from "./dom.js";
import { age, sentence } from "./format.js";

/** @typedef {{ status: number, message: string, isTemporary?: boolean }} Failure */

/** Says so if the likes are those of `likewise demo --sample`, which gives its cluster this name. @param {{ cluster: string }} view */
export function labelSample({ cluster }) {
  if (cluster !== "made-up-sample" || byId("sample")) return;
  byId("notices").append(h("p", { id: "sample", class: "notice", text: "Sample data: these likes are made up." }));
}

/** Starts all requests over with this token, or with no token if the text is empty. @param {string} text */
function reloadWith(text) {
  setToken(text);
  location.reload();
}

/**
 * Controls the connection badge, the notice, the token form and the button "Log out" of a page. `retry` is called when
 * the user wants to try again at once.
 * Returns `{live(), lost(problem, milliseconds), offerLogin()}`, where `milliseconds` is the time until the
 * next attempt. `offerLogin` is for a page that shows something without a token too.
 * @param {{ badge: HTMLElement, place: Element, retry: () => void }} page
 */
export function connection({ badge, place, retry }) {
  let updated = Date.now();
  let next = 0;
  /** @type {Failure | null} */
  let problem = null;
  let countdown = 0;

  const words = h("span");
  const retryNow = h("button", { type: "button", text: "Retry now", onclick: retry });
  const notice = h("div", { class: "notice warn", hidden: true }, words, retryNow);
  // For screen readers: announced when the connection changes, and not with each second of the countdown.
  const status = h("p", { class: "unseen", role: "status" });
  const field = h("input", {
    id: "token", type: "password", autocomplete: "off", spellcheck: "false", required: true, "data-test": "token",
    "aria-describedby": "token-why",
  });
  const why = h("p", { id: "token-why", class: "small muted" });
  const flag = (value = "") => h("code", { text: `--tokens-file${value}` });
  const form = h("form", { class: "panel stack login", hidden: true, onsubmit: submit },
    h("h1", { text: "Log in" }),
    h("div", { class: "field" }, h("label", { for: "token", text: "Your token" }), field, why),
    h("button", { class: "main", text: "Log in" }),
    h("details", { class: "small muted" },
      h("summary", { text: "I have no token" }),
      h("p", { text: "Run this command on the machine of the node. It prints a token, and adds the token’s hash to the file “tokens”." }),
      h("pre", { text: "likewise token admin --name owner --add-to tokens" }),
      h("p", {},
        "If the node was started with ", flag(), ", replace “tokens” with that file. The token then works within seconds. ",
        "Otherwise restart the node with ", flag(" tokens"), ".")));
  place.append(notice, status, form);
  if (token()) find("theme").before(h("button", { type: "button", id: "log-out", text: "Log out", onclick: () => reloadWith("") }));

  /** @param {Event} event */
  function submit(event) {
    event.preventDefault();
    const text = field.value.trim();
    // A browser would not even send such a token.
    const [foreign] = /[^ -~]/u.exec(text) ?? [];
    if (foreign) explain(`it contains the character ${foreign}; paste only the token`);
    else reloadWith(text);
  }

  /** @param {string} rejection why the token is of no use, or "" */
  function explain(rejection) {
    say(why, rejection ? `Token rejected: ${rejection}.` : "This tab keeps the token until you close it or log out.");
    why.classList.toggle("problem", Boolean(rejection));
    mark(field, { "aria-invalid": rejection ? "true" : null });
  }

  /** @param {MouseEvent} event */
  function toggleForm({ target }) {
    explain("");
    form.hidden = !document.body.classList.toggle("locked");
    say(target, form.hidden ? "Log in" : "Cancel");
    field.focus();
  }

  function draw() {
    if (!problem) return;
    retryNow.hidden = !problem.isTemporary;
    if (!problem.isTemporary) return say(words, `Request refused: ${problem.message}.`);
    const seconds = Math.max(0, Math.ceil((next - Date.now()) / 1000));
    const when = seconds > 0 ? `Retrying in ${seconds} s.` : "Retrying …";
    say(words, `${sentence(problem.message)} The data below is ${age((Date.now() - updated) / 1000)} old. ${when}`);
  }

  /** @type {(state: string, text: string) => void} */
  function show(state, text) {
    mark(badge, { "data-state": state, class: `badge ${state === "live" ? "good" : "bad"}` });
    say(badge, text);
    badge.hidden = !text;
    document.body.classList.toggle("lost", state === "lost");
  }

  return {
    live() {
      updated = Date.now();
      if (!problem && badge.dataset.state === "live") return;
      say(status, problem ? "Connected again." : "");
      problem = null;
      clearInterval(countdown);
      notice.hidden = true;
      form.hidden = true;
      document.body.classList.remove("locked");
      show("live", "live");
    },
    offerLogin() {
      if (!token()) find("theme").before(h("button", { type: "button", id: "log-in", text: "Log in", onclick: toggleForm }));
    },
    /** @param {Failure} reason */
    lost(reason, milliseconds = 0) {
      next = Date.now() + milliseconds;
      if (!problem) {
        clearInterval(countdown);
        countdown = setInterval(draw, 1000);
      }
      problem = reason;
      const needsToken = isDenied(reason);
      if (needsToken && form.hidden) {
        form.hidden = false;
        explain(token() ? reason.message : "");
      }
      // Without a token there is nothing to show.
      document.body.classList.toggle("locked", needsToken);
      notice.hidden = needsToken;
      show("lost", needsToken ? "" : "lost");
      if (!needsToken) say(status, reason.isTemporary ? "Connection lost." : sentence(reason.message));
      draw();
    },
  };
}
