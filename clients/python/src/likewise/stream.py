"""Server-Sent Events that continue after a lost connection."""

import json
import os
import random
import threading
from collections.abc import Iterator
from contextlib import suppress
from typing import Self, cast

from urllib3 import BaseHTTPResponse

from .answers import Event
from .errors import Unavailable
from .forks import take_over
from .transport import Transport, lines

# Seconds of silence after which a connection counts as lost. Nodes send at least a comment every 15 s.
IDLE_TIMEOUT = 40.0
# The longest pause before reconnecting, in seconds. Pauses are random, so that clients don't all return at once.
PAUSE_MAX = 0.5


class Stream:
    """An iterator over events, connected from its creation on. Use it in a `with` block, or call `close`.

    It resumes after the last event. If the node no longer has the changes since then, or is another node, a `gap` comes
    first. A `gap` also stands for more than 100 changes at once, and for likes that a deletion has removed.
    If reconnecting fails for `retry_for`, it raises `Unavailable` and ends; a new stream can take `last_id` as `after`.
    """

    def __init__(self, transport: Transport, target: str, after: str | None) -> None:
        self.last_id = after
        self._transport = transport
        self._target = target
        self._process = os.getpid()
        self._closed = threading.Event()
        self._response = self._connect()
        self._reading = threading.Lock()
        self._events = self._follow()

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> Event:
        if self._process != os.getpid() and self._reading.locked():
            # A thread of the parent was waiting for an event during the fork, so the lock would never be released.
            raise RuntimeError(f"process {self._process} is reading the stream; open a new one after the fork")
        self._process = take_over(self._process, "stream")
        with self._reading:
            if self._closed.is_set():
                raise StopIteration
            return next(self._events)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Ends the iteration, also if another thread is waiting for an event."""
        # After a fork, a shutdown would cut the connection of the parent.
        if self._process != os.getpid():
            return
        self._closed.set()
        # The connection may be closed already.
        with suppress(OSError, RuntimeError, ValueError):
            self._response.shutdown()
        # Otherwise the reader wakes up, and closes the response itself.
        if self._reading.acquire(blocking=False):
            self._response.close()
            self._reading.release()

    def _connect(self) -> BaseHTTPResponse:
        return self._transport.send("GET", self._target, idle=IDLE_TIMEOUT, last_id=self.last_id)

    def _follow(self) -> Iterator[Event]:
        while not self._closed.is_set():
            with suppress(Unavailable):
                yield from self._read()
            if not self._closed.wait(PAUSE_MAX * random.uniform(0.5, 1)):
                self._response = self._connect()
        self._response.close()

    def _read(self) -> Iterator[Event]:
        fields: dict[str, str] = {}
        for line in lines(self._response):
            if text := line.decode().removesuffix("\r"):
                name, _, value = text.partition(":")
                fields[name] = value.removeprefix(" ")
                continue
            # Only a complete event moves the id, so one that was cut off comes again.
            self.last_id = fields.get("id", self.last_id)
            if fields.get("event") in ("change", "count", "gap"):
                yield cast(Event, {"event": fields["event"], **json.loads(fields["data"])})
            fields = {}
