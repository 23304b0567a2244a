// The client: a method for each route of likes, posts and users.

import type * as api from "./api.js";
import type { Id } from "./api.js";
import { writeLines } from "./bulk.js";
import { Call } from "./call.js";
import { readChanges } from "./changes.js";
import { resolveUrl } from "./embedded/address.js";
import { Clicks, type Sender } from "./embedded/clicks.js";
import { Connection, LikewiseError, type Transport } from "./embedded/connection.js";
import { streamEvents } from "./embedded/events.js";
import { endOfRound, groupOf } from "./embedded/kind.js";
import { dotIdIn, segment } from "./embedded/urls.js";
import { readExport } from "./export.js";
import { fetchTransport, globalFetchTransport } from "./fetch-transport.js";
import { idText } from "./ids.js";
import { JoinedCounts } from "./joined-counts.js";
import type * as options from "./options.js";
import { Pages } from "./pages.js";
import { Rebalancer, shuffled } from "./spread.js";

type Query = options.Abortable & { kind?: string; consistency?: api.Consistency };

/** A client of a Likewise cluster. Every request is retried, at the next URL if there are several. */
export class Likewise {
  /** For a client without the option `fetch`. */
  protected static readonly transport: Transport = globalFetchTransport;

  readonly #connection: Connection;
  readonly #rebalancer: Rebalancer;
  /** Null with a token function or the option `fetch`, which may give each caller another token or another node. */
  readonly #joinedCounts: JoinedCounts | null;
  readonly #clicks = new Clicks();
  readonly #deadline: number | undefined;
  /** How many nodes may work on one request at the same time. */
  readonly #nodesAtOnce: number;

  /** @param urls a node or a load balancer, or several nodes of one cluster */
  constructor(urls: string | URL | readonly (string | URL)[], settings: options.ClientOptions = {}) {
    const bases = [urls].flat().map(baseOf);
    if (!bases.length) throw new TypeError("the list of URLs is empty; name at least one node");
    for (const name of ["timeout", "attempts", "deadline"] as const) {
      const value = settings[name] ?? 1;
      if (!Number.isInteger(value) || value < 1 || value >= 2 ** 31) {
        throw new RangeError(`invalid ${name} ${value}; use an integer from 1 to ${2 ** 31 - 1}`);
      }
    }
    const { token, timeout, attempts } = settings;
    const transport = settings.fetch ? fetchTransport(settings.fetch) : new.target.transport;
    this.#connection = new Connection(settings.keepOrder ? bases : shuffled(bases), { token, timeout, attempts, transport });
    this.#rebalancer = new Rebalancer(this.#connection);
    const mayDependOnCaller = typeof token === "function" || Boolean(settings.fetch);
    this.#joinedCounts = mayDependOnCaller ? null : new JoinedCounts(this.#connection, () => this.#beginCall());
    this.#deadline = settings.deadline;
    this.#nodesAtOnce = settings.timeout === undefined ? Math.min(bases.length, this.#connection.attempts) : 1;
  }

  /** Likes a post. A kind such as `vote:up` replaces the user's other choice in its group. */
  like(post: Id, user: Id, options: options.WriteOptions = {}): Promise<api.Written> {
    return this.#write(post, user, true, options);
  }

  /** Removes a like. With a group such as `vote:` as `kind`, it removes whichever choice the user has. */
  unlike(post: Id, user: Id, options: options.WriteOptions = {}): Promise<api.Written> {
    return this.#write(post, user, false, options);
  }

