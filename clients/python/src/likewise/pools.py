"""The connections of the async client. A connection belongs to one event loop, so each loop has its own pool."""

import asyncio
import ssl
import sys
import time
import weakref
from collections import defaultdict
from collections.abc import AsyncGenerator, Awaitable, Hashable
from contextlib import suppress
from functools import partial
from typing import Any

from aiohttp import (
    ClientConnectorError,
    ClientError,
    ClientHandlerType,
    ClientRequest,
    ClientResponse,
    ClientSession,
    ConnectionTimeoutError,
    DummyCookieJar,
    TCPConnector,
    ThreadedResolver,
)
from aiohttp.client_proto import ResponseHandler
from aiohttp.connector import Connection

from .attempts import Unconnected
from .forks import PerProcess

# Calls that one event loop sends to one node at once, each on its own connection. Further calls wait for their turn.
CALLS_MAX = 100
# Seconds after which an idle connection is closed.
IDLE_CONNECTION_TIMEOUT = 15


class Turns:
    """Lets `CALLS_MAX` calls use one node at once.

    A waiting call gives up when the node has answered no call for `timeout` seconds. So a long line moves on at a
    healthy node, and the line of a silent node holds only the calls of the last two timeouts.
    """

    def __init__(self) -> None:
        self._free = asyncio.Semaphore(CALLS_MAX)
        self._last_answer = time.monotonic()

    async def take(self, timeout: float) -> None:
        """Waits for a turn, which the caller must give back."""
        while self._free.locked():
            with suppress(TimeoutError):
                async with asyncio.timeout(timeout):
                    await self._free.acquire()
                    return
            if time.monotonic() - self._last_answer >= timeout:
                raise TimeoutError(f"the node has answered no call for {timeout} s")
        await self._free.acquire()

    def note_answer(self) -> None:
        self._last_answer = time.monotonic()

    def give_back(self) -> None:
        self._free.release()


class _Unconnected(ClientError, Unconnected):
    pass


async def _send_once(request: ClientRequest, send: ClientHandlerType) -> ClientResponse:
    """aiohttp repeats a request at the same node after some of its own exceptions. Retries are up to the steps."""
    try:
        return await send(request)
    except ClientError as error:
        wrapper = _Unconnected if isinstance(error, (ClientConnectorError, ConnectionTimeoutError)) else ClientError
        raise wrapper(f"{type(error).__name__}: {error}") from error


class _Connector(TCPConnector):
    def __init__(self, **options: Any) -> None:
        super().__init__(**options)
        # For each node, the connections that no request uses. aiohttp may have closed some of them.
        self._idle: defaultdict[Hashable, weakref.WeakSet[ResponseHandler]] = defaultdict(weakref.WeakSet)
        # The requests that have taken an idle connection.
        self._reusing: weakref.WeakSet[ClientRequest] = weakref.WeakSet()

    async def close_idle_after_failure(self, request: ClientRequest, send: ClientHandlerType) -> ClientResponse:
        """Idle connections can all die without a sign, as when a node's address moves to another machine.

        So after one of them has brought no response, this middleware makes the next request open a new connection.
        """
        try:
            return await send(request)
        # A timeout or a deadline arrives here as a cancellation.
        except BaseException:
            if request in self._reusing:
                for protocol in self._idle[request.connection_key]:
                    if protocol.transport and protocol.is_connected():
                        protocol.transport.abort()
            raise

    async def connect(self, req: ClientRequest, *arguments: Any, **options: Any) -> Connection:
        """Returns a connection whose socket closes at once if aiohttp does not keep the connection after the request.

        With TLS, asyncio would wait 30 s for a silent node to confirm the end, and cancelled calls would pile up.
        Without TLS, asyncio would wait only for the rest of a body to be sent.
        """
        connection = await super().connect(req, *arguments, **options)
        self._note_use(req, connection)
        if not req.is_ssl() and not req.body:
            return connection
        transport = connection.transport
        loop = asyncio.get_running_loop()

        def abort_if_closing() -> None:
            if transport is not None and transport.is_closing():
                transport.abort()

        def check_after_release() -> None:
            # aiohttp calls this function just before it keeps or closes the connection.
            if transport is not None and not transport.is_closing():
                loop.call_soon(abort_if_closing)

        connection.add_callback(check_after_release)
        return connection

    def _note_use(self, request: ClientRequest, connection: Connection) -> None:
        protocol = connection.protocol
        assert protocol is not None, "a new `Connection` has been released"
        idle = self._idle[request.connection_key]
        if protocol in idle:
            idle.remove(protocol)
            self._reusing.add(request)
        connection.add_callback(partial(idle.add, protocol))

    def __del__(self, _warnings: object = None) -> None:
        """Does nothing, because a client need not be closed.

        The method of aiohttp logs an error. In a forked process, it also takes the sockets out of the parent's loop.
        """


