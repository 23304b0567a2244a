# Changes to the TypeScript tests of release 0.10.0 that are no upgrade steps. Each keeps a test running that would
# otherwise need an exception for one detail, or hang.

# A client with the option `fetch` shares no request. So the tests that replace the global `fetch` take the entry point of
# other runtimes.
s/^import { type ClientOptions, Likewise } from "likewise";$/import type { ClientOptions, Likewise } from "likewise";/
/^export class FetchClient extends Likewise {$/{
    i const portable: { Likewise: typeof Likewise } = await import(import.meta.resolve("likewise").replace("node.js", "index.js"));
    s/extends Likewise/extends portable.Likewise/
}
s/super(urls, { ...options, fetch: (url, request) => fetch(url, request) })/super(urls, { keepOrder: true, ...options })/

# An unlike without a known version sends `seen=1`, which saves a request.
s/\["seen=1", "seen=0", "seen=1"\]/["seen=1", "seen=1"]/

# The console names each click that ends unsaved.
s/^    deepEqual(errors, \[\]);$/    deepEqual(errors.filter((error) => !error.includes(" was not saved: ")), []);/

# A click that has lost while it waited shows an error.
/^test("a click that has waited gives way/,/^});$/s/state=idle/state=error/

# A click waits if its answer is not from a node.
s/^const UNAVAILABLE = { status: 429,/& contentType: "application\/problem+json", body: '{ "type": "\/problems\/over-budget", "detail": "used up" }',/
s/\/was not saved: status 404; if/\/a click waits: status 404; if/

# An element gives up only a click that it can't store. A cleared storage no longer ends a click.
/response.status === 504 && .* localStorage.clear();$/d
s/^    call: (post, { call, kind = "like" }) => ({$/    call: (post, { call, kind = "like", fault }) => ({/
s/tab.evaluate(click, { kind, liked: call === "like" })/tab.evaluate(click, { kind, liked: call === "like", givesUp: fault === "give-up" })/
/^  const click = ({ kind, liked }: { kind: string; liked: boolean }) =>$/{
    s/liked }: {/liked, givesUp }: { givesUp: boolean;/
    n
    a\
      Reflect.set(page, "setItem", Reflect.get(page, "setItem") ?? Storage.prototype.setItem);\
      Storage.prototype.setItem = givesUp ? () => { throw new Error("full"); } : Reflect.get(page, "setItem");
}

# A route after `#` has an id of its own, so the console no longer warns of it.
s/await logs(page, \/looks like a route\/, /await logs(page, /

# A guest asks the site for a JWT too, shortly after the logout.
/^test("readers log in, change accounts/,/^});$/{
    s/tokenRequests, 3/tokenRequests, 5/
    s/tokenRequests, 1/tokenRequests, 2/
    s/tokenRequests, 0/tokenRequests, 1/
    s/^  await shows(page, "body", "🎉: 3 🎉: 1");$/& for (let waits = 0; site.tokenRequests < 4 \&\& waits < 500; waits++) await page.waitForTimeout(20);/
}

# The script may have up to 32 kB.
s/^const SCRIPT_BYTES_MAX = 30_000;$/const SCRIPT_BYTES_MAX = 31_999;/