  /**
   * Likes or unlikes so that an import of older rows can't undo the click. While you move your likes to Likewise, use it
   * for the removal of a vote, for an unlike after a clear, and for all clicks in a cluster with one copy.
   */
  async dualWrite(post: Id, user: Id, options: options.DualWriteOptions): Promise<api.Written> {
    const { liked, kind = "like", signal } = options;
    const group = groupOf(kind);
    if (typeof liked !== "boolean") throw new TypeError(`invalid \`liked\` ${liked}; use true or false`);
    if (kind === group) throw new TypeError(`"${kind}" is a group; name the choice that the old table had, such as "${kind}up"`);
    const call = this.#beginCall();
    // An import writes version 1. A like outside a group agrees with that row, and needs no protection from it.
    if (liked && !group) return this.#write(post, user, liked, { kind, signal }, call);
    // These values give an unlike version 2. In a group, they give 3 or 4, which beats every imported choice.
    const seenInGroup = liked ? 2 : 3;
    const line = { post: idText(post), user: idText(user), kind, liked, seen: group ? seenInGroup : 1 };
    const writeLine = async () => {
      try {
        // With `anew`, the version counts from the last clear, like that of `likewise import --anew`.
        await call.request({ method: "POST", path: "v1/likes", query: { anew: "all" }, body: [line], signal });
      } catch (error) {
        // If the node rejects the line, it also refuses the click below, and with a more exact error.
        if (!(error instanceof LikewiseError && error.type === "nothing-accepted")) throw error;
      }
    };
    const send = sender(call, likePath(post, user), { kind }, signal);
    const subject = [line.post, line.user];
    let isLineWritten = false;
    // The line has no effect on a like that has changed in Likewise before, so the click is needed too.
    // The line is a part of the click, so that the next click beats both, even if that one begins in between.
    return this.#clicks.save(subject, { kind, liked }, async (request) => {
      if (isLineWritten) return send(request);
      // The click has its `seen` by now. It must not build on the line, which the node skips if the user has another choice.
      // For the same reason, the line of an unlike counts like an unlike of the group: only likes have to beat it.
      const retract = this.#clicks.knowledgeOf(subject, kind).expect(liked ? kind : (group ?? kind), liked, endOfRound(line.seen));
      try {
        await writeLine();
        isLineWritten = true;
        const written = await send(request);
        // This answer shows what has become of the line.
        retract();
        return written;
      } catch (error) {
        if (error instanceof LikewiseError && !error.isTemporary) retract();
        throw error;
      }
    });
  }

  /**
   * Writes many likes in one request. Invalid lines are reported and skipped, and the call throws if no line is valid.
   * Lines need their own `seen` to be safe against late duplicates.
   */
  write(lines: readonly api.BulkLine[], options: options.Abortable = {}): Promise<api.BulkWritten> {
    const { signal, ...query } = options;
    return writeLines(lines, (body) => this.#beginCall({ staysWithNode: true }).request({ method: "POST", path: "v1/likes", query, body, signal }));
  }

  /** Whether a user likes a post. With a group as `kind`, `choice` says which kind. */
  async state(post: Id, user: Id, options: options.ReadOptions = {}): Promise<api.Like> {
    const like = await this.#request<api.Like>("GET", likePath(post, user), options);
    const kind = like.choice ?? options.kind ?? "like";
    // The version of a group is the even number after the version of its choice.
    const version = like.choice === undefined ? like.version : like.version - 1;
    this.#clicks.confirm([{ subject: [idText(post), idText(user)], kind, version }]);
    return like;
  }

  /** Counts without options that begin together, as in `Promise.all`, share one request. */
  async count(post: Id, options: options.ReadOptions = {}): Promise<api.Count> {
    const id = idText(post);
    const path = postPath(id);
    const joined = Object.keys(options).length === 0 ? this.#joinedCounts : null;
    return await (joined?.count(id, path) ?? this.#request<api.Count>("GET", path, localIfAll(options)));
  }

  /** The counts of up to 1,000 posts, in the order of `posts`. */
  async query(posts: readonly Id[], options: options.QueryOptions = {}): Promise<api.FeedPost[]> {
    const { user, kind, newest, among, ...rest } = localIfAll(options);
    // Voters don't answer `among` and `newest`.
    if (among || newest) rest.consistency ??= "local";
    const body = { posts: posts.map(idText), user: optionalId(user), kind, newest, among: among?.map(idText) };
    const feed = await this.#request<api.Feed>("POST", "v1/query", rest, body);
    if (body.user !== undefined) this.#rememberVersions(feed.posts, body.user, kind ?? "like");
    return feed.posts;
  }

  /** The users who like a post, the newest like first. */
  likers(post: Id, options: options.ListOptions = {}): Pages<api.Liker> {
    return this.#list(`${postPath(post)}/likes`, "likes", withFields(localIfAll(options), { order: options.order ?? "newest" }));
  }

  /** The posts that a user likes, the newest like first. */
  liked(user: Id, options: options.ListOptions & options.ScopeOptions = {}): Pages<api.LikedPost> {
    return this.#list(`${userPath(user)}/likes`, "likes", options);
  }

  /** The likes that the posts of a scope have received, the newest first. */
  received(options: options.ListOptions & options.ScopeOptions = {}): Pages<api.ReceivedLike> {
    return this.#list("v1/likes", "likes", options);
  }

  /** The posts with the most likes, or with the option `minus` the posts with the highest `score`. */
  top(options: options.TopOptions = {}): Pages<api.TopPost> {
    return this.#list("v1/top", "posts", options);
  }

  /** The likes and the liked posts of a scope, such as an author's karma. */
  total(options?: options.ScopeOptions & { since?: undefined; until?: undefined }): Promise<api.Total>;
  /** The likes that a scope has received in a period, such as an author's unread likes. */
  total(options: options.TotalOptions): Promise<api.TotalOfPeriod>;
  total(options: options.TotalOptions = {}): Promise<api.TotalOfPeriod> {
    return this.#request("GET", "v1/total", options);
  }

  async history(post: Id, options: options.HistoryOptions = {}): Promise<api.HistoryStep[]> {
    return (await this.#request<{ steps: api.HistoryStep[] }>("GET", `${postPath(post)}/history`, options)).steps;
  }

  /** How many likes a user has given. */
  async user(user: Id, options: options.KindOptions = {}): Promise<api.User> {
    return this.#request("GET", userPath(user), options);
  }

  /**
   * Streams changes and counts, until the loop is left or `signal` aborts. Once connected, the stream reconnects and
   * resumes without limit. It throws if a node refuses it, or if it can't connect at all.
   */
  async *events(options: options.StreamOptions = {}): AsyncGenerator<api.StreamEvent, void, undefined> {
    const { posts, user, after, signal, onError, ...parameters } = options;
    if (posts?.length === 0) throw new TypeError("`posts` is empty; name a post, or leave it out to stream all posts");
    const onBreak = (error: LikewiseError | undefined) => {
      if (!error) return;
      if (!error.isTemporary) throw error;
      onError?.(error);
    };
    const query = { post: [posts ?? []].flat().map(idText), user: optionalId(user), ...parameters };
    yield* streamEvents(this.#connection, { query, after, signal, onBreak, mustConnect: true });
  }

  /**
   * The pages of the change feed, until the consumer has caught up. Apply each page and save its `next` in one
   * transaction. With `follow`, the loop goes on until it is left or `signal` aborts, and after the first answer it
   * outlasts every temporary failure.
   */
  changes(options: options.ChangesOptions = {}): AsyncGenerator<api.ChangesPage, void, undefined> {
    return readChanges(this.#connection, options);
  }

  /** All likes and unlikes, as lines for `write`. An export that breaks off can't resume, and throws. */
  export(options: options.Abortable = {}): AsyncGenerator<api.ExportedLine, void, undefined> {
    return readExport(this.#connection, options.signal);
  }

  /** Calls any other JSON route, such as `request("GET", "v1/cluster")`. The request may be sent repeatedly. */
  async request<T>(method: string, path: string, options: options.RequestOptions = {}): Promise<T> {
    if (!path.startsWith("v1/")) throw new TypeError(`invalid path ${JSON.stringify(path)}; start it with "v1/"`);
    const id = dotIdIn(path);
    if (id) throw new TypeError(`invalid id "${id}" in the path ${JSON.stringify(path)}; use one other than "." and ".."`);
    return this.#beginCall({ staysWithNode: method.toUpperCase() !== "GET" }).request({ ...options, method, path });
  }

  /** Creates an anonymous user and its token, on a node with `--anonymous`. With a `seed`, that user gets a new token. */
  createVisitor({ seed, ...options }: options.Abortable & { seed?: string } = {}): Promise<api.Visitor> {
    if (seed === undefined) return this.#request("POST", "v1/visitors", options);
    return this.#request("POST", "v1/visitors", options, { seed });
  }

  /** Removes a post's likes of one kind or group. */
  async clearPost(post: Id, options: options.ReadOptions = {}): Promise<api.Removed> {
    return this.#request("DELETE", `${postPath(post)}/likes`, options);
  }

  /** Removes all likes of a post, and refuses new ones. */
  async deletePost(post: Id, options: options.ConsistencyOptions = {}): Promise<api.Changed> {
    return this.#request("DELETE", postPath(post), options);
  }

  async reopenPost(post: Id, options: options.ConsistencyOptions = {}): Promise<api.Changed> {
    return this.#request("PUT", postPath(post), options);
  }

  /** Removes all likes of a user. */
  async clearUser(user: Id, options: options.ConsistencyOptions = {}): Promise<api.Removed> {
    return this.#request("DELETE", `${userPath(user)}/likes`, options);
  }

  /** Removes the likes and the id of a user, and refuses new likes. */
  async eraseUser(user: Id, options: options.ConsistencyOptions = {}): Promise<api.Changed & api.Removed> {
    return this.#request("DELETE", userPath(user), options);
  }

  async reopenUser(user: Id, options: options.ConsistencyOptions = {}): Promise<api.Changed> {
    return this.#request("PUT", userPath(user), options);
  }

  async #write(post: Id, user: Id, liked: boolean, options: options.WriteOptions, call = this.#beginCall()) {
    const { seen: given, replay, signal, ...query } = options;
    if (replay && given === undefined) throw new TypeError("`replay` needs `seen`; store the version with the write");
    const path = likePath(post, user);
    const send = sender(call, path, query, signal);
    const kind = query.kind ?? "like";
    // A program without types may pass null, or the text of a form's field.
    let seen = given === undefined || given === null ? undefined : Number(given);
    // A replay is never sent again. Its version may be that of the previous choice, which only a later round is sure to beat.
    if (replay && liked && seen !== undefined && groupOf(kind)) seen = endOfRound(seen);
    const peek = () => call.peek<api.Written>({ method: "GET", path, query, signal });
    return await this.#clicks.save([idText(post), idText(user)], { kind, liked, seen, replay }, send, peek);
  }

  /** Saves the next click a request. Untouched likes are left out, because they would push the others out of the memory. */
  #rememberVersions(posts: api.FeedPost[], user: string, selector: string) {
    const isSeveral = selector === "*" || selector === groupOf(selector);
    const likes = [];
    for (const post of posts) {
      const subject = [post.post, user];
      const kinds = isSeveral ? Object.entries(post.kinds ?? {}) : [[selector, post] as const];
      for (const [kind, { version }] of kinds) {
        if (version) likes.push({ subject, kind, version });
      }
    }
    this.#clicks.confirm(likes);
  }

  #list<Item>(path: string, field: "likes" | "posts", parameters: Query & { order?: string }): Pages<Item> {
    return new Pages(async (cursor) => {
      type Body = { [name in typeof field]?: Item[] } & { next?: string | null };
      const body = await this.#request<Body>("GET", path, withFields(parameters, { cursor }));
      return { items: body[field] ?? [], next: body.next ?? null };
    });
  }

  #request<T>(method: string, path: string, parameters: Query & { cursor?: string }, body?: unknown) {
    const { signal, ...query } = parameters;
    return this.#beginCall({ staysWithNode: method === "PUT" || method === "DELETE" }).request<T>({ method, path, query, body, signal });
  }

  /**
   * With `staysWithNode`, a request goes to the next node only after a failure. A bulk write is too large to send twice.
   * A clear, a deletion or a reopening has no `seen`, so a copy that a silent node runs later would undo newer changes.
   */
  #beginCall({ staysWithNode = false } = {}) {
    return new Call(this.#connection, this.#rebalancer, this.#deadline, staysWithNode ? 1 : this.#nodesAtOnce);
  }
}

const optionalId = (id?: Id | null) => (id === undefined || id === null ? undefined : idText(id));
const postPath = (post: Id) => `v1/posts/${segment(idText(post))}`;
const userPath = (user: Id) => `v1/users/${segment(idText(user))}`;
const likePath = (post: Id, user: Id) => `${postPath(post)}/likes/${segment(idText(user))}`;

/** Like `{ ...given, ...fields }`, which takes Node.js several times as long if it adds a field. */
const withFields = <Given extends object, Fields extends object>(given: Given, fields: Fields) => Object.assign({}, given, fields);

/** Sends the requests of a click to the route of its like. */
function sender(call: Call, path: string, parameters: Omit<Query, "signal">, signal: AbortSignal | undefined): Sender {
  return ({ method, kind, seen, mayBeLost, watch }) => {
    // If two nodes work on a write, only the node that was first can report `changed` and `replaced`.
    const isRepetition = (written: api.Written) => written.changed === false && written.liked === (method === "PUT");
    // A request without a kind is about `like`.
    const query = withFields(parameters, { kind: parameters.kind && kind, seen });
    return call.request<api.Written>({ method, path, query, signal }, { watch, isRepetition, mayBeLost });
  };
}

/** Voters don't answer for all kinds, so such a read must not fall back to the node's default consistency. */
function localIfAll<Given extends Query>(given: Given): Given {
  return given.kind === "*" ? { ...given, consistency: given.consistency ?? "local" } : given;
}

/**
 * The `URL` of React Native keeps a URL as it was written, and finds a user in a path with an `@`. So this function splits
 * the URL itself. It spells the origin as `fetch` reports it, because any other spelling would look like a redirect.
 */
function baseOf(url: string | URL): string {
  const href = resolveUrl(String(url).trim())?.href ?? "";
  const [, origin, path = ""] = /^(https?:\/\/[^/?#]+)([^?#]*)/i.exec(href) ?? [];
  if (!origin) throw new TypeError(`invalid URL ${JSON.stringify(url)}; use one such as "http://127.0.0.1:8080"`);
  if (origin.includes("@")) throw new TypeError(`the URL of ${origin.split("@").pop()} has a user or password; use \`token\``);
  const defaultPort = /^https/i.test(origin) ? /:443$/ : /:80$/;
  return origin.toLowerCase().replace(defaultPort, "") + path.replace(/\/*$/, "/");
}
