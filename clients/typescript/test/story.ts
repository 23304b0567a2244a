// The format of clients/stories.json, and how one story is played. A story is about one user and one post.

import { deepEqual, equal, ok } from "node:assert/strict";

import type { Like, Written } from "likewise";

import { type Fault, type Gate, type Release, send } from "./gate.js";

export const USER = "ann";

/** A call of the client under test. Without a fault, the story waits for its result. */
export interface Call {
  call: "like" | "unlike";
  kind?: string;
  seen?: number;
  replay?: boolean;
  fault?: Fault;
  /** How many writes of the call pass before the fault strikes. */
  after?: number;
  /** How many requests the call must take. */
  requests?: number;
  /** Fields that the result must have. An element has only `liked`. */
  returns?: Result;
}

export type Step =
  | Call
  /** The client reads the like of this kind or group. This can only be its first step. */
  | { read: string }
  /** Another device, which knows the version, clicks, or likes and unlikes a number of times. Or the post is cleared. */
  | { elsewhere: "like" | "unlike" | "toggle" | "clear"; kind?: string; times?: number }
  /** Another process of the application, which knows no version, gets the same click as the client: a like of this kind. */
  | { twin: string }
  /** Releases the write of the call with this index among the steps. The end of the story releases all others. */
  | { release: number };

export interface Story {
  name: string;
  steps: Step[];
  /** The kind that is liked in the end. */
  ends?: string | null;
  /** The version of that kind. It shows a needless change, also for a client whose results lack `changed`. */
  version?: number;
  /** Whether the story uses the option `seen` or the unlike of a group, which pages don't have. */
  needsPackage?: boolean;
  /** Whether the node asks voters by default. */
  hasVoters?: boolean;
}

/** "unreported" is for a click of an element that has no result of its own, because it overlaps with another click. */
export type Result = Partial<Written> | "error" | "unreported";

/** One client, behind one gate. */
export interface Player {
  read(post: string, kind: string): Promise<unknown>;
  /** `cancel` is missing if the client can't cancel a call. */
  call(post: string, call: Call): { result: Promise<Result>; cancel?: () => void };
  /** Whether results have all fields of the node's answer. */
  hasAnswers: boolean;
}

export interface Nodes {
  usual: string;
  lagging: string;
  withVoters: string;
}

export interface Ending {
  /** By the index of the step. */
  results: Map<number, Result>;
  choice: string | null;
  /** The choice right before the last call whose answer is lost. */
  choiceBeforeLoss?: string | null;
  /** The choice right after the last step of another device. */
  choiceElsewhere?: string | null;
}

let posts = 0;

/** Plays a story on a new post. Checks what the story expects, and that every like has a time. */
export async function play(story: Story, player: Player, gate: Gate, nodes: Nodes): Promise<Ending> {
  const post = `post-${++posts}`;
  const node = story.hasVoters ? nodes.withVoters : nodes.usual;
  Object.assign(gate, { node, requests: [] });
  const ending: Ending = { results: new Map(), choice: null };
  const releases = new Map<number, Release>();
  const release = async (index: number) => {
    await releases.get(index)?.();
    releases.delete(index);
  };
  for (const [index, step] of story.steps.entries()) {
    if ("read" in step) {
      gate.allowsQueries = true;
      await player.read(post, step.read);
      gate.allowsQueries = false;
    } else if ("elsewhere" in step) {
      await actElsewhere(node, post, step);
      ending.choiceElsewhere = await choiceAt(node, post);
    } else if ("twin" in step) {
      await ask(node, "PUT", `${pathOf(post, step.twin)}&seen=0`);
    } else if ("release" in step) {
      await release(step.release);
    } else {
      if (step.fault === "lose-answer") ending.choiceBeforeLoss = await choiceAt(node, post);
      releases.set(index, await beginCall(step, player, gate, post, (result) => ending.results.set(index, result)));
    }
  }
  for (const index of [...releases.keys()]) await release(index);
  for (const step of story.steps) {
    if ("call" in step && step.fault === "lagging") await repair(nodes, post, step.kind);
  }
  ending.choice = await choiceAt(node, post);
  if (story.ends !== undefined) equal(ending.choice, story.ends, "the choice in the end");
  if (story.ends && story.version !== undefined) {
    const like = await ask<Like>(node, "GET", pathOf(post, story.ends));
    equal(like.version, story.version, "the version in the end");
  }
  for (const request of gate.requests.toReversed()) await send(node, request);
  equal(await choiceAt(node, post), ending.choice, "the choice after all requests have arrived once more");
  return ending;
}

