// The elements as a node serves them: on a page of another origin, behind a path prefix.

import { deepEqual, equal } from "node:assert/strict";
import { type TestContext, test } from "node:test";

import { Likewise } from "likewise";
import type { LikeButton, LikeReactions } from "likewise/elements";
import type { BrowserContextOptions, Page } from "playwright-core";

import { click, documentOf, logs, open, screenshots, serveSite, shows } from "./browser.js";
import { codeOf } from "./manual.js";
import { eventually, serve, startNode, startProxy } from "./nodes.js";

const KINDS = ["👍", "👎", "😄", "🎉", "❤️", "🚀"];
const VOTES = '<like-reactions id="a" post="p" user="ann" kinds="vote:up vote:down"></like-reactions>';

async function start(t: TestContext, body: string, ...flags: string[]) {
  const node = await startNode(t, "--cors-origins", "*", ...flags);
  const proxy = await startProxy(t, node.url);
  const site = await serveSite(t, proxy.url, body);
  return { likes: new Likewise(node.url), proxy, visit: (device?: BrowserContextOptions) => open(t, site, device) };
}

/** Returns a function that waits for these events since its last call. */
async function recordEvents(page: Page) {
  const events = await page.evaluateHandle(() => {
    const events: string[] = [];
    document.addEventListener("like-change", ({ detail }) => events.push(`${detail.kind} ${detail.liked} ${detail.source}`));
    document.addEventListener("like-error", ({ detail }) => events.push(`${detail.kind} error ${detail.status}`));
    document.addEventListener("like-login", ({ detail }) => events.push(`${detail.kind} login`));
    return events;
  });
  return (...expected: string[]) =>
    eventually(async () => deepEqual(await events.jsonValue(), expected)).then(() => events.evaluate((all) => all.splice(0)));
}

for (const name of ["like-reactions", "like-button"]) {
  test(`20 posts with 6 kinds in <${name}> take one query and one stream`, async (t) => {
    const posts = Array.from({ length: 20 }, (_, post) => post);
    const elements = (post: number) =>
      name === "like-button"
        ? KINDS.map((kind) => `<like-button post="${post}" user="u1" kind="${kind}"></like-button>`).join("")
        : `<like-reactions post="${post}" user="u1" kinds="${KINDS.join(" ")}"></like-reactions>`;
    const { likes, proxy, visit } = await start(t, posts.map((post) => `<p>${elements(post)}</p>`).join(""));
    const countOf = (post: number, place: number) => (post + place) % 4;
    const lines = posts.flatMap((post) =>
      KINDS.flatMap((kind, place) => Array.from({ length: countOf(post, place) }, (_, n) => ({ post, kind, user: `u${n}` }))),
    );
    await likes.write(lines);
    const page = await visit();
    const expected = posts.flatMap((post) => KINDS.map((_, place) => countOf(post, place)));
    await eventually(async () => deepEqual(await page.locator("[part=count]").allTextContents(), expected.map(String)));
    t.diagnostic(`all counts after ${Math.round(await page.evaluate(() => performance.now()))} ms`);
    equal(await page.locator("[aria-pressed=true]").count(), expected.filter((count) => count >= 2).length);
    await screenshots(page, name);
    await likes.like(0, "bob", { kind: "👍" });
    await eventually(async () => equal(await page.locator("[part=count]").first().textContent(), "1"));
    const requests = proxy.requests.map((request) => request.split("?")[0]).sort();
    deepEqual(requests, ["GET /like-button.js", "GET /v1/events", "POST /v1/query"]);
  });
}

test("a vote switches at once, with one write, and follows other devices", async (t) => {
  const { likes, proxy, visit } = await start(t, VOTES);
  await likes.like("p", "ann", { kind: "vote:up" });
  const page = await visit();
  const events = await recordEvents(page);
  await shows(page, "#a", "[Upvote: 1] Downvote: 0");
  const atOnce = await page.locator("#a").evaluate((votes: LikeReactions) => {
    votes.toggle("vote:down");
    return [votes.chosen, votes.counts];
  });
  deepEqual(atOnce, [["vote:down"], { "vote:up": 0, "vote:down": 1 }]);
  await events("vote:up false here", "vote:down true here");
  deepEqual(proxy.requests.filter((line) => line.includes("/likes/")), ["PUT /v1/posts/p/likes/ann?kind=vote%3Adown&seen=2"]);
  await likes.like("p", "ann", { kind: "vote:up" });
  await shows(page, "#a", "[Upvote: 1] Downvote: 0");
  await events("vote:down false elsewhere", "vote:up true elsewhere");
  await likes.clearPost("p", { kind: "vote:" });
  await shows(page, "#a", "Upvote: 0 Downvote: 0");
  await click(page, "#a", "Downvote");
  await events("vote:up false elsewhere", "vote:down true here");
});

