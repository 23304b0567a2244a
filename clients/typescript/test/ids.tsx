// Uses of the type `Id`. Nothing runs this file: the test is that it compiles.

import type { BulkLine, Id, Likewise, QueryOptions } from "likewise";
import type { LikeAttributes } from "likewise/elements";
import "likewise/react";

export const attributes = (post: Id, user: Id): LikeAttributes => ({ post: String(post), user: String(user) });
export const button = (post: string | number) => <like-button key={post} post={post} />;
// @ts-expect-error -- A row is not an id.
export const row: Id = { id: 1 };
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
