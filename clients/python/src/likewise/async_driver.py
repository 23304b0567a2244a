"""Runs steps in an event loop, with aiohttp. Only `AsyncLikewise` imports this module, when a client is created."""

import asyncio
import inspect
import os
import ssl
from collections.abc import Awaitable, Mapping
from contextlib import closing, nullcontext, suppress
from typing import TypeVar, cast

from aiohttp import (
    ClientConnectorError,
    ClientError,
    ClientHandlerType,
    ClientRequest,
    ClientResponse,
    ClientSession,
    ClientTimeout,
    ConnectionTimeoutError,
    DummyCookieJar,
)
from aiohttp.http import HttpProcessingError
from yarl import URL

from .attempts import Unconnected
from .pools import Pool, Pools
from .steps import Call, Effect, Pause, Read, Response, Start, Steps, Wait
from .transport import AsyncToken, headers_with_token

T = TypeVar("T")
Task = asyncio.Task[Response | Exception]

# `OSError` includes `TimeoutError` and the errors of TLS.
NETWORK_FAILURES = (ClientError, HttpProcessingError, OSError)


class _Unconnected(ClientError, Unconnected):
    pass


class AsyncDriver:
    def __init__(self, token: AsyncToken, tls: ssl.SSLContext | None) -> None:
        self._token = token
        self._calls = Pools(tls, keeps_connections=True)
        # These pools have no idle connections, so `close` can leave them and their open streams alone.
        self._streams = Pools(tls, keeps_connections=False)

    async def close(self) -> None:
        await self._calls.close()

    async def run(self, steps: Steps[T]) -> T:
        """Returns the result of the steps. No attempt outlives this call, even if the call is cancelled."""
        tasks: list[Task] = []
        result: object = None
        try:
            with closing(steps):
                while True:
                    try:
                        effect = steps.send(result)
                    except StopIteration as end:
                        return cast(T, end.value)
                    result = await self._perform(effect, tasks)
        finally:
            await _cancel(tasks)

    async def _perform(self, effect: Effect, tasks: list[Task]) -> object:
        match effect:
            case Start() if effect.request.deadline:
                tasks.append(asyncio.create_task(self._attempt(effect), name="likewise call"))
                return tasks[-1]
            case Start():
                outcome = await self._attempt(effect)
                attempt = asyncio.get_running_loop().create_future()
                attempt.set_result(outcome)
                return attempt
            case Wait():
                return await asyncio.wait(effect.attempts, timeout=effect.seconds, return_when=asyncio.FIRST_COMPLETED)
            case Pause():
                await asyncio.sleep(effect.seconds)
                return None
            case Read():
                return await effect.body.read()
            case Call():
                return await effect.method()

    async def _attempt(self, start: Start) -> Response | Exception:
        request = start.request
        token = self._token() if callable(self._token) else self._token
        if inspect.isawaitable(token):
            token = await token
        headers = headers_with_token(request, token)
        url = URL(start.url, encoded=True)
        pools = self._streams if request.idle else self._calls
        try:
            async with pools.use() as pool:
                # A stream or a long poll would keep its turn for long, and likes would have to wait.
                is_long = request.idle or request.held
                async with nullcontext() if is_long else pool.turns[url.raw_authority].take(start.timeout):
                    if request.deadline and not request.deadline.left():
                        raise TimeoutError(f"the wait for a token or for a connection has used up {request.deadline}")
                    response = await _send(pool, start, url, headers)
                    if request.idle and response.status < 300:
                        return Response(response.status, response.headers, unread=_Body(response, request.idle))
                    return Response(response.status, response.headers, await _read_all(response, start.read_timeout))
        except NETWORK_FAILURES as error:
            return error


async def _cancel(tasks: list[Task]) -> None:
    for task in tasks:
        task.cancel()
    if tasks:
        await asyncio.gather(*tasks, return_exceptions=True)


async def _send(pool: Pool, start: Start, url: URL, headers: Mapping[str, str]) -> ClientResponse:
    """Returns when the headers of the response have arrived."""
    # The session holds only settings. Like urllib3, it ignores cookies, .netrc and the variables for proxies.
    async with ClientSession(
        connector=pool.connector,
        connector_owner=False,
        cookie_jar=DummyCookieJar(),
        trust_env=False,
        timeout=ClientTimeout(connect=start.timeout),
        middlewares=[_send_once],
        # A proxy that compresses a stream holds its events back.
        headers={"Accept-Encoding": "identity"},
        skip_auto_headers=["Accept", "Content-Type"],
    ) as session:
        sending = session.request(
            start.request.method, url, data=start.request.body, headers=headers, allow_redirects=False
        )
        return await _within(start.read_timeout, sending)


async def _send_once(request: ClientRequest, send: ClientHandlerType) -> ClientResponse:
    """aiohttp repeats a request at the same node after some of its own exceptions. Retries are up to the steps."""
    try:
        return await send(request)
    except ClientError as error:
        wrapper = _Unconnected if isinstance(error, (ClientConnectorError, ConnectionTimeoutError)) else ClientError
        raise wrapper(f"{type(error).__name__}: {error}") from error


async def _read_all(response: ClientResponse, timeout: float) -> bytes:
    chunks = []
    # A complete response has already returned its connection to the pool. Any other response loses its connection.
    with closing(response):
        while chunk := await _within(timeout, response.content.readany()):
            chunks.append(chunk)
    return b"".join(chunks)


async def _within(seconds: float, waiting: Awaitable[T]) -> T:
    limit = asyncio.timeout(seconds)
    try:
        async with limit:
            return await waiting
    except TimeoutError:
        if limit.expired():
            raise TimeoutError(f"the node was silent for {seconds} s") from None
        raise


class _Body:
    def __init__(self, response: ClientResponse, timeout: float) -> None:
        self._response = response
        self._timeout = timeout
        self._loop = asyncio.get_running_loop()
        self._process = os.getpid()
        self._is_closed = False

    async def read(self) -> bytes | Exception:
        if self._is_closed or self._loop is not asyncio.get_running_loop():
            return ConnectionError("the connection was closed, or belongs to another event loop")
        try:
            return await _within(self._timeout, self._response.content.readany())
        except NETWORK_FAILURES as error:
            return error

    def close(self) -> None:
        # The garbage collector can call this method in any thread, in a forked process, and after the end of the loop.
        if not self._is_closed and self._process == os.getpid():
            with suppress(RuntimeError):
                self._loop.call_soon_threadsafe(self._response.close)
        self._is_closed = True

    # This closes the stream that an application has left with `break`.
    __del__ = close
