"""The routes of the HTTP API as methods."""

import json
import os
import ssl
import threading
from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime, timedelta
from itertools import islice
from typing import Any, Literal, NamedTuple, Self, TypeVar, cast

from . import answers
from .changes import Changes
from .deadline import Deadline
from .errors import Refused, Unavailable
from .forks import PerProcess, take_over
from .ids import Id as Id  # noqa: PLC0414 - programs import the name from this module.
from .ids import id_text, id_texts
from .listing import Listing, Page
from .stream import IDLE_TIMEOUT, Stream
from .transport import Token, Transport, lines, target
from .versions import Versions, group

T = TypeVar("T")
# A time, or how long ago. As text: "2026-03-01T00:00:00Z" or "24h".
Moment = datetime | timedelta | str | None
Order = Literal["newest", "oldest"]
# None is the node's default, or `local` for reads that are only offered so.
Consistency = Literal["local", "quorum", "linearizable"] | None

# A version that is further ahead of a write comes from a clear or a reopening, and not from the user's clicks.
CLICKS_AHEAD_MAX = 100
# How often a click is sent again with a newer `seen`.
RESENDS_MAX = 3
# Posts in one query, and lines in one bulk write. Longer inputs take several requests.
BATCH_MAX = 1_000
ERRORS_MAX = 100
# Seconds of silence after which an attempt fails, unless the caller sets another time.
TIMEOUT = 5
# A proxy can hide that an export was cut off. With this media type, the node marks the end with a last line.
EXPORT_WITH_END_MARK = "application/x-ndjson;end-mark=true"
END_MARK = b'{"end":true}'


