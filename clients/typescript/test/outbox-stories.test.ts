// Seeded stories of one user with two tabs and a second device, with outages, clears and closed pages.
// The user's last click must stand. OUTBOX_SEEDS sets the number of stories.

import { deepEqual, equal } from "node:assert/strict";
import { type TestContext, test } from "node:test";

import { Likewise } from "likewise";
import type { LikeButton } from "likewise/elements";
import type { Page } from "playwright-core";

import { open, serveSite } from "./browser.js";
import { type Fault, eventually, startNode, startProxy } from "./nodes.js";
import { picker } from "./random-stories.js";

const SEEDS = Number(process.env.OUTBOX_SEEDS ?? 2);
const ROUNDS = 6;
/** The waits between attempts are shorter in the stories. The timeouts of requests stay. */
const FAST_TIMERS = "{ const wait = setTimeout; globalThis.setTimeout = (call, ms) => wait(call, ms < 9000 ? ms / 10 : ms); }";

const isLiked = (tab: Page) => tab.locator("like-button").evaluate((button: LikeButton) => button.liked);
const countStored = (tab: Page) => tab.evaluate(() => localStorage.length);

async function start(t: TestContext) {
  const node = await startNode(t, "--cors-origins", "*");
  const proxy = await startProxy(t, node.url);
  proxy.faulty = /\/v1\//;
  const site = await serveSite(t, proxy.url, '<like-button post="p" user="ann"></like-button>');
  const context = (await open(t, "about:blank")).context();
  await context.addInitScript(FAST_TIMERS);
  return {
    device: new Likewise(node.url),
    fail(fault?: Fault) {
      proxy.faults = fault ? Array(10_000).fill(fault) : [];
      if (fault) proxy.cutStreams();
    },
    async openTab() {
      const tab = await context.newPage();
      await tab.goto(site);
      await tab.locator("like-button[state]").waitFor();
      return tab;
    },
  };
}

for (let seed = 1; seed <= SEEDS; seed++) {
  test(`the last click stands in the story with the seed ${seed}`, async (t) => {
    const pick = picker(seed);
    const { device, fail, openTab } = await start(t);
    const stored = async () => (await device.state("p", "ann")).liked;
    const closeAll = () => Promise.all(tabs.splice(0).map((tab) => tab.close()));
    const tabs: Page[] = [];
    const steps: string[] = [];
    let wasCleared = false;
    for (let round = 0; round < ROUNDS; round++) {
      await closeAll();
      tabs.push(await openTab(), await openTab());
      for (const tab of tabs) await tab.getByRole("img", { name: /Likes: \d/ }).waitFor();
      // The proxy either refuses the requests, or loses their responses.
      const fault = pick<Fault>([502, "lose"]);
      fail(fault);
      steps.push(`outage ${fault}`);
      const hasRead = [true, true];
      let [expected, isGuess] = [false, false];
      const clicks = pick([1, 1, 2, 3, 4]);
      for (let click = 0; click < clicks; click++) {
        const number = pick([0, 1]);
        // After a clear, a page that can't read the like can't save a click. The manual names that limit.
        if (!wasCleared && pick([true, false, false])) {
          await tabs[number].close();
          tabs[number] = await openTab();
          hasRead[number] = false;
          steps.push(`reopen ${number}`);
        }
        expected = await tabs[number].locator("like-button").evaluate((button: LikeButton) => (button.toggle(), button.liked));
        isGuess = !hasRead[number];
        steps.push(`${expected ? "like" : "unlike"} in ${number}`);
        for (const tab of tabs) await eventually(async () => equal(await isLiked(tab), expected, steps.join(", ")));
      }

      // Versions order a click on the device only after a single click that knew its version.
      const later = pick(clicks === 1 && !isGuess ? ["nothing", "close", "clear", "device"] : ["nothing", "nothing", "close", "clear"]);
      steps.push(later);
      if (later !== "nothing") await closeAll();
      if (later === "clear") {
        await device.clearPost("p");
        [expected, wasCleared] = [false, true];
      }
      for (let toggles = later === "device" ? pick([1, 2]) : 0; toggles > 0; toggles--) {
        expected = !(await stored());
        await (expected ? device.like("p", "ann") : device.unlike("p", "ann"));
      }
      fail();
      if (tabs.length === 0) tabs.push(await openTab());
      await eventually(async () => {
        const shown = await Promise.all(tabs.map(isLiked));
        deepEqual([await countStored(tabs[0]), await stored(), ...shown], [0, expected, ...tabs.map(() => expected)], steps.join(", "));
      });
    }
  });
}