test("the last click wins, also if responses are lost and no event arrives", async (t) => {
  const { likes, proxy, visit } = await start(t, VOTES);
  Object.assign(proxy, { faulty: /events/, faults: ["hang"] });
  const page = await visit();
  await shows(page, "#a", "Upvote: 0 Downvote: 0");
  await eventually(() => deepEqual(proxy.faults, []));
  const rounds = [
    { clicks: "up down", faults: ["lose", "lose"], choice: "vote:down" },
    { clicks: "up up", faults: [503], choice: undefined },
    { clicks: "down up down up", faults: [], choice: "vote:up" },
    { clicks: "down down", faults: [503], choice: undefined },
  ];
  for (const { clicks, faults, choice } of rounds) {
    Object.assign(proxy, { faulty: /^(PUT|DELETE)/, faults });
    await page.locator("#a").evaluate((votes: LikeReactions, clicks) => {
      const status = votes.shadowRoot?.querySelector("[role=status]");
      status?.replaceChildren();
      for (const kind of clicks.split(" ")) votes.toggle(`vote:${kind}`);
    }, clicks);
    await page.locator("#a [role=status]:not(:empty)").waitFor({ state: "attached" });
    // Each write arrives once more, in the wrong order.
    for (const [method, path] of proxy.requests.map((line) => line.split(" ")).reverse()) {
      if (["PUT", "DELETE"].includes(method)) await fetch(proxy.target + path, { method });
    }
    equal((await likes.state("p", "ann", { kind: "vote:" })).choice, choice, clicks);
    deepEqual(await page.locator("#a").evaluate((votes: LikeReactions) => votes.chosen), choice ? [choice] : []);
  }
});

test("separate buttons for the kinds of a group release each other", async (t) => {
  const button = (kind: string) => `<like-button id="${kind}" post="p" user="ann" kind="vote:${kind}" label="${kind}"></like-button>`;
  const page = await (await start(t, button("up") + button("down"))).visit();
  await click(page, "#up", "up");
  await page.locator("#up[liked][state=idle]").waitFor();
  await click(page, "#down", "down");
  await page.locator("#down[liked][state=idle]").waitFor();
  await shows(page, "like-button", "up [down]");
});

test("a count that falls to 0 while the stream is broken is corrected", async (t) => {
  const { likes, proxy, visit } = await start(t, '<like-reactions id="a" post="p" user="ann" kinds="👍 🎉"></like-reactions>');
  await likes.write([{ post: "p", user: "ann", kind: "👍" }, { post: "p", user: "bob", kind: "🎉" }]);
  const page = await visit();
  await shows(page, "#a", "[👍: 1] 🎉: 1");
  await likes.like("p", "carl", { kind: "🎉" });
  await shows(page, "#a", "[👍: 1] 🎉: 2");
  proxy.cutStreams();
  await likes.unlike("p", "ann", { kind: "👍" });
  await shows(page, "#a", "👍: 0 🎉: 2");
});

test("the manual's reactions for a site that has plain likes keep the old count", async (t) => {
  const [tag] = codeOf("building/button.md")("Reactions and votes");
  const { likes, visit } = await start(t, tag);
  await likes.like("my-post", "bob");
  const page = await visit();
  await page.getByRole("button", { name: /: 1$/ }).waitFor();
  await page.getByText("👍").click();
  await eventually(async () => equal((await likes.count("my-post")).likes, 2));
});

