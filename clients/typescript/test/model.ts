// A node and a plain model of its likes, for the tests of the manual's recipes. The model knows nothing of versions.

import { deepEqual, equal, rejects } from "node:assert/strict";
import type { TestContext } from "node:test";

import { Likewise } from "likewise";

import { type Node, startNode } from "./nodes.js";
import { type Shell, openShell } from "./shell.js";

export interface Like {
  post: string;
  user: string;
  kind: string;
  at: string;
}

/** An import could mistake some of these ids for a number or a missing value, and a shell for a flag or a command. */
export const POSTS = ["hello", "7.0", "NA", "--likes", 'it\'s, "$(x)"', "cleared", "reopened", "deleted"];
export const USERS = ["ann", "bob", "007", " é ", "cleared", "reopened", "erased"];
const KINDS = ["like", "🎉", "vote:up", "vote:down"];
const FIRST_CLICK = Date.parse("2024-03-01T00:00:00Z");

/** A user has one like for each key. */
export function keyOf({ post, user, kind }: Omit<Like, "at">): string {
  return JSON.stringify([post, user, kind.replace(/:.*/, ":")]);
}

export class Model {
  likes = new Map<string, Like>();
  deletedPosts = new Set<string>();
  erasedUsers = new Set<string>();

  accepts({ post, user }: Pick<Like, "post" | "user">): boolean {
    return !this.deletedPosts.has(post) && !this.erasedUsers.has(user);
  }

  add(like: Like): void {
    this.likes.set(keyOf(like), like);
  }

  /** Removes the likes that match, and returns them. */
  remove(matches: (like: Like) => boolean): Like[] {
    const removed = [...this.likes.values()].filter(matches);
    for (const like of removed) this.likes.delete(keyOf(like));
    return removed;
  }

  copy(): Model {
    return Object.assign(new Model(), structuredClone({ ...this }));
  }
}

/** Each change goes to the node and to the model. After a recipe, a test changes only the model, and calls `check`. */
export class Site {
  model = new Model();
  client: Likewise;
  #clicks = 0;
  #random = 1;

  constructor(
    public node: Node,
    readonly shell: Shell,
  ) {
    this.client = new Likewise(node.url);
  }

  /** Kills the node, and starts another one. The new node is empty unless the flags name a data folder. */
  async replaceNode(t: TestContext, ...flags: string[]): Promise<void> {
    await this.node.kill();
    this.node = await startNode(t, ...flags);
    this.client = new Likewise(this.node.url);
  }

  run(commands: string): string {
    return this.shell.bash(`export LIKEWISE_URL=${this.node.url}\n${commands}`);
  }

  /** One of the items. The choices are the same in each run. */
  pick<Item>(items: readonly Item[]): Item {
    this.#random = (this.#random * 48_271) % 2_147_483_647;
    return items[this.#random % items.length];
  }

  /** A time that is a minute later with each call. */
  nextTime(): string {
    this.#clicks += 1;
    return new Date(FIRST_CLICK + this.#clicks * 60_000).toISOString().replace(".000", "");
  }

  /** Sends plain likes and unlikes in one request. */
  async click(clicks: (Omit<Like, "at"> & { liked: boolean })[]): Promise<void> {
    const lines = [];
    for (const { liked, ...rest } of clicks) {
      const like = { ...rest, at: this.nextTime() };
      if (liked) this.model.add(like);
      else if (this.model.likes.get(keyOf(like))?.kind === like.kind) this.model.likes.delete(keyOf(like));
      lines.push(liked ? like : { ...rest, liked });
    }
    equal((await this.client.write(lines)).rejected, 0);
  }

  /** Users like, unlike and switch votes at random. */
  async clickAround(count: number, kinds = KINDS): Promise<void> {
    const clicks = Array.from({ length: count }, () => {
      return { post: this.pick(POSTS), user: this.pick(USERS), kind: this.pick(kinds), liked: this.pick([true, true, false]) };
    });
    await this.click(clicks.filter((click) => this.model.accepts(click)));
  }

  async deletePost(post: string): Promise<void> {
    await this.client.deletePost(post);
    this.model.remove((like) => like.post === post);
    this.model.deletedPosts.add(post);
  }

  async eraseUser(user: string): Promise<void> {
    await this.client.eraseUser(user);
    this.model.remove((like) => like.user === user);
    this.model.erasedUsers.add(user);
  }

  /** Makes a past with changed minds, and with posts and users that are what their names say. */
  async fill(kinds = KINDS): Promise<void> {
    await this.clickAround(400, kinds);
    await this.deletePost("deleted");
    await this.eraseUser("erased");
    await this.client.deletePost("reopened");
    await this.client.reopenPost("reopened");
    await this.client.eraseUser("reopened");
    await this.client.reopenUser("reopened");
    await this.client.clearUser("cleared");
    await this.client.clearPost("cleared", { kind: kinds[0] });
    this.model.remove(({ post, user }) => post === "reopened" || user === "reopened" || user === "cleared");
    this.model.remove(({ post, kind }) => post === "cleared" && kind === kinds[0]);
    await this.clickAround(400, kinds);
    await this.check();
  }

  /** Compares the likes of the node with the model, and checks that deleted posts and erased users take no like. */
  async check({ ignoresTimes = false } = {}): Promise<void> {
    const describe = ({ post, user, kind = "like", at }: { post: string; user: string; kind?: string; at?: unknown }) =>
      JSON.stringify([post, user, kind, ignoresTimes ? "" : at]);
    const stored = (await Array.fromAsync(this.client.export())).filter(({ liked }) => liked).map(describe);
    const expected = [...this.model.likes.values()].map(describe);
    const lost = expected.filter((like) => !stored.includes(like));
    const revived = stored.filter((like) => !expected.includes(like));
    deepEqual({ lost, revived }, { lost: [], revived: [] });
    for (const post of this.model.deletedPosts) await rejects(this.client.like(post, "newcomer"), { status: 410 });
    for (const user of this.model.erasedUsers) await rejects(this.client.like("new", user), { status: 410 });
  }
}

/** Starts an empty node. The folder of the shell has the node's folder `data`, and any continuous backup in `target`. */
export async function startSite(t: TestContext, { hasBackup = false } = {}): Promise<Site> {
  let site: Site | undefined = undefined;
  // Hooks run in the order in which they were added, and the node must stop before its folder is removed.
  t.after(() => site?.node.kill());
  const shell = openShell(t);
  shell.bash("mkdir target");
  const today = new Date().toISOString().slice(0, "2026-03-01".length);
  const backup = hasBackup ? ["--backup", `${shell.folder}/target`, "--backup-claim", today] : [];
  site = new Site(await startNode(t, "--data", `${shell.folder}/data`, ...backup), shell);
  return site;
}
