"""Lets the counts that begin in one turn of an event loop, as in `asyncio.gather`, share one query."""

import asyncio
import threading
import weakref
from contextlib import suppress
from typing import TYPE_CHECKING

from .answers import Count
from .attempts import meaning_of
from .deadline import Deadline
from .errors import Refused
from .ids import Id
from .peek import Peeked
from .routes import Routes
from .steps import Response
from .targets import path_id
from .transport import Sent

if TYPE_CHECKING:
    from .async_driver import AsyncDriver

# The counts in one query. A node treats a longer query of a visitor as costly.
JOINED_MAX = 100
# The bytes of a query or of its answer. A node charges a larger one to the budgets of a visitor, unlike single counts.
BYTES_MAX = 4000
# The bytes of a count in the answer, besides its id.
COUNT_BYTES = 28
# The temporary problems that can be due to the size of a query, to a single post, or to the shard of that post.
PROBLEMS_OF_QUERY = ("over-budget", "shard-unreachable", "no-majority", "contended")


def _asks_all_to_wait(sent: Sent) -> bool:
    """Whether the node has refused a query with a wait, for a reason that would also have met each single count."""
    response = sent.attempt.result() if sent.attempt.done() else None
    if not isinstance(response, Response) or "Retry-After" not in response.headers:
        return False
    refusal = Refused(response.status, response.data)
    return meaning_of(refusal).retry and str(refusal.type).removeprefix("/problems/") not in PROBLEMS_OF_QUERY


class _Batch:
    """The counts of one query. The query has its own task, so that each caller can be cancelled alone."""

    def __init__(self, routes: Routes, driver: "AsyncDriver", deadline: Deadline | None) -> None:
        self._routes = routes
        self._driver = driver
        self._deadline = deadline
        self._loop = asyncio.get_running_loop()
        self._is_sent = False
        self._waiting: list[tuple[str, asyncio.Future[Count | None]]] = []
        self._bytes = 0
        self._query: asyncio.Task[Peeked] | None = None
        # A refusal of the query that counts as the first attempt of each count.
        self.refused: Sent | None = None
        self._loop.call_soon(self._send)

    def has_room_for(self, size: int) -> bool:
        is_open = not self._is_sent and self._loop is asyncio.get_running_loop()
        return is_open and len(self._waiting) < JOINED_MAX and self._bytes + size <= BYTES_MAX

    async def count(self, post: str, size: int) -> Count | None:
        """Returns None if the count needs a request of its own."""
        answer: asyncio.Future[Count | None] = self._loop.create_future()
        self._waiting.append((post, answer))
        self._bytes += size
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

    def _finish(self, query: asyncio.Task[Peeked]) -> None:
        counts: dict[str, Count] = {}
        # An error may be the fault of one id. Each count that the error concerns meets it again in its own request.
        with suppress(Exception, asyncio.CancelledError):
            feed, sent = query.result()
            if feed:
                counts = {count["post"]: count for count in feed["posts"]}
            elif sent and _asks_all_to_wait(sent):
                self.refused = sent
        self._answer(counts)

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
        size = COUNT_BYTES + len(post.encode(errors="replace"))
        if batch is None or not batch.has_room_for(size):
            batch = _Batch(self._routes, self._driver, deadline)
            self._latest.batch = weakref.ref(batch)
        count = await batch.count(post, size)
        return count or await self._driver.run(self._routes.plain_count(post, deadline, batch.refused))
