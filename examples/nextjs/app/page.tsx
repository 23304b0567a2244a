// The feed. The server renders its counts.

import Link from "next/link";
import { Suspense } from "react";
import { countsOf } from "@/lib/counts";
import { posts } from "@/lib/posts";

export default function Feed() {
  // The page does not wait here, so the posts appear even while the node is slow.
  const counts = countsOf(posts.map((post) => post.id));
  return (
    <>
      <h1>Small things, written down</h1>
      <ul className="feed">
        {posts.map((post) => (
          <li key={post.slug}>
            <p className="topic">{post.topic}</p>
            <h2>
              <Link href={`/posts/${post.slug}`}>{post.title}</Link>
            </h2>
            <p className="summary">{post.summary}</p>
            <Suspense>
              <Count post={post.id} counts={counts} />
            </Suspense>
          </li>
        ))}
      </ul>
    </>
  );
}

async function Count({ post, counts }: { post: string; counts: Promise<Map<string, number>> }) {
  const count = (await counts).get(post);
  if (count === undefined) return null;
  return <p className="count">{count === 1 ? "1 reaction" : `${count} reactions`}</p>;
}
