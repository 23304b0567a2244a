# The upgrade steps of the changelog that the TypeScript tests of release 0.10.0 need.

# `like-error` also reports a click that has lost. A package returns the state that has won.
s/"like-error", () => page.report?.("error"))/"like-error", ({ detail }) => page.report?.(detail.message.endsWith("elsewhere") ? { liked: detail.liked } : "error"))/

# The tests expect a client to begin at its first URL, so each client gets `keepOrder`.
s/new Likewise(urls, { attempts: urls.length/new Likewise(urls, { keepOrder: true, attempts: urls.length/
/^const \(SCRIPT\|WORKER\) = `$/,/^`;$/b
/^import {.* Likewise[ ,].*} from "likewise";$/{
    s/ Likewise\([ ,]\)/ Likewise as SpreadingLikewise\1/
    a\
class Likewise extends SpreadingLikewise {\
  constructor(...[urls, options]: ConstructorParameters<typeof SpreadingLikewise>) {\
    super(urls, { keepOrder: true, ...options });\
  }\
}
}
