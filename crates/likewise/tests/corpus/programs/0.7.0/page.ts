// A page for the elements of release 0.7.0, with a locked thread.

import { equal } from "node:assert/strict";

import { Likewise } from "likewise";
import type { LikeAttributes } from "likewise/elements";
import { chromium } from "playwright-core";

const url = process.env.LIKEWISE_URL ?? "";
const likes = new Likewise(url);
await likes.like("p", "ann");

const locked: LikeAttributes = { post: "p", disabled: true };
const body = `<!doctype html><title>Locked</title>
  <script type="module" async src="/like-button.js"></script>
  <like-button post="${locked.post}" user="ann" ${locked.disabled ? "disabled" : ""}></like-button>
  <like-reactions post="p" user="ann" kinds="vote:up vote:down" disabled></like-reactions>`;

const browser = await chromium.launch({ executablePath: process.env.CHROMIUM });
try {
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  await page.route(`${url}/thread`, (route) => route.fulfill({ contentType: "text/html", body }));
  await page.goto(`${url}/thread`);

  // Disabled elements show the count and the user's like, and have only disabled buttons.
  const element = page.locator("like-button");
  await element.getByText("1", { exact: true }).waitFor();
  await element.getByRole("button", { pressed: true, disabled: true }).waitFor();
  await page.locator("like-reactions").getByRole("button", { disabled: true }).nth(1).waitFor();

  // The property sets the attribute, and the button then takes clicks again.
  equal(await element.evaluate((button) => Reflect.get(button, "disabled")), true);
  await element.evaluate((button) => Reflect.set(button, "disabled", false));
  equal(await element.getAttribute("disabled"), null);
  const saved = page.waitForResponse((response) => response.request().method() === "DELETE" && response.ok());
  await element.getByRole("button").click();
  await saved;
  equal((await likes.count("p")).likes, 0);
} finally {
  await browser.close();
}
