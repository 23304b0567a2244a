"""Runs the steps of a call against real nodes with a simulated clock, which stands still while a node works."""

from collections.abc import Callable
from concurrent.futures import Future
from typing import TypeVar
from unittest.mock import patch

from likewise.steps import Response, Start, Steps, Wait
from nodes import TIMEOUT
from plain_http import plain_request

T = TypeVar("T")


def in_simulated_time(call: Callable[[], Steps[T]], delays: list[float]) -> tuple[T, float]:
    """Returns the result of the call, and the simulated seconds that the call has taken.

    `delays` has one number for each request that the call must make: the seconds by which the response is late.
    """
    now = 0.0
    arrivals: dict[Future[Response], float] = {}
    responses: dict[Future[Response], Response] = {}
    with patch("time.monotonic", lambda: now):
        steps = call()
        started: Future[Response] | None = None
        while True:
            try:
                effect = steps.send(started)
            except StopIteration as end:
                assert len(arrivals) == len(delays), "the call has made too few requests"
                return end.value, now
            if isinstance(effect, Start):
                started = Future()
                arrivals[started] = now + delays[len(arrivals)]
                responses[started] = plain_request(effect.request.method, effect.url, TIMEOUT)
            else:
                assert isinstance(effect, Wait), f"the simulation does not support {effect}"
                started = None
                now = min(now + effect.seconds, *(arrivals[attempt] for attempt in effect.attempts))
                for attempt in effect.attempts:
                    if arrivals[attempt] <= now:
                        attempt.set_result(responses[attempt])
