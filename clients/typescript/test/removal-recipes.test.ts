// The commands of docs/building/deletion.md and the merges of docs/building/recipes.md, against a model.

import { test } from "node:test";

import { codeOf, inlineCode } from "./manual.js";
import { type Like, type Model, keyOf, startSite } from "./model.js";

const commandOfTable = (start: string) => inlineCode("building/deletion.md", "# Clearing", start);
const mergeUnder = (heading: string) => codeOf("building/recipes.md")(heading)[0].split("\n")[0].replace("$ ", "");

/** Follows the table "What a merge does" of docs/building/import.md. */
function mergeInModel(model: Model, field: "post" | "user", oldId: string, newId: string): void {
  for (const old of model.remove((like) => like[field] === oldId)) {
    const moved: Like = { ...old, [field]: newId };
    const held = model.likes.get(keyOf(moved));
    const isVote = moved.kind.includes(":");
    if (!held || (isVote ? moved.at >= held.at : moved.at < held.at)) model.add(moved);
  }
}

test("each command of the table removes only what its row says, and a reopening brings nothing back", async (t) => {
  const site = await startSite(t);
  await site.fill();
  const rows: [string, (like: Like) => boolean][] = [
    ["likewise delete hello --likes", ({ post, kind }) => post === "hello" && kind === "like"],
    ["likewise erase ann --likes", ({ user }) => user === "ann"],
  ];
  for (const [command, isRemoved] of rows) {
    site.run(commandOfTable(command));
    site.model.remove(isRemoved);
    await site.check();
    await site.clickAround(200);
  }
  site.run(`${commandOfTable("likewise delete hello")} && ${commandOfTable("likewise erase ann")}`);
  site.model.remove(({ post, user }) => post === "hello" || user === "ann");
  site.run(`${commandOfTable("likewise delete hello --reopen")} && ${commandOfTable("likewise erase ann --reopen")}`);
  await site.check();
  await site.clickAround(200);
  await site.check();
});

for (const [heading, field, oldId, newId] of [
  ["Merge two accounts", "user", "reopened", "cleared"],
  ["Merge two posts", "post", "reopened", "cleared"],
] as const) {
  test(`"${heading}" moves the likes, a second run moves late ones, and the other direction moves all back`, async (t) => {
    const site = await startSite(t);
    await site.fill();
    const command = mergeUnder(heading).replace(/\S+ \S+$/, `${oldId} ${newId}`);
    for (let run = 0; run < 2; run++) {
      site.run(command);
      mergeInModel(site.model, field, oldId, newId);
      await site.check();
      await site.clickAround(200);
    }
    site.run(command.replace(`${oldId} ${newId}`, `${newId} ${oldId}`));
    mergeInModel(site.model, field, newId, oldId);
    await site.check();
  });
}
