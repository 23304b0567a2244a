"""Simulated nodes and a simulated clock, so that the speed of the machine does not matter."""

import heapq
import json
import time
import unittest
from collections.abc import Callable
from dataclasses import dataclass
from itertools import chain, repeat
from typing import Any
from unittest.mock import patch
from urllib.parse import urlsplit

from likewise import Likewise, Unavailable
from likewise.steps import Call, Effect, Pause, Request, Response, Start, Wait
from likewise.transport import Transport

HEALTHY = Response(200, {}, b'{"likes": 1, "liked": true, "version": 1, "changed": true}')
DEAD = ConnectionRefusedError()
HUNG = TimeoutError()
COUNT = Request("GET", "")


@dataclass
class Slow:
    """A healthy node that answers after this time."""

    seconds: float


Outcome = Response | Exception
Behavior = Outcome | Slow | Callable[[], Outcome]


def problem(name: str, retry_after: int = 1) -> Response:
    return Response(503, {"Retry-After": str(retry_after)}, json.dumps({"type": f"/problems/{name}"}).encode())


def in_turn(*outcomes: Outcome) -> Behavior:
    """The last outcome repeats."""
    return chain(outcomes, repeat(outcomes[-1])).__next__


@dataclass(eq=False)
class _Attempt:
    outcome: Outcome
    end: float

    def done(self) -> bool:
        return time.monotonic() >= self.end

    def result(self) -> Outcome:
        return self.outcome


class Simulation(unittest.TestCase):
    def setUp(self) -> None:
        self.now = 0.0
        self.enterContext(patch("time.monotonic", lambda: self.now))
        self.enterContext(patch("likewise.budget.monotonic", lambda: self.now))
        # The shortest waits cause the most retries.
        self.enterContext(patch("random.uniform", min))

    @property
    def requests(self) -> int:
        return len(self.log)

    def connect(self, *nodes: Behavior, retry_for: float = 10) -> None:
        """Prepares `call`."""
        self.transport = Transport(self._urls_of(nodes), timeout=2, retry_for=retry_for)

    def call(self, calls: int, gap: float = 0, request: Request = COUNT, *, is_feed: bool = False) -> int:
        """Makes calls with `gap` seconds between them, and returns how many have succeeded."""
        self.log.clear()
        successes = 0
        steps = [self.transport.send(request, prefers_linked=is_feed) for _ in range(calls)]
        due: list[tuple[float, int, object]] = [(self.now + call * gap, call, None) for call in range(calls)]
        while due:
            self.now, call, result = heapq.heappop(due)
            try:
                end, result = self._perform(steps[call].send(result))
                heapq.heappush(due, (end, call, result))
            except StopIteration:
                successes += 1
            except Unavailable:
                continue
        return successes

    def simulated_client(self, *nodes: Behavior, **options: Any) -> Likewise:
        """Returns a client for one call at a time, and sets the clock to zero."""

        def perform(_driver: object, effect: Effect, _closed: object) -> object:
            if isinstance(effect, Call):
                return effect.method()
            self.now, result = self._perform(effect)
            return result

        self.now = 0
        self.enterContext(patch("likewise.driver.Driver._perform", perform))
        return Likewise(self._urls_of(nodes), keep_order=True, **options)

    def _urls_of(self, nodes: tuple[Behavior, ...]) -> list[str]:
        self._nodes = nodes
        # The node and the time of each request.
        self.log: list[tuple[int, float]] = []
        return [f"http://127.0.0.1/{place}" for place in range(len(nodes))]

    def _perform(self, effect: Effect) -> tuple[float, object]:
        """Returns the time at which the effect ends, and its result."""
        if isinstance(effect, Pause):
            return self.now + effect.seconds, None
        if isinstance(effect, Wait):
            return min(self.now + effect.seconds, *(attempt.end for attempt in effect.attempts)), None
        assert isinstance(effect, Start)
        place = int(urlsplit(effect.url).path.split("/")[1])
        self.log.append((place, self.now))
        node = self._nodes[place]
        outcome = node() if callable(node) else node
        if isinstance(outcome, Slow):
            attempt = _Attempt(HEALTHY, self.now + outcome.seconds)
        else:
            attempt = _Attempt(outcome, self.now + (effect.timeout if outcome is HUNG else 0))
        return self.now if effect.request.deadline else attempt.end, attempt
