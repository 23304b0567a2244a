// The JSON of the HTTP API. A response leaves out `kind` if it is `like`, and `at` if the time is unknown.

/** The id of a post or a user. 42 and "42" are the same id. */
export type Id = string | number;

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
}

export interface Count {
  post: string;
  kind?: string;
  /** With several kinds, their sum. */
  likes: number;
  kinds?: Record<string, number>;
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
}

export interface Feed {
  kind?: string;
  posts: FeedPost[];
}

export interface TopPost {
  post: string;
  likes: number;
}

export interface HistoryStep {
  at: string;
  likes: number;
}

export interface Total {
  prefix?: string;
  kind?: string;
  likes: number;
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

export interface BulkWritten {
  accepted: number;
  changed: number;
  rejected: number;
  errors: { line: number; detail: string }[];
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

/** The stream has missed changes, for example after a failover. */
export interface GapEvent extends Positioned {
  type: "gap";
  missed: number | null;
  reason: string;
}

export type StreamEvent = OpenEvent | CountEvent | ChangeEvent | GapEvent;
