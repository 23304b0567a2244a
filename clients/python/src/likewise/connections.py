"""The connections of the client for threads, and the pool that keeps them between two requests."""

import socket
import ssl
from collections import deque
from contextlib import suppress
from http.client import HTTP_PORT, HTTPS_PORT, HTTPConnection
from typing import NamedTuple
from urllib.parse import quote, urlsplit

from .attempts import Unconnected
from .wire import Wire

# Idle connections that are kept for each node. More threads open more, and close them after the request.
CONNECTIONS_KEPT = 32


class Connection(NamedTuple):
    """`http` writes its requests to `wire`, and reads the responses from there."""

    http: HTTPConnection
    wire: Wire


class Connections:
    """The connections to one node. The methods of a deque are atomic, so threads need no lock."""

    def __init__(self, url: str, tls: ssl.SSLContext | None) -> None:
        self._url = urlsplit(url)
        self._tls = tls
        self._idle: deque[Connection] = deque()
        # The path below which a proxy offers the node.
        self.prefix = quote(self._url.path, safe="/%!$&'()*+,;=:@")

    def take(self) -> Connection | None:
        """Returns the idle connection that was used last, and that the node has not closed meanwhile."""
        while True:
            try:
                connection = self._idle.pop()
            except IndexError:
                return None
            if connection.wire.is_usable():
                return connection
            connection.wire.disconnect()

    def keep(self, connection: Connection) -> None:
        self._idle.append(connection)
        if len(self._idle) > CONNECTIONS_KEPT:
            self._close_oldest()

    def close(self) -> None:
        """Closes the idle connections."""
        for _ in range(len(self._idle)):
            self._close_oldest()

    def open(self, timeout: float) -> Connection:
        """The timeout holds for each address of the node, and for TLS. Nothing limits the lookup of a name."""
        default_port = HTTPS_PORT if self._url.scheme == "https" else HTTP_PORT
        try:
            http = HTTPConnection(self._url.hostname or "", self._url.port or default_port)
            wire = Wire(self._connect(http.host, http.port, timeout))
        # An invalid port or name causes a `ValueError`.
        except (OSError, ValueError) as error:
            raise Unconnected(f"no connection to {self._url.netloc}: {error}") from error
        # The header Host leaves out the default port.
        http.default_port = default_port
        http.sock = wire
        return Connection(http, wire)

    def _connect(self, host: str, port: int, timeout: float) -> socket.socket:
        plain = socket.create_connection((host, port), timeout)
        try:
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, True)
            if self._url.scheme == "http":
                return plain
            self._tls = self._tls or ssl.create_default_context()
            # A certificate names a host without the dot that ends an absolute name.
            return self._tls.wrap_socket(plain, server_hostname=host.removesuffix("."))
        except BaseException:
            plain.close()
            raise

    def _close_oldest(self) -> None:
        # Other threads may have taken all connections.
        with suppress(IndexError):
            self._idle.popleft().wire.disconnect()
