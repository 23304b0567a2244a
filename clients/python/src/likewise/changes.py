"""The change feed, page by page."""

import threading
import time
from collections.abc import Iterator, Mapping
from queue import SimpleQueue
from typing import Self

from .answers import ChangesPage
from .driver import Driver
from .steps import Pause, Request, Steps
from .targets import target
from .transport import Transport, json_of

# The longest `wait` that a node allows, in seconds.
WAIT_MAX = 30
# The least seconds between two requests with the same cursor. A node answers at once without `wait`, or if it drains.
REPEAT_AFTER = 1.0
# A later node may add others.
TYPES = ("like", "removed", "count", "sweep")


class FeedReader:
    """The steps that read the change feed, for both clients."""

    def __init__(
        self, transport: Transport, query: Mapping[str, object], after: str | None, follow: bool, wait: float
    ) -> None:
        if not 0 <= wait <= WAIT_MAX:
            raise ValueError(f"invalid wait {wait}; use seconds from 0 to {WAIT_MAX}")
        self._transport = transport
        self._query = query
        self._after = after
        self._follows = follow
        self._later_wait = wait if follow else 0
        # The first request doesn't wait, so that an unavailable shard shows at once.
        self._wait: float = 0
        self._next_request_at = time.monotonic()
        self._has_ended = False

    def next(self) -> Steps[ChangesPage | None]:
        while not self._has_ended:
            if (pause := self._next_request_at - time.monotonic()) > 0:
                yield Pause(pause)
            began = time.monotonic()
            page = yield from self._request()
            has_moved = page["next"] != self._after
            is_caught_up = not (page["more"] or page["replaying"] or page["unavailable"])
            self._after = page["next"]
            self._has_ended = is_caught_up and not self._follows
            if self._wait != self._later_wait:
                self._wait = self._later_wait
            elif not has_moved:
                self._next_request_at = began + REPEAT_AFTER
            if has_moved or page["changes"] or page["unavailable"]:
                return page
        return None

    def disconnect(self) -> None:
        """The feed holds no connection between two pages."""

    def _request(self) -> Steps[ChangesPage]:
        wait = f"{round(1000 * self._wait)}ms" if self._wait else None
        request = Request(
            "GET", target(["changes"], {"after": self._after, **self._query, "wait": wait}), held=self._wait
        )
        response = yield from self._transport.send(request, prefers_linked=True)
        page: ChangesPage = json_of(response)
        page["changes"] = [change for change in page["changes"] if change["type"] in TYPES]
        return page


class Changes:
    """An iterator over the pages of the change feed. Apply each page and save its `next` in one transaction.

    If all attempts of a request fail, it raises `Unavailable` and ends; a new one can continue after the saved cursor.
    """

    def __init__(self, driver: Driver, reader: FeedReader) -> None:
        self._driver = driver
        self._reader = reader
        self._closed = threading.Event()
        # The outcome of the running request. None comes from the end of the feed, or from `close`.
        self._outcomes: SimpleQueue[ChangesPage | BaseException | None] = SimpleQueue()
        self._pages = self._read()

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> ChangesPage:
        return next(self._pages)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Ends the iteration, also if another thread is waiting for a page."""
        self._closed.set()
        self._outcomes.put(None)

    def _read(self) -> Iterator[ChangesPage]:
        while not self._closed.is_set():
            # Only the body of a stream can be interrupted, so `close` abandons the request to its thread.
            threading.Thread(target=self._request, name="likewise changes", daemon=True).start()
            page = self._outcomes.get()
            if page is None or self._closed.is_set():
                return
            if isinstance(page, BaseException):
                raise page
            yield page

    def _request(self) -> None:
        try:
            self._outcomes.put(self._driver.run(self._reader.next(), self._closed))
        except BaseException as error:  # noqa: BLE001 - the reader raises it.
            self._outcomes.put(error)
