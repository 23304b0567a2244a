"""One attempt of the client for threads: a request and its response, with `http.client`."""

import socket
import threading
import time
from collections.abc import Collection, Mapping
from concurrent.futures import FIRST_COMPLETED, Future, wait
from contextvars import copy_context
from http.client import HTTPException, HTTPResponse, IncompleteRead
from typing import cast

from .attempts import Unconnected
from .connections import Connection, Connections
from .lines import LINE_BYTES_MAX
from .steps import Response, Start
from .wire import OutOfTime, Wire

# `OSError` includes `TimeoutError` and the errors of TLS.
NETWORK_FAILURES = (OSError, HTTPException, Unconnected)
# Some firewalls refuse a request without this header.
USER_AGENT = {"User-Agent": "likewise-python"}


class Exchange:
    """An `Attempt`. Without a deadline, `run` does all the work. With a deadline, the work begins in `wait_for_first`.

    The calling thread waits on the socket. An exchange with a deadline needs a thread of its own in two cases:

    - The exchange opens a connection. No timeout can end the lookup of a name. And if a new connection takes longer
      than the deadline, the thread still keeps that connection for the next call.
    - The node is so slow that the call asks a second node too.
    """

    def __init__(self, start: Start, headers: Mapping[str, str], connections: Connections) -> None:
        self._start = start
        self._headers = headers
        self._connections = connections
        self._connection = connections.take()
        self._is_reused = self._connection is not None
        self._was_interrupted = False
        self._outcome: Response | Exception | None = None
        self._in_thread: Future[Response | Exception] | None = None

    def done(self) -> bool:
        return self._in_thread.done() if self._in_thread else self._outcome is not None

    def result(self) -> Response | Exception:
        outcome = self._in_thread.result() if self._in_thread else self._outcome
        assert outcome is not None, "the attempt is not done"
        return outcome

    def run(self) -> None:
        self._outcome = self._work(None)

    def wait(self, seconds: float) -> None:
        """Returns when the exchange is done, or after `seconds`."""
        if self._in_thread or self._connection is None:
            wait([self.in_thread()], seconds)
            return
        self._outcome = self._work(seconds)
        if self._outcome is None:
            self.in_thread()

    def in_thread(self) -> Future[Response | Exception]:
        """Lets a thread do the rest of the work. The future stays pending if the deadline passes first."""
        if self._in_thread is None:
            self._in_thread = Future()
            deadline = self._start.request.deadline
            if deadline and (seconds := deadline.left()):
                # Tracing libraries keep the current span in the context.
                arguments = (self._work_for, self._in_thread, seconds)
                threading.Thread(target=copy_context().run, args=arguments, name="likewise call", daemon=True).start()
            else:
                self._give_up()
        return self._in_thread

    def _work_for(self, future: Future[Response | Exception], seconds: float) -> None:
        try:
            outcome = self._work(seconds)
        except BaseException as error:  # noqa: BLE001 - `result` raises the error.
            future.set_exception(error)
            return
        if outcome is None:
            self._give_up()
        else:
            future.set_result(outcome)

    def _work(self, seconds: float | None) -> Response | Exception | None:
        """Returns None if the response is incomplete `seconds` after the connection was ready."""
        try:
            connection = self._connection or self._connect(seconds)
            if connection is None:
                return None
            connection.wire.silence = self._start.read_timeout
            connection.wire.until = None if seconds is None else time.monotonic() + seconds
            return self._read(connection, self._read_head(connection))
        except OutOfTime:
            self._was_interrupted = True
            return None
        except BaseException as error:
            self._give_up()
            if isinstance(error, NETWORK_FAILURES):
                return error
            raise

    def _connect(self, seconds: float | None) -> Connection | None:
        """Returns None if the connection comes too late, because a call that has ended must not begin a write."""
        timeout = self._start.timeout
        connection = self._connections.open(timeout if seconds is None else min(timeout, seconds))
        deadline = self._start.request.deadline
        if deadline and not deadline.left():
            self._connections.keep(connection)
            return None
        self._connection = connection
        return connection

    def _read_head(self, connection: Connection) -> HTTPResponse:
        request = self._start.request
        method = request.method.upper()
        if self._was_interrupted:
            # `http.client` can't continue a response after an exception, so a new object reads the bytes again.
            response = HTTPResponse(cast(socket.socket, connection.wire), method=method)
            response.begin()
            return response
        path = self._connections.prefix + request.target
        connection.http.request(method, path, request.body, {**USER_AGENT, **self._headers})
        return connection.http.getresponse()

    def _read(self, connection: Connection, response: HTTPResponse) -> Response:
        headers = cast(Mapping[str, str], response.headers)
        if self._start.request.idle and response.status < 300:
            return Response(response.status, headers, unread=ArrivingBody(response, connection.wire))
        data = response.read()
        # After an interruption, the `HTTPConnection` still waits for its own response.
        if response.will_close or self._was_interrupted:
            self._disconnect()
        else:
            self._connection = None
            connection.wire.end_response()
            self._connections.keep(connection)
        return Response(response.status, headers, data)

    def _give_up(self) -> None:
        """Idle connections can all die without a sign, as when a node's address moves to another machine.

        So after one of them has brought no response, the next request must open a new connection.
        """
        self._disconnect()
        if self._is_reused:
            self._connections.close()

    def _disconnect(self) -> None:
        if self._connection:
            self._connection.wire.disconnect()


def wait_for_first(exchanges: Collection[Exchange], seconds: float) -> None:
    """Returns when one of the exchanges is done, or after `seconds`."""
    if len(exchanges) == 1:
        [only] = exchanges
        only.wait(seconds)
    else:
        wait([exchange.in_thread() for exchange in exchanges], seconds, FIRST_COMPLETED)


class ArrivingBody:
    """The `Body` of a stream or an export. Its connection serves no other request."""

    def __init__(self, response: HTTPResponse, wire: Wire) -> None:
        self._response = response
        self.wire = wire

    def read(self) -> bytes | Exception:
        try:
            data = self._response.read1(LINE_BYTES_MAX)
        except NETWORK_FAILURES as error:
            return error
        # `read1` does not report a body that is shorter than its Content-Length.
        if not data and self._response.length:
            return IncompleteRead(b"", self._response.length)
        return data

    def close(self) -> None:
        self._response.close()
        self.wire.disconnect()
