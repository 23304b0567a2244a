// The recipes of docs/operating that bring likes back from a backup or a data folder, against a model.

import { match } from "node:assert/strict";
import { type TestContext, test } from "node:test";

import { codeOf, inlineCode, sectionOf } from "./manual.js";
import { Model, POSTS, Site, USERS, startSite } from "./model.js";
import { eventually, startNode } from "./nodes.js";

const BACKUP = "operating/backup.md";
const RECOVERY = "operating/recovery.md";
const [SAVE, VERIFY, RESTORE] = codeOf(BACKUP)("A single backup")[0].trim().split("\n");

/** Starts a node with a continuous backup in the folder `target`, and gives it a past. */
async function startWithBackup(t: TestContext): Promise<Site> {
  const site = await startSite(t, { hasBackup: true });
  await site.fill();
  await waitUntilSaved(t, site);
  return site;
}

async function waitUntilSaved(t: TestContext, site: Site): Promise<void> {
  const trial = new Site(await startNode(t, "--in-memory"), site.shell);
  trial.model = site.model;
  await eventually(async () => {
    trial.run("likewise restore target");
    await trial.check();
  });
}

test("a single backup keeps newer changes, and gives an empty node the saved likes and deletions", async (t) => {
  const site = await startSite(t);
  await site.fill();
  site.run(`${SAVE}\n${VERIFY}`);
  const saved = site.model.copy();
  await site.clickAround(200);
  await site.deletePost("hello");
  await site.eraseUser("ann");
  site.run(RESTORE);
  await site.check();

  await site.replaceNode(t);
  site.run(RESTORE);
  site.model = saved;
  await site.check();
});

test("a mistaken deletion or erasure is undone, and other removals and later clicks stay", async (t) => {
  const site = await startWithBackup(t);
  site.run(SAVE);
  const before = new Date().toISOString();
  const saved = site.model.copy();
  await site.eraseUser("bob");
  await site.deletePost("NA");
  for (const command of codeOf(BACKUP)("Undoing a mistaken deletion")[0].trim().split("\n")) {
    const isAboutUser = command.includes("--user");
    if (isAboutUser) await site.eraseUser("ann");
    else await site.deletePost("hello");
    await waitUntilSaved(t, site);
    const undo = command.replace("s3://backups/likes", "target").replace("10min", before);
    site.run(undo);
    site.model.deletedPosts.delete("hello");
    site.model.erasedUsers.delete("ann");
    for (const like of saved.likes.values()) {
      const isNamed = isAboutUser ? like.user === "ann" && like.post !== "hello" : like.post === "hello";
      if (isNamed && site.model.accepts(like)) site.model.add(like);
    }
    await site.check();
  }
  const likesOfAnn = [...site.model.likes.values()].filter(({ user }) => user === "ann");
  await site.click(likesOfAnn.map(({ post, user, kind }) => ({ post, user, kind, liked: false })));
  site.run(`likewise restore target --until ${before} --anew --user ann`);
  await site.check();
});

test("a recovery merges a backup, a download and a salvaged folder in any order", async (t) => {
  const site = await startSite(t);
  await site.fill();
  site.run(SAVE);
  await site.clickAround(200);
  await site.deletePost("hello");
  const download = codeOf(RECOVERY)("Saving the likes")[1];
  // The node has no tokens, and so accepts any.
  site.run(`echo unused > token; export HOME=$PWD; LIKEWISE_TOKEN_FILE=$PWD/token\n${download}`);
  await site.clickAround(200);
  await site.eraseUser("ann");
  await site.node.kill();
  site.run(`cp -r data old-data && ${inlineCode(RECOVERY, "Saving the likes", "likewise data salvage")}`);

  const restore = inlineCode(RECOVERY, "# Recovery", "likewise restore FILE");
  const files = ["likes.backup", "saved-*/rescue.backup", "salvaged.backup"];
  for (const order of [files, files.toReversed()]) {
    await site.replaceNode(t);
    for (const file of order) site.run(restore.replace("FILE", file));
    await site.check();
  }
});

