// The settings that a snippet needs, and which of them this node lacks.

import { base, get, isDenied, token } from "./api.js";
import { byId, find, h, say } from "./dom.js";
import { SITE_PATH, kindsOf } from "./snippet.js";

/** @typedef {import("./snippet.js").Choices} Choices */

/**
 * @typedef {object} Settings The answer to GET /v1/settings.
 * @property {boolean} access_control
 * @property {string | null} public
 * @property {boolean} anonymous
 * @property {boolean} jwts
 * @property {boolean} jwt_posts
 * @property {string[]} cors_origins
 * @property {string[]} visitor_prefixes
 * @property {string[]} kinds
 */

/**
 * @typedef {object} Server What the page knows about the node.
 * @property {Settings} settings those of the node, or else `UNSEEN`
 * @property {boolean} isUnseen whether the token can't see the settings
 * @property {boolean} isInMemory whether a restart is known to lose the likes
 */

/**
 * @typedef {object} Setting
 * @property {string} flag
 * @property {string} line the same for a settings file
 * @property {string} why
 * @property {string} [first] the command that makes the file which the setting names
 */

/** Stands in for settings that the page can't see. It allows readers nothing, so the page lists all that a snippet needs. @type {Settings} */
const UNSEEN = { access_control: true, public: null, anonymous: false, jwts: false, jwt_posts: false, cors_origins: [], visitor_prefixes: [], kinds: [] };

/** @returns {Promise<Server>} */
export async function loadServer() {
  try {
    const settings = await get("v1/settings");
    /** @type {{ findings: { name: string }[] }} */
    const { findings } = await get("v1/cluster/check").catch(() => ({ findings: [] }));
    return { settings, isUnseen: false, isInMemory: findings.some(({ name }) => name === "in-memory") };
  } catch (error) {
    if (!isDenied(error)) throw error;
    return { settings: UNSEEN, isUnseen: true, isInMemory: false };
  }
}

/** The readers who need the fewest further settings. Only an open node lets a page name its user. @param {Settings} settings */
export function firstReaders({ access_control, anonymous, jwts }) {
  if (!access_control) return "me";
  return jwts && !anonymous ? "members" : "anyone";
}

/** The node ignores the variation selector of an emoji when it compares kinds. @param {string} kind */
const plain = (kind) => kind.replaceAll("\uFE0F", "");

/** Whether the node takes likes of a kind. An entry that ends with a colon allows a whole group. @type {(settings: Settings, kind: string) => boolean} */
function allowsKind({ kinds }, kind) {
  return kinds.length === 0 || kinds.some((entry) => (entry.endsWith(":") ? kind.startsWith(entry) : plain(entry) === plain(kind)));
}

/**
 * Whether buttons reach the node under a path of their site, as after `likewise init logins`. A node that accepts JWTs and
 * allows no other origin can serve a site only in that way. This page then has another origin than the site.
 * @param {Settings} settings
 */
export const isOnSite = ({ jwts, cors_origins }) => jwts && cors_origins.length === 0 && base.pathname === "/";

/** The sites on which buttons work. A node under a path, such as /likes/, shares its origin with a site. @param {Settings} settings */
const sitesOf = ({ cors_origins }) => [...new Set([...(base.pathname === "/" ? [] : [base.origin]), ...cors_origins])];

/** Whether buttons work on a site. If its origin is unknown, any allowed site counts. @type {(settings: Settings, origin: string) => boolean} */
function allowsSite(settings, origin) {
  const sites = sitesOf(settings);
  return origin ? origin === base.origin || sites.includes(origin) || sites.includes("*") : sites.length > 0;
}

