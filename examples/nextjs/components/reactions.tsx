// The buttons. They run in the browser, and send each click directly to the node.

"use client";

import { LikeButton } from "likewise/react";

LikeButton.base = process.env.NEXT_PUBLIC_LIKES_URL!;
LikeButton.tokenUrl = "/api/like-token";

export function Reactions({ post, user }: { post: string; user?: string }) {
  return <like-reactions post={post} user={user ?? ""} kinds="like 🎉 💡" />;
}
