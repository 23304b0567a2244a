// A page for the elements of release 0.6.0, with rendered counts and translated names of icons.

import { deepEqual } from "node:assert/strict";

import { Likewise } from "likewise";
import type { LikeAttributes } from "likewise/elements";
import { chromium } from "playwright-core";

const url = process.env.LIKEWISE_URL ?? "";
const likes = new Likewise(url);
await likes.like("p", "bob");

const rendered: LikeAttributes = { post: "p", count: 12 };
const body = `<!doctype html><title>Antwort</title>
  <script type="module" async src="/like-button.js"></script>
  <like-button post="${rendered.post}" user="ann" count="${rendered.count}"></like-button>
  <like-reactions post="p" user="ann" kinds="vote:up vote:down" count="3 4">
    <span slot="vote:up" aria-label="Hilfreich"></span>
    <span slot="vote:down" aria-label="Falsch"></span>
  </like-reactions>`;

const browser = await chromium.launch({ executablePath: process.env.CHROMIUM });
try {
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  await page.route(`${url}/answer`, (route) => route.fulfill({ contentType: "text/html", body }));
  let letNodeAnswer = () => {};
  const mayAnswer = new Promise<void>((resolve) => (letNodeAnswer = resolve));
  await page.route(`${url}/v1/**`, async (route) => {
    await mayAnswer;
    await route.continue();
  });
  await page.goto(`${url}/answer`);

  // The elements show the rendered counts until the node answers.
  const counts = page.locator("[part~=count]:not(:empty)");
  await counts.nth(2).waitFor();
  deepEqual(await counts.allTextContents(), ["12", "3", "4"]);
  letNodeAnswer();
  await page.locator("like-button").getByText("1", { exact: true }).waitFor();

  const saved = page.waitForResponse((response) => response.request().method() === "PUT" && response.ok());
  await page.getByRole("button", { name: "Hilfreich" }).click();
  await saved;
  deepEqual((await likes.state("p", "ann", { kind: "vote:" })).choice, "vote:up");
} finally {
  await browser.close();
}
