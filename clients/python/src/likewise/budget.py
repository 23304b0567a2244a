"""Limits the retries at a node that is overloaded. The TypeScript package has the same rule."""

import threading
from time import monotonic

from urllib3.exceptions import NewConnectionError
from urllib3.exceptions import TimeoutError as AttemptTimeout

from .errors import Refused
from .forks import PerProcess
from .steps import Response

# The retries in a full budget. Each second and each answer of the node add one retry.
RETRIES_MAX = 10
# A client with at most this many requests in progress needs no budget.
FEW_REQUESTS = 4
# A node counts as overloaded until it has given this many answers in a row, or for this many seconds.
RECOVERY_ANSWERS = 5
OVERLOADED_FOR = 60.0


class Budget:
    """The retries that a client may send to one node.

    Retries at a node that is not overloaded are free, so any number of calls can fail over to a healthy node.
    """

    def __init__(self) -> None:
        self._retries: float = RETRIES_MAX
        self._refilled_at = monotonic()
        self._overloaded_until = monotonic()
        self._answers_in_a_row = 0
        self._lock = PerProcess(threading.Lock)

    def note(self, outcome: Response | Exception) -> None:
        """Other failures than timeouts don't count, because a refused connection costs a node nothing."""
        with self._lock.get():
            if _shows_overload(outcome):
                self._overloaded_until = monotonic() + OVERLOADED_FOR
                self._answers_in_a_row = 0
            elif isinstance(outcome, Response):
                self._retries += 1
                self._answers_in_a_row += 1

    def take_retry(self) -> bool:
        """Returns whether a retry may be sent now."""
        with self._lock.get():
            now = monotonic()
            if now >= self._overloaded_until or self._answers_in_a_row >= RECOVERY_ANSWERS:
                return True
            self._retries = min(RETRIES_MAX, self._retries + now - self._refilled_at)
            self._refilled_at = now
            if self._retries < 1:
                return False
            self._retries -= 1
            return True


def _shows_overload(outcome: Response | Exception) -> bool:
    if isinstance(outcome, Response):
        if outcome.status not in (502, 503, 504):
            return False
        # A response without one of the node's problem types comes from a proxy.
        problem = str(Refused(outcome.status, outcome.data).type)
        return problem == "/problems/overloaded" or not problem.startswith("/problems/")
    # In urllib3, a refused connection is a subclass of the timeouts. The async driver wraps the timeout of a connect.
    is_timeout = isinstance(outcome, (TimeoutError, AttemptTimeout)) or isinstance(outcome.__cause__, TimeoutError)
    return is_timeout and not isinstance(outcome, NewConnectionError)
