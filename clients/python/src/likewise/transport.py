"""HTTP requests with retries and failover. Every request is safe to repeat: that is up to the caller."""

import json
import random
import re
import ssl
import threading
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from functools import partial
from itertools import count
from typing import Any
from urllib.parse import quote, urlencode, urlsplit

from urllib3 import BaseHTTPResponse, PoolManager, Timeout
from urllib3.exceptions import HTTPError

from .deadline import Deadline
from .errors import LikewiseError, Refused, Unavailable
from .forks import PerProcess
from .ids import Id, id_text
from .rotation import Rotation

Token = str | Callable[[], str] | None

TEMPORARY = (408, 429, 502, 503, 504)
# Seconds between two rounds of attempts. The wait doubles with each round.
BACKOFF_MIN = 0.1
BACKOFF_MAX = 2.0
# Idle connections that are kept for each node. More threads open more, and close them after the request.
CONNECTIONS_KEPT = 32
# A line of a stream or an export has a few KiB at most.
LINE_BYTES_MAX = 1 << 16
# The header of a node that is not current, and so may lack new likes.
STALE = "Likewise-Stale"
# The same for a page of the change feed. Nodes of earlier releases have only this header.
ALONE = "Likewise-Alone"


@dataclass(frozen=True)
class LongPoll:
    """A read of the change feed that a node may hold for `wait` seconds. No attempt begins once `abandoned` is set."""

    wait: float
    abandoned: threading.Event


class Transport:
    def __init__(
        self, urls: Sequence[str], token: Token, timeout: float, retry_for: float, tls: ssl.SSLContext | None
    ) -> None:
        if not urls:
            raise ValueError("the list of URLs is empty; name at least one node")
        for url in urls:
            parts = urlsplit(url)
            if "@" in parts.netloc:
                raise ValueError(f"the URL of {parts.hostname} has a user or a password; use `token` instead")
            if parts.scheme not in ("http", "https") or not parts.hostname or parts.query or parts.fragment:
                raise ValueError(f"{url!r} is not the URL of a node; write it like 'http://127.0.0.1:8080'")
        self._urls = [url.rstrip("/") for url in urls]
        self._rotation = Rotation(len(urls))
        self._token = token
        self._timeout = timeout
        self._retry_for = retry_for
        self._pool = PerProcess(
            lambda: PoolManager(num_pools=len(urls), maxsize=CONNECTIONS_KEPT, retries=False, ssl_context=tls)
        )

    def close(self) -> None:
        self._pool.get().clear()

    def json(
        self,
        method: str,
        target: str,
        body: object = None,
        *,
        poll: LongPoll | None = None,
        deadline: Deadline | None = None,
    ) -> Any:
        """Sends a request, and returns the JSON of the response."""
        response = self.send(method, target, body, poll=poll, deadline=deadline)
        try:
            return json.loads(response.data)
        except ValueError:
            raise Refused(response.status, response.data) from None

    def send(
        self,
        method: str,
        target: str,
        body: object = None,
        *,
        idle: float | None = None,
        last_id: str | None = None,
        accept: str | None = None,
        poll: LongPoll | None = None,
        deadline: Deadline | None = None,
    ) -> BaseHTTPResponse:
        """Returns the first successful response. With `idle`, its body is unread, and may pause for that long."""
        data = None if body is None else json.dumps(body, ensure_ascii=False, separators=(",", ":")).encode()
        held = poll.wait if poll else 0
        media_type = None if data is None else "application/json"
        optional = {"Content-Type": media_type, "Last-Event-ID": last_id, "Accept": accept}
        headers = {name: value for name, value in optional.items() if value}
        attempts = count()

        def attempt(index: int) -> BaseHTTPResponse:
            if poll and poll.abandoned.is_set():
                raise Unavailable(f"{method} {target} was abandoned")
            url, is_first = self._urls[index] + target, next(attempts) == 0
            response = self._attempt(method, url, data, idle, headers, held, deadline, is_first)
            if STALE in response.headers or ALONE in response.headers:
                self._rotation.marked(index)
            elif response.status < 300:
                self._rotation.succeeded(index)
            return response

        # The time for which a node has held the request must not use up the time for retries.
        retry_until = None if held else time.monotonic() + self._retry_for
        backoff = BACKOFF_MIN
        failure: Exception = TimeoutError("the earlier requests of the call have used up the time")
        while True:
            wait = backoff * random.uniform(0.5, 1)
            first = self._rotation.in_use
            for offset in range(len(self._urls)):
                index = (first + offset) % len(self._urls)
                if deadline and not deadline.left():
                    raise Unavailable(f"{method} {target} has missed {deadline}: {failure}") from failure
                try:
                    response = attempt(index)
                    if response.status < 300:
                        return self._prefer_linked(response, index, attempt) if poll else response
                    failure = Refused(response.status, response.data, response.headers.get("Location"))
                except HTTPError as error:
                    failure = error
                    self._rotation.failed(index)
                    continue
                if response.status not in TEMPORARY:
                    raise failure
                retry_after = response.headers.get("Retry-After", "")
                wait = max(wait, int(retry_after) if retry_after.isdecimal() else 0)
                # Each node has its own limits, so moving on would evade them.
                if response.status == 429:
                    break
                self._rotation.failed(index)
            if retry_until is None:
                retry_until = time.monotonic() + self._retry_for
            if time.monotonic() + wait > retry_until or (deadline and wait >= deadline.left()):
                raise Unavailable(f"{method} {self._urls[index]}{target} failed: {failure}") from failure
            time.sleep(wait)
            backoff = min(2 * backoff, BACKOFF_MAX)

    def _prefer_linked(
        self, response: BaseHTTPResponse, index: int, attempt: Callable[[int], BaseHTTPResponse]
    ) -> BaseHTTPResponse:
        """Follows the search with one read of the change feed, and returns the page of the node where it stops.

        A page of a node that is alone could say that the consumer has caught up, or could begin a replay.
        """
        if ALONE not in response.headers:
            return response
        pages = {index: response}
        while (other := self._rotation.in_use) not in pages:
            pages[other] = response
            with suppress(HTTPError):
                if (page := attempt(other)).status < 300:
                    if ALONE not in page.headers:
                        return page
                    pages[other] = page
                    continue
            self._rotation.failed(other)
        # The node may be the last one that runs, and then it has the best answer that there is.
        return pages[other]

    def _attempt(
        self,
        method: str,
        url: str,
        data: bytes | None,
        idle: float | None,
        headers: dict[str, str],
        held: float,
        deadline: Deadline | None,
        is_first: bool,
    ) -> BaseHTTPResponse:
        if token := self._token() if callable(self._token) else self._token:
            # Checked here, because the error of the HTTP library would show the token.
            if not re.fullmatch(r"[!-~]+", token.strip()):
                raise ValueError("the token has spaces or characters beyond ASCII; pass it without 'Bearer'")
            headers = {**headers, "Authorization": f"Bearer {token.strip()}"}
        pool = self._pool.get()
        request = partial(pool.request, method, url, data, headers=headers, redirect=False, preload_content=not idle)
        if deadline:
            return deadline.enforce(lambda left: request(timeout=min(self._timeout, left)), is_first=is_first)
        return request(timeout=Timeout(connect=self._timeout, read=idle or self._timeout + held))


