# The upgrade steps of the changelog that the TypeScript tests of release 0.9.0 need in order to compile.

# `Id` is no longer `any`. A value of another type needs a cast, and a place that takes no bigint needs a narrower type.
s/^const INVALID_IDS: Id\[\] = \(.*\);$/const INVALID_IDS = \1 as Id[];/
s/of \[null, undefined, ...INVALID_IDS\])/of [null, undefined, ...INVALID_IDS] as Id[])/
s/Record<Id, /Record<string, /
/^export const \(attributes\|button\) =/s/: Id\b/: string | number/g
s/encodeURIComponent(line.user)/encodeURIComponent(String(line.user))/
