"""The client for threads. Its methods run the steps of `Routes`, and block until the steps have ended."""

import os
import ssl
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Concatenate, ParamSpec, Self, TypeVar

from . import answers
from .bulk import BATCH_MAX, ERRORS_MAX
from .changes import Changes
from .clicks import RESENDS_MAX
from .driver import Driver
from .export import ExportReader
from .forks import take_over
from .ids import Id
from .listing import Listing, Pages
from .methods import described_as
from .routes import Consistency, Moment, Order, Routes
from .steps import Steps
from .stream import Stream
from .transport import Token
from .versions import CLICKS_AHEAD_MAX

# Programs import all these names from this module.
__all__ = [
    "BATCH_MAX",
    "CLICKS_AHEAD_MAX",
    "ERRORS_MAX",
    "RESENDS_MAX",
    "Consistency",
    "Id",
    "Likewise",
    "Moment",
    "Order",
    "Token",
]

P = ParamSpec("P")
R = TypeVar("R")
T = TypeVar("T")


def _method(
    route: Callable[Concatenate[Routes, P], R], finish: Callable[[Driver, R], T], returns: object = None
) -> Callable[Concatenate["Likewise", P], T]:
    """Makes a method that has the parameters of `route`, and that passes the route's result through `finish`."""

    def method(self: "Likewise", /, *arguments: P.args, **options: P.kwargs) -> T:
        return finish(self._driver, route(self._routes.of(self), *arguments, **options))

    return described_as(method, route, "Likewise", returns)


def _call(route: Callable[Concatenate[Routes, P], Steps[T]]) -> Callable[Concatenate["Likewise", P], T]:
    return _method(route, Driver.run)


def _list(route: Callable[Concatenate[Routes, P], Pages[T]]) -> Callable[Concatenate["Likewise", P], Listing[T]]:
    def listing(driver: Driver, pages: Pages[T]) -> Listing[T]:
        return Listing(lambda cursor: driver.run(pages(cursor)))

    return _method(route, listing, Listing)


def _read_export(driver: Driver, export: ExportReader) -> Iterator[answers.Line]:
    process = os.getpid()
    try:
        while (line := driver.run(export.next())) is not None:
            yield line
            process = take_over(process, "export")
    finally:
        export.disconnect()


class Likewise:
    """A client of one cluster, which threads can share, and which keeps working after a fork.

    `urls` is a node or a load balancer, or several. `token` may be a function, which is called for each request.
    Each process stays with one of the URLs, which it chooses at random. With `keep_order`, it prefers the first URL.
    An attempt fails after `timeout` seconds of silence, 5 by default. Each URL is tried, and tried again for
    `retry_for` seconds. With `deadline`, a call raises `Unavailable` after that many seconds at the latest, retries
    included. With several URLs and no `timeout`, a second node is asked too after half of that time, except in `write`.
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
        keep_order: bool = False,
    ) -> None:
        self._routes = Routes(
            urls, timeout, retry_for, deadline, versions_max, has_token=bool(token), keep_order=keep_order
        )
        self._driver = Driver(self._routes.urls, token, tls)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes the idle connections."""
        self._driver.close()

    def write(self, likes: Iterable[answers.Line]) -> answers.BulkWritten:
        """Writes many likes. Invalid lines are reported and skipped. Only lines with `seen` are safe to replay."""
        bulk = self._routes.begin_write()
        for line in likes:
            bulk.add(line)
            if bulk.is_full:
                self._driver.run(bulk.flush())
        self._driver.run(bulk.flush())
        return bulk.report

    request = _call(Routes.request)
    like = _call(Routes.like)
    unlike = _call(Routes.unlike)
    dual_write = _call(Routes.dual_write)
    state = _call(Routes.state)
    count = _call(Routes.count)
    query = _call(Routes.query)
    user = _call(Routes.user)
    total = _call(Routes.total)
    history = _call(Routes.history)
    clear_post = _call(Routes.clear_post)
    delete_post = _call(Routes.delete_post)
    reopen_post = _call(Routes.reopen_post)
    clear_user = _call(Routes.clear_user)
    erase_user = _call(Routes.erase_user)
    reopen_user = _call(Routes.reopen_user)

    likers = _list(Routes.likers)
    liked = _list(Routes.liked)
    received = _list(Routes.received)
    top = _list(Routes.top)

    events = _method(Routes.events, Stream, Stream)
    changes = _method(Routes.changes, Changes, Changes)
    export = _method(Routes.export, _read_export, Iterator[answers.Line])