test("the keyboard reaches all reactions, also in the picker", async (t) => {
  const icon = '<b slot="+1" aria-label="Agree">✓</b>';
  const element = `<like-reactions id="a" post="p" user="ann" kinds="🎉 +1 <i>x" picker>${icon}</like-reactions>`;
  const { likes, visit } = await start(t, `${element}<like-reactions id="b" post="p" kinds="🎉"></like-reactions>`);
  await likes.like("p", "bob", { kind: "🎉" });
  const page = await visit();
  const events = await recordEvents(page);
  const press = async (keys: string) => {
    for (const key of keys.split(" ")) await page.keyboard.press(key);
  };
  await shows(page, "#a", "Add a reaction 🎉: 1");
  await press("Tab Enter");
  await shows(page, "#a", "Add a reaction 🎉: 1 Agree: 0 <i>x: 0");
  await screenshots(page, "picker");
  await press("End ArrowLeft Space");
  await shows(page, "#a", "Add a reaction 🎉: 1 [Agree: 1]");
  await events("+1 true here");
  const toolbar = page.getByRole("toolbar", { name: "Reactions" });
  equal(await toolbar.getByRole("button", { name: "Agree: 1", pressed: true }).count(), 1);
  equal(await page.locator("#a").getByRole("status").textContent(), "Agree: 1");
  // The button disappears, and hands the focus to the picker.
  await press("Space Enter Escape");
  await shows(page, "#a", "Add a reaction 🎉: 1");
  await events("+1 false here");
  await press("Tab Enter");
  await events("🎉 login");
  equal(await page.locator("#b").getByRole("alert").textContent(), "Log in to like this");
});

test("an empty span renames a built-in icon, and any child that draws something replaces it", async (t) => {
  const node = await startNode(t, "--cors-origins", "*");
  const children = [
    '<span slot="vote:up" aria-label="Gut"></span>',
    '<span slot="vote:up" aria-label="Gut">+</span>',
    '<span slot="vote:up" aria-label="Gut" class="icon"></span>',
    '<span slot="vote:up" aria-label="Gut" id="drawn"></span>',
    '<i slot="vote:up" aria-label="Gut"></i>',
  ];
  const tags = children.map((child) => `<like-reactions post="p" kinds="vote:up">${child}</like-reactions>`).join("");
  const head = `<style>#drawn::before { content: "+" }</style><script type="module" async src="${node.url}/like-button.js"></script>`;
  const page = await open(t, await serve(t, (_, response) => void response.end(documentOf(head + tags))));
  await shows(page, "body", children.map(() => "Gut: 0").join(" "));
  const builtIn = () => page.locator("[data-kind] svg").evaluateAll((icons) => icons.map((icon) => icon.getClientRects().length));
  deepEqual(await builtIn(), [1, 0, 0, 0, 0]);
  equal(await page.locator("#drawn").isVisible(), true);
  await page.locator("span[slot]").first().evaluate((child) => child.append("+"));
  deepEqual(await builtIn(), [0, 0, 0, 0, 0]);
});

test("an emoji is the listed one despite U+FE0F, and an unlisted kind rolls back", async (t) => {
  const element = '<like-reactions id="a" post="p" user="ann" kinds="\u2764 👍\uFE0F 🎉"></like-reactions>';
  const { likes, visit } = await start(t, element, "--kinds", "\u2764\uFE0F,👍");
  await likes.write([{ post: "p", user: "bob", kind: "\u2764\uFE0F" }, { post: "p", user: "ann", kind: "👍" }]);
  const page = await visit();
  const events = await recordEvents(page);
  await shows(page, "#a", "\u2764: 1 [👍\uFE0F: 1] 🎉: 0");
  await click(page, "#a", "\u2764");
  await events("\u2764 true here");
  await click(page, "#a", "🎉");
  await events("🎉 error 400");
  await logs(page, /--kinds/);
  await shows(page, "#a", "[\u2764: 2] [👍\uFE0F: 1] 🎉: 0");
});

test("without a list of kinds, the two spellings of an emoji are two kinds", async (t) => {
  const { likes, visit } = await start(t, '<like-reactions id="a" post="p" user="ann" kinds="\u2764\uFE0F 🎉"></like-reactions>');
  await likes.write([{ post: "p", user: "bob", kind: "\u2764\uFE0F" }, ...["ann", "carl"].map((user) => ({ post: "p", user, kind: "\u2764" }))]);
  await shows(await visit(), "#a", "\u2764\uFE0F: 1 🎉: 0");
});

