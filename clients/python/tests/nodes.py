"""Real nodes for the tests. LIKEWISE_BINARY is the program."""

import asyncio
import os
import re
import signal
import ssl
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeVar, cast

from blocking import BlockingClient, loop_in_thread
from likewise import AsyncLikewise, Likewise
from plain_http import plain_request
from proxy import Proxy

T = TypeVar("T")
TIMEOUT = 20


def binary() -> str:
    if "LIKEWISE_BINARY" not in os.environ:
        raise RuntimeError("LIKEWISE_BINARY is not set; set it to the path of the program likewise")
    return os.environ["LIKEWISE_BINARY"]


def wait_for(what: str, probe: Callable[[], T | None]) -> T:
    deadline = time.monotonic() + TIMEOUT
    while not (found := probe()):
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {TIMEOUT} s for {what}")
        time.sleep(0.02)
    return found


class Node:
    def __init__(self, folder: Path, *options: str) -> None:
        self._log = folder / "log"
        environment = {name: value for name, value in os.environ.items() if not name.startswith("LIKEWISE_")}
        command = [binary(), "serve", "--data", str(folder / "data"), "--http", "127.0.0.1:0", *options]
        with self._log.open("w") as log:
            self._process = subprocess.Popen(command, stdout=log, stderr=log, env=environment)

    @property
    def url(self) -> str:
        return wait_for("the address of the node", self._find_url)

    def _find_url(self) -> str | None:
        found = re.search(r"http://127\.0\.0\.1:\d+", self._log.read_text())
        if not found and self._process.poll() is not None:
            raise RuntimeError(f"the node has ended: {self._log.read_text()}")
        return found[0] if found else None

    def freeze(self) -> None:
        """The kernel still accepts connections for a frozen node, but the node never answers."""
        self._process.send_signal(signal.SIGSTOP)
        os.waitpid(self._process.pid, os.WUNTRACED)

    def thaw(self) -> None:
        self._process.send_signal(signal.SIGCONT)

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()


class Case(unittest.TestCase):
    """Starts nodes, proxies and clients that end with the test. The clients keep the order of their URLs."""

    def folder(self) -> Path:
        return Path(self.enterContext(tempfile.TemporaryDirectory()))

    def node(self, *options: str) -> Node:
        node = Node(self.folder(), *options)
        self.addCleanup(node.kill)
        return node

    def cluster(self) -> tuple[Node, Node]:
        first = self.node("--name", "a", "--cluster", "127.0.0.1:0", "--min-copies", "1")
        client = self.client(first.url)
        address = client.request("GET", "cluster")["members"][0]["address"]
        second = self.node("--name", "b", "--cluster", "127.0.0.1:0", "--min-copies", "1", "--join", address)
        wait_for("a link", lambda: any(one["linked"] for one in client.request("GET", "cluster")["members"][1:]))
        wait_for("readiness", lambda: plain_request("GET", f"{second.url}/readyz", TIMEOUT).status == 200)
        return first, second

    def proxy(self, node: Node, tls: ssl.SSLContext | None = None) -> Proxy:
        proxy = Proxy(node.url, tls)
        self.addCleanup(proxy.close)
        return proxy

    def client(self, *urls: str, **options: Any) -> Likewise:
        return self.enterContext(Likewise(urls, keep_order=True, **options))


class AsyncCase(Case, unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        # The debug mode of unittest records a traceback for each callback, which takes longer than the calls.
        asyncio.get_running_loop().set_debug(False)


class BothClients(Case):
    """Each subclass, such as `Reads`, gets a twin, `ReadsAsync`, in which `client` makes an `AsyncLikewise`."""

    def __init_subclass__(cls) -> None:
        super().__init_subclass__()
        if not issubclass(cls, WithAsyncClient):
            twin = type(f"{cls.__name__}Async", (WithAsyncClient, cls), {"__module__": cls.__module__})
            setattr(sys.modules[cls.__module__], twin.__name__, twin)


class WithAsyncClient(Case):
    def client(self, *urls: str, **options: Any) -> Likewise:
        client = BlockingClient(AsyncLikewise(urls, keep_order=True, **options), self.enterContext(loop_in_thread()))
        self.addCleanup(client.aclose)
        return cast(Likewise, client)
