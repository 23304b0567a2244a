// Gives the browser a JWT, with which the browser can like only as the user who is logged in, and only the site's posts.
// The JWT of a guest has no user, and shows only the counts of those posts.

import { SignJWT } from "jose";
import { likablePosts } from "@/lib/posts";
import { currentUser } from "@/lib/session";

export async function GET(request: Request) {
  const user = await currentUser();
  const [key] = JSON.parse(process.env.LIKES_JWKS!).keys;
  const posts = likablePosts(new URL(request.url).searchParams.getAll("post"));
  const jwt = new SignJWT({ sub: user, iss: "my-site", aud: "likes", posts });
  const token = await jwt.setProtectedHeader({ alg: "HS256" }).setExpirationTime("10m").sign(key);
  const body = user ? { token } : { token: null, guest: token };
  return Response.json(body, { headers: { "Cache-Control": "no-store" } });
}
