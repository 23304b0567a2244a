"""The routes of the HTTP API as steps. Both clients make their methods from these, with the same parameters.

The types of some inner functions are in quotes, because Python would otherwise build them anew for each call.
"""

import json
import secrets
import threading
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from copy import copy
from datetime import datetime, timedelta
from functools import partial
from typing import Any, Literal, Protocol, cast

from . import answers
from .attempts import Attempts
from .bulk import BATCH_MAX, BulkWrite
from .changes import FeedReader
from .clicks import Clicks, Sender, Wish
from .deadline import Deadline
from .errors import Refused
from .export import ExportReader
from .forks import PerProcess
from .ids import Id, id_text, id_texts
from .listing import Page, Pages
from .methods import is_original
from .peek import Peeked, peek
from .spread import order_of_process
from .steps import Call, Request, Response, Steps
from .stream import EventReader
from .targets import target
from .transport import Sent, Transport, json_of
from .versions import end_of_round, group

# A time, or how long ago. As text: "2026-03-01T00:00:00Z" or "24h".
Moment = datetime | timedelta | str | None
Order = Literal["newest", "oldest"]
# None is the node's default, or `local` for reads that are only offered so.
Consistency = Literal["local", "quorum", "linearizable"] | None

# Seconds of silence after which an attempt fails, unless the caller sets another time.
TIMEOUT = 5

JSON_HEADERS = {"Content-Type": "application/json"}
_to_json = json.JSONEncoder(ensure_ascii=False, separators=(",", ":")).encode


class Client(Protocol):
    """A client, whose public method `request` a subclass may have overridden."""

    @property
    def request(self) -> Callable[..., Any]: ...


