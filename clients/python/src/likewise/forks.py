"""Keeps a forked process, such as a worker of gunicorn or Celery, away from the connections and locks of its parent.

Two processes that read from one connection get each other's responses. A lock that another thread held during the fork
is never released in the child. The code compares process ids, because uWSGI forks without running Python's hooks.
"""

import os
from collections.abc import Callable
from typing import Generic, TypeVar

from .errors import warn

T = TypeVar("T")


class PerProcess(Generic[T]):
    """A value that each process creates for itself."""

    def __init__(self, create: Callable[[], T]) -> None:
        self._create = create
        # The values of the ancestors stay in the list, because freeing a pool of connections takes its lock.
        self._values = [(os.getpid(), create())]

    def get(self) -> T:
        process, value = self._values[-1]
        if process != os.getpid():
            # If several threads get here at once, each adds a value, and all use the last one from then on.
            value = self._create()
            self._values.append((os.getpid(), value))
        return value


def take_over(reader: int, what: str) -> int:
    """Returns the id of this process. Warns if another process, `reader`, has been reading the response so far.

    A child can continue a response that its parent leaves alone. The child can't find out whether the parent does so.
    """
    if reader != os.getpid():
        warn(
            f"the {what} belongs to process {reader}, and each process misses lines if both read the {what}; "
            "open a new one after the fork"
        )
    return os.getpid()
