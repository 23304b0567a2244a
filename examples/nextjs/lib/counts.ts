// Reads the counts of many posts on the server, with one request.

import { Likewise, LikewiseError } from "likewise";
import { connection } from "next/server";

const likes = new Likewise(process.env.NEXT_PUBLIC_LIKES_URL!, {
  token: process.env.LIKES_READ_TOKEN,
  deadline: 500,
});

/** Returns the number of reactions of each post. The map is empty if the node is unavailable. */
export async function countsOf(posts: string[]): Promise<Map<string, number>> {
  await connection(); // Read the counts for each request, and not during the build.
  try {
    const counts = await likes.query(posts, { kind: "*" });
    return new Map(counts.map((count) => [count.post, count.likes]));
  } catch (error) {
    if (!(error instanceof LikewiseError)) throw error;
    console.warn(`Likes are unavailable: ${error.message}`);
    return new Map();
  }
}