class Routes:
    # The client whose `request` is overridden. Only the result of `of` can have one.
    _client: Client | None = None

    def __init__(
        self,
        urls: str | Sequence[str],
        timeout: float | None,
        retry_for: float,
        deadline: float | None,
        versions_max: int,
        has_token: bool,
        keep_order: bool,
    ) -> None:
        if deadline is not None and not 0 < deadline < threading.TIMEOUT_MAX:
            raise ValueError(f"invalid deadline {deadline}; use a positive number of seconds, or None for no deadline")
        self._deadline = deadline
        urls = [urls] if isinstance(urls, str) else list(urls)
        self._reserves_time = timeout is None and len(urls) > 1
        # The application may have given the module `random` the same seed in all its workers.
        seed = secrets.randbits(64)

        def new_transport() -> Transport:
            order = urls if keep_order else order_of_process(urls, seed)
            return Transport(order, TIMEOUT if timeout is None else timeout, retry_for, has_token)

        self._transports = PerProcess(new_transport)
        self._clicks = PerProcess(lambda: Clicks(versions_max))

    @property
    def _transport(self) -> Transport:
        return self._transports.get()

    @property
    def urls(self) -> Sequence[str]:
        return self._transport.urls

    def of(self, client: Client) -> "Routes":
        """These routes for one call of a client, with the same nodes and the same memory of clicks.

        A lasting reference to the client would be a cycle, which keeps the connections of a dropped client open.
        """
        if is_original(client.request, client):
            return self
        routes = copy(self)
        routes._client = client
        return routes

    def request(self, /, method: str, *path: Id, body: object = None, **query: object) -> Steps[Any]:
        """Calls any JSON route below /v1, such as `request("GET", "cluster")`. The request may be sent repeatedly."""
        deadline = self.begin_call(stays_with_node=method.upper() != "GET")
        return self._request(deadline, method, *path, body=body, **query)

    def _client_request(self, method: str, /, *path: Id, **options: object) -> Steps[Any]:
        """For calls that consist of one request. Subclasses rely on which methods come here, and with which arguments.

        Clicks, `query` and `write` don't, because all their requests share one deadline. A click must also learn what
        has become of each attempt.
        """
        if self._client is None:
            return self.request(method, *path, **options)
        return _call(partial(self._client.request, method, *path, **options))

    def begin_call(self, *, stays_with_node: bool = False) -> Deadline | None:
        """Starts the deadline that all requests of one call share.

        With `stays_with_node`, a request goes to the next node only after a failure. A bulk write is too costly to send
        twice. A clear, a deletion or a reopening has no `seen`, so a copy that a silent node runs later would undo
        newer changes.
        """
        if self._deadline is None:
            return None
        return Deadline(self._deadline, reserves_time=self._reserves_time and not stays_with_node)

    def _request(
        self, deadline: Deadline | None, method: str, /, *path: Id, body: object = None, **query: object
    ) -> Steps[Any]:
        return self._send_json(_json_request(method, target(path, query), body, deadline))

    def _send_json(self, request: Request, attempts: Attempts | None = None) -> Steps[Any]:
        response = yield from self._transport.send(request, attempts=attempts)
        return json_of(response)

    def like(
        self,
        post: Id,
        user: Id,
        *,
        kind: str = "like",
        seen: int | None = None,
        replay: bool = False,
        consistency: Consistency = None,
    ) -> Steps[answers.Written]:
        """Likes a post. A kind such as "vote:up" replaces the user's other choice in its group.

        Without `seen`, this is a new click, which wins over all earlier changes. With the version that the user saw as
        `seen`, it loses against the user's later clicks, so a form can be submitted twice. If it has lost against a
        clear, or against the choice that has this version, it is sent again. `replay` prevents that, for a request
        that may be old.
        """
        return self._click(self.begin_call(), post, user, kind, True, seen, replay, consistency)

    def unlike(
        self,
        post: Id,
        user: Id,
        *,
        kind: str = "like",
        seen: int | None = None,
        replay: bool = False,
        consistency: Consistency = None,
    ) -> Steps[answers.Written]:
        """Removes a like, or with a group such as "vote:" the user's choice. The options are those of `like`."""
        return self._click(self.begin_call(), post, user, kind, False, seen, replay, consistency)

    def dual_write(self, post: Id, user: Id, *, liked: bool, kind: str = "like") -> Steps[answers.Written]:
        """Likes or unlikes so that an import of older rows can't undo the click.

        While you move your likes to Likewise, use it for the removal of a vote, for an unlike after a clear, and for
        all clicks in a cluster with one copy.
        """
        if kind == group(kind):
            raise ValueError(f"{kind!r} is a group; name the choice that the old table had, such as '{kind}up'")
        deadline = self.begin_call()
        # An import writes version 1. A like outside a group agrees with that row, and needs no protection from it.
        if liked and not group(kind):
            return (yield from self._click(deadline, post, user, kind, liked, None, False, None))
        post, user = id_text(post), id_text(user)
        send = self._sender(deadline, post, user, None)
        # These values give an unlike version 2. In a group, they give 3 or 4, which beats every imported choice.
        line_seen = (2 if liked else 3) if group(kind) else 1
        lines = [{"post": post, "user": user, "kind": kind, "liked": liked, "seen": line_seen}]

        # The line has no effect on a like that has changed in Likewise before, so the click is needed too.
        # The line is a part of the click, so that the next click beats both, even if that one begins in between.
        def send_after_line(method: str, kind: str, seen: int | None, attempts: Attempts) -> Steps[answers.Written]:
            if not lines:
                return (yield from send(method, kind, seen, attempts))
            # The click has its `seen` by now. It must not build on the line, which the node skips if the user has
            # another choice. For the same reason, the line of an unlike counts like an unlike of the group: only likes
            # have to beat it.
            with self._clicks.get().knowledge_of(post, user, kind) as knowledge:
                retract = knowledge.expect(kind if liked else group(kind) or kind, liked, end_of_round(line_seen))

            def forget_line() -> None:
                with self._clicks.get().knowledge_of(post, user, kind):
                    retract()

            line_attempts = Attempts()
            try:
                # With `anew`, the version counts from the last clear, like that of `likewise import --anew`.
                # If the node rejects the line, it also refuses the click, and with a more exact error.
                yield from self._write_batch(deadline, [lines.pop()], anew="all", attempts=line_attempts)
                written = yield from send(method, kind, seen, attempts)
            except Refused:
                # After a refusal such as a 500, a node may still have the line, and the next click has to beat it.
                if line_attempts.unrefused == 0:
                    forget_line()
                raise
            # This answer shows what has become of the line.
            forget_line()
            return written

        return (yield from self._clicks.get().save(post, user, Wish(kind, liked), send_after_line))

    def _click(
        self,
        deadline: Deadline | None,
        post: Id,
        user: Id,
        kind: str,
        liked: bool,
        seen: int | None,
        replay: bool,
        consistency: Consistency,
    ) -> Steps[answers.Written]:
        if replay and seen is None:
            raise ValueError("replay=True needs `seen`; store the version together with the request")
        post, user = id_text(post), id_text(user)
        send = self._sender(deadline, post, user, consistency)

        def peek_like() -> "Steps[answers.Written | None]":
            query = {"kind": kind, "consistency": consistency}
            request = Request("GET", target(["posts", post, "likes", user], query), deadline=deadline)
            like: answers.Written | None = (yield from peek(self._transport, request)).json
            return like

        return (yield from self._clicks.get().save(post, user, Wish(kind, liked, seen, replay), send, peek_like))

    def _sender(self, deadline: Deadline | None, post: str, user: str, consistency: Consistency) -> Sender:
        def send(method: str, kind: str, seen: "int | None", attempts: Attempts) -> "Steps[answers.Written]":
            def is_repetition(response: Response) -> bool:
                written = json_of(response)
                return written.get("changed") is False and written["liked"] == (method == "PUT")

            query = {"kind": kind, "seen": seen, "consistency": consistency}
            request = Request(method, target(["posts", post, "likes", user], query), deadline=deadline)
            response = yield from self._transport.send(request, attempts=attempts, is_repetition=is_repetition)
            return cast(answers.Written, json_of(response))

        return send

    def begin_write(self) -> BulkWrite:
        return BulkWrite(partial(self._write_batch, self.begin_call(stays_with_node=True)))

    def _write_batch(
        self,
        deadline: Deadline | None,
        lines: Sequence[object],
        anew: str | None = None,
        attempts: Attempts | None = None,
    ) -> Steps[Any]:
        """Returns the node's report, also if the node has rejected every line."""
        request = _json_request("POST", target(["likes"], {"anew": anew}), lines, deadline)
        try:
            return (yield from self._send_json(request, attempts))
        except Refused as error:
            if error.type != "/problems/nothing-accepted":
                raise
            return error.problem

    def export(self) -> ExportReader:
        """Yields all likes and unlikes, for `write`. An export that breaks can't resume, and raises `Unavailable`."""
        return ExportReader(self._transport)

    def state(self, post: Id, user: Id, *, kind: str = "like", consistency: Consistency = None) -> Steps[answers.Like]:
        """Whether a user likes a post, or the user's `choice` in a group."""
        like: answers.Like = yield from self._client_request(
            "GET", "posts", post, "likes", user, kind=kind, consistency=consistency
        )
        # The version of a group is the even number after the version of its choice.
        version = like["version"] - 1 if "choice" in like else like["version"]
        self._clicks.get().confirm(like["user"], [(like["post"], like.get("choice", kind), version)])
        return like

    def count(self, post: Id, *, kind: str = "like", consistency: Consistency = None) -> Steps[answers.Count]:
        """The number of likes of a post."""
        level = _level(consistency, is_local=kind == "*")
        return self._client_request("GET", "posts", post, kind=kind, consistency=level)

    def plain_count(self, post: str, deadline: Deadline | None, refused: Sent | None) -> Steps[answers.Count]:
        """`count` without options, for a call that has already begun. See `Transport.send` for `refused`."""
        request = _json_request("GET", target(["posts", post], {"kind": "like"}), None, deadline)
        count: answers.Count = json_of((yield from self._transport.send(request, refused=refused)))
        return count

    def peek_counts(self, posts: list[str], deadline: Deadline | None) -> Steps[Peeked]:
        """One short attempt at the answers of `plain_count` for many posts, as a feed. Any post may be missing."""
        request = _json_request("POST", target(["query"], {}), {"posts": posts}, deadline)
        return (yield from peek(self._transport, request))

    def query(
        self,
        posts: Iterable[Id],
        *,
        user: Id | None = None,
        kind: str = "like",
        newest: int | None = None,
        among: Iterable[Id] | None = None,
        consistency: Consistency = None,
    ) -> Steps[list[answers.FeedPost]]:
        """The counts of many posts, with the likes of `user`, the `newest` likers, and likers `among` some users."""
        user = None if user is None else id_text(user)
        options = {"user": user, "kind": kind, "newest": newest, "among": None if among is None else id_texts(among)}
        body = {name: value for name, value in options.items() if value is not None}
        level = _level(consistency, is_local=kind == "*" or newest is not None or among is not None)
        feed: list[answers.FeedPost] = []
        deadline = self.begin_call()
        ids = id_texts(posts)
        for start in range(0, len(ids), BATCH_MAX):
            batch = {"posts": ids[start : start + BATCH_MAX], **body}
            answer = yield from self._request(deadline, "POST", "query", body=batch, consistency=level)
            feed += answer["posts"]
        if user is not None:
            self._clicks.get().confirm(user, _versions_in(feed, kind))
        return feed

    def likers(
        self,
        post: Id,
        *,
        kind: str = "like",
        order: Order = "newest",
        since: Moment = None,
        until: Moment = None,
        page_size: int = 100,
    ) -> Pages[answers.Liker]:
        """The users who like a post. As in all lists, `since` is inclusive, and `until` exclusive."""
        options = {"kind": kind, "order": order, "since": since, "until": until, "consistency": "local"}
        return self._listing(["posts", post, "likes"], "likes", page_size, options)

    def liked(
        self,
        user: Id,
        *,
        kind: str = "like",
        prefix: str | None = None,
        order: Order = "newest",
        since: Moment = None,
        until: Moment = None,
        page_size: int = 100,
    ) -> Pages[answers.Liked]:
        """The posts that a user likes."""
        options = {"kind": kind, "prefix": prefix, "order": order, "since": since, "until": until}
        return self._listing(["users", user, "likes"], "likes", page_size, options)

    def received(
        self,
        prefix: str | None = None,
        *,
        kind: str = "like",
        order: Order = "newest",
        since: Moment = None,
        until: Moment = None,
        page_size: int = 100,
    ) -> Pages[answers.Received]:
        """The likes of all posts, or of those with a prefix that ends in "/", such as an author."""
        options = {"kind": kind, "prefix": prefix, "order": order, "since": since, "until": until}
        return self._listing(["likes"], "likes", page_size, options)

    def top(
        self,
        prefix: str | None = None,
        *,
        kind: str = "like",
        minus: str | None = None,
        since: Moment = None,
        until: Moment = None,
        page_size: int = 100,
    ) -> Pages[answers.Ranked]:
        """The most liked posts, or with `minus` the posts with the highest `score`.

        For example, `top(kind="vote:up", minus="vote:down")` ranks by upvotes minus downvotes. The list has only posts
        with a like of `kind`.

        With `since` or `until`, only the likes of that period count.
        """
        options = {"kind": kind, "prefix": prefix, "since": since, "until": until, "minus": minus}
        return self._listing(["top"], "posts", page_size, options)

    def _listing(self, path: list[Id], field: str, limit: int, options: Mapping[str, object]) -> Pages[Any]:
        def load(cursor: "str | None") -> "Steps[Page[Any]]":
            page = yield from self._client_request("GET", *path, limit=limit, cursor=cursor, **options)
            return Page(page[field], page.get("next"))

        return load

    def user(self, user: Id, *, kind: str = "like") -> Steps[answers.User]:
        """The number of likes that a user has given, and whether the user is erased."""
        return self._client_request("GET", "users", user, kind=kind)

    def total(
        self, prefix: str | None = None, *, kind: str = "like", since: Moment = None, until: Moment = None
    ) -> Steps[answers.Total]:
        """The numbers of likes and of liked posts: all, or those with a prefix that ends in "/".

        With `since` or `until`, the answer has only the number of likes that were given in that period.
        """
        return self._client_request("GET", "total", prefix=prefix, kind=kind, since=since, until=until)

    def history(
        self,
        post: Id,
        *,
        kind: str = "like",
        since: Moment = "30d",
        step: timedelta | str = "1d",
        tz: str | None = None,
    ) -> Steps[list[answers.Step]]:
        """The likes of a post by when they were given. With `tz`, such as "Europe/Berlin", days and weeks are local."""
        history = yield from self._client_request(
            "GET", "posts", post, "history", kind=kind, since=since, step=step, tz=tz
        )
        return cast(list[answers.Step], history["steps"])

    def events(
        self,
        posts: Iterable[Id] | None = None,
        *,
        kind: str = "like",
        user: Id | None = None,
        changes: bool = True,
        after: str | None = None,
    ) -> EventReader:
        """Streams the counts and changes of up to 100 posts, or of all. `user` adds that user's like to each count."""
        ids = None if posts is None else id_texts(posts)
        if ids == []:
            raise ValueError("the list of posts is empty; name a post, or pass None for all posts")
        query = {"post": ids, "kind": kind, "user": None if user is None else id_text(user), "changes": changes}
        return EventReader(self._transport, target(["events"], query), after)

    def changes(
        self,
        after: str | None = None,
        *,
        follow: bool = False,
        limit: int | None = None,
        only: Literal["counts"] | None = None,
        patience: timedelta | str | None = None,
        wait: float = 25,
    ) -> FeedReader:
        """The pages of the change feed, until the consumer has caught up, or with `follow` until `close`.

        `after` is the `next` of the last page that was applied. Without it, the feed begins with a replay of all likes;
        "now" skips that. A page examines `limit` entries. If a node is unavailable for longer than `patience`, another
        one replays its shard. With `follow`, a node may hold a request for `wait` seconds, in addition to `timeout`.
        """
        return FeedReader(self._transport, {"limit": limit, "only": only, "patience": patience}, after, follow, wait)

    def clear_post(self, post: Id, *, kind: str = "like", consistency: Consistency = None) -> Steps[int]:
        """Removes the likes of one kind or group from a post, and returns their number."""
        cleared = yield from self._client_request("DELETE", "posts", post, "likes", kind=kind, consistency=consistency)
        return int(cleared["removed"])

    def delete_post(self, post: Id, *, consistency: Consistency = None) -> Steps[None]:
        """Removes all likes of a post, and refuses new ones until it is reopened."""
        yield from self._client_request("DELETE", "posts", post, consistency=consistency)

    def reopen_post(self, post: Id, *, consistency: Consistency = None) -> Steps[None]:
        """Lets a deleted post take likes again."""
        yield from self._client_request("PUT", "posts", post, consistency=consistency)

    def clear_user(self, user: Id, *, consistency: Consistency = None) -> Steps[int]:
        """Removes all likes of a user, and returns their number."""
        cleared = yield from self._client_request("DELETE", "users", user, "likes", consistency=consistency)
        return int(cleared["removed"])

    def erase_user(self, user: Id, *, consistency: Consistency = None) -> Steps[None]:
        """Removes all likes and the id of a user, and refuses new likes until the user is reopened."""
        yield from self._client_request("DELETE", "users", user, consistency=consistency)

    def reopen_user(self, user: Id, *, consistency: Consistency = None) -> Steps[None]:
        """Lets an erased user like posts again."""
        yield from self._client_request("PUT", "users", user, consistency=consistency)


def _call(method: Callable[[], Any]) -> Steps[Any]:
    return (yield Call(method))


def _json_request(method: str, path_and_query: str, body: object, deadline: Deadline | None) -> Request:
    if body is None:
        return Request(method, path_and_query, deadline=deadline)
    return Request(method, path_and_query, _to_json(body).encode(), JSON_HEADERS, deadline)


def _versions_in(feed: list[answers.FeedPost], selector: str) -> Iterator[tuple[str, str, int]]:
    """The post, the kind and the version of each like. Untouched likes would push the others out of the memory."""
    is_several = selector in ("*", group(selector))
    for post in feed:
        kinds: dict[str, answers.FeedKind] = post.get("kinds", {}) if is_several else {selector: post}
        for kind, like in kinds.items():
            if version := like.get("version"):
                yield post["post"], kind, version


def _level(consistency: Consistency, *, is_local: bool) -> Consistency:
    return "local" if consistency is None and is_local else consistency
