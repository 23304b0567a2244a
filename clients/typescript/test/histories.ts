// All short histories of one user's like or vote.

/** The row that a user has in an old table, followed by the row after each click. Null is no row. */
export type History = (string | null)[];

function histories(choices: History, clicks: number): History[] {
  if (clicks === 0) return choices.map((row) => [row]);
  const extend = (rows: History) => choices.filter((row) => row !== rows.at(-1)).map((row) => [...rows, row]);
  return histories(choices, clicks - 1).flatMap(extend);
}

/** Each history of one to three clicks. */
export function allHistories(): History[] {
  return [1, 2, 3].flatMap((clicks) => [...histories([null, "like"], clicks), ...histories([null, "vote:up", "vote:down"], clicks)]);
}
