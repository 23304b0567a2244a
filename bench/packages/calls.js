// Measures the calls of Node.js for calls.py, which sends its facts to the standard input and formats the output.
import { json } from "node:stream/consumers";
import { Redis } from "ioredis";
import { Likewise } from "likewise";

/**
 * @typedef {object} Facts
 * @property {string} url
 * @property {string} token
 * @property {number} port of Valkey
 * @property {number} rounds
 * @property {number} calls in a round
 * @property {number} atOnce
 * @property {string[]} posts
 * @property {string[]} readers
 * @property {string[][]} feeds
 * @property {string} counters the key of Valkey's hash with the counts
 */
/** @typedef {() => Promise<unknown>} Call */

/** The rounds after which the compiler of Node.js has settled. */
const WARM_UP_ROUNDS = 20;

const facts = /** @type {Facts} */ (await json(process.stdin));

/**
 * @template T
 * @param {T[]} items
 */
function cycle(items) {
  let at = 0;
  return () => items[at++ % items.length];
}

const nextPost = cycle(facts.posts);
const nextReader = cycle(facts.readers);
const nextFeed = cycle(facts.feeds);
const ours = new Likewise(facts.url, { token: facts.token });

/**
 * @param {Redis} theirs
 * @returns {[Call, Call][]} for each job of calls.py, a call of Likewise and the commands of Valkey
 */
function jobs(theirs) {
  const theirLike = () => theirs.fcall("like", 3, facts.counters, nextPost(), nextReader(), Math.floor(Date.now() / 1000));
  const ourFeed = () => ours.query(nextFeed(), { user: nextReader() });
  const theirFeed = () => {
    const posts = nextFeed();
    return theirs.fcall("feed", 1 + posts.length, nextReader(), ...posts);
  };
  return [
    [() => ours.count(nextPost()), () => theirs.zcard(nextPost())],
    [() => ours.like(nextPost(), nextReader()), theirLike],
    [ourFeed, theirFeed],
  ];
}

/**
 * Makes the calls of one round, and returns the microseconds of CPU time for each.
 * @param {Call} call
 * @param {number} atOnce
 */
async function round(call, atOnce) {
  const lane = async () => {
    for (let made = 0; made < facts.calls / atOnce; made++) await call();
  };
  const began = process.cpuUsage();
  await Promise.all(Array.from({ length: atOnce }, lane));
  const { user, system } = process.cpuUsage(began);
  return (user + system) / facts.calls;
}

for (const atOnce of [1, facts.atOnce]) {
  // Automatic pipelines are the fastest setting for calls that run together.
  const theirs = new Redis(facts.port, "127.0.0.1", { enableAutoPipelining: atOnce > 1 });
  const times = [];
  for (const [ourCall, theirCall] of jobs(theirs)) {
    const ourTimes = [];
    const theirTimes = [];
    for (let done = 0; done < WARM_UP_ROUNDS + facts.rounds; done++) {
      ourTimes.push(await round(ourCall, atOnce));
      theirTimes.push(await round(theirCall, atOnce));
    }
    times.push([ourTimes.slice(WARM_UP_ROUNDS), theirTimes.slice(WARM_UP_ROUNDS)]);
  }
  console.log(JSON.stringify([atOnce > 1 ? `Node.js, ${atOnce} at once` : "Node.js", times]));
  theirs.disconnect();
}