test("repeating the deletions that a backup lacks removes no other like", async (t) => {
  const site = await startSite(t);
  await site.fill();
  site.run(SAVE);
  await site.deletePost("hello");
  await site.eraseUser("ann");
  await site.replaceNode(t);
  site.run(RESTORE);
  const deletion = inlineCode(RECOVERY, "Repeating deletions", "likewise delete");
  const erasure = inlineCode(RECOVERY, "Repeating deletions", "likewise erase");
  const reopen = inlineCode(RECOVERY, "Repeating deletions", "--reopen");
  for (const post of ["hello", "deleted", `reopened ${reopen}`]) site.run(deletion.replace("POST", post));
  for (const user of ["ann", "erased", `reopened ${reopen}`]) site.run(erasure.replace("USER", user));
  await site.check();
});

test("an earlier state has the likes of its time, except those of users who were erased later", async (t) => {
  const site = await startWithBackup(t);
  const until = inlineCode(BACKUP, "An earlier state", "--until").replace(/ .*/, ` ${new Date().toISOString()}`);
  const earlier = site.model.copy();
  await site.eraseUser("ann");
  await site.deletePost("hello");
  await site.clickAround(200);
  await waitUntilSaved(t, site);
  const restore = `${inlineCode(RECOVERY, "# Recovery", "likewise restore TARGET").replace("TARGET", "target")} ${until}`;

  await site.replaceNode(t);
  site.run(`${restore} ${inlineCode(BACKUP, "An earlier state", "--skip-erasures")}`);
  site.model = earlier;
  await site.check();

  await site.replaceNode(t);
  site.run(restore);
  earlier.remove(({ user }) => user === "ann");
  earlier.erasedUsers.add("ann");
  await site.check();
});

test("a trial node shows the likes that a backup has of one post", async (t) => {
  const site = await startWithBackup(t);
  await site.replaceNode(t);
  const command = inlineCode("operating/alerts.md", "The backup does not match", "likewise restore");
  site.run(command.replace("TARGET", "target").replace("POST", "reopened"));
  site.model.remove(({ post }) => post !== "reopened");
  site.model.deletedPosts.clear();
  site.model.erasedUsers.clear();
  await site.check();
});

test("the salvage of an old folder adds the likes that the backup lacks, and keeps later removals", async (t) => {
  const site = await startSite(t);
  await site.fill();
  site.run(SAVE);
  await site.clickAround(200);
  await site.replaceNode(t);
  site.run(`mv data likewise-data && ${RESTORE}`);
  await site.deletePost("hello");
  await site.eraseUser("ann");
  site.run(codeOf("operating/data.md")("Check and salvage")[0]);
  await site.check();
});

function commandOf(start: string): string {
  return inlineCode("operating/troubleshooting.md", "Counts look wrong", start);
}

test("the clicks at a node that has started on the wrong folder beat the older clicks", async (t) => {
  const site = await startSite(t);
  await site.fill();
  await site.replaceNode(t, "--data", `${site.shell.folder}/likewise-data`);
  const reopen = "likewise delete deleted --reopen && likewise erase erased --reopen";
  site.run(reopen);
  site.model.deletedPosts.clear();
  site.model.erasedUsers.clear();
  // The pages show no likes, so each user begins with a like. A third of the likes are then taken back.
  const likes = POSTS.flatMap((post) => USERS.map((user) => ({ post, user, kind: site.pick(["like", "vote:up", "vote:down"]) })));
  await site.click(likes.map((like) => ({ ...like, liked: true })));
  await site.click(likes.filter(({ kind }, index) => kind === "like" && index % 3 === 0).map((like) => ({ ...like, liked: false })));

  site.run(commandOf("likewise export"));
  await site.replaceNode(t, "--data", `${site.shell.folder}/data`);
  match(sectionOf("operating/troubleshooting.md", "Counts look wrong"), /reopenings.*and then run `likewise import/);
  site.run(reopen);
  site.run(commandOf("likewise import"));
  await site.check();
});

test("the old clicks in a wrong folder that was used before change no like", async (t) => {
  const site = await startSite(t);
  const [real, leftover] = [`${site.shell.folder}/real`, `${site.shell.folder}/data`];
  await site.clickAround(400);
  await site.replaceNode(t, "--data", real);
  site.model = new Model();
  await site.fill();
  await site.replaceNode(t, "--data", leftover);
  const start = site.nextTime();
  await site.click(["like", "vote:down"].map((kind) => ({ post: "hello", user: "newcomer", kind, liked: true })));

  site.run(commandOf("likewise export"));
  await site.replaceNode(t, "--data", real);
  const filter = commandOf("jq").replace("2026-03-01T08:15", start.slice(0, 16));
  site.run(`${filter} | ${commandOf("likewise import").replace("newer.jsonl", "-")}`);
  await site.check();
});
