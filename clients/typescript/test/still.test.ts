// The script moves no text when it arrives, and neither a count nor a message moves a button from under the pointer.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { type TestContext, test } from "node:test";

import { Likewise } from "likewise";
import type { BrowserContextOptions, CDPSession, Page } from "playwright-core";

import { click, documentOf, logs, open, screenshots, serveSite, shows } from "./browser.js";
import { jwtOf } from "./jwt.js";
import { codeOf } from "./manual.js";
import { eventually, serve, startNode } from "./nodes.js";

const PHONE = { viewport: { width: 360, height: 640 } };
const LAPTOP = { viewport: { width: 1280, height: 720 } };
const ROW = `<like-button post="p" user="ann"></like-button> <like-button post="p" kind="🎉"></like-button>
  <like-reactions post="p" user="ann" kinds="like 🎉 vote:up"></like-reactions> <a href="/">Share</a>`;
const GUEST = '<like-button post="p"></like-button>';
const REACTION = '<like-reactions post="p" kinds="🎉"></like-reactions>';
const PICKER = '<like-reactions post="p" user="ann" kinds="👍 🎉 🚀" picker></like-reactions>';

/** The blocks of HTML in the README and the manual that load the script and have an element. */
function snippetsOfManual(): { name: string; html: string }[] {
  const docs = `${process.env.DOCS}`;
  const pages = readdirSync(docs, { recursive: true, encoding: "utf8" }).filter((name) => name.endsWith(".md"));
  return ["../README.md", ...pages].flatMap((name) => {
    const blocks = readFileSync(`${docs}/${name}`, "utf8").matchAll(/^```html\n(.*?)^```/gms);
    const snippets = [...blocks].map(([, html]) => ({ name, html }));
    return snippets.filter(({ html }) => html.includes("/like-button.js") && html.includes("<like-"));
  });
}

/** Holds back the requests that match, until the returned function is called. */
async function hold(page: Page, pattern: string): Promise<() => void> {
  const { promise: released, resolve: release } = Promise.withResolvers<void>();
  await page.route(pattern, (route) => released.then(() => route.continue()));
  return release;
}

/** The places and sizes of the visible elements that match, in whole pixels. */
function boxesOf(page: Page, selector: string): Promise<number[][]> {
  return page.locator(`${selector} >> visible=true`).evaluateAll((elements) => {
    const boxes = elements.map((element) => element.getBoundingClientRect());
    return boxes.map(({ x, y, width, height }) => [x + scrollX, y + scrollY, width, height].map(Math.round));
  });
}

function countsHaveArrived(page: Page): Promise<void> {
  return eventually(async () => {
    const counts = await page.locator("[part=count]").allTextContents();
    ok(counts.length > 0 && counts.every(Boolean), `the counts are ${JSON.stringify(counts)}`);
  });
}

/** Shows a list of posts with these tags, first without the script, and expects that the script moves no text. */
async function expectStillText(t: TestContext, node: string, html: string, device: BrowserContextOptions) {
  const tags = html.replace(/"[^"]*\/like-button.js"/, `"${node}/like-button.js"`).trim();
  const withNeighbor = tags.replaceAll("</like-button>", '</like-button> <a href="/">Share</a>');
  const posts = `<h2>A post</h2><p>Some text.</p>${tags}<h2>A post</h2><div>${withNeighbor}</div><p>The end.</p>`;
  const site = await serve(t, ({ url }, response) => {
    // A node without access control ignores the token.
    if (url === "/like-token") return void response.end(JSON.stringify({ token: jwtOf("7") }));
    response.end(documentOf(`<style>body { font: 18px/1.5 sans-serif }</style>${posts}`));
  });
  const page = await open(t, "about:blank", device);
  const release = await hold(page, "**/like-button.js");
  await page.goto(site, { waitUntil: "domcontentloaded" });
  const before = await boxesOf(page, "h2, p, a");
  release();
  await countsHaveArrived(page);
  deepEqual(await boxesOf(page, "h2, p, a"), before);
}

test("no snippet of the manual lets the text jump when the script arrives", async (t) => {
  const node = await startNode(t, "--cors-origins", "*");
  const snippets = snippetsOfManual();
  ok(snippets.length >= 5, `only ${snippets.length} snippets were found`);
  for (const { name, html } of snippets) {
    for (const device of [PHONE, LAPTOP]) {
      await t.test(`${name} at ${device.viewport.width} pixels`, (t) => expectStillText(t, node.url, html, device));
    }
  }
});

