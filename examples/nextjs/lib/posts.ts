// The posts of the site. A real site would read its posts from a database.

export interface Post {
  /** The post's id in Likewise. It stays the same when the slug changes, so the post keeps its likes. */
  id: string;
  /** The last part of the post's URL. */
  slug: string;
  topic: string;
  title: string;
  summary: string;
  paragraphs: string[];
}

export const posts: Post[] = [
  {
    id: "post/3",
    slug: "sourdough",
    topic: "Kitchen",
    title: "Bread that waits for you",
    summary: "A cold night in the fridge makes a better loaf, and lets you bake when you have time.",
    paragraphs: [
      "My first loaves ruled my weekends. The dough was ready when it was ready, and that was usually at two in the morning.",
      "Now I shape the loaf after dinner and put it into the fridge. The cold slows the yeast, so I can bake at any time on the next day. The crust is darker, too.",
    ],
  },
  {
    id: "post/2",
    slug: "night-train",
    topic: "Travel",
    title: "The night train to the coast",
    summary: "Eleven hours, one narrow bed, and the sea outside the window at breakfast.",
    paragraphs: [
      "The train leaves at nine. By ten, the corridor is quiet, and the small stations pass as short flashes of yellow light.",
      "Take the lower bed, and leave the blind open a little. You will wake up in time to see the first boats.",
    ],
  },
  {
    id: "post/1",
    slug: "balcony",
    topic: "Garden",
    title: "Tomatoes on the fourth floor",
    summary: "What three pots and one windy balcony taught me in a summer.",
    paragraphs: [
      "A balcony is a desert with a view. The wind dries a small pot within hours, so buy the largest pots that you can carry upstairs.",
      "I picked forty-one tomatoes this year. Each one cost more than a whole box at the market, and I have already ordered next year's seeds.",
    ],
  },
];

/** Returns those of the ids that a reader may see and like. */
export function likablePosts(ids: string[]): string[] {
  return ids.filter((id) => posts.some((post) => post.id === id));
}
