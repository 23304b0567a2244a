// A post, with reactions whose counts are live.

import type { Metadata } from "next";
import Link from "next/link";
import { notFound } from "next/navigation";
import { Suspense } from "react";
import { Likes } from "@/components/likes";
import { type Post, posts } from "@/lib/posts";

type Props = PageProps<"/posts/[slug]">;

export function generateStaticParams() {
  return posts.map(({ slug }) => ({ slug }));
}

export async function generateMetadata(props: Props): Promise<Metadata> {
  const post = await postOf(props);
  return { title: post.title, description: post.summary };
}

export default function PostPage(props: Props) {
  return (
    <Suspense>
      <Article {...props} />
    </Suspense>
  );
}

async function Article(props: Props) {
  const post = await postOf(props);
  const next = posts[(posts.indexOf(post) + 1) % posts.length];
  return (
    <article>
      <p className="topic">{post.topic}</p>
      <h1>{post.title}</h1>
      {post.paragraphs.map((paragraph) => (
        <p key={paragraph}>{paragraph}</p>
      ))}
      <div className="reactions">
        <Suspense>
          <Likes post={post.id} />
        </Suspense>
      </div>
      <nav>
        <Link href="/">← All posts</Link>
        <Link href={`/posts/${next.slug}`}>{next.title} →</Link>
      </nav>
    </article>
  );
}

async function postOf({ params }: Props): Promise<Post> {
  const { slug } = await params;
  return posts.find((post) => post.slug === slug) ?? notFound();
}