test("the guide for Next.js reserves the room of its reactions", async (t) => {
  const node = await startNode(t, "--cors-origins", "*");
  const code = codeOf("building/nextjs.md")("4.");
  const style = code.find((block) => block.includes("site.css"));
  const kinds = /kinds="[^"]*"/.exec(code.join(""));
  const wrapper = /<div className=("[^"]*")>/.exec(code.join(""))?.[1];
  const html = `<style>${style}</style><script type="module" async src="/like-button.js"></script>
    <div class=${wrapper}><like-reactions post="p" ${kinds}></like-reactions></div>`;
  await expectStillText(t, node.url, html, PHONE);
});

/** Opens a page whose buttons have no counts until `release` is called. */
async function start(t: TestContext, body: string, device?: BrowserContextOptions) {
  const node = await startNode(t, "--cors-origins", "*", "--kinds", "like,👍,🎉,🚀");
  const html = documentOf(`<script type="module" src="${node.url}/like-button.js"></script>${body}<p>The end.</p>`);
  const page = await open(t, "about:blank", device);
  const release = await hold(page, "**/v1/**");
  await page.goto(await serve(t, (_, response) => void response.end(html)));
  return { likes: new Likewise(node.url), page, release };
}

const LAYOUTS: [string, string, BrowserContextOptions][] = [
  ["at the left", "", LAPTOP],
  ["in the middle", "text-align: center", LAPTOP],
  ["at the right of a box that clips", "display: flex; justify-content: end; overflow: hidden", LAPTOP],
  ["on a phone", "font: 18px sans-serif", PHONE],
  ["with forced colors", "", { ...LAPTOP, forcedColors: "active" }],
];

for (const [name, style, device] of LAYOUTS) {
  test(`counts and clicks move no button under the pointer in a row ${name}`, async (t) => {
    const { likes, page, release } = await start(t, `<div style="${style}">${ROW}</div>`, device);
    await page.getByRole("button", { name: "Like" }).nth(2).hover();
    const before = await boxesOf(page, "like-reactions button");
    const expectStill = async (event: string) => deepEqual(await boxesOf(page, "like-reactions button"), before, `after ${event}`);

    for (const count of ["7", "1200", "999000"]) {
      await page.locator("like-button").first().evaluate((button, count) => button.setAttribute("count", count), count);
      await page.locator("like-reactions").evaluate((row, count) => row.setAttribute("count", `${count} ${count} 0`), count);
      await expectStill(`a count of ${count}`);
    }
    await likes.write(Array.from({ length: 99 }, (_, user) => ({ post: "p", user })));
    release();
    await shows(page, "like-reactions", "Like: 99 🎉: 0 Upvote: 0");
    await expectStill("the node's answer");
    await click(page, "like-reactions", "Like");
    await shows(page, "like-reactions", "[Like: 100] 🎉: 0 Upvote: 0");
    await expectStill("a click that adds a digit");

    await page.mouse.move(300, 400);
    const [[, , width]] = await boxesOf(page, "like-reactions button");
    ok(width > before[0][2], "the count takes its room once the pointer has left");
  });

  test(`messages move no button of a row ${name}`, async (t) => {
    const { page, release } = await start(t, `<div style="${style}">${ROW}</div>`, device);
    release();
    await countsHaveArrived(page);
    const before = await boxesOf(page, "button");
    await click(page, "[kind=🎉]", "Like");
    await click(page, "like-reactions", "Upvote");
    await logs(page, /was not saved: .*--kinds/);
    deepEqual(await page.getByRole("alert").allTextContents(), ["Log in to like this", "Not saved. Likes are unavailable."]);
    deepEqual(await boxesOf(page, "button"), before);
    for (const [x, y, width] of await boxesOf(page, "[part=message]")) {
      ok(x >= 0 && y >= 0 && x + width <= Number(device.viewport?.width), `a message of ${width} pixels is at ${x}, ${y}`);
    }
    await screenshots(page, `messages ${name}`);
  });
}

/** The layouts of the page so far. */
async function layoutsOf(devtools: CDPSession): Promise<number> {
  const { metrics } = await devtools.send("Performance.getMetrics");
  return Number(metrics.find(({ name }) => name === "LayoutCount")?.value);
}

