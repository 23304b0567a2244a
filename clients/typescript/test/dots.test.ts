// The ids `.` and `..` in the elements and on the pages of a node. A browser removes them from the path of a URL, so a
// request about such an id would read or delete something else.

import { deepEqual, equal } from "node:assert/strict";
import { type TestContext, test } from "node:test";

import { Likewise } from "likewise";

import { click, logs, open, serveSite } from "./browser.js";
import { startNode, startProxy } from "./nodes.js";

async function start(t: TestContext) {
  const node = await startNode(t, "--cors-origins", "*");
  const likes = new Likewise(node.url);
  await likes.write([".", "..", "cake"].flatMap((id) => [{ post: id, user: "ann" }, { post: "bread", user: id }]));
  return { likes, proxy: await startProxy(t, node.url) };
}

const refusalOf = (id: string) => `browser can’t put the id “${id}” into a URL`;

for (const id of [".", ".."]) {
  test(`the pages of the user and the post ${id} explain the id, and request nothing else`, async (t) => {
    const { proxy } = await start(t);
    for (const type of ["post", "user"]) {
      const page = await open(t, `${proxy.url}/ui/${type}.html?${type}=${id}`);
      await page.locator(".notice").getByText(refusalOf(id)).waitFor();
      equal(await page.locator("#remove").isVisible(), false);
      if (type === "post") continue;
      await page.locator("#remove").dispatchEvent("click");
      await page.locator("#removal-yes").click();
      await page.locator("dialog").getByText(refusalOf(id)).waitFor();
    }
    deepEqual(proxy.requests.filter((line) => !/^GET \/(ui\/|v1\/cluster$)/.test(line)), []);
  });

  test(`an unlike as the user ${id} on the page of a post leaves the post alone`, async (t) => {
    const { likes, proxy } = await start(t);
    const page = await open(t, `${proxy.url}/ui/post.html?post=bread#write`);
    await page.locator("#user").fill(id);
    await page.locator("#user").blur();
    await page.locator("[data-test=like][aria-pressed=true]").click();
    await page.locator("#outcome").getByText(refusalOf(id)).waitFor();
    equal((await likes.count("bread")).likes, 3);
  });

  test(`an element sends no click for the post or the user ${id}`, async (t) => {
    const { proxy } = await start(t);
    const buttons = `<like-button id="a" post="${id}" user="ann"></like-button><like-button id="b" post="bread" user="${id}"></like-button>`;
    const page = await open(t, await serveSite(t, proxy.url, buttons));
    for (const selector of ["#a", "#b"]) {
      await page.locator(`${selector}[liked]`).waitFor();
      await click(page, selector, "Like");
      await logs(page, /was not saved: invalid id/);
    }
    deepEqual(proxy.requests.filter((line) => !/^\w+ \/(like-button.js|v1\/query|v1\/events)/.test(line)), []);
  });
}

test("the dashboard counts the downvotes of the post .. like those of any post", async (t) => {
  const { likes, proxy } = await start(t);
  const fans = Array.from({ length: 8 }, (_, user) => ({ post: "..", user, kind: "🎉" }));
  await likes.write([...fans, { post: "..", user: "bob", kind: "vote:down" }]);
  const page = await open(t, `${proxy.url}/ui/?kind=*`);
  const row = page.locator("li, tr").filter({ has: page.locator('a[href^="post.html?post=.."]') });
  await row.getByText("8", { exact: true }).waitFor();
});
