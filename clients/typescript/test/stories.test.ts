// All clients play the same stories against real nodes: those of clients/stories.json, and random ones.
// STORY_SEEDS, such as "1000-2999", chooses other random stories. Each failure names its seed.
// STORY_PLAYER, such as "the TypeScript client", chooses one of the clients.

import { deepEqual, ok } from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";

import { Gate } from "./gate.js";
import { startNode } from "./nodes.js";
import { PLAYERS, setting } from "./players.js";
import { type RandomStory, randomStory } from "./random-stories.js";
import { type Story, play } from "./story.js";

const TABLE: Story[] = JSON.parse(readFileSync(join(setting("CLIENTS"), "stories.json"), "utf8"));

/** Stories spend most of their time waiting for a retry, so several run at once. A page needs a tab for each. */
const PACKAGE = { atOnce: 12, seeds: "1-60" };
const PAGE = { atOnce: 3, seeds: "1-15" };

function seedsOf(range: string): number[] {
  const [first, last = first] = range.split("-").map(Number);
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}

test("the last click stands", { timeout: process.env.STORY_SEEDS ? Infinity : 900_000, concurrency: true }, async (t) => {
  const start = async (...flags: string[]) => (await startNode(t, ...flags)).url;
  const voters = ["--name", "a", "--cluster", "127.0.0.1:0", "--voters", "a", "--consistency", "quorum"];
  const [usual, lagging, withVoters] = await Promise.all([start("--in-memory"), start("--in-memory"), start(...voters)]);
  const nodes = { usual, lagging, withVoters };
  const players = PLAYERS.filter(({ name }) => name === (process.env.STORY_PLAYER ?? name));
  ok(players.length > 0, `STORY_PLAYER names no client of players.ts: ${process.env.STORY_PLAYER}`);
  const tests = players.map(({ name, isPackage, prepare }) =>
    t.test(`with ${name}`, async (t) => {
      const { atOnce, seeds } = isPackage ? PACKAGE : PAGE;
      const table = TABLE.filter((story) => isPackage || !story.needsPackage);
      const random = seedsOf(process.env.STORY_SEEDS ?? seeds).map((seed) => randomStory(seed, isPackage));
      const stories: (Story | RandomStory)[] = [...table, ...random];
      const newPlayer = prepare(t);
      const failures: string[] = [];
      const playAll = async () => {
        const gate = await Gate.start(t, usual, lagging);
        const player = await newPlayer(gate.url);
        for (let story = stories.shift(); story; story = stories.shift()) {
          try {
            const ending = await play(story, player, gate, nodes);
            if ("check" in story) story.check(ending);
          } catch (error) {
            // Calls of the failed story may still be running, so this player can't go on.
            return void failures.push(`${story.name}: ${error}`);
          }
        }
      };
      await Promise.all(Array.from({ length: atOnce }, playAll));
      deepEqual(failures, []);
      t.diagnostic(`${table.length} stories of the table, and ${random.length} random ones`);
    }),
  );
  await Promise.all(tests);
});