def lines(response: BaseHTTPResponse) -> Iterator[bytes]:
    """Yields each complete line as soon as it arrives. Closes the response at the end."""
    rest = b""
    try:
        while chunk := response.read1(LINE_BYTES_MAX):
            *complete, rest = (rest + chunk).split(b"\n")
            if len(rest) > LINE_BYTES_MAX:
                raise LikewiseError("the response has an endless line; check that the URL leads to a Likewise node")
            yield from complete
    except HTTPError as error:
        raise Unavailable(f"the response was cut off: {error}") from error
    finally:
        response.close()
        response.release_conn()


def target(path: Sequence[Id], query: Mapping[str, object]) -> str:
    """The path below /v1 and the query of a request. Parameters that are None are left out."""
    parts = [id_text(part) for part in path]
    for part in parts:
        # URLs lose such parts, so an unlike could become the deletion of a post.
        if part in ("", ".", ".."):
            raise ValueError(f"{part!r} can't be an id in a URL; use another id")
    pairs = [
        (name, _text(one))
        for name, value in query.items()
        for one in (value if isinstance(value, list) else [value])
        if one is not None
    ]
    joined = "/v1/" + "/".join(quote(part, safe="") for part in parts)
    return f"{joined}?{urlencode(pairs, quote_via=quote)}" if pairs else joined


def _text(value: object) -> str:
    match value:
        case bool():
            return str(value).lower()
        case timedelta():
            return f"{int(value.total_seconds())}s"
        case datetime() if value.tzinfo is None:
            raise ValueError(f"the time {value} has no time zone; give it one, such as datetime.UTC")
        case datetime():
            return value.astimezone(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    return str(value)