for (const [name, attributes] of [["like-button", ""], ["like-reactions", 'kinds="like"']]) {
  test(`counts and a first click take few layouts on a page with many of ${name}`, async (t) => {
    const node = await startNode(t, "--cors-origins", "*", "--public", "counts", "--anonymous");
    const posts = Array.from({ length: 200 }, (_, post) => `<p><${name} post="${post}" ${attributes} anonymous></${name}></p>`);
    const page = await open(t, "about:blank");
    const release = await hold(page, "**/v1/**");
    await page.goto(await serveSite(t, node.url, posts.join("")));
    const devtools = await page.context().newCDPSession(page);
    await devtools.send("Performance.enable");
    await page.getByRole("button").first().hover();
    const before = await layoutsOf(devtools);

    release();
    await countsHaveArrived(page);
    await page.mouse.down();
    await page.mouse.up();
    await eventually(async () => equal((await new Likewise(node.url).count("0")).likes, 1));
    // The last count arrives through a stream, after the counts with which that stream begins.
    const { user, token } = await new Likewise(node.url).createVisitor();
    await new Likewise(node.url, { token }).like("199", user);
    await eventually(async () => equal(await page.locator("[part=count]").last().textContent(), "1"));
    const layouts = (await layoutsOf(devtools)) - before;
    ok(layouts < posts.length / 2, `${layouts} layouts`);
  });
}

const CROWDS: [string, string, boolean][] = [
  ["in lines of their own", `<p>${GUEST} ${GUEST}</p>`.repeat(10), false],
  ["in a table", `<table>${`<tr><td>${GUEST}<td>${GUEST}`.repeat(10)}</table>`, true],
];

for (const [name, html, holdsOtherLines] of CROWDS) {
  test(`many counts that change together move no button under the pointer ${name}`, async (t) => {
    const { page } = await start(t, html, LAPTOP);
    await page.getByRole("button").nth(11).hover();
    const before = await boxesOf(page, "button");
    // The button must be in its place before any further task, because the browser may then look at what is under the pointer.
    const leftInNextTask = await page.locator("like-button").evaluateAll((elements) => {
      const leftOfButton = () => elements[11].shadowRoot?.querySelector("button")?.getBoundingClientRect().x;
      return new Promise((done) => {
        setTimeout(() => done(Math.round(Number(leftOfButton()))));
        for (const element of elements) element.setAttribute("count", "999000");
      });
    });
    equal(leftInNextTask, before[11][0]);
    const after = await boxesOf(page, "button");
    deepEqual(after[11], before[11]);
    equal(after[19][0] === before[19][0], holdsOtherLines, "only the counts that would move the button keep their room");
  });
}

test("Escape and a click on the page remove a floating message", async (t) => {
  const { page } = await start(t, `<p style="text-align: center">${GUEST}</p>`);
  for (const dismiss of [() => page.keyboard.press("Escape"), () => page.mouse.click(600, 400)]) {
    await click(page, "like-button", "Like");
    await page.keyboard.press("Shift");
    equal(await page.getByRole("alert").count(), 1);
    await dismiss();
    equal(await page.getByRole("alert").count(), 0);
  }
});

/** Opens a page with a site's own style, and with one element in a card. The element's counts have arrived. */
async function startStyled(t: TestContext, style: string, element: string): Promise<Page> {
  const card = `<style>body { margin: 60px; font: 16px sans-serif } ${style}</style><div class="card">${element}</div>`;
  const { page, release } = await start(t, card);
  release();
  await countsHaveArrived(page);
  return page;
}

async function edgesOf(page: Page, selector: string) {
  const [[left, top, width, height]] = await boxesOf(page, selector);
  return { left, top, width, right: left + width, bottom: top + height, middle: left + width / 2 };
}

/** Clicks as a guest, expects that the button stays, and returns the edges of the button and of the message. */
async function askForMessage(page: Page) {
  const button = await edgesOf(page, "button");
  await click(page, "like-button", "Like");
  deepEqual(await edgesOf(page, "button"), button);
  return { button, message: await edgesOf(page, "[part=message]") };
}

function near(actual: number, expected: number) {
  ok(Math.abs(actual - expected) <= 1, `${actual} is not within a pixel of ${expected}`);
}

