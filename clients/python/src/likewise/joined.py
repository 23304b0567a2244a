"""Lets the counts that begin in one turn of an event loop, as in `asyncio.gather`, share one query."""

import asyncio
import threading
import weakref
from typing import TYPE_CHECKING

from .answers import Count
from .deadline import Deadline
from .ids import Id
from .routes import Routes
from .targets import path_id

if TYPE_CHECKING:
    from .async_driver import AsyncDriver

# The counts in one query. A node treats a longer query of a visitor as costly.
JOINED_MAX = 100


class _Batch:
    """The counts of one query. The query has its own task, so that each caller can be cancelled alone."""

    def __init__(self, routes: Routes, driver: "AsyncDriver", deadline: Deadline | None) -> None:
        self._routes = routes
        self._driver = driver
        self._deadline = deadline
        self._loop = asyncio.get_running_loop()
        self._is_sent = False
        self._waiting: list[tuple[str, asyncio.Future[Count | None]]] = []
        self._query: asyncio.Task[dict[str, Count]] | None = None
        self._loop.call_soon(self._send)

    def has_room(self) -> bool:
        return not self._is_sent and len(self._waiting) < JOINED_MAX and self._loop is asyncio.get_running_loop()

    async def count(self, post: str) -> Count | None:
        """Returns None if the count needs a request of its own."""
        answer: asyncio.Future[Count | None] = self._loop.create_future()
        self._waiting.append((post, answer))
        try:
            return await answer
        except asyncio.CancelledError:
            if self._query and all(other.cancelled() for _, other in self._waiting):
                self._query.cancel()
                await asyncio.wait([self._query])
            raise

    def _send(self) -> None:
        self._is_sent = True
        posts = [post for post, answer in self._waiting if not answer.cancelled()]
        if len(posts) < 2:
            self._answer({})
            return
        steps = self._routes.peek_counts(posts, self._deadline)
        self._query = self._loop.create_task(self._driver.run(steps), name="likewise counts")
        self._query.add_done_callback(self._finish)

    def _finish(self, query: asyncio.Task[dict[str, Count]]) -> None:
        # An error may be the fault of one id. Each count that the error concerns meets it again in its own request.
        has_failed = query.cancelled() or query.exception() is not None
        self._answer({} if has_failed else query.result())

    def _answer(self, counts: dict[str, Count]) -> None:
        for post, answer in self._waiting:
            if not answer.cancelled():
                # Two callers with the same post must not share a dictionary.
                answer.set_result(counts[post].copy() if post in counts else None)


class _Latest(threading.local):
    """A thread runs one event loop at a time, so each thread has one batch that may have room."""

    # The reference is weak, so that a batch that has ended does not keep its event loop.
    batch: weakref.ref[_Batch] | None = None


class JoinedCounts:
    def __init__(self, routes: Routes, driver: "AsyncDriver") -> None:
        self._routes = routes
        self._driver = driver
        self._latest = _Latest()

    async def count(self, post: Id) -> Count:
        """If the query fails, each count goes alone. So an invalid id or a dead shard fails only its own calls."""
        post = path_id(post)
        deadline = self._routes.begin_call()
        batch = self._latest.batch() if self._latest.batch else None
        if batch is None or not batch.has_room():
            batch = _Batch(self._routes, self._driver, deadline)
            self._latest.batch = weakref.ref(batch)
        return await batch.count(post) or await self._driver.run(self._routes.plain_count(post, deadline))
