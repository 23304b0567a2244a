"""Spreads the clients of a cluster over its nodes. The TypeScript package has the same rules.

Each process puts the URLs into an order of its own, and uses the first node of that order. After a failure, the process
moves on in its order. Without a way back, a rolling restart would leave the last restarted node without clients.
"""

import json
import math
import os
import random
import threading
import time
from collections.abc import Sequence
from typing import NamedTuple

from .deadline import Deadline
from .rotation import Rotation
from .steps import Attempt, Pause, Request, Response, Start, Steps, Wait

# Seconds between two tries to return to an earlier node of the order.
RETURN_INTERVAL = 60.0
# A client prefers to return when its last write is this many seconds old, so that the other node has that write.
QUIET_TIME = 5.0
# A client that keeps writing waits for such a moment for this many seconds, and then returns anyway.
QUIET_WAIT_MAX = 60.0
# After a return, calls wait until the last write at the previous node is this many seconds old.
REPLICATION_TIME = 0.25
# Seconds in which a node must answer the probe.
PROBE_TIMEOUT = 0.5
# The probe and the wait for replication may each use this share of the time that a call has left.
DEADLINE_SHARE = 0.25


def order_of_process(urls: Sequence[str], seed: int) -> list[str]:
    """Shuffles the URLs. All threads of a process get the same order, and each forked process gets its own."""
    return random.Random(seed + os.getpid()).sample(urls, len(urls))


class Choice(NamedTuple):
    """The node at which a call begins."""

    node: int
    # How often the client had returned before the call began.
    returns: int


class Rebalancer:
    """Brings a client back to an earlier node of its order, when that node is healthy again.

    A call does this work before its own request, so the client needs no thread and no timer.
    """

    def __init__(self, urls: Sequence[str], rotation: Rotation) -> None:
        self._urls = urls
        self._rotation = rotation
        self._lock = threading.Lock()
        # The time of the next try to return. None while the client is at its first node.
        self._due_at: float | None = None
        self._failed_probes = 0
        self._returns = 0
        self._written_at = -math.inf
        # The time at which the node in use should have the writes from before the last return.
        self._replicated_at = -math.inf

    def choose(self, request: Request) -> Steps[Choice]:
        """Returns to an earlier node if that is due, and waits until that node should have the client's writes."""
        candidate = self._take_candidate()
        if candidate is not None and (yield from self._is_healthy(candidate, request.deadline)):
            self._return_to(candidate)
        with self._lock:
            choice = Choice(self._rotation.in_use, self._returns)
            wait = self._replicated_at - time.monotonic()
        if wait > 0:
            yield Pause(_within_share(wait, request.deadline))
        return choice

    def note_success(self, request: Request, choice: Choice) -> None:
        if request.method.upper() == "GET" or request.target.startswith("/v1/query"):
            return
        with self._lock:
            self._written_at = time.monotonic()
            # The client has returned while the previous node was working on this write.
            if choice.returns != self._returns:
                self._replicated_at = self._written_at + REPLICATION_TIME

    def _take_candidate(self) -> int | None:
        """Returns the node to probe, if a try is due. Of several concurrent calls, only one gets that node."""
        with self._lock:
            in_use = self._rotation.in_use
            if in_use == 0:
                self._due_at = None
                self._failed_probes = 0
                return None
            now = time.monotonic()
            if self._due_at is None:
                self._due_at = now + RETURN_INTERVAL
            is_quiet = now >= self._written_at + QUIET_TIME
            if now < (self._due_at if is_quiet else self._due_at + QUIET_WAIT_MAX):
                return None
            self._due_at = now + RETURN_INTERVAL
            # The earlier nodes take turns, because the first node may be gone permanently.
            return self._failed_probes % in_use

    def _is_healthy(self, node: int, deadline: Deadline | None) -> Steps[bool]:
        """A node that is not current could lack the client's writes, and a silent node would use up a call's time."""
        seconds = _within_share(PROBE_TIMEOUT, deadline)
        probe = Request("GET", "/readyz", deadline=Deadline(seconds))
        attempt: Attempt = yield Start(self._urls[node], probe, PROBE_TIMEOUT)
        yield Wait([attempt], seconds)
        if attempt.done() and _says_current(attempt.result()):
            return True
        with self._lock:
            self._failed_probes += 1
        return False

    def _return_to(self, node: int) -> None:
        with self._lock:
            self._rotation.return_to(node)
            self._failed_probes = 0
            self._returns += 1
            self._replicated_at = self._written_at + REPLICATION_TIME


def _within_share(seconds: float, deadline: Deadline | None) -> float:
    return min(seconds, DEADLINE_SHARE * deadline.left()) if deadline else seconds


def _says_current(outcome: Response | Exception) -> bool:
    if not isinstance(outcome, Response) or outcome.status != 200:
        return False
    try:
        status = json.loads(outcome.data)
    except ValueError:
        # A proxy may have answered in place of the node.
        return False
    return isinstance(status, dict) and status.get("health") == "current"
