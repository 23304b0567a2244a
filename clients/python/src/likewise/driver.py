"""Runs steps in the calling thread, with urllib3."""

import ssl
import threading
import time
from collections.abc import Mapping
from concurrent.futures import FIRST_COMPLETED, Future, wait
from contextlib import closing, suppress
from contextvars import copy_context
from typing import TypeVar, cast

from urllib3 import BaseHTTPResponse, PoolManager, Timeout
from urllib3.exceptions import HTTPError

from .forks import PerProcess
from .lines import LINE_BYTES_MAX
from .steps import Body, Call, Effect, Pause, Read, Response, Start, Steps, Wait
from .transport import Token, headers_with_token

T = TypeVar("T")

# Idle connections that are kept for each node. More threads open more, and close them after the request.
CONNECTIONS_KEPT = 32


class Abandoned(Exception):
    """Another thread has closed the stream or the feed that the steps were reading."""


class Driver:
    def __init__(self, nodes: int, token: Token, tls: ssl.SSLContext | None) -> None:
        self._token = token
        self._pool = PerProcess(
            lambda: PoolManager(num_pools=nodes, maxsize=CONNECTIONS_KEPT, retries=False, ssl_context=tls)
        )

    def close(self) -> None:
        self._pool.get().clear()

    def run(self, steps: Steps[T], closed: threading.Event | None = None) -> T:
        """Returns the result of the steps. Once `closed` is set, raises `Abandoned` instead of the next effect."""
        result: object = None
        with closing(steps):
            while True:
                try:
                    effect = steps.send(result)
                except StopIteration as end:
                    return cast(T, end.value)
                if closed and closed.is_set():
                    raise Abandoned
                result = self._perform(effect, closed)

    def _perform(self, effect: Effect, closed: threading.Event | None) -> object:
        match effect:
            case Start():
                return self._start(effect)
            case Wait():
                return wait(effect.attempts, effect.seconds, FIRST_COMPLETED)
            case Pause():
                pause = closed.wait if closed else time.sleep
                return pause(effect.seconds)
            case Read():
                try:
                    return effect.body.response.read1(LINE_BYTES_MAX)
                except HTTPError as error:
                    return error
            case Call():
                return effect.method()

    def _start(self, start: Start) -> Future[Response | Exception]:
        """The timeouts of a socket cover neither the lookup of a name nor a response that arrives slowly.

        So an attempt with a deadline runs in a thread. A thread that is abandoned ends with its lookup, or with the
        timeout of its socket.
        """
        token = self._token() if callable(self._token) else self._token
        headers = headers_with_token(start.request, token)
        attempt: Future[Response | Exception] = Future()

        def run(timeout: float) -> None:
            try:
                attempt.set_result(self._exchange(start, headers, Timeout(connect=timeout, read=timeout)))
            except BaseException as error:  # noqa: BLE001 - the caller raises it.
                attempt.set_exception(error)

        if start.request.deadline is None:
            attempt.set_result(self._exchange(start, headers, Timeout(connect=start.timeout, read=start.read_timeout)))
        elif left := start.request.deadline.left():
            # Tracing libraries keep the current span in the context.
            arguments = (run, min(start.timeout, left))
            threading.Thread(target=copy_context().run, args=arguments, name="likewise call", daemon=True).start()
        return attempt

    def _exchange(self, start: Start, headers: Mapping[str, str], timeout: Timeout) -> Response | Exception:
        request = start.request
        try:
            response = self._pool.get().request(
                request.method,
                start.url,
                request.body,
                headers=headers,
                timeout=timeout,
                redirect=False,
                preload_content=not request.idle,
            )
            if request.idle and response.status < 300:
                return Response(response.status, response.headers, unread=_Body(response))
            return Response(response.status, response.headers, response.data)
        except HTTPError as error:
            return error


class _Body:
    def __init__(self, response: BaseHTTPResponse) -> None:
        self.response = response

    def close(self) -> None:
        self.response.close()
        self.response.release_conn()


def interrupt(body: Body) -> None:
    """Wakes up the thread that is waiting for the next bytes of the body."""
    assert isinstance(body, _Body), "another driver has made the body"
    # The connection may be closed already.
    with suppress(OSError, RuntimeError, ValueError):
        body.response.shutdown()
