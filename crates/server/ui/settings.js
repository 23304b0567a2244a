// The settings that a snippet needs, and which of them this node lacks. A node tells no settings, so the page finds out
// what a reader without a token may do.

import { base, get, isDenied, keep } from "./api.js";
import { byId, find, h, say } from "./dom.js";

/**
 * @typedef {object} Abilities
 * @property {boolean} isOpen whether the node has no access control
 * @property {boolean} showsCounts whether a reader without a token gets the counts
 * @property {boolean} takesVisitors whether the node gives out anonymous ids
 * @property {"all" | "some" | "none"} origins the sites that may call the node; it does not say which ones are "some"
 * @property {boolean} isInMemory whether a restart is known to lose the likes
 */

/**
 * @typedef {object} Setting
 * @property {string} flag
 * @property {string} line the same for a settings file
 * @property {string} why
 * @property {string} [first] the command that makes the file which the setting names
 * @property {boolean} [isUnsure] whether the node may have the setting already
 */

const VISITORS = "likewise-takes-visitors";

/** Milliseconds that the answer to a reader may take. */
const TIMEOUT = 10_000;

/** Sends a request without the owner's token. @type {(method: string, path: string) => Promise<Response>} */
const asReader = (method, path) => fetch(new URL(path, base), { method, cache: "no-store", signal: AbortSignal.timeout(TIMEOUT) });

/** An address gets only a few anonymous ids a day, so a tab that has got one asks for no other. */
async function takesVisitors() {
  if (keep("sessionStorage", VISITORS)) return true;
  const { status } = await asReader("POST", "v1/visitors");
  const isOn = status === 200 || status === 429;
  if (isOn) keep("sessionStorage", VISITORS, "true");
  return isOn;
}

/** @returns {Promise<Abilities>} */
export async function loadAbilities() {
  const [cluster, counts] = await Promise.all(["v1/cluster", "v1/posts/button-example?consistency=local"].map((path) => asReader("GET", path)));
  const isOpen = !isDenied(cluster);
  const hasList = /\borigin\b/i.test(counts.headers.get("vary") ?? "");
  /** Only the permission `admin` gets the check. @type {{ findings: { name: string }[] }} */
  const { findings } = await get("v1/cluster/check").catch(() => ({ findings: [] }));
  return {
    isOpen,
    showsCounts: !isOpen && !isDenied(counts),
    takesVisitors: !isOpen && (await takesVisitors()),
    origins: counts.headers.get("access-control-allow-origin") === "*" ? "all" : hasList ? "some" : "none",
    isInMemory: findings.some(({ name }) => name === "in-memory"),
  };
}

/** @type {(name: string, value: string, why: string, first?: string) => Setting} */
const setting = (name, value, why, first) => ({ flag: `--${name} ${value}`, line: `${name} = "${value}"`, why, first });

const COUNTS = setting("public", "counts", "Lets everyone see the counts.");
const ANONYMOUS = [
  { flag: "--anonymous", line: "anonymous = true", why: "Lets readers click without an account." },
  setting("anonymous-secret-file", "anonymous.key", "Lets the server recognize those readers.", "likewise keygen anonymous.key"),
];
const KEYS = setting("jwks-file", "jwks.json", "Checks the JWTs, which your site signs with the same file.", "likewise keygen --jwt jwks.json");
const TOKENS = setting("tokens-file", "tokens", "Lets you log in here, because the other settings turn on access control.", "likewise token admin --add-to tokens");

/** The settings that the node lacks, or may lack. @type {(choices: import("./snippet.js").Choices, node: Abilities) => Setting[]} */
function lackingOf({ readers, origin }, node) {
  /** @type {Setting[]} */
  const settings = [];
  const site = origin || "https://example.com";
  if (node.origins !== "all" && site !== base.origin) {
    const why = origin ? "Allows buttons on your site." : "Allows buttons on your site. Put in the address of your site, without a path.";
    settings.push({ flag: `--cors-origins ${site}`, line: `cors-origins = ["${site}"]`, why, isUnsure: node.origins === "some" });
  }
  if (readers === "me") return settings;
  if (!node.showsCounts) settings.push(COUNTS);
  if (readers === "anyone" && !node.takesVisitors) settings.push(...ANONYMOUS);
  if (readers === "members") settings.push({ ...KEYS, isUnsure: !node.isOpen });
  if (node.isOpen) settings.push(TOKENS);
  return settings;
}

/** @param {Setting[]} settings */
const listOf = (settings) => h("dl", {}, ...settings.flatMap(({ flag, why, first }) => [
  h("dt", {}, h("code", { text: flag })),
  h("dd", {}, why, ...(first ? [" Make the file with ", h("code", { text: first }), "."] : [])),
]));

/** @type {(summary: string, ...parts: Element[]) => Element} */
const fold = (summary, ...parts) => h("details", {}, h("summary", { text: summary }), ...parts);

/** Shows what is left to do on the server. @type {(choices: import("./snippet.js").Choices, node: Abilities) => void} */
export function showSettings(choices, node) {
  const lacking = lackingOf(choices, node);
  const [missing, unsure] = [lacking.filter(({ isUnsure }) => !isUnsure), lacking.filter(({ isUnsure }) => isUnsure)];
  say(byId("settings-title"), missing.length ? "For whoever runs the server" : "The server is already set up");
  const ofMissing = [
    h("p", { text: "Restart the server with these settings added:" }),
    listOf(missing),
    ...(node.isInMemory ? [h("p", { class: "problem", text: "This server keeps its likes only in memory, so a restart loses them." })] : []),
    fold("The same for a settings file", h("pre", { text: missing.map(({ line }) => line).join("\n") })),
  ];
  const ofUnsure = fold("If the button doesn’t work",
    h("p", { text: "This page can’t see the following settings. Whoever runs the server can add them to the present ones." }), listOf(unsure));
  find("settings").replaceChildren(...(missing.length ? ofMissing : [h("p", { text: "Nothing is missing, as far as this page can tell." })]), ...(unsure.length ? [ofUnsure] : []));
}