test("a copy of the script works alone, and sends the page's token only to the default node", async (t) => {
  const { proxy } = await start(t, "");
  const other = await startProxy(t, proxy.target);
  const script = await (await fetch(`${proxy.url}/like-button.js`)).text();
  const html = documentOf(`<script type="module">
      import { LikeButton } from "/vendor/copy.js";
      Object.assign(LikeButton, { base: "${proxy.url}", token: "secret" });
    </script>
    <like-button id="a" post="p" user="ann"></like-button>
    <like-button id="b" post="p" user="bob" base="${other.url}"></like-button>`);
  const site = await serve(t, ({ url }, response) => {
    const isScript = url === "/vendor/copy.js";
    response.writeHead(200, { "Content-Type": isScript ? "text/javascript" : "text/html" }).end(isScript ? script : html);
  });
  const page = await open(t, site);
  const tokenOf = async (selector: string) => {
    const write = page.waitForRequest((request) => request.method() === "PUT");
    await click(page, selector, "Like");
    return (await write).headers().authorization;
  };
  deepEqual([await tokenOf("#a"), await tokenOf("#b")], ["Bearer secret", undefined]);
  await eventually(async () => equal(await page.locator("#a").evaluate((button: LikeButton) => button.likes), 2));
});

test("an element that is removed and put back has missed nothing", async (t) => {
  const { likes, visit } = await start(t, `${VOTES}<like-reactions id="b" post="p" user="ann" kinds="vote:up"></like-reactions>`);
  const page = await visit();
  await likes.like("p", "bob", { kind: "vote:up" });
  await shows(page, "#a", "Upvote: 1 Downvote: 0");
  const removed = await page.locator("#a").evaluateHandle((element) => (element.remove(), element));
  await likes.like("p", "ann", { kind: "vote:up" });
  await shows(page, "#b", "[Upvote: 2]");
  await removed.evaluate((element) => document.body.append(element));
  await shows(page, "#a", "[Upvote: 2] Downvote: 0");
});

test("450 posts get their counts although no stream answers", async (t) => {
  const posts = Array.from({ length: 450 }, (_, post) => post);
  const { likes, proxy, visit } = await start(t, posts.map((post) => `<like-button post="${post}"></like-button>`).join(""));
  await likes.write(posts.map((post) => ({ post, user: "ann" })));
  Object.assign(proxy, { faulty: /events/, faults: Array(100).fill("hang") });
  const page = await visit();
  await eventually(async () => deepEqual(await page.locator("[part=count]").allTextContents(), posts.map(() => "1")));
  t.diagnostic(`all counts after ${Math.round(await page.evaluate(() => performance.now()))} ms`);
});

test("counts stay right if the posts have more kinds than a stream counts", async (t) => {
  const posts = ["a", "b", "c", "d", "e", "f", "g"];
  const element = (post: string) => `<like-reactions id="${post}" post="${post}" kinds="👍 🎉"></like-reactions>`;
  const { likes, proxy, visit } = await start(t, posts.map(element).join(""));
  const kinds = Array.from({ length: 150 }, (_, number) => `other-${number}`);
  await likes.write(posts.flatMap((post) => [...kinds, "👍"].map((kind) => ({ post, user: "ann", kind }))));
  const page = await visit();
  await eventually(() => equal(proxy.requests.filter((line) => line.startsWith("POST")).length, 2));
  await shows(page, "body", posts.map(() => "👍: 1 🎉: 0").join(" "));
});

test("disabled elements show live counts and the user's likes, and ignore clicks until they are enabled", async (t) => {
  const body = `<like-button post="p" user="ann" disabled></like-button>
    <like-reactions post="p" user="ann" kinds="👍 🎉" picker disabled></like-reactions>`;
  const { likes, proxy, visit } = await start(t, body);
  const page = await visit();
  const events = await recordEvents(page);
  await eventually(async () => equal(await page.locator("like-button [part=count]").textContent(), "0"));
  await likes.like("p", "ann", { kind: "🎉" });
  await events("🎉 true elsewhere");
  equal(await page.locator("button:enabled").count(), 0);
  for (const button of await page.locator("button:visible").all()) await button.click({ force: true });
  await shows(page, "body", "Like Add a reaction [🎉: 1]");
  await screenshots(page, "disabled");

  // React 19 and Vue set the property, and React 18 writes "false".
  await page.locator("like-button").evaluate((button: LikeButton) => (button.disabled = false));
  await page.locator("like-reactions").evaluate((reactions) => reactions.setAttribute("disabled", "false"));
  equal(await page.locator("button:disabled").count(), 0);
  await click(page, "like-button", "Like");
  await events("null true here");
  equal(proxy.requests.filter((line) => /^(PUT|DELETE)/.test(line)).length, 1);
});

