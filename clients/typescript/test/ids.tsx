// Uses of the type `Id`. Nothing runs this file: the test is that it compiles.

import type { BulkLine, Id, Likewise, QueryOptions } from "likewise";
import type { LikeAttributes } from "likewise/elements";
import "likewise/react";

// An `Id` is a string or a number.
export const attributes = (post: Id, user: Id): LikeAttributes => ({ post, user });
export const button = (post: Id) => <like-button key={post} post={post} />;
export const counts: Record<Id, number> = {};
export const pathOf = (line: BulkLine, { post = "" }: LikeAttributes) => encodeURIComponent(line.user) + encodeURIComponent(post);

// An `Id` can also be a bigint.
export const large: Id = 1n;
export const line: BulkLine = { post: 1n, user: 2n };
export const options: QueryOptions = { user: 1n, among: [2n] };

export function callWithWrongIds(likes: Likewise, user: { id: number }) {
  // @ts-expect-error -- A row is not an id.
  void likes.like("p", user);
  // @ts-expect-error -- The same in a line.
  void likes.write([{ post: "p", user }]);
  // @ts-expect-error -- The same in an option.
  void likes.query(["p"], { among: [user] });
  // @ts-expect-error -- An id can't be missing.
  void likes.events({ posts: [undefined] });
}
