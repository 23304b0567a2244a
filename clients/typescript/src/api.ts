// The JSON of the HTTP API. A response leaves out `kind` if it is `like`, and `at` if the time is unknown.

/** The id of a post or a user. 42 and "42" are the same id. A number must be a safe integer. */
export type Id = string | number | bigint;

/** A time, or a duration before now, such as "24h". */
export type Time = Date | string;

export type Consistency = "local" | "quorum" | "linearizable";

/** A token, or a function that returns one before each request. */
export type Token = string | null | undefined | (() => string | null | undefined | Promise<string | null | undefined>);

/** An error, as in RFC 9457. */
export interface Problem {
  type: string;
  title: string;
  status: number;
  detail: string;
}

export interface Like {
  post: string;
  user: string;
  kind?: string;
  /** In a read of a group: the kind that the user has chosen. */
  choice?: string;
  liked: boolean;
  /** The `seen` of the next write. */
  version: number;
  at?: string;
}

export interface Written extends Like {
  changed?: boolean;
  /** The count of this kind after the write. */
  likes?: number;
  /** The user's previous choice in the group, if this write has removed it. Only known with consistency `local`. */
  replaced?: string;
  /** True if the write had no effect, because its `seen` is from before a clear or a deletion. */
  void?: boolean;
  /** With `choice` or `void`: why the write had no effect. For people, not for programs. */
  detail?: string;
}

export interface Count {
  post: string;
  kind?: string;
  /** With several kinds, their sum. */
  likes: number;
  kinds?: Record<string, number>;
  /** Present if the post is deleted, and so takes no likes. */
  deleted?: true;
}

export interface Liker {
  user: string;
  kind?: string;
  at?: string;
}

export interface LikedPost {
  post: string;
  kind?: string;
  at?: string;
}

export interface ReceivedLike extends Liker, LikedPost {}

export interface FeedCount {
  likes: number;
  /** Whether the query's `user` is among the likes. */
  liked?: boolean;
  /** The `seen` of that user's next write. */
  version?: number;
  newest?: Liker[];
  among?: { likes: number; users: string[] };
}

export interface FeedPost extends FeedCount {
  post: string;
  /** With several kinds: those that have likes, or a version of `user`. The post's `version` is for all others. */
  kinds?: Record<string, FeedCount>;
  /** Present if the post is deleted, and so takes no likes. */
  deleted?: true;
}

export interface Feed {
  kind?: string;
  posts: FeedPost[];
}

export interface TopPost {
  post: string;
  likes: number;
  /** Only with the option `minus`: `likes` minus the count of that kind. The score can be negative. */
  score?: number;
}

export interface HistoryStep {
  at: string;
  likes: number;
}

export interface TotalOfPeriod {
  prefix?: string;
  kind?: string;
  likes: number;
}

export interface Total extends TotalOfPeriod {
  posts: number;
  kinds?: Record<string, number>;
}

export interface User {
  user: string;
  kind?: string;
  likes: number;
  erased?: boolean;
  on_disk?: boolean;
}

export interface Visitor {
  user: string;
  token: string;
  /** Gets a new token for the same id after a 401. Keep it as private as the token. */
  seed?: string;
}

export interface BulkLine {
  post: Id;
  user: Id;
  kind?: string;
  /** True by default. */
  liked?: boolean;
  seen?: number;
  at?: Date | string;
}

export interface ExportedLine extends BulkLine {
  post: string;
  user: string;
}

export interface BulkWritten {
  accepted: number;
  changed: number;
  rejected: number;
  /** `type` is the problem that a single click would get, such as "/problems/post-deleted". */
  errors: { line: number; type: string; detail: string }[];
  void?: number;
}

export interface Removed {
  removed: number;
}

export interface Changed {
  changed: boolean;
}

interface Positioned {
  /** The position of the stream. Pass it as `after` to resume there. Streams of counts alone have none. */
  id?: string;
}

/** A new connection. The counts of all named posts follow; with several kinds, a kind that is left out has no likes. */
export interface OpenEvent extends Positioned {
  type: "open";
}

export interface CountEvent extends Positioned {
  type: "count";
  post: string;
  kind: string;
  likes: number;
  changes?: number;
  liked?: boolean;
  version?: number;
}

export interface ChangeEvent extends Positioned {
  type: "change";
  post: string;
  kind: string;
  user: string;
  liked: boolean;
  version: number;
  at?: string;
}

/** Changes are left out: after a failover, for more than 100 at once, or for removed likes. Current counts follow. */
export interface GapEvent extends Positioned {
  type: "gap";
  missed: number | null;
  reason: string;
}

export type StreamEvent = OpenEvent | CountEvent | ChangeEvent | GapEvent;

/** Overwrite the row with this `id`, or delete it if `liked` is false. */
export interface LikeChange {
  type: "like";
  /** A keyed hash of post, kind and user. */
  id: string;
  post: string;
  kind: string;
  user: string;
  liked: boolean;
  /** It can be lower than before if a node has lost data. */
  version: number;
  at?: string;
  /** Whether a replay has found the like. It may still be new to the consumer. */
  replay: boolean;
  /** Store it with the row, for sweeps. */
  source: string;
}

/** Delete the rows of this post and kind up to `version`; given an `id`, only that row. */
export interface RemovedChange {
  type: "removed";
  id: string | null;
  post: string;
  kind: string;
  version: number;
}

/** Overwrite the count of this post and kind, and its `source`. */
export interface CountChange {
  type: "count";
  post: string;
  kind: string;
  likes: number;
  source: string;
}

/** Delete the rows, and zero the counts, whose `source` is not in `keep`. */
export interface SweepChange {
  type: "sweep";
  keep: string[];
}

export type Change = LikeChange | RemovedChange | CountChange | SweepChange;

/** A page of the change feed. Apply `changes` in order and save `next` in one transaction, also if there are none. */
export interface ChangesPage {
  changes: Change[];
  next: string;
  /** Whether another page is ready. */
  more: boolean;
  /** Whether a replay has begun whose sweep is still to come. */
  replaying: boolean;
  /** The shards that the feed waits for. */
  unavailable: string[];
}
