"""Finds the connections that this process has left open."""

import asyncio
import os
import select
import socket
from collections.abc import Callable
from contextlib import suppress
from urllib.parse import urlsplit

from nodes import TIMEOUT


def read_each_connection(url: str, read: Callable[[socket.socket], int]) -> set[int]:
    """The results of `read` for the connections to a server."""
    results = set()
    for descriptor in os.listdir("/dev/fd"):
        # Most descriptors are not connected sockets.
        with suppress(OSError):
            connection = socket.socket(fileno=int(descriptor))
            try:
                if connection.getpeername() == ("127.0.0.1", urlsplit(url).port):
                    results.add(read(connection))
            finally:
                connection.detach()
    return results


def connections_to(url: str) -> set[int]:
    """The local ports of the connections to a server."""
    return read_each_connection(url, lambda connection: connection.getsockname()[1])


def has_unread_bytes(url: str) -> bool:
    """Whether bytes of a server have arrived that no client has read."""
    return any(read_each_connection(url, lambda connection: len(select.select([connection], [], [], 0)[0])))


async def wait_for_connections(url: str, number: int) -> None:
    """The wait is shorter than the life of an idle connection, whose end would otherwise hide a leak."""
    async with asyncio.timeout(TIMEOUT / 2):
        while len(connections_to(url)) != number:
            await asyncio.sleep(0.01)
