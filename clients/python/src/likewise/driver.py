"""Runs steps in the calling thread."""

import ssl
import threading
import time
from collections.abc import Sequence
from typing import TypeVar

from .connections import Connections
from .exchange import ArrivingBody, Exchange, wait_for_first
from .forks import PerProcess
from .steps import Body, Call, Effect, Pause, Read, Start, Steps, Wait
from .transport import Token, headers_with_token

T = TypeVar("T")


class Abandoned(Exception):
    """Another thread has closed the stream or the feed that the steps were reading."""


class Driver:
    def __init__(self, urls: Sequence[str], token: Token, tls: ssl.SSLContext | None) -> None:
        self._token = token
        self._connections = PerProcess(lambda: {url: Connections(url, tls) for url in urls})

    def close(self) -> None:
        for connections in self._connections.get().values():
            connections.close()

    def run(self, steps: Steps[T], closed: threading.Event | None = None) -> T:
        """Returns the result of the steps. Once `closed` is set, raises `Abandoned` instead of the next effect."""
        result: object = None
        try:
            while True:
                try:
                    effect = steps.send(result)
                except StopIteration as end:
                    value: T = end.value
                    return value
                if closed and closed.is_set():
                    raise Abandoned
                result = self._perform(effect, closed)
        finally:
            steps.close()

    def _perform(self, effect: Effect, closed: threading.Event | None) -> object:
        match effect:
            case Start():
                return self._start(effect)
            case Wait():
                wait_for_first(effect.attempts, effect.seconds)
                return None
            case Pause():
                pause = closed.wait if closed else time.sleep
                return pause(effect.seconds)
            case Read():
                return effect.body.read()
            case Call():
                return effect.method()

    def _start(self, start: Start) -> Exchange:
        token = self._token() if callable(self._token) else self._token
        headers = headers_with_token(start.request, token)
        exchange = Exchange(start, headers, self._connections.get()[start.node_url])
        if start.request.deadline is None:
            exchange.run()
        return exchange


def interrupt(body: Body) -> None:
    """Wakes up the thread that is waiting for the next bytes of the body."""
    assert isinstance(body, ArrivingBody), "another driver has made the body"
    body.wire.interrupt()
