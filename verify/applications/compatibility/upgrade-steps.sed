# The upgrade steps of the changelog that the TypeScript tests of release 0.9.0 need.

# A cluster without voters gets `--min-copies 1`.
/"--voters"/!s/"--cluster", "127.0.0.1:0"/&, "--min-copies", "1"/

# The first start with a backup claims the target with today's date.
s/\["--backup", `${shell.folder}\/target`/&, "--backup-claim", new Date().toISOString().split("T")[0]/

# The route of `LikeButton.tokenUrl` accepts a query, and a guest has `user=""`.
s/if (url !== "\/token")/if (url?.split("?")[0] !== "\/token")/
s/visit(TOKEN_URL, "")/visit(TOKEN_URL, 'user=""')/
s/element.removeAttribute("user")/element.setAttribute("user", "")/

# `Id` is no longer `any`. A value of another type needs a cast, and a place that takes no bigint needs a narrower type.
s/^const INVALID_IDS: Id\[\] = \(.*\);$/const INVALID_IDS = \1 as Id[];/
s/of \[null, undefined, ...INVALID_IDS\])/of [null, undefined, ...INVALID_IDS] as Id[])/
s/Record<Id, /Record<string, /
/^export const \(attributes\|button\) =/s/: Id\b/: string | number/g
s/encodeURIComponent(line.user)/encodeURIComponent(String(line.user))/

# A test that counts requests gives its counts an option, so that they don't share a query.
s/void likes.count(call)/void likes.count(call, { kind: "like" })/
/^    read: repeat(/s/likes.count("p")/likes.count("p", { kind: "like" })/

# A test that replaces the global `fetch` passes the option `fetch`. Each file with such tests has one of these three lines.
/^import .* from ".\/simulat\(ion\|ed-time\).js";$/b define
/^const NODE = "http:\/\/127.0.0.1:1";$/b define
/^const { Likewise } = await import/b define
b replace
:define
a class FetchClient extends Likewise {\
  constructor(...[urls, options]: ConstructorParameters<typeof Likewise>) {\
    super(urls, { ...options, fetch: (url, request) => globalThis.fetch(url, request) });\
  }\
}
s/$/ \/\/ with FetchClient/
:replace
/with FetchClient$/,$ s/new Likewise(/new FetchClient(/g
