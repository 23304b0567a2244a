"""Which of a client's nodes gets the next request."""

import threading
import time

from .forks import PerProcess

# Seconds between two searches for a node that is current. A search may take the timeouts of dead nodes.
SEARCH_INTERVAL = 30.0


class Rotation:
    """Requests go to one node until it fails, or marks an answer as possibly old.

    A mark begins a search: each further mark or failure moves on by one node. A search that comes back to its first
    node ends there, because that node has answered, and each change of node can make counts step back.
    Only the node in use can cause a move, so concurrent requests that learn the same thing move once.
    """

    def __init__(self, size: int) -> None:
        self.in_use = 0
        self._size = size
        # The node at which the open search began.
        self._origin: int | None = None
        self._next_search = time.monotonic()
        self._lock = PerProcess(threading.Lock)

    def failed(self, node: int) -> None:
        with self._lock.get():
            if node == self.in_use:
                self._move_on()

    def marked(self, node: int) -> None:
        with self._lock.get():
            if node != self.in_use:
                return
            if self._origin is None and time.monotonic() >= self._next_search:
                self._origin = node
            if self._origin is not None:
                self._move_on()

    def succeeded(self, node: int) -> None:
        """Notes a success without a mark. It does not end a search at once, because some routes never have a mark."""
        if self._origin is None:
            return
        with self._lock.get():
            if node == self.in_use and time.monotonic() >= self._next_search:
                self._origin = None

    def return_to(self, node: int) -> None:
        with self._lock.get():
            self.in_use = node

    def _move_on(self) -> None:
        self.in_use = (self.in_use + 1) % self._size
        if self._origin is not None:
            self._next_search = time.monotonic() + SEARCH_INTERVAL
        if self._origin == self.in_use:
            self._origin = None