// A message stays beside a button at the left, and floats above a button in the middle.
for (const alignment of ["left", "center"]) {
  const card = `.card { text-align: ${alignment} }`;

  test(`a message on a dark page takes the site's colors (${alignment})`, async (t) => {
    const dark = `${card} html { color-scheme: light; background: #111; color: #eee }`;
    const cases: [string, string, RegExp][] = [
      ["", "rgb(238, 238, 238)", /\/ 0\.1\)$/],
      ["color: #fff", "rgb(255, 255, 255)", /\/ 0\.1\)$/],
      ["background: #222", "rgb(238, 238, 238)", /^rgb\(34, 34, 34\)$/],
    ];
    for (const [rule, color, background] of cases) {
      const page = await startStyled(t, `${dark} ::part(message) { ${rule} }`, GUEST);
      await askForMessage(page);
      equal(await page.getByRole("alert").evaluate((message) => getComputedStyle(message).color), color);
      match(await page.getByRole("alert").evaluate((message) => getComputedStyle(message).backgroundColor), background);
    }
  });

  test(`a site can put the message below the button (${alignment})`, async (t) => {
    const style = "like-button { position: relative } ::part(message) { position: absolute; top: 100%; left: 0 }";
    const { button, message } = await askForMessage(await startStyled(t, `${card} ${style}`, GUEST));
    deepEqual([message.left, message.top], [button.left, button.bottom]);
  });

  test(`a site can put the message into a corner of the window (${alignment})`, async (t) => {
    const page = await startStyled(t, `${card} ::part(message) { position: fixed; bottom: 10px; right: 10px }`, GUEST);
    const { message } = await askForMessage(page);
    near(message.right, 630);
    near(message.bottom, 470);
  });

  for (const clipping of ["transform: translateY(0); overflow: hidden", "content-visibility: auto"]) {
    test(`a message shows, and leaves the button free, in a card with ${clipping} (${alignment})`, async (t) => {
      // Without pointer events, elementFromPoint would miss a floating message.
      const page = await startStyled(t, `${card} .card { ${clipping} } ::part(message) { pointer-events: auto }`, GUEST);
      const { button, message } = await askForMessage(page);
      ok(alignment === "left" ? message.left > button.right : message.bottom <= button.top, JSON.stringify({ button, message }));
      const shown = await page.evaluate(({ middle, top }) => document.elementFromPoint(middle, top + 2)?.localName, message);
      equal(shown, "like-button");
    });
  }
}

test("a reaction without a count has its icon in the middle", async (t) => {
  const page = await startStyled(t, "::part(count) { display: none }", REACTION);
  near((await edgesOf(page, "[part=icon]")).middle, (await edgesOf(page, "button")).middle);
});

test("a site's padding is the same on both sides of a reaction", async (t) => {
  const page = await startStyled(t, "::part(button) { padding-inline: 1rem }", REACTION);
  const [button, icon, count] = await Promise.all(["button", "[part=icon]", "[part=count]"].map((part) => edgesOf(page, part)));
  near(icon.left - button.left, 17);
  near(button.right - count.right, 17);
  ok(count.width < 10, `one digit takes ${count.width} pixels`);
});

test("a count below its button is no wider than the button", async (t) => {
  const page = await startStyled(t, "like-button { flex-direction: column }", GUEST);
  const [button, count] = [await edgesOf(page, "button"), await edgesOf(page, "[part=count]")];
  ok(count.left > button.left + 5 && count.right < button.right - 5, JSON.stringify({ button, count }));
});

test("a count can be a small badge", async (t) => {
  const page = await startStyled(t, "::part(count) { position: absolute; padding: 0 4px; font-family: monospace }", GUEST);
  const { width } = await edgesOf(page, "[part=count]");
  ok(width <= 31, `the badge takes ${width} pixels`);
});

test("a picker closes only when the pointer has left it, so a second click hits the same kind", async (t) => {
  const { likes, page, release } = await start(t, PICKER);
  release();
  await countsHaveArrived(page);
  await click(page, "like-reactions", "Add a reaction");
  const before = await boxesOf(page, "button");
  await click(page, "like-reactions", "🚀");
  await shows(page, "like-reactions", "Add a reaction 👍: 0 🎉: 0 [🚀: 1]");
  deepEqual(await boxesOf(page, "button"), before);
  await page.mouse.move(600, 400);
  await shows(page, "like-reactions", "Add a reaction [🚀: 1]");
  await eventually(async () => equal((await likes.count("p", { kind: "🚀" })).likes, 1));
});

test("a picker neither reveals nor hides a kind under the pointer", async (t) => {
  const { likes, page, release } = await start(t, PICKER);
  await likes.write([{ post: "p", user: "ann", kind: "🎉" }, { post: "p", user: "bob", kind: "🚀" }]);
  release();
  await shows(page, "like-reactions", "Add a reaction [🎉: 1] 🚀: 1");
  const before = await boxesOf(page, "button");
  await click(page, "like-reactions", "🎉");
  await likes.like("p", "bob", { kind: "👍" });
  await eventually(async () => deepEqual(await page.locator("[part=count]").allTextContents(), ["1", "0", "1"]));
  deepEqual(await boxesOf(page, "button"), before);
  await page.mouse.move(600, 400);
  await shows(page, "like-reactions", "Add a reaction 👍: 1 🚀: 1");
});

test("a picker closes at a tap", async (t) => {
  const { page, release } = await start(t, PICKER, { hasTouch: true, isMobile: true });
  release();
  for (const name of ["Add a reaction", "🚀"]) await page.getByRole("button", { name }).tap();
  await shows(page, "like-reactions", "Add a reaction [🚀: 1]");
});
