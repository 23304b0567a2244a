// The recipe "From separate kinds to a group" of docs/building/kinds.md as it is written, against a model.

import { match, ok, rejects, throws } from "node:assert/strict";
import { type TestContext, test } from "node:test";

import { codeOf, sectionOf } from "./manual.js";
import { type Like, Site, keyOf, startSite } from "./model.js";
import { startNode } from "./nodes.js";

const [RECIPE] = codeOf("building/kinds.md")("From separate kinds");
const STEPS = sectionOf("building/kinds.md", "From separate kinds");
const COMMANDS = RECIPE.split("&&\n");
const COPY = COMMANDS.findIndex((command) => command.includes("likewise import"));

/** What users did with the old kinds on the post `poll`. A minus marks an unlike. */
const STORIES = ["up", "down", "up -up", "up -up down", "down -down up", "up down", "down up", "up down -down", "down up -up", "up -up up -up down"];

async function startWithOldKinds(t: TestContext): Promise<Site> {
  const site = await startSite(t);
  await site.fill(["up", "down", "like", "mood:glad"]);
  const clicksOf = (user: string, story: string) =>
    story.split(" ").map((click) => ({ post: "poll", user, kind: click.replace("-", ""), liked: !click.startsWith("-") }));
  await site.click(STORIES.flatMap((story) => clicksOf(story, story)));
  // An export has several lines for a like that has changed over 1,000 times.
  await site.click(clicksOf("restless", `${"up -up down -down ".repeat(501)}down`));
  return site;
}

/** Gives each user the newest old vote in the model. Returns these votes. */
function moveInModel({ model }: Site): Like[] {
  const old = model.remove(({ kind }) => kind === "up" || kind === "down");
  old.sort((first, second) => first.at.localeCompare(second.at));
  for (const like of old) model.add({ ...like, kind: `vote:${like.kind}` });
  return [...model.likes.values()].filter(({ kind }) => kind.startsWith("vote:"));
}

/** Votes as step 2 says. */
async function vote({ client, model }: Site, { post, user, kind }: Omit<Like, "at">): Promise<void> {
  await client.dualWrite(post, user, { kind, liked: true });
  model.add({ post, user, kind, at: "" });
}

function assertFinished(site: Site): void {
  throws(() => site.run(RECIPE), /votes\.jsonl.*is empty/);
}

test("each user keeps the newest vote, and a second run changes nothing", async (t) => {
  const site = await startWithOldKinds(t);
  site.run(RECIPE);
  ok(moveInModel(site).length > 30);
  await site.check();
  await site.clickAround(100);
  assertFinished(site);
  await site.check();
});

for (let done = 1; done < COMMANDS.length; done++) {
  test(`votes and removals after command ${done} of the move stay`, async (t) => {
    const site = await startWithOldKinds(t);
    site.run(COMMANDS.slice(0, done).join("&&"));
    for (const [index, { post, user, kind }] of moveInModel(site).entries()) {
      const other = { post, user, kind: kind === "vote:up" ? "vote:down" : "vote:up" };
      const action = index % 5;
      if (action === 0) await vote(site, { post, user, kind });
      if (action === 1 || action === 2) await vote(site, other);
      if (action === 2 || action === 3) {
        await site.client.dualWrite(post, user, { kind: action === 2 ? other.kind : kind, liked: false });
        site.model.likes.delete(keyOf(other));
      }
    }
    site.run(COMMANDS.slice(done).join("&&"));
    // A user who repeats the old vote before the copy gets the time of the old vote.
    await site.check({ ignoresTimes: true });
  });
}

test("votes and removals at a node that has missed the copy stay", async (t) => {
  match(STEPS, /each removal as a \[dual write\]\S+ that names a choice.*With one copy, send each vote in that way too/);
  const site = await startWithOldKinds(t);
  const cutOff = new Site(await startNode(t, "--in-memory"), site.shell);
  cutOff.model = site.model;
  site.run("likewise backup before.backup");
  cutOff.run("likewise restore before.backup");
  site.run(RECIPE);
  for (const [index, { post, user, kind }] of moveInModel(site).entries()) {
    if (index % 3 === 0) {
      await cutOff.client.dualWrite(post, user, { kind, liked: false });
      site.model.likes.delete(keyOf({ post, user, kind }));
    } else {
      await vote(cutOff, { post, user, kind: kind === "vote:up" ? "vote:down" : "vote:up" });
    }
  }
  // A restore merges two states as replication does.
  cutOff.run("likewise backup after.backup");
  site.run("likewise restore after.backup");
  await site.check({ ignoresTimes: true });
});

test("a move that was interrupted within either import can be run again", async (t) => {
  for (const stop of [COPY, COMMANDS.length - 1]) {
    const site = await startWithOldKinds(t);
    site.run(COMMANDS.slice(0, stop).join("&&"));
    site.run(`sed -i '0~2d' votes.jsonl ${stop === COPY ? "" : "unlikes.jsonl"} && ${COMMANDS[stop]}`);
    site.run(RECIPE);
    moveInModel(site);
    await site.check();
  }
});

test("a deletion during the move stops it before it removes a like, and a second run finishes it", async (t) => {
  const site = await startWithOldKinds(t);
  site.run(COMMANDS.slice(0, COPY).join("&&"));
  await site.deletePost("hello");
  await site.eraseUser("ann");
  throws(() => site.run(COMMANDS.slice(COPY).join("&&")), /rejected/);
  site.run(RECIPE);
  moveInModel(site);
  await site.check();

  match(STEPS, /Don't clear or reopen/);
  site.run("likewise delete hello --reopen && likewise erase ann --reopen");
  site.model.deletedPosts.delete("hello");
  site.model.erasedUsers.delete("ann");
  await site.check();
});

test("the move works at a node that refuses the old kinds", async (t) => {
  const site = await startWithOldKinds(t);
  await site.replaceNode(t, "--data", `${site.shell.folder}/data`, "--kinds", "like,vote:");
  await rejects(site.client.like("poll", "late", { kind: "up" }), { isTemporary: false });
  site.run(RECIPE);
  moveInModel(site);
  await site.check();
  assertFinished(site);
});
