"""One limit for the time of a whole call, however many requests and retries the call takes."""

import threading
import time
from collections.abc import Callable
from concurrent.futures import Future, wait
from contextvars import copy_context
from typing import TypeVar

from urllib3.exceptions import TimeoutError as AttemptTimeout

T = TypeVar("T")


class Deadline:
    """If it `reserves_time`, the first attempt of a request gets half of the time, so that another node can be asked."""

    def __init__(self, seconds: float, *, reserves_time: bool = False) -> None:
        self._seconds = seconds
        self._reserves_time = reserves_time
        self._end = time.monotonic() + seconds

    def __str__(self) -> str:
        return f"the deadline of {self._seconds} s"

    def left(self) -> float:
        return max(0, self._end - time.monotonic())

    def enforce(self, attempt: Callable[[float], T], *, is_first: bool) -> T:
        """Calls `attempt` with the seconds that it may take, and stops waiting for it when they are over.

        The timeouts of a socket cover neither the lookup of a name nor a response that arrives slowly. So the attempt
        runs in a thread. A thread that is abandoned ends with its lookup, or with the timeout of its socket.
        """
        outcome: Future[T] = Future()

        def run(left: float) -> None:
            try:
                outcome.set_result(attempt(left))
            except BaseException as error:  # noqa: BLE001 - the caller raises it.
                outcome.set_exception(error)

        reserve = self.left() / 2 if is_first and self._reserves_time else 0
        if left := max(0, self.left() - reserve):
            # Tracing libraries keep the current span in the context.
            threading.Thread(target=copy_context().run, args=(run, left), name="likewise call", daemon=True).start()
            wait([outcome], max(0, self.left() - reserve))
        if not outcome.done():
            raise AttemptTimeout(f"no answer within {self}")
        return outcome.result()
