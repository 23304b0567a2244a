// A page for the elements of release 0.8.0, whose buttons hold still under the mouse.

import { deepEqual, equal } from "node:assert/strict";

import { Likewise } from "likewise";
import { chromium } from "playwright-core";

const url = process.env.LIKEWISE_URL ?? "";
const likes = new Likewise(url);

const body = `<!doctype html><meta charset="utf-8"><title>Still</title>
  <style>like-reactions { display: flex; min-height: 2.25em; margin-block: .125em }</style>
  <script type="module" async src="/like-button.js"></script>
  <h1>Still</h1>
  <like-reactions post="p" user="ann" kinds="👍 🎉" picker></like-reactions>`;

const browser = await chromium.launch({ executablePath: process.env.CHROMIUM });
try {
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  await page.route(`${url}/still`, (route) => route.fulfill({ contentType: "text/html", body }));
  await page.goto(`${url}/still`);
  const add = page.locator("[part=add]");
  const thumb = page.locator("[data-kind='👍']");
  const party = page.locator("[data-kind='🎉']");

  // After a click, the picker stays open, and the clicked button stays in its place.
  await add.click();
  await party.hover();
  const place = await party.boundingBox();
  const saved = page.waitForResponse((response) => response.request().method() === "PUT" && response.ok());
  await party.click();
  await saved;
  equal((await likes.count("p", { kind: "🎉" })).likes, 1);
  equal(await add.getAttribute("aria-expanded"), "true");
  const placeAfterwards = await party.boundingBox();
  deepEqual([placeAfterwards?.x, placeAfterwards?.y], [place?.x, place?.y]);

  // The picker closes when the mouse leaves.
  await page.mouse.move(0, 0);
  await thumb.waitFor({ state: "hidden" });
  equal(await add.getAttribute("aria-expanded"), "false");
  equal(await party.isVisible(), true);
} finally {
  await browser.close();
}
