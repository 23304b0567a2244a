// The recipes of docs/building/migration.md, against a model. A file stands in for the table of PostgreSQL, because
// the check `imports` runs the real psql.

import { deepEqual, equal, ok, throws } from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { test } from "node:test";

import { codeOf, inlineCode } from "./manual.js";
import { type Like, POSTS, type Site, USERS, keyOf, startSite } from "./model.js";

const PAGE = "building/migration.md";
const blocksOf = codeOf(PAGE);
const [IMPORT] = blocksOf("Import\n");
const [CHECK] = blocksOf("Check");
const [FIX] = blocksOf("Fixing all differences");

const csvRow = ({ post, user, kind, at }: Like) => [post, user, kind, at].map((cell) => `"${cell.replaceAll('"', '""')}"`).join(",");

/** Runs commands whose `psql` prints these rows. A check that finds differences fails, so only the last command counts. */
function runWithTable(site: Site, rows: Iterable<Like>, commands: string): void {
  writeFileSync(`${site.shell.folder}/table.csv`, ["post_id,user_id,kind,created_at", ...[...rows].map(csvRow), ""].join("\n"));
  // The ids `7.0` and `NA` make the import ask for this flag.
  site.run(`set +e; psql() { cat table.csv; }\n${commands.replaceAll("import -", "import - --ids exact")}`);
}

/** Sends a click as the page says for plain HTTP. */
async function sendClick(site: Site, { post, user, kind }: Like, liked: boolean): Promise<void> {
  if (kind.includes(":") && !liked) {
    const [method, path] = inlineCode(PAGE, "Write to both", "POST").split(" ");
    const fields = inlineCode(PAGE, "Write to both", '"liked"');
    const body = JSON.stringify({ post, user, kind, ...JSON.parse(`{${fields}}`) });
    equal((await fetch(site.node.url + path, { method, body })).status, 200);
  }
  const url = `${site.node.url}/v1/posts/${encodeURIComponent(post)}/likes/${encodeURIComponent(user)}?kind=${kind}`;
  equal((await fetch(url, { method: liked ? "PUT" : "DELETE" })).status, 200);
}

/** Changes the table, which is the model. Each click also goes to `send`. */
async function clickInTable(site: Site, count: number, send?: typeof sendClick): Promise<void> {
  for (let click = 0; click < count; click++) {
    const kind = site.pick(["like", "vote:up", "vote:down"]);
    const like = { post: site.pick(POSTS), user: site.pick(USERS), kind, at: site.nextTime() };
    if (!site.model.accepts(like)) continue;
    const liked = site.model.likes.get(keyOf(like))?.kind !== kind;
    if (liked) site.model.add(like);
    else site.model.likes.delete(keyOf(like));
    await send?.(site, like, liked);
  }
}

test("a move without downtime ends with the likes of the table", async (t) => {
  const site = await startSite(t);
  await clickInTable(site, 300);
  await clickInTable(site, 60, sendClick);
  const exported = [...site.model.likes.values()];
  await clickInTable(site, 60, sendClick);
  await site.deletePost("deleted");
  await site.eraseUser("erased");
  throws(() => runWithTable(site, exported, IMPORT), /deleted/);
  await clickInTable(site, 60, sendClick);
  // The node stores the time of the click, and the model has made-up times.
  await site.check({ ignoresTimes: true });

  // These clicks fail to reach the node.
  await clickInTable(site, 60);
  throws(() => runWithTable(site, site.model.likes.values(), CHECK), /differ/);
  runWithTable(site, site.model.likes.values(), FIX);
  await site.check({ ignoresTimes: true });
});

test("the fixes keep each click that has changed a like since the check, and a repeat mends the others", async (t) => {
  const site = await startSite(t);
  await site.fill();
  await clickInTable(site, 100);
  const isLiked = async ({ post, user, kind }: Like) => (await site.client.state(post, user, { kind })).liked;
  const changes = new Map<string, { like: Like; liked: boolean }>();
  const sendAndNote: typeof sendClick = async (_, like, liked) => {
    changes.delete(keyOf(like));
    if ((await isLiked(like)) !== liked) changes.set(keyOf(like), { like, liked });
    await sendClick(site, like, liked);
  };
  const fixAnew = FIX.replaceAll("--verify", "--verify --anew");
  const [first, second, importFixes] = fixAnew.trim().split("\n");
  for (const check of [first, second]) {
    throws(() => runWithTable(site, site.model.likes.values(), check), /differ/);
    await clickInTable(site, 60, sendAndNote);
  }
  runWithTable(site, [], importFixes);
  ok(changes.size > 20);
  for (const { like, liked } of changes.values()) equal(await isLiked(like), liked, keyOf(like));

  runWithTable(site, site.model.likes.values(), fixAnew);
  await site.check({ ignoresTimes: true });
});

test("a repeated import brings no removed like back, unless it has --again", async (t) => {
  const site = await startSite(t);
  await clickInTable(site, 300);
  const table = [...site.model.likes.values()];
  runWithTable(site, table, IMPORT);
  await site.fill();
  const rowsLeft = table.filter((like) => site.model.accepts(like));
  runWithTable(site, rowsLeft, IMPORT);
  await site.check();

  throws(() => runWithTable(site, table, blocksOf("Importing again")[0]), /deleted/);
  for (const like of rowsLeft) site.model.add(like);
  await site.check({ ignoresTimes: true });
});

test("the way back to SQL copies each like once, and no unlike", async (t) => {
  const site = await startSite(t);
  await site.fill();
  const copied = site.run(`psql() { if [[ $2 == COPY* ]]; then cat; fi; }\n${blocksOf("Going back to SQL")[0]}`);
  deepEqual(copied.trimEnd().split("\n").sort(), [...site.model.likes.values()].map(csvRow).sort());
});