test("the property `disabled` can be set before the element is defined", async (t) => {
  const page = await (await start(t, "")).visit();
  await page.evaluate(() => {
    // A document without a window has no custom elements.
    const button = document.implementation.createHTMLDocument().createElement("like-button");
    button.setAttribute("post", "p");
    button.disabled = true;
    document.body.append(button);
  });
  equal(await page.getByRole("button").isDisabled(), true);
  await page.locator("like-button").evaluate((button: LikeButton) => (button.disabled = false));
  equal(await page.getByRole("button").isDisabled(), false);
});

test("a subclass with a field `disabled` keeps the attribute, and its script can still like", async (t) => {
  const { likes, visit } = await start(t, '<own-button post="p" user="ann" disabled></own-button>');
  const page = await visit();
  await page.evaluate(async () => {
    const Base = await customElements.whenDefined("like-button");
    customElements.define("own-button", class extends Base {
      disabled = false;
    });
  });
  equal(await page.getByRole("button").isDisabled(), true);
  await page.locator("own-button").evaluate((button: LikeButton) => button.toggle());
  await eventually(async () => equal((await likes.count("p")).likes, 1));
});

for (const initial of [true, false]) {
  test(`a subclass can set \`disabled\` to ${initial} in its constructor, and the attribute of the page stays`, async (t) => {
    const page = await (await start(t, '<own-button post="p" disabled></own-button>')).visit();
    const states = await page.evaluate(async (initial) => {
      const Base = (await customElements.whenDefined("like-button")) as typeof LikeButton;
      customElements.define("own-button", class extends Base {
        constructor() {
          super();
          this.disabled = initial;
        }
      });
      const button = document.createElement("own-button") as LikeButton;
      const { disabled } = button;
      button.setAttribute("post", "p");
      document.body.append(button);
      return [disabled, button.hasAttribute("disabled")];
    }, initial);
    deepEqual(states, [initial, initial]);
    equal(await page.getByRole("button").first().isDisabled(), true);
    equal(await page.getByRole("button").last().isDisabled(), initial);
  });
}

test("a subclass can copy the attribute `disabled` to the property", async (t) => {
  const page = await (await start(t, '<own-button post="p"></own-button>')).visit();
  const changes = await page.evaluate(async () => {
    let changes = 0;
    const Base = (await customElements.whenDefined("like-button")) as typeof LikeButton;
    customElements.define("own-button", class extends Base {
      override attributeChangedCallback(name: string, before: string | null, after: string | null) {
        super.attributeChangedCallback(name, before, after);
        if (name !== "disabled") return;
        changes++;
        this.disabled = after !== null;
      }
    });
    document.querySelector("own-button")?.setAttribute("disabled", "");
    return changes;
  });
  equal(changes, 1);
  equal(await page.getByRole("button").isDisabled(), true);
});

for (const hasTouch of [true, false]) {
  test(`the buttons have ${hasTouch ? "no hover style on a touch screen" : "a hover style under a mouse"}`, async (t) => {
    const { visit } = await start(t, `<like-button post="p" user="ann"></like-button>${VOTES}`);
    const page = await visit({ hasTouch, isMobile: hasTouch });
    for (const name of ["Like", "Upvote"]) {
      const button = page.getByRole("button", { name });
      const color = () => button.evaluate((button) => getComputedStyle(button).backgroundColor);
      for (const action of ["like", "unlike"]) {
        await (hasTouch ? button.tap() : button.click());
        const afterClick = await color();
        await page.mouse.move(300, 300);
        equal(afterClick === (await color()), hasTouch, `${name} after the ${action}`);
      }
    }
  });
}
