"""A node on loopback, for the tests of the consumers in examples/."""

import os
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryFile
from urllib.request import urlopen

ROOT = Path(__file__).resolve().parents[3]
BINARY = os.environ.get("LIKEWISE_BINARY", str(ROOT / "target/release/likewise"))
DEADLINE = 60  # Seconds.


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


def eventually(what: str, expected: object, read: Callable[[], object]) -> None:
    end = time.monotonic() + DEADLINE
    while (found := read()) != expected:
        assert time.monotonic() < end, f"{what}: expected {expected!r}, found {found!r}"
        time.sleep(0.02)


@contextmanager
def running(command: list[str], **environment: str) -> Iterator[None]:
    """Runs a program during the block, and then kills the program without a warning."""
    with TemporaryFile("a+") as log:
        process = subprocess.Popen(command, env={**os.environ, **environment}, stdout=log, stderr=log)
        try:
            yield
            assert process.poll() is None, f"{command} has exited with {process.returncode}"
        except Exception as error:
            log.seek(0)
            error.add_note(f"output of {command}:\n{log.read()}")
            raise
        finally:
            process.kill()
            process.wait()


@contextmanager
def running_node(port: int, *options: str) -> Iterator[str]:
    """Runs a node during the block, and yields its URL."""
    url = f"http://127.0.0.1:{port}"

    def is_ready() -> bool:
        try:
            urlopen(f"{url}/readyz", timeout=DEADLINE).close()
        except OSError:
            return False
        return True

    with running([BINARY, "serve", "--http", f"127.0.0.1:{port}", *options]):
        eventually("the node is ready", True, is_ready)
        yield url
