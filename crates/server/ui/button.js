// The page that shows the like button: live examples, the events, and the code to copy.

import { isDenied, token } from "./api.js";
import { connection } from "./connection.js";
import { byId, copy, h, say } from "./dom.js";
import { LikeButton } from "../like-button.js";

/** Events on the page. Older ones are removed. */
const LOG_MAX = 5;

// Uses the token that was entered here or on the dashboard.
LikeButton.token = token;

// The page shows no badge, because each element has its own connection.
const connected = connection({ badge: h("span"), place: byId("notices"), retry: () => location.reload() });
document.addEventListener("like-error", (event) => {
  const { status, message } = /** @type {CustomEvent} */ (event).detail;
  if (!isDenied({ status })) return;
  connected.lost({ status, message });
  // The examples and the code to copy are of use without a token too.
  document.body.classList.remove("locked");
  byId("token").focus();
});

const module = new URL("../like-button.js", import.meta.url).href;
byId("snippet").textContent = `<script type="module" async
  src="${module}"></script>

<like-button post="my-post" user="ann"></like-button>

<like-reactions post="my-post" user="ann"
  kinds="👍 ❤️ 🎉"></like-reactions>`;
byId("styles").textContent = `like-button {
  --like-color: #8a5300;
  --like-radius: 8px;
  --like-border: currentcolor;
  --like-gap: 0.5em;
}
like-button::part(count) { font-weight: 700; }
like-button[liked] svg { fill: currentcolor; }`;

byId("copy").addEventListener("click", async () => {
  say(byId("copied"), (await copy(byId("snippet"))) ? "Copied." : "Selected. Copy it with your keyboard.");
});

const log = byId("log");
for (const name of ["like-change", "like-error", "like-login"]) {
  document.addEventListener(name, (event) => {
    const { user, kind, liked, likes, source, message } = /** @type {CustomEvent} */ (event).detail;
    const post = event.target instanceof Element ? event.target.getAttribute("post") : null;
    const parts = { post, user: user ?? "none", kind: kind ?? undefined, liked, likes, source, message };
    const known = Object.entries(parts).filter(([, value]) => value !== undefined);
    const line = h("li", {}, h("strong", { text: name }), ` ${known.map(([key, value]) => `${key}: ${value}`).join(", ")}`);
    if (log.firstElementChild?.className === "muted") log.replaceChildren();
    log.prepend(line);
    if (log.children.length > LOG_MAX) log.lastElementChild?.remove();
  });
}
