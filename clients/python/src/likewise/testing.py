"""An empty node for each test of an application. For pytest, the package also has the fixture `likewise_node`."""

import os
import re
import shutil
import subprocess
import sysconfig
import tempfile
import time
import unittest
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .client import Likewise

__all__ = ["TemporaryNode", "TemporaryNodeMixin", "temporary_node"]

# Seconds that a node may take to start, and between two looks at its output. A start takes a few milliseconds.
START_TIMEOUT = 30
START_POLL = 0.002
# The line that a node prints when it is ready, as text or with `--log-format json`.
READY = re.compile(r"(?:serving|url)\W+(http://127\.0\.0\.1:\d+)\D")


class TemporaryNode(Likewise):
    """The client of a temporary node. Give `url` to the application that you test."""

    def __init__(self, url: str, process: subprocess.Popen[bytes]) -> None:
        # A node that has stopped never comes back, so retries would only delay the test.
        super().__init__(url, retry_for=0)
        self.url = url
        self._process = process

    def stop(self) -> None:
        """Stops the node early, so that a test can see what the application does while Likewise is down."""
        self._process.kill()
        self._process.wait()


@contextmanager
def temporary_node(*flags: str) -> Iterator[TemporaryNode]:
    """Starts an empty node in memory, on a free port of this machine, and yields its client.

    `flags` are added to `likewise serve`, as in `temporary_node("--kinds", "like,star")`.
    """
    command = [_find_program(), "serve", "--in-memory", "--http", "127.0.0.1:0", *flags]
    # The settings of a real node, such as LIKEWISE_JOIN, could send the likes of a test to a real cluster.
    environment = {name: value for name, value in os.environ.items() if not name.startswith("LIKEWISE_")}
    # The output goes to a file, because a pipe that nobody reads would block the node.
    with (
        tempfile.NamedTemporaryFile(prefix="likewise-", suffix=".log") as log,
        subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment) as process,
    ):
        try:
            with TemporaryNode(_wait_for_url(process, Path(log.name)), process) as node:
                yield node
        finally:
            process.kill()


class TemporaryNodeMixin(unittest.TestCase):
    """Gives each test its own node, as `self.likewise_node`. If you override `setUp`, call `super().setUp()` first."""

    likewise_node: TemporaryNode

    def setUp(self) -> None:
        super().setUp()
        self.likewise_node = self.enterContext(temporary_node())


def _find_program() -> str:
    # A wheel installs the program beside the environment's other scripts, and that folder need not be on PATH.
    scripts = sysconfig.get_path("scripts")
    program = shutil.which("likewise", path=scripts) or shutil.which("likewise")
    if program is None:
        raise FileNotFoundError(
            f"the program `likewise` is neither in {scripts} nor on PATH; "
            "install its wheel in this environment, or add its folder to PATH"
        )
    return program


def _wait_for_url(process: subprocess.Popen[bytes], log: Path) -> str:
    end = time.monotonic() + START_TIMEOUT
    while process.poll() is None and time.monotonic() < end:
        if found := READY.search(log.read_text(errors="replace")):
            return found[1]
        time.sleep(START_POLL)
    problem = f"has printed no URL within {START_TIMEOUT} s" if process.poll() is None else "has exited"
    raise RuntimeError(f"the temporary node {problem}; its output was:\n{log.read_text(errors='replace')}")
