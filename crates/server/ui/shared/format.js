// Numbers, times and sentences for people.

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const compact = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 4 });
const tenth = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });
const three = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });
const clock = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" });
const day = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "medium" });

/**
 * A count, exact below ten million.
 * @param {number} n
 */
export const count = (n) => (n >= 10_000_000 ? compact : whole).format(n);

/**
 * "1 like", "2 likes".
 * @type {(n: number, one: string, many?: string) => string}
 */
export const counted = (n, one, many = `${one}s`) => `${count(n)} ${n === 1 ? one : many}`;

/**
 * A number per second.
 * @param {number} n
 */
export const rate = (n) => (n >= 100 ? (n >= 100_000 ? compact : whole) : tenth).format(n);

/**
 * Bytes in units of 1,000.
 * @param {number} n
 */
export function bytes(n) {
  const units = ["B", "kB", "MB", "GB", "TB"];
  let at = 0;
  for (; n >= 1000 && at < units.length - 1; at += 1) n /= 1000;
  return `${(at ? three : whole).format(n)} ${units[at]}`;
}

/**
 * A latency: 850 µs, 1.2 ms, 3.4 s.
 * @param {number} seconds
 */
export function duration(seconds) {
  if (seconds < 0.001) return `${three.format(Math.round(seconds * 1e6))} µs`;
  if (seconds < 1) return `${three.format(seconds * 1e3)} ms`;
  if (seconds < 60) return `${three.format(seconds)} s`;
  return age(seconds);
}

/**
 * An age or uptime in its two largest units: 45 s, 12 min, 3 h 20 min, 5 d 2 h.
 * @param {number} seconds
 */
export function age(seconds) {
  const s = Math.floor(seconds);
  /** @type {[number, string][]} */
  const units = [[86_400, "d"], [3_600, "h"], [60, "min"], [1, "s"]];
  const at = Math.max(0, units.findIndex(([size]) => s >= size));
  if (s < 60) return `${s} s`;
  const [size, name] = units[at];
  const [below, belowName] = units[at + 1];
  const rest = Math.floor((s % size) / below);
  const large = `${Math.floor(s / size)} ${name}`;
  return rest && size > 60 ? `${large} ${rest} ${belowName}` : large;
}

/**
 * A moment as time of day.
 * @param {string | number | Date} moment
 */
export const time = (moment) => clock.format(new Date(moment));

/**
 * A moment as day and time.
 * @param {string | number | Date} moment
 */
export const dayAndTime = (moment) => day.format(new Date(moment));

/** @param {string} words */
export const capitalized = (words) => `${words[0].toUpperCase()}${words.slice(1)}`;

/**
 * The message of a problem, which starts in lower case and has no full stop, as a sentence.
 * @param {string} message
 */
export const sentence = (message) => `${capitalized(message)}.`;