/** Returns when the call has ended or its fault has struck. The returned function lets the call end, and checks it. */
async function beginCall(step: Call, player: Player, gate: Gate, post: string, record: (result: Result) => void): Promise<Release> {
  const requestsBefore = gate.requests.length;
  const trapped = step.fault ? [gate.setTrap(step.fault, step.after ?? 0)] : [];
  const { result, cancel } = player.call(post, step);
  const release = await Promise.race([...trapped, result.then(() => null)]);
  gate.removeTrap();
  const isCancelled = step.fault === "cancel" && cancel !== undefined;
  if (isCancelled) cancel();
  if (isCancelled || step.fault === "give-up") await result;
  if (step.requests !== undefined) equal(gate.requests.length - requestsBefore, step.requests, "the number of requests");
  return async () => {
    await release?.();
    const found = await result;
    record(found);
    if (typeof step.returns !== "object" || typeof found !== "object") return equal(found, step.returns ?? found);
    const expected = player.hasAnswers ? step.returns : { liked: step.returns.liked };
    deepEqual(found, { ...found, ...expected });
  };
}

async function ask<T>(node: string, method: string, path: string, body?: string): Promise<T> {
  const answer = await send(node, { method, path }, body);
  equal(answer.status, 200, answer.body);
  return JSON.parse(answer.body);
}

const pathOf = (post: string, kind: string) => `/v1/posts/${post}/likes/${USER}?kind=${kind}`;

/** This uses no client, so that a mistake in a client can't hide itself. */
async function actElsewhere(node: string, post: string, { elsewhere, kind = "like", times = 1 }: Extract<Step, { elsewhere: string }>) {
  if (elsewhere === "clear") return void (await ask(node, "DELETE", `/v1/posts/${post}/likes?kind=${kind}`));
  // This unlike leaves the same version as that many likes and unlikes.
  if (elsewhere === "toggle") return void (await ask(node, "DELETE", `${pathOf(post, kind)}&seen=${2 * times - 1}`));
  const own = await ask<Like>(node, "GET", pathOf(post, kind));
  if (own.liked === (elsewhere === "like")) return;
  if (elsewhere === "unlike") return void (await ask(node, "DELETE", `${pathOf(post, kind)}&seen=${own.version}`));
  const { version } = kind.startsWith("vote:") ? await ask<Like>(node, "GET", pathOf(post, "vote:")) : own;
  await ask(node, "PUT", `${pathOf(post, kind)}&seen=${version}`);
}

/** Stories use either the kind `like` or the group `vote:`. */
async function choiceAt(node: string, post: string): Promise<string | null> {
  const likes = await Promise.all(["like", "vote:"].map((kind) => ask<Like>(node, "GET", pathOf(post, kind))));
  const like = likes.find(({ liked }) => liked);
  if (!like) return null;
  ok(like.at, `the like has no time: ${JSON.stringify(like)}`);
  return like.choice ?? "like";
}

/** Gives the usual node what the lagging node has of a like, as a repair between two nodes does. */
async function repair({ usual, lagging }: Nodes, post: string, kind = "like") {
  const { liked, version, at } = await ask<Like>(lagging, "GET", pathOf(post, kind));
  if (version > 0) await ask(usual, "POST", "/v1/likes", JSON.stringify([{ post, kind, user: USER, liked, seen: version, at }]));
}