/** A text as one word of a shell command. @param {string} text */
const quoted = (text) => (/^[\w.,:/\u00A1-\uFFFF-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/** @type {(name: string, value: string, why: string, first?: string) => Setting} */
const setting = (name, value, why, first) => ({ flag: `--${name} ${value}`, line: `${name} = "${value}"`, why, first });

/** @type {(name: string, values: string[], why: string) => Setting} */
function listSetting(name, values, why) {
  const entries = values.map((value) => JSON.stringify(value));
  return { flag: `--${name} ${quoted(values.join(","))}`, line: `${name} = [${entries.join(", ")}]`, why };
}

const COUNTS = setting("public", "counts", "Lets everyone see the counts.");
const ANONYMOUS = [
  { flag: "--anonymous", line: "anonymous = true", why: "Lets readers click without an account." },
  setting("anonymous-secret-file", "anonymous.key", "Lets the server recognize those readers.", "likewise keygen anonymous.key"),
];
const KEYS = setting("jwks-file", "jwks.json", "Checks the JWTs, which your site signs with the same file.", "likewise keygen --jwt jwks.json");
const POSTS = { flag: "--jwt-posts", line: "jwt-posts = true", why: "Lets users and guests see only the posts that your site puts into their JWTs." };
const TOKENS = setting("tokens-file", "tokens", "Lets you log in here, because the other settings turn on access control.", "likewise token admin --add-to tokens");

/** The settings that the node lacks. A list keeps its present entries. @type {(choices: Choices, settings: Settings) => Setting[]} */
function missingOf({ element, readers, origin }, settings) {
  /** @type {Setting[]} */
  const missing = [];
  if (!isOnSite(settings) && !allowsSite(settings, origin)) {
    const why = origin ? "Allows buttons on your site." : "Allows buttons on your site. Put in the address of your site, without a path.";
    missing.push(listSetting("cors-origins", [...settings.cors_origins, origin || "https://example.com"], why));
  }
  const refused = kindsOf(element).filter((kind) => !allowsKind(settings, kind));
  if (refused.length) missing.push(listSetting("kinds", [...settings.kinds, ...refused], `Also allows ${refused.join(" and ")}.`));
  if (readers === "me") return missing;
  if (readers === "anyone" && !settings.public) missing.push(COUNTS);
  if (readers === "anyone" && !settings.anonymous) missing.push(...ANONYMOUS);
  if (readers === "members" && !settings.jwts) missing.push(KEYS);
  if (readers === "members" && !settings.jwt_posts && !settings.public) missing.push(POSTS);
  if (!settings.access_control) missing.push(TOKENS);
  return missing;
}

/** @param {string} text */
const code = (text) => h("code", { text });

/** @param {Setting[]} settings */
const listOf = (settings) => h("dl", {}, ...settings.flatMap(({ flag, why, first }) => [
  h("dt", {}, code(flag)),
  h("dd", {}, why, ...(first ? [" Make the file with ", code(first), "."] : [])),
]));

/** @type {(summary: string, ...parts: Element[]) => Element} */
const fold = (summary, ...parts) => h("details", {}, h("summary", { text: summary }), ...parts);

/** @type {(title: string, ...parts: Element[]) => void} */
function show(title, ...parts) {
  say(byId("settings-title"), title);
  find("settings").replaceChildren(...parts);
}

/** @param {Setting[]} needed */
function showUnseen(needed) {
  const logIn = token() ? "Log out, and log in" : h("a", { href: "./", text: "Log in" });
  show("This page can’t see the server’s settings",
    h("p", {}, logIn, " with a token that has the permission “admin”, and the snippet will fit this server."),
    fold("What the snippet needs", listOf(needed),
      h("p", {}, "If the server has ", code("--visitor-prefixes"), " or ", code("--kinds"), ", they must allow the ids and the kinds of the snippet.")));
}

/** Shows what is left to do on the server. @type {(choices: Choices, server: Server) => void} */
export function showSettings(choices, { settings, isUnseen, isInMemory }) {
  const missing = missingOf(choices, settings);
  if (isUnseen) return showUnseen(missing);
  const sites = choices.origin ? [choices.origin] : sitesOf(settings);
  const where = sites.includes("*") ? "any site" : sites.join(" and ");
  const allowed = isOnSite(settings)
    ? [`This snippet works on a site whose proxy passes ${SITE_PATH} on to the server. For a site that does not, add its origin to `, code("--cors-origins"), "."]
    : [`The server allows this snippet on ${where}.`];
  if (missing.length === 0) return show("The server is already set up", h("p", {}, ...allowed));
  show("For the server’s operator",
    h("p", { text: "Restart the server with these settings, and keep its other settings:" }),
    listOf(missing),
    ...(isInMemory ? [h("p", { class: "problem", text: "This server keeps its likes only in memory, so a restart loses them." })] : []),
    fold("The same for a settings file", h("pre", { text: missing.map(({ line }) => line).join("\n") })));
}
