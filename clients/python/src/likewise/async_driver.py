"""Runs steps in an event loop, with aiohttp. Only `AsyncLikewise` imports this module, when a client is created."""

import asyncio
import inspect
import os
import ssl
from collections.abc import Awaitable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from functools import lru_cache
from typing import TypeVar

from aiohttp import ClientError, ClientResponse, ClientSession, ClientTimeout
from aiohttp.http import HttpProcessingError
from yarl import URL

from .pools import Pool, Pools
from .steps import Call, Effect, Pause, Read, Response, Start, Steps, Wait
from .transport import AsyncToken, headers_with_token

T = TypeVar("T")
Task = asyncio.Task[Response | Exception]

# `OSError` includes `TimeoutError` and the errors of TLS.
NETWORK_FAILURES = (ClientError, HttpProcessingError, OSError)


@dataclass(slots=True, eq=False)
class _Done:
    """An `Attempt` that has needed no task."""

    outcome: Response | Exception

    def done(self) -> bool:
        return True

    def result(self) -> Response | Exception:
        return self.outcome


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
            while True:
                try:
                    effect = steps.send(result)
                except StopIteration as end:
                    value: T = end.value
                    return value
                result = await self._perform(effect, tasks)
        finally:
            steps.close()
            if tasks:
                await _cancel(tasks)

    async def _perform(self, effect: Effect, tasks: list[Task]) -> object:
        match effect:
            case Start() if effect.request.deadline:
                tasks.append(asyncio.create_task(self._attempt(effect), name="likewise call"))
                return tasks[-1]
            case Start():
                return _Done(await self._attempt(effect))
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
        token = self._token
        if callable(token):
            made = token()
            token = await made if inspect.isawaitable(made) else made
        headers = headers_with_token(request, token)
        pool = await (self._streams if request.idle else self._calls).current()
        pool.users += 1
        try:
            # A stream or a long poll would keep its turn for long, and likes would have to wait.
            if request.idle or request.held:
                return await _exchange(pool.session, start, headers)
            return await _exchange_in_turn(pool, start, headers)
        except NETWORK_FAILURES as error:
            return error
        finally:
            pool.users -= 1
            if pool.is_retired:
                await pool.close_if_unused()


async def _cancel(tasks: list[Task]) -> None:
    # A call that has succeeded needs no further turn of the loop.
    if all(task.done() and not task.cancelled() and task.exception() is None for task in tasks):
        return
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)


async def _exchange_in_turn(pool: Pool, start: Start, headers: Mapping[str, str]) -> Response:
    turns = pool.turns[start.node_url]
    await turns.take(start.timeout)
    try:
        deadline = start.request.deadline
        if deadline and not deadline.left():
            raise TimeoutError(f"the wait for a token or for a connection has used up {deadline}")
        response = await _exchange(pool.session, start, headers)
        turns.note_answer()
        return response
    finally:
        turns.give_back()


async def _exchange(session: ClientSession, start: Start, headers: Mapping[str, str]) -> Response:
    request = start.request
    sending = session.request(
        request.method,
        URL(start.url, encoded=True),
        data=request.body,
        headers=headers,
        allow_redirects=False,
        timeout=_connect_timeout(start.timeout),
    )
    response = await _within(start.read_timeout, sending)
    if request.idle and response.status < 300:
        return Response(response.status, response.headers, unread=_Body(response, request.idle))
    try:
        # Most bodies arrive with their headers, and so need no timer.
        chunks = [response.content.read_nowait()]
        while not response.content.at_eof():
            chunks.append(await _within(start.read_timeout, response.content.readany()))
    finally:
        # A complete response has already returned its connection to the pool. Any other response loses its connection.
        response.close()
    return Response(response.status, response.headers, b"".join(chunks))


@lru_cache(maxsize=16)
def _connect_timeout(seconds: float) -> ClientTimeout:
    return ClientTimeout(connect=seconds)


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
