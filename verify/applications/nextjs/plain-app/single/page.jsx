import { Likewise } from "likewise";

const likes = new Likewise(process.env.LIKES_URL);

export default async function Page() {
  const count = await likes.count("a");
  return <output>{count.likes}</output>;
}
