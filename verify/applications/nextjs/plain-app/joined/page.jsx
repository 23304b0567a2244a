import { Likewise } from "likewise";

const likes = new Likewise(process.env.LIKES_URL);

export default async function Page() {
  const counts = await Promise.all([likes.count("a"), likes.count("b")]);
  return <output>{counts.map((count) => count.likes).join(" ")}</output>;
}
