"""A socket for `http.client` that keeps a limit for a whole response. A socket's timeout begins anew with each read."""

import io
import select
import socket
import ssl
import time
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any


class OutOfTime(Exception):
    """The time `until` has come. Unlike after a timeout, the response can still be read."""


class Wire:
    """Has the methods of a socket that `http.client` calls: `sendall`, `makefile` and `close`."""

    def __init__(self, connected: socket.socket) -> None:
        self._socket = connected
        self._timeout = connected.gettimeout()
        self._poll = _poll_for(connected)
        self._unsent = bytearray()
        # What has arrived of the response, if the response has a limit.
        self._received = bytearray()
        # The seconds for which the node had been silent at the last `OutOfTime`.
        self._silent_for = 0.0
        # The seconds of silence that cause a `TimeoutError`.
        self.silence = 0.0
        # The time of `time.monotonic` that causes `OutOfTime`.
        self.until: float | None = None

    def sendall(self, data: bytes) -> None:
        """Only the first read sends the data. So headers and body share a packet, and all waits are within reads."""
        self._unsent += data

    def makefile(self, _mode: str) -> io.BufferedReader:
        """The response from its first byte on, also after `OutOfTime` has interrupted an earlier file."""
        return io.BufferedReader(_ResponseBytes(self, self._received))

    def close(self) -> None:
        """Does nothing, because `http.client` calls this method before the body of a last response has been read."""

    def end_response(self) -> None:
        self._received.clear()

    def is_usable(self) -> bool:
        """Between two requests, a socket has something to read only if the other side has given up the connection."""
        if not self._poll():
            return True
        # The exception is a connection that has served no request yet, where TLS still has its own messages to read.
        try:
            self._set_timeout(0)
            self._socket.recv(1)
        except OSError as error:
            return isinstance(error, ssl.SSLWantReadError)
        return False

    def receive_into(self, buffer: memoryview) -> int:
        if self._unsent:
            self._send()
        size = self._within_limits(self._socket.recv_into, buffer)
        if self.until is not None:
            self._received += buffer[:size]
        return size

    def interrupt(self) -> None:
        """Wakes up a thread that is reading."""
        # The socket may be closed already. The method of a TLS socket would also drop state that the thread uses.
        with suppress(OSError):
            socket.socket.shutdown(self._socket, socket.SHUT_RDWR)

    def disconnect(self) -> None:
        self._socket.close()

    # A client need not be closed, and a stream can be left with `break`.
    __del__ = disconnect

    def _send(self) -> None:
        try:
            while self._unsent:
                del self._unsent[: self._within_limits(self._socket.send, self._unsent)]
        except (BrokenPipeError, ConnectionResetError, ssl.SSLEOFError):
            # A server may refuse a long body before its end, and the refusal can still be read.
            self._unsent.clear()

    def _within_limits(self, transfer: Callable[[Any], int], buffer: bytearray | memoryview) -> int:
        patience = self.silence - self._silent_for
        seconds = patience if self.until is None else min(patience, self.until - time.monotonic())
        if seconds <= 0:
            raise OutOfTime
        self._set_timeout(seconds)
        try:
            size = transfer(buffer)
        except TimeoutError:
            if seconds == patience:
                raise TimeoutError(f"the node was silent for {self.silence} s") from None
            self._silent_for += seconds
            raise OutOfTime from None
        self._silent_for = 0
        return size

    def _set_timeout(self, seconds: float) -> None:
        # Each change is a system call.
        if seconds != self._timeout:
            self._socket.settimeout(seconds)
            self._timeout = seconds


class _ResponseBytes(io.RawIOBase):
    def __init__(self, wire: Wire, earlier: bytearray) -> None:
        self._wire = wire
        self._earlier = io.BytesIO(earlier)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        return self._earlier.readinto(buffer) or self._wire.receive_into(buffer)


def _poll_for(connected: socket.socket) -> Callable[[], object]:
    """Returns a function that tells without waiting whether the socket has something to read."""
    # Windows and eventlet lack `poll`. Elsewhere, `select` fails in a process with more than 1024 open files.
    if not hasattr(select, "poll"):
        return lambda: select.select([connected], [], [], 0)[0]
    poller = select.poll()
    poller.register(connected, select.POLLIN)
    return partial(poller.poll, 0)
