// The clients that play stories. Each entry prepares one sort of client, and returns a function that puts one behind a gate.

import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { TestContext } from "node:test";

import { Likewise, LikewiseError } from "likewise";
import type { LikeReactions } from "likewise/elements";

import { open, serveSite } from "./browser.js";
import { type Player, type Result, USER } from "./story.js";

type Prepare = (t: TestContext) => (url: string) => Promise<Player>;

export const PLAYERS: { name: string; isPackage: boolean; prepare: Prepare }[] = [
  { name: "the TypeScript client", isPackage: true, prepare: () => typescript },
  { name: "the Python client", isPackage: true, prepare: (t) => python(t, "threads") },
  { name: "the Python client for asyncio", isPackage: true, prepare: (t) => python(t, "asyncio") },
  { name: "the elements", isPackage: false, prepare: (t) => (url) => elements(t, url) },
  { name: "the pages of a node", isPackage: false, prepare: (t) => (url) => pagesOfNode(t, url) },
];

export function setting(name: "CLIENTS" | "PYTHON"): string {
  const value = process.env[name];
  if (!value) throw new Error(`${name} is not set; verify/applications/clients/run sets it`);
  return value;
}

async function typescript(url: string): Promise<Player> {
  const likes = new Likewise(url, { timeout: 60_000 });
  return {
    hasAnswers: true,
    read: (post, kind) => likes.state(post, USER, { kind }),
    call(post, { call, kind, seen, replay }) {
      const stop = new AbortController();
      const result = likes[call](post, USER, { kind, seen, replay, signal: stop.signal }).catch((error) => {
        if (error instanceof LikewiseError || stop.signal.aborted) return "error" as const;
        throw error;
      });
      return { result, cancel: () => stop.abort() };
    },
  };
}

function python(t: TestContext, mode: "threads" | "asyncio") {
  const program = join(setting("CLIENTS"), "python/tests/story_player.py");
  const child = spawn(setting("PYTHON"), [program, mode], { stdio: ["pipe", "pipe", "inherit"] });
  t.after(() => child.kill());
  const calls: ((result: Result) => void)[] = [];
  createInterface(child.stdout).on("line", (line) => {
    const { id, result } = JSON.parse(line);
    calls[id](result);
  });
  const tell = (message: object) => void child.stdin.write(`${JSON.stringify(message)}\n`);
  return async (url: string): Promise<Player> => {
    const begin = (method: string, post: string, options: object) => {
      const id = calls.length;
      const result = new Promise<Result>((done) => calls.push(done));
      tell({ id, url, method, post, user: USER, options });
      return { result, cancel: mode === "asyncio" ? () => tell({ cancel: id }) : undefined };
    };
    return {
      hasAnswers: true,
      read: (post, kind) => begin("state", post, { kind }).result,
      call: (post, { call, kind, seen, replay }) => begin(call, post, { kind, seen, replay }),
    };
  };
}

/** What the functions below keep in their page. */
declare const page: { element?: LikeReactions; report?: (result: Result) => void; setItem?: Storage["setItem"]; own?: OwnLikes; post?: string };

async function elements(t: TestContext, url: string): Promise<Player> {
  const tab = await open(t, await serveSite(t, url, ""));
  // The elements log each failure.
  await tab.evaluate(() => void (console.error = () => {}));
  await tab.evaluate(() => void Object.assign(globalThis, { page: {} }));
  const show = (post: string) => {
    if (page.element?.getAttribute("post") === post) return;
    page.element?.remove();
    page.element = document.createElement("like-reactions");
    const attributes = { post, user: "ann", kinds: "like vote:down vote:up" };
    for (const [name, value] of Object.entries(attributes)) page.element.setAttribute(name, value);
    page.element.addEventListener("like-error", ({ detail: { message, liked } }) => {
      // A package returns the state that has beaten a click, and an element reports that state as an error.
      page.report?.(message === "the like has changed elsewhere" ? { liked } : "error");
    });
    document.body.append(page.element);
  };
  const click = ({ kind, liked, givesUp }: { kind: string; liked: boolean; givesUp: boolean }) =>
    new Promise<Result>((done) => {
      // An element gives up only a click that it can't store.
      page.setItem ??= Storage.prototype.setItem;
      const refuse = () => {
        throw new Error("the storage is full");
      };
      Storage.prototype.setItem = givesUp ? refuse : page.setItem;
      const element = page.element as LikeReactions;
      const isOtherChosen = kind !== "like" && element.chosen.some((other) => other !== kind);
      if (page.report && !liked && isOtherChosen) {
        element.toggle(kind, liked);
        return done("unreported");
      }
      page.report?.("unreported");
      // An element tells screen readers when a click is saved.
      const status = new MutationObserver(() => page.report?.({ liked: element.chosen.includes(kind) }));
      status.observe(element.shadowRoot?.querySelector("[role=status]") as Element, { childList: true });
      page.report = (result) => {
        status.disconnect();
        page.report = undefined;
        done(result);
      };
      element.toggle(kind, liked);
    });
  return {
    hasAnswers: false,
    async read(post) {
      await tab.evaluate(show, post);
      await tab.waitForFunction(() => page.element?.counts.like !== undefined);
    },
    call: (post, { call, kind = "like", fault }) => ({
      result: tab.evaluate(show, post).then(() => tab.evaluate(click, { kind, liked: call === "like", givesUp: fault === "give-up" })),
    }),
  };
}

/** What ui/post/own.js of a node returns. */
interface OwnLikes {
  load(): Promise<void>;
  write(kind: string, liked: boolean, onRetry: () => void): Promise<Result>;
}

async function pagesOfNode(t: TestContext, url: string): Promise<Player> {
  // Any document of the node can import its modules.
  const tab = await open(t, `${url}/ui/shared/base.css`);
  await tab.evaluate(() => void Object.assign(globalThis, { page: {} }));
  const show = async ({ post, module }: { post: string; module: string }) => {
    if (page.post !== post) Object.assign(page, { post, own: (await import(module)).ownLikes(post, "ann") });
  };
  const write = ({ kind, liked }: { kind: string; liked: boolean }) =>
    (page.own as OwnLikes).write(kind, liked, () => {}).catch(() => "error" as const);
  const module = `${url}/ui/post/own.js`;
  return {
    hasAnswers: true,
    read: (post) => tab.evaluate(show, { post, module }).then(() => tab.evaluate(() => page.own?.load())),
    call: (post, { call, kind = "like" }) => ({
      result: tab.evaluate(show, { post, module }).then(() => tab.evaluate(write, { kind, liked: call === "like" })),
    }),
  };
}
