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
    def __init__(self, seconds: float) -> None:
        self._seconds = seconds
        self._end = time.monotonic() + seconds

    def __str__(self) -> str:
        return f"the deadline of {self._seconds} s"

    def left(self) -> float:
        return max(0, self._end - time.monotonic())

    def enforce(self, attempt: Callable[[float], T]) -> T:
        """Calls `attempt` with the seconds that are left, and stops waiting for it when they are over.

        The timeouts of a socket cover neither the lookup of a name nor a response that arrives slowly. So the attempt
        runs in a thread. A thread that is abandoned ends with its lookup, or with the timeout of its socket.
        """
        outcome: Future[T] = Future()

        def run(left: float) -> None:
            try:
                outcome.set_result(attempt(left))
            except BaseException as error:  # noqa: BLE001 - the caller raises it.
                outcome.set_exception(error)

        if left := self.left():
            # Tracing libraries keep the current span in the context.
            threading.Thread(target=copy_context().run, args=(run, left), name="likewise call", daemon=True).start()
            wait([outcome], self.left())
        if not outcome.done():
            raise AttemptTimeout(f"no answer within {self}")
        return outcome.result()