class Likewise:
    """A client of one cluster, which threads can share, and which keeps working after a fork.

    `urls` is a node or a load balancer, or several. `token` may be a function, which is called for each request.
    An attempt fails after `timeout` seconds of silence, 5 by default. Each URL is tried, and tried again for
    `retry_for` seconds. With `deadline`, a call raises `Unavailable` after that many seconds at the latest, retries
    included. With several URLs and no `timeout`, the first attempt gets half of that time, except in `write`.
    Each page of a list counts as one call. `events`, `changes` and `export` are meant to run for long, so they have no deadline.
    `tls` is for private authorities: `ssl.create_default_context(cafile=…)`.

    The id of a post or a user is a string, an integer or a UUID. Another object with a text of its own, such as an
    `ObjectId`, stands for that text, and causes one warning. None, a rounded number or another value raises `TypeError`.
    In reads, `kind` may also be a group such as "vote:", or "*" for all kinds.
    Methods raise `Refused` or `Unavailable`.
    """

    def __init__(
        self,
        urls: str | Sequence[str],
        *,
        token: Token = None,
        timeout: float | None = None,
        retry_for: float = 10,
        deadline: float | None = None,
        versions_max: int = 10_000,
        tls: ssl.SSLContext | None = None,
    ) -> None:
        if deadline is not None and not 0 < deadline < threading.TIMEOUT_MAX:
            raise ValueError(f"invalid deadline {deadline}; use a positive number of seconds, or None for no deadline")
        self._deadline = deadline
        urls = [urls] if isinstance(urls, str) else urls
        self._reserves_time = timeout is None and len(urls) > 1
        self._transport = Transport(urls, token, TIMEOUT if timeout is None else timeout, retry_for, tls)
        self._versions = PerProcess(lambda: Versions(versions_max))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes the idle connections."""
        self._transport.close()

    def request(self, method: str, *path: Id, body: object = None, **query: object) -> Any:
        """Calls any JSON route below /v1, such as `request("GET", "cluster")`. The request may be sent repeatedly."""
        return self._request(self._begin_call(), method, *path, body=body, **query)

    def _begin_call(self, *, is_bulk: bool = False) -> Deadline | None:
        """Starts the deadline that all requests of one call share. A bulk write may need all of it at a healthy node."""
        if self._deadline is None:
            return None
        return Deadline(self._deadline, reserves_time=self._reserves_time and not is_bulk)

    def _request(
        self, deadline: Deadline | None, method: str, /, *path: Id, body: object = None, **query: object
    ) -> Any:
        return self._transport.json(method, target(path, query), body, deadline=deadline)

    def like(
        self,
        post: Id,
        user: Id,
        *,
        kind: str = "like",
        seen: int | None = None,
        replay: bool = False,
        consistency: Consistency = None,
    ) -> answers.Written:
        """Likes a post. A kind such as "vote:up" replaces the user's other choice in its group.

        Without `seen`, this is a new click, which wins over all earlier changes. With the version that the user saw as
        `seen`, it loses against the user's later clicks, so a form can be submitted twice. If it has lost against a
        clear, or against the choice that has this version, it is sent again. `replay` prevents that, for a request
        that may be old.
        """
        return self._click(self._begin_call(), post, user, kind, True, seen, replay, consistency)

    def unlike(
        self,
        post: Id,
        user: Id,
        *,
        kind: str = "like",
        seen: int | None = None,
        replay: bool = False,
        consistency: Consistency = None,
    ) -> answers.Written:
        """Removes a like, or with a group such as "vote:" the user's choice. The options are those of `like`."""
        return self._click(self._begin_call(), post, user, kind, False, seen, replay, consistency)

    def dual_write(self, post: Id, user: Id, *, liked: bool, kind: str = "like") -> answers.Written:
        """Likes or unlikes while you move your likes to Likewise, so that an import of older rows can't undo the click.

        Call it after each change of your old table, from before you export the table until the import has ended.
        """
        if kind == group(kind):
            raise ValueError(f"{kind!r} is a group; name the choice that the old table had, such as '{kind}up'")
        deadline = self._begin_call()
        # An import writes version 1. A like outside a group agrees with that row, and needs no protection from it.
        if group(kind) or not liked:
            # These values give an unlike version 2. In a group, they give 3 or 4, which beats every imported choice.
            seen = (2 if liked else 3) if group(kind) else 1
            line = {"post": id_text(post), "user": id_text(user), "kind": kind, "liked": liked, "seen": seen}
            # With `anew`, the version counts from the last clear, like that of `likewise import --anew`.
            # If the node rejects the line, it also refuses the click below, and with a more exact error.
            self._write_batch(deadline, [line], anew="all")
        # The write above has no effect on a like that has changed in Likewise before.
        return self._click(deadline, post, user, kind, liked, None, False, None)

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
    ) -> answers.Written:
        if replay and seen is None:
            raise ValueError("replay=True needs `seen`; store the version together with the request")
        key = (id_text(post), id_text(user), kind)
        base = self._versions.get().seen(*key, liked) if seen is None else seen
        for _ in range(1 + RESENDS_MAX):
            try:
                like: answers.Written = self._request(
                    deadline,
                    "PUT" if liked else "DELETE",
                    *("posts", post, "likes", user),
                    kind=kind,
                    seen=base,
                    consistency=consistency,
                )
            except (Refused, Unavailable) as error:
                # A cluster that was restored or emptied would refuse the remembered version permanently.
                problem = error.__cause__ or error
                if isinstance(problem, Refused) and problem.type in ("/problems/behind", "/problems/seen-too-far"):
                    self._versions.get().forget(*key)
                raise
            self._versions.get().note(*key, like["version"])
            was_cleared = like["version"] > base + CLICKS_AHEAD_MAX
            is_still_wanted = seen is None or (was_cleared and not replay)
            if like["liked"] == liked or not (is_still_wanted or (_is_switch(like, base) and not replay)):
                break
            base = like["version"]
        return like

    def write(self, likes: Iterable[answers.Line]) -> answers.BulkWritten:
        """Writes many likes. Invalid lines are reported and skipped. Only lines with `seen` are safe to replay."""
        total: answers.BulkWritten = {"accepted": 0, "changed": 0, "void": 0, "rejected": 0, "errors": []}
        deadline = self._begin_call(is_bulk=True)
        for number, batch in enumerate(_batches(map(_prepare_line, likes))):
            part = self._write_batch(deadline, [line.fields for line in batch])
            for name in ("accepted", "changed", "void", "rejected"):
                total[name] += part.get(name, 0)
            for error in part["errors"][: ERRORS_MAX - len(total["errors"])]:
                detail = batch[error["line"] - 1].flaw or error["detail"]
                total["errors"].append({"line": number * BATCH_MAX + error["line"], "detail": detail})
        return total

    def _write_batch(self, deadline: Deadline | None, lines: Sequence[object], anew: str | None = None) -> Any:
        """Returns the node's report, also if the node has rejected every line."""
        try:
            return self._request(deadline, "POST", "likes", body=lines, anew=anew)
        except Refused as error:
            if error.type != "/problems/nothing-accepted":
                raise
            return error.problem

    def export(self) -> Iterator[answers.Line]:
        """Yields all likes and unlikes, for `write`. An export that breaks can't resume, and raises `Unavailable`."""
        process = os.getpid()
        response = self._transport.send("GET", target(["export"], {}), idle=IDLE_TIMEOUT, accept=EXPORT_WITH_END_MARK)
        # Nodes before release 0.5.0 send no mark.
        awaits_mark = response.headers.get("Content-Type", "").startswith(EXPORT_WITH_END_MARK)
        for line in lines(response):
            if line == END_MARK:
                awaits_mark = False
                continue
            yield json.loads(line)
            process = take_over(process, "export")
        if awaits_mark:
            raise Unavailable("the export was cut off; check that the node and its shards are running, and try again")

    def state(self, post: Id, user: Id, *, kind: str = "like", consistency: Consistency = None) -> answers.Like:
        """Whether a user likes a post, or the user's `choice` in a group."""
        like: answers.Like = self.request("GET", "posts", post, "likes", user, kind=kind, consistency=consistency)
        if "choice" in like:
            self._versions.get().note(like["post"], like["user"], like["choice"], like["version"] - 1)
        else:
            self._versions.get().note(like["post"], like["user"], kind, like["version"])
        return like

    def count(self, post: Id, *, kind: str = "like", consistency: Consistency = None) -> answers.Count:
        """The number of likes of a post."""
        level = _level(consistency, is_local=kind == "*")
        return cast(answers.Count, self.request("GET", "posts", post, kind=kind, consistency=level))

    def query(
        self,
        posts: Iterable[Id],
        *,
        user: Id | None = None,
        kind: str = "like",
        newest: int | None = None,
        among: Iterable[Id] | None = None,
        consistency: Consistency = None,
    ) -> list[answers.FeedPost]:
        """The counts of many posts, with the likes of `user`, the `newest` likers, and likers `among` some users."""
        user = None if user is None else id_text(user)
        options = {"user": user, "kind": kind, "newest": newest, "among": None if among is None else id_texts(among)}
        body = {name: value for name, value in options.items() if value is not None}
        level = _level(consistency, is_local=kind == "*" or newest is not None or among is not None)
        feed: list[answers.FeedPost] = []
        deadline = self._begin_call()
        for batch in _batches(id_texts(posts)):
            feed += self._request(deadline, "POST", "query", body={"posts": batch, **body}, consistency=level)["posts"]
        if user is not None:
            is_several = kind in ("*", group(kind))
            for post in feed:
                kinds: dict[str, answers.FeedKind] = post.get("kinds", {}) if is_several else {kind: post}
                for name, like in kinds.items():
                    self._versions.get().note(post["post"], user, name, like.get("version", 0))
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
    ) -> Listing[answers.Liker]:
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
    ) -> Listing[answers.Liked]:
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
    ) -> Listing[answers.Received]:
        """The likes of all posts, or of those with a prefix that ends in "/", such as an author."""
        options = {"kind": kind, "prefix": prefix, "order": order, "since": since, "until": until}
        return self._listing(["likes"], "likes", page_size, options)

    def top(
        self, prefix: str | None = None, *, kind: str = "like", since: Moment = None, page_size: int = 100
    ) -> Listing[answers.Ranked]:
        """The most liked posts."""
        return self._listing(["top"], "posts", page_size, {"kind": kind, "prefix": prefix, "since": since})

    def _listing(self, path: list[Id], field: str, limit: int, options: Mapping[str, object]) -> Listing[Any]:
        def load(cursor: str | None) -> Page[Any]:
            page = self.request("GET", *path, limit=limit, cursor=cursor, **options)
            return Page(page[field], page.get("next"))

        return Listing(load)

    def user(self, user: Id, *, kind: str = "like") -> answers.User:
        """The number of likes that a user has given, and whether the user is erased."""
        return cast(answers.User, self.request("GET", "users", user, kind=kind))

    def total(self, prefix: str | None = None, *, kind: str = "like") -> answers.Total:
        """The numbers of likes and of liked posts: all, or those with a prefix that ends in "/"."""
        return cast(answers.Total, self.request("GET", "total", prefix=prefix, kind=kind))

    def history(
        self,
        post: Id,
        *,
        kind: str = "like",
        since: Moment = "30d",
        step: timedelta | str = "1d",
        tz: str | None = None,
    ) -> list[answers.Step]:
        """The likes of a post by when they were given. With `tz`, such as "Europe/Berlin", days and weeks are local."""
        history = self.request("GET", "posts", post, "history", kind=kind, since=since, step=step, tz=tz)
        return cast(list[answers.Step], history["steps"])

    def events(
        self,
        posts: Iterable[Id] | None = None,
        *,
        kind: str = "like",
        user: Id | None = None,
        changes: bool = True,
        after: str | None = None,
    ) -> Stream:
        """Streams the counts and changes of up to 100 posts, or of all. `user` adds that user's like to each count."""
        ids = None if posts is None else id_texts(posts)
        if ids == []:
            raise ValueError("the list of posts is empty; name a post, or pass None for all posts")
        query = {"post": ids, "kind": kind, "user": None if user is None else id_text(user), "changes": changes}
        return Stream(self._transport, target(["events"], query), after)

    def changes(
        self,
        after: str | None = None,
        *,
        follow: bool = False,
        limit: int | None = None,
        only: Literal["counts"] | None = None,
        patience: timedelta | str | None = None,
        wait: float = 25,
    ) -> Changes:
        """The pages of the change feed, until the consumer has caught up, or with `follow` until `close`.

        `after` is the `next` of the last page that was applied. Without it, the feed begins with a replay of all likes;
        "now" skips that. A page examines `limit` entries. If a node is unavailable for longer than `patience`, another
        one replays its shard. With `follow`, a node may hold a request for `wait` seconds, in addition to `timeout`.
        """
        return Changes(self._transport, {"limit": limit, "only": only, "patience": patience}, after, follow, wait)

    def clear_post(self, post: Id, *, kind: str = "like", consistency: Consistency = None) -> int:
        """Removes the likes of one kind or group from a post, and returns their number."""
        return int(self.request("DELETE", "posts", post, "likes", kind=kind, consistency=consistency)["removed"])

    def delete_post(self, post: Id, *, consistency: Consistency = None) -> None:
        """Removes all likes of a post, and refuses new ones until it is reopened."""
        self.request("DELETE", "posts", post, consistency=consistency)

    def reopen_post(self, post: Id, *, consistency: Consistency = None) -> None:
        """Lets a deleted post take likes again."""
        self.request("PUT", "posts", post, consistency=consistency)

    def clear_user(self, user: Id, *, consistency: Consistency = None) -> int:
        """Removes all likes of a user, and returns their number."""
        return int(self.request("DELETE", "users", user, "likes", consistency=consistency)["removed"])

    def erase_user(self, user: Id, *, consistency: Consistency = None) -> None:
        """Removes all likes and the id of a user, and refuses new likes until the user is reopened."""
        self.request("DELETE", "users", user, consistency=consistency)

    def reopen_user(self, user: Id, *, consistency: Consistency = None) -> None:
        """Lets an erased user like posts again."""
        self.request("PUT", "users", user, consistency=consistency)


