// The options of the client and of its methods.

import type { Consistency, Id, Time, Token } from "./api.js";
import type { LikewiseError } from "./embedded/connection.js";

export interface ClientOptions {
  token?: Token;
  /**
   * Sends the requests, as in `{ fetch }`. By default, Node.js uses `node:http`, which takes far less CPU time.
   * Other runtimes, and server components of React, use the global `fetch`. With this option, counts never share a request.
   */
  fetch?: (url: URL, options: RequestInit) => Promise<Response>;
  /** Milliseconds for one attempt; 10,000 by default. */
  timeout?: number;
  /**
   * Attempts for one request; by default 6, or one for each URL if that is more. If some nodes ask for a wait with
   * `Retry-After` while other nodes are down, a few further rounds of attempts follow.
   */
  attempts?: number;
  /**
   * Milliseconds for a whole call, retries included; no limit by default. Each page of a list counts as one call.
   * With several URLs and no `timeout`, a read, a like or an unlike also asks the next node after half of the time left.
   * `events`, `changes` and `export` are meant to run for long, so they have no deadline.
   */
  deadline?: number;
  /** Prefers the first URL, as for nodes in several regions. By default, each client stays with a URL that it chooses at random. */
  keepOrder?: boolean;
}

export interface Abortable {
  signal?: AbortSignal;
}

export interface RequestOptions extends Abortable {
  query?: Record<string, string | number | boolean | Date | undefined>;
  /** Sent as JSON. */
  body?: unknown;
}

export interface KindOptions extends Abortable {
  /** `like` by default. Reads and `unlike` also take a group such as `vote:`, and reads take `*` for all kinds. */
  kind?: string;
}

export interface ConsistencyOptions extends Abortable {
  /** The node's setting by default. */
  consistency?: Consistency;
}

export interface ReadOptions extends KindOptions, ConsistencyOptions {}

export interface WriteOptions extends KindOptions, ConsistencyOptions {
  /** The version that the user saw, so that the click loses against later ones. Without it, this is a new click. */
  seen?: number;
  /** For a write that may be old, such as one from a queue: a clear since `seen` leaves it void. */
  replay?: boolean;
}

export interface DualWriteOptions extends Abortable {
  /** Whether the old table has the like now. */
  liked: boolean;
  /** `like` by default. To remove a vote, name the choice that the old table had, such as `vote:up`. */
  kind?: string;
}

export interface QueryOptions extends ReadOptions {
  /** Adds `liked` and `version`. */
  user?: Id;
  /** Adds this many of the newest likes, from 1 to 100. */
  newest?: number;
  /** Adds which of these users like the post. */
  among?: Id[];
}

export interface ListOptions extends KindOptions {
  order?: "newest" | "oldest";
  /** Inclusive. */
  since?: Time;
  /** Exclusive. */
  until?: Time;
  /** Items on a page, up to 1,000. */
  limit?: number;
}

export interface ScopeOptions extends KindOptions {
  /** Only posts whose ids begin with this. For `total` and `received`, it must end in `/`. */
  prefix?: string;
}

export interface TotalOptions extends ScopeOptions {
  /** Only likes from this time on count. */
  since?: Time;
  /** Only likes before this time count. */
  until?: Time;
}

export interface TopOptions extends TotalOptions {
  /**
   * Ranks by `score`, which is the count of `kind` minus the count of this kind or group, such as "vote:down".
   * The list has only posts with a like of `kind`.
   */
  minus?: string;
  /** Posts on a page. */
  limit?: number;
}

export interface HistoryOptions extends KindOptions {
  since?: Time;
  /** Such as "1h", "1d" or "1w". */
  step?: string;
  /** A time zone such as "Europe/Berlin", for local days, and weeks from Monday. */
  tz?: string;
}

export interface StreamOptions extends KindOptions {
  /** Up to 100 posts; all posts by default. */
  posts?: Id[];
  /** Adds `liked` and `version` to the counts. */
  user?: Id;
  /** False for counts only. */
  changes?: boolean;
  /** The `id` of the last event of an earlier stream. */
  after?: string;
  /** Called for each connection that fails, before the stream reconnects. */
  onError?: (error: LikewiseError) => void;
}

export interface ChangesOptions extends Abortable {
  /** The `next` of the last page that was applied. Without it, the feed begins with a replay; "now" skips that. */
  after?: string | null;
  /** Waits for further changes after catching up. */
  follow?: boolean;
  /** Entries to examine for a page: 1,000 by default, at most 10,000. */
  limit?: number;
  /** Only counts and sweeps. The first request fixes this for its cursor. */
  only?: "counts";
  /** How long a node may be unavailable before another one replays its shard; "5m" by default. */
  patience?: string;
  /** Milliseconds that a node may hold a request of `follow`: 25,000 by default, at most 30,000. */
  wait?: number;
  /** Called when all attempts of a request have failed, before `follow` begins new ones. */
  onError?: (error: LikewiseError) => void;
}
