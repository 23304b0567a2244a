// Seeded stories of one user with two tabs and a second device, with clears, closed pages, a site that clears its storage, and a
// proxy that answers with any status and body. The user's last click must stand. If a change elsewhere beats that click, the page
// must get an event. OUTBOX_SEEDS sets the number of stories.

import { deepEqual, equal } from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setTimeout } from "node:timers/promises";

import { Likewise } from "likewise";
import type { LikeButton } from "likewise/elements";
import type { Page } from "playwright-core";

import { FAST_TIMERS, open, recordErrors, serveSite } from "./browser.js";
import { type Fault, PROXY_ANSWERS, eventually, startNode, startProxy } from "./nodes.js";
import { picker } from "./random-stories.js";

const SEEDS = Number(process.env.OUTBOX_SEEDS ?? 2);
const ROUNDS = 6;
const STATUSES = Array.from({ length: 400 }, (_, place) => 200 + place);

const isLiked = (tab: Page) => tab.locator("like-button").evaluate((button: LikeButton) => button.liked);
const countStored = (tab: Page) => tab.evaluate(() => localStorage.length);

async function start(t: TestContext) {
  const node = await startNode(t, "--cors-origins", "*");
  const proxy = await startProxy(t, node.url);
  proxy.faulty = /\/v1\//;
  const site = await serveSite(t, proxy.url, '<like-button post="p" user="ann"></like-button>');
  const context = (await open(t, "about:blank")).context();
  await context.addInitScript(FAST_TIMERS);
  // The elements log the reads that a proxy refuses, and each click that they report.
  await context.addInitScript("console.error = () => {}");
  return {
    errors: await recordErrors(context),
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
    const { device, errors, fail, openTab } = await start(t);
    const stored = async () => (await device.state("p", "ann")).liked;
    const closeAll = () => Promise.all(tabs.splice(0).map((tab) => tab.close()));
    const tabs: Page[] = [];
    const steps: string[] = [];
    let wasCleared = false;
    for (let round = 0; round < ROUNDS; round++) {
      await closeAll();
      tabs.push(await openTab(), await openTab());
      for (const tab of tabs) await tab.getByRole("img", { name: /Likes: \d/ }).waitFor();
      const ownAnswer = { ...pick(PROXY_ANSWERS), status: pick(STATUSES) };
      const fault = pick<Fault>([502, "lose", pick(PROXY_ANSWERS), ownAnswer, ownAnswer]);
      fail(fault);
      errors.length = 0;
      steps.push(`outage ${JSON.stringify(fault)}`);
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
      const onDevice = clicks === 1 && !isGuess ? ["device", "open device"] : [];
      // A click that only a page's memory has gets no second guess.
      const later = pick(["nothing", "close", "clear", isGuess ? "nothing" : "storage", ...onDevice]);
      steps.push(later);
      const wish = expected;
      // Until a click has waited for two seconds, its page sends it again to beat any change.
      if (later === "open device") await setTimeout(2000);
      if (later === "storage") await pick(tabs).evaluate(() => localStorage.clear());
      if (["close", "clear", "device"].includes(later)) await closeAll();
      if (later === "clear") {
        await device.clearPost("p");
        [expected, wasCleared] = [false, true];
      }
      for (let toggles = later.endsWith("device") ? pick([1, 2]) : 0; toggles > 0; toggles--) {
        expected = !(await stored());
        await (expected ? device.like("p", "ann") : device.unlike("p", "ann"));
      }
      fail();
      if (tabs.length === 0) tabs.push(await openTab());
      await eventually(async () => {
        const shown = await Promise.all(tabs.map(isLiked));
        deepEqual([await countStored(tabs[0]), await stored(), ...shown], [0, expected, ...tabs.map(() => expected)], steps.join(", "));
        equal(errors.length > 0, expected !== wish, `the events ${errors} after ${steps.join(", ")}`);
      });
    }
  });
}