def _is_switch(lost: answers.Written, seen: int) -> bool:
    """Whether a like has lost only because `seen` is the version of the choice that it is meant to replace.

    Of two choices with the same version, the one with the greater name wins. A like that has lost against a smaller
    name has therefore lost against a later click.
    """
    has_same_version = seen % 2 == 1 and lost["version"] == seen + 1
    return has_same_version and lost.get("choice", "") > lost.get("kind", "like")


def _level(consistency: Consistency, *, is_local: bool) -> Consistency:
    return "local" if consistency is None and is_local else consistency


class _PreparedLine(NamedTuple):
    """A line of a bulk write as it is sent, and the reason if the client has found the line invalid."""

    fields: dict[str, object]
    flaw: str | None = None


def _prepare_line(line: answers.Line) -> _PreparedLine:
    """An invalid line becomes an empty one. The node rejects that, so its report has the right counts and numbers."""
    if not hasattr(line, "items"):
        return _PreparedLine({}, f"invalid line of type {type(line).__name__}; use a dict with a post and a user")
    try:
        fields = {name: id_text(value) if name in ("post", "user") else value for name, value in line.items()}
        # One value that can't be encoded, such as a lone surrogate, would otherwise fail the whole batch.
        json.dumps(fields, ensure_ascii=False).encode()
    except (TypeError, ValueError) as error:
        return _PreparedLine({}, str(error))
    return _PreparedLine(fields)


def _batches(items: Iterable[T]) -> Iterator[list[T]]:
    rest = iter(items)
    while batch := list(islice(rest, BATCH_MAX)):
        yield batch
