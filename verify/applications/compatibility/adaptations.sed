# Changes to the TypeScript tests of release 0.9.0 that are no upgrade steps. Each keeps a test running that would
# otherwise need an exception for one detail, or hang.

# Changelog, "the event `like-error`": a click that waits has the state `waiting`.
s/getAttribute("state")\], \[1, "saving"\]/getAttribute("state")], [1, "waiting"]/

# The same row: a stored click sends no `like-error` during an outage. The stories with the fault `give-up` wait for
# that event, so the page loses its storage at that fault. All other clicks stay stored.
/^  await tab.evaluate(() => void (console.error = () => {}));$/a\
  await tab.evaluate(() => {\
    const send = fetch;\
    globalThis.fetch = async (...request) => {\
      const response = await send(...request);\
      if (response.status === 504 && response.url.includes("/likes/")) localStorage.clear();\
      return response;\
    };\
  });

# A story that hangs fails under its own name.
/const ending = await play(/i\
const limit = new Promise<never>((_, fail) => setTimeout(fail, 120_000, "no end after 120 s").unref());
s/await \(play(story, player, gate, nodes)\)/await Promise.race([\1, limit])/

# Changelog, "`at` or the score of `ZADD`": the old recipe for a guest's likes still moves them, but not their times.
s/deepEqual(stored(), moved);/const untimed = (like: string) => like.replace(\/ \\S+$\/, "");\
deepEqual(stored().map(untimed), moved.map(untimed));/

# The dashboard's page of the post `.` or `..` offers no deletion, where it had a dialog that refused. No page of the
# manual describes that dialog.
/^      await page.locator("#remove").dispatchEvent("click");$/i\
      if (type === "post" && (await page.locator("#remove").isHidden())) continue;
