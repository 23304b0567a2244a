"""The client for asyncio. Its methods run the steps of `Routes` in the caller's event loop."""

import ssl
from collections.abc import (
    AsyncIterable,
    AsyncIterator,
    Callable,
    Coroutine,
    Iterable,
    Sequence,
)
from typing import TYPE_CHECKING, Any, Concatenate, ParamSpec, Self, TypeVar, cast

from . import answers
from .async_iterators import AsyncListing, AsyncReader, AsyncStream
from .ids import Id
from .joined import JoinedCounts
from .listing import Pages
from .methods import described_as, is_original
from .routes import Routes
from .steps import Steps
from .transport import AsyncToken

if TYPE_CHECKING:
    from .async_driver import AsyncDriver

P = ParamSpec("P")
R = TypeVar("R")
T = TypeVar("T")


def _call(
    route: Callable[Concatenate[Routes, P], Steps[T]],
) -> Callable[Concatenate["AsyncLikewise", P], Coroutine[Any, Any, T]]:
    async def method(self: "AsyncLikewise", /, *arguments: P.args, **options: P.kwargs) -> T:
        return await self._driver.run(route(self._routes.of(self), *arguments, **options))

    return described_as(method, route, "AsyncLikewise")


def _joined(alone: T) -> T:
    """Makes `count`, whose type is that of the method `alone`."""

    async def method(self: "AsyncLikewise", /, post: Id, **options: Any) -> answers.Count:
        # An override of `request` must see each count.
        if options or self._joined_counts is None or not is_original(self.request, self):
            return await self._driver.run(self._routes.of(self).count(post, **options))
        return await self._joined_counts.count(post)

    return cast(T, described_as(method, Routes.count, "AsyncLikewise"))


def _iterator(
    route: Callable[Concatenate[Routes, P], R], iterator: Callable[["AsyncDriver", R], T]
) -> Callable[Concatenate["AsyncLikewise", P], T]:
    def method(self: "AsyncLikewise", /, *arguments: P.args, **options: P.kwargs) -> T:
        return iterator(self._driver, route(self._routes.of(self), *arguments, **options))

    return described_as(method, route, "AsyncLikewise", iterator)


def _list(
    route: Callable[Concatenate[Routes, P], Pages[T]],
) -> Callable[Concatenate["AsyncLikewise", P], AsyncListing[T]]:
    return _iterator(route, AsyncListing)


class AsyncLikewise:
    """`Likewise` for asyncio, with the same options, methods and errors. It needs the extra `likewise[async]`.

    Await each call. Lists, `events`, `changes` and `export` are async iterators. `token` may be an async function.
    The client can be created before an event loop exists. It works in any number of loops, and after a fork.
    A cancelled write may still take effect. Repeating a like or an unlike is safe.
    Calls of `count` without options that begin in the same turn of the loop share one request.
    """

    def __init__(
        self,
        urls: str | Sequence[str],
        *,
        token: AsyncToken = None,
        timeout: float | None = None,
        retry_for: float = 10,
        deadline: float | None = None,
        versions_max: int = 10_000,
        tls: ssl.SSLContext | None = None,
        keep_order: bool = False,
    ) -> None:
        try:
            from .async_driver import AsyncDriver
        except ImportError as error:
            raise ImportError(
                f"AsyncLikewise needs aiohttp 3.13 or later ({error}); install this package with its extra, "
                "as in `pip install 'likewise[async]'` or `pip install './clients/python[async]'`"
            ) from error
        self._routes = Routes(
            urls, timeout, retry_for, deadline, versions_max, has_token=bool(token), keep_order=keep_order
        )
        if tls is None and any(url.lower().startswith("https:") for url in self._routes.urls):
            # The default context of aiohttp would ignore an SSL_CERT_FILE that was set after aiohttp's import.
            tls = ssl.create_default_context()
        self._driver = AsyncDriver(token, tls)
        # A function may give each caller another token.
        self._joined_counts = None if callable(token) else JoinedCounts(self._routes, self._driver)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    async def aclose(self) -> None:
        """Closes this event loop's connections as soon as no call uses them. The end of the loop also closes them."""
        await self._driver.close()

    async def write(self, likes: Iterable[answers.Line] | AsyncIterable[answers.Line]) -> answers.BulkWritten:
        """Like `Likewise.write`. The lines may also come from an async iterator, such as an export."""
        bulk = self._routes.begin_write()
        async for line in likes if isinstance(likes, AsyncIterable) else _as_async(likes):
            bulk.add(line)
            if bulk.is_full:
                await self._driver.run(bulk.flush())
        await self._driver.run(bulk.flush())
        return bulk.report

    request = _call(Routes.request)
    like = _call(Routes.like)
    unlike = _call(Routes.unlike)
    dual_write = _call(Routes.dual_write)
    state = _call(Routes.state)
    count = _joined(_call(Routes.count))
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

    events = _iterator(Routes.events, AsyncStream)
    changes = _iterator(Routes.changes, AsyncReader[answers.ChangesPage])
    export = _iterator(Routes.export, AsyncReader[answers.Line])


async def _as_async(items: Iterable[T]) -> AsyncIterator[T]:
    for item in items:
        yield item
