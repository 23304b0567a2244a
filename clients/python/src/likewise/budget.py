"""Limits the retries at a node that is overloaded. The TypeScript package has the same rule."""

import threading
from time import monotonic

from .forks import PerProcess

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

    def note(self, is_overloaded: bool | None) -> None:
        """Notes what an attempt says about the node, if anything."""
        # A further answer of a healthy node changes nothing, and so needs no lock.
        if not is_overloaded and self._answers_in_a_row >= RECOVERY_ANSWERS and self._retries >= RETRIES_MAX:
            return
        with self._lock.get():
            if is_overloaded:
                self._overloaded_until = monotonic() + OVERLOADED_FOR
                self._answers_in_a_row = 0
            elif is_overloaded is not None:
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
