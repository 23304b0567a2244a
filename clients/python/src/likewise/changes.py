"""The change feed, page by page."""

import threading
import time
from collections.abc import Iterator, Mapping
from queue import SimpleQueue
from typing import Self

from .answers import ChangesPage
from .transport import LongPoll, Transport, target

# The longest `wait` that a node allows, in seconds.
WAIT_MAX = 30
# The least seconds between two requests with the same cursor. A node answers at once without `wait`, or if it drains.
REPEAT_AFTER = 1.0
# A later node may add others.
TYPES = ("like", "removed", "count", "sweep")


class Changes:
    """An iterator over the pages of the change feed. Apply each page and save its `next` in one transaction.

    If all attempts of a request fail, it raises `Unavailable` and ends; a new one can continue after the saved cursor.
    """

    def __init__(
        self, transport: Transport, query: Mapping[str, object], after: str | None, follow: bool, wait: float
    ) -> None:
        if not 0 <= wait <= WAIT_MAX:
            raise ValueError(f"invalid wait {wait}; use seconds from 0 to {WAIT_MAX}")
        self._transport = transport
        self._query = query
        self._closed = threading.Event()
        # The outcome of the running request, or None from `close`.
        self._outcomes: SimpleQueue[ChangesPage | BaseException | None] = SimpleQueue()
        self._pages = self._read(after, follow, wait if follow else 0)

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

    def _read(self, after: str | None, follow: bool, wait: float) -> Iterator[ChangesPage]:
        # The first request doesn't wait, so that an unavailable shard shows at once.
        poll = LongPoll(0, self._closed)
        while not self._closed.is_set():
            began = time.monotonic()
            # Nothing can interrupt urllib3 before the headers arrive, so `close` abandons the request to its thread.
            threading.Thread(target=self._request, args=(after, poll), name="likewise changes", daemon=True).start()
            page = self._outcomes.get()
            if page is None:
                return
            if isinstance(page, BaseException):
                raise page
            has_moved = page["next"] != after
            is_caught_up = not (page["more"] or page["replaying"] or page["unavailable"])
            after = page["next"]
            if has_moved or page["changes"] or page["unavailable"]:
                yield page
            if is_caught_up and not follow:
                return
            if poll.wait != wait:
                poll = LongPoll(wait, self._closed)
            elif not has_moved:
                self._closed.wait(began + REPEAT_AFTER - time.monotonic())

    def _request(self, after: str | None, poll: LongPoll) -> None:
        wait = f"{round(1000 * poll.wait)}ms" if poll.wait else None
        try:
            request = target(["changes"], {"after": after, **self._query, "wait": wait})
            page: ChangesPage = self._transport.json("GET", request, poll=poll)
            page["changes"] = [change for change in page["changes"] if change["type"] in TYPES]
            self._outcomes.put(page)
        except BaseException as error:  # noqa: BLE001 - the reader raises it.
            self._outcomes.put(error)