class Pool:
    def __init__(self, tls: ssl.SSLContext | None, keeps_connections: bool) -> None:
        self.connector = _Connector(
            # `Turns` limits the calls. Each stream needs a connection for as long as the application keeps it open.
            limit=0,
            force_close=not keeps_connections,
            keepalive_timeout=IDLE_CONNECTION_TIMEOUT if keeps_connections else None,
            # This is the resolver of the system, as in the sync client, even if aiodns is installed.
            resolver=ThreadedResolver(),
            ssl=tls or True,
        )
        # Like the sync client, the session ignores cookies, .netrc and the variables for proxies.
        self.session = ClientSession(
            connector=self.connector,
            connector_owner=False,
            cookie_jar=DummyCookieJar(),
            trust_env=False,
            middlewares=[_send_once, self.connector.close_idle_after_failure],
            # A proxy that compresses a stream holds its events back.
            headers={"Accept-Encoding": "identity"},
            skip_auto_headers=["Accept", "Content-Type"],
        )
        # A client need not be closed, but a session that still has its connector would log an error at its end.
        weakref.finalize(self, self.session.detach)
        self.turns: defaultdict[str, Turns] = defaultdict(Turns)
        self.users = 0
        self.is_retired = False
        self.lifetime = _lifetime(self.connector)

    async def close_if_unused(self) -> None:
        if self.is_retired and self.users == 0:
            await self.lifetime.aclose()


async def _lifetime(connector: TCPConnector) -> AsyncGenerator[None]:
    """Closes the connections when `asyncio.run` ends, or when the application has dropped the client.

    An event loop has no hook for either moment, but at both it closes the async generators that it has started.
    """
    try:
        yield
    finally:
        await connector.close()


def _begin(lifetime: AsyncGenerator[None]) -> Awaitable[None]:
    """Starts the generator, which the loop will close unless the program is exiting.

    A loop that is still open at the exit never runs again, and Python 3.13 would warn about the unfinished closing.
    """
    hooks = sys.get_asyncgen_hooks()
    is_exiting = sys.is_finalizing

    def finalize(generator: AsyncGenerator[Any, Any]) -> None:
        if hooks.finalizer and not is_exiting():
            hooks.finalizer(generator)

    # A generator keeps the hooks that are set at its first step.
    sys.set_asyncgen_hooks(finalizer=finalize)
    try:
        return anext(lifetime)
    finally:
        sys.set_asyncgen_hooks(*hooks)


class Pools:
    """One pool for each event loop that uses the client. A pool is created by its first request."""

    def __init__(self, tls: ssl.SSLContext | None, *, keeps_connections: bool) -> None:
        self._tls = tls
        self._keeps_connections = keeps_connections
        self._pools: PerProcess[dict[asyncio.AbstractEventLoop, Pool]] = PerProcess(dict)

    async def close(self) -> None:
        """Closes the pool of the running loop when its requests have ended. A later request creates a new pool."""
        if pool := self._pools.get().pop(asyncio.get_running_loop(), None):
            pool.is_retired = True
            await pool.close_if_unused()

    async def current(self) -> Pool:
        """The pool of the running loop. A request counts itself in `users`, so that the pool stays open."""
        pools = self._pools.get()
        running = asyncio.get_running_loop()
        pool = pools.get(running)
        if pool is None or pool.connector.closed:
            # The loops of other threads may change the dictionary meanwhile, so this iterates over a copy.
            for loop in pools.copy():
                if loop.is_closed():
                    pools.pop(loop, None)
            pool = Pool(self._tls, self._keeps_connections)
            pools[running] = pool
            await _begin(pool.lifetime)
        return pool
