"""Tests the manual's recipes for proxies while nodes are overloaded. `run` runs this file.

A control group gives each node a small part of a core, so that little load is too much. Control groups need root.

    python3 verify/interop/proxies/proxy_peak.py BINARY [blog|caddy|cluster|haproxy]...
"""

import os
import selectors
import socket
import time
from collections import OrderedDict
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

from proxy_requests import answer, check_all_requests, open_stream, wait_for_count
from proxy_scene import Address, Scene, check_recipes

# The processor time of a node in each 100 ms, in microseconds, as in the benchmark of overload.
# With half of it, the 256 requests that nginx admits to a node would take as long as a client waits.
QUOTA = 2_000
SECONDS = 16
PEAK_FACTOR = 3
CLIENTS_PER_NODE = 64
CLIENT_TIMEOUT = 3
# The part of the capacity that must be left during the peak.
SHARE_MIN = 0.4


@contextmanager
def throttled(pid: int) -> Iterator[None]:
    is_version_1 = Path("/sys/fs/cgroup/cpu/cpu.cfs_quota_us").exists()
    root = Path("/sys/fs/cgroup/cpu" if is_version_1 else "/sys/fs/cgroup")
    group = root / f"likewise-peak-{pid}"
    with ExitStack() as stack:
        group.mkdir()
        stack.callback(group.rmdir)
        (group / ("cpu.cfs_quota_us" if is_version_1 else "cpu.max")).write_text(str(QUOTA))
        (group / "cgroup.procs").write_text(str(pid))
        stack.callback((root / "cgroup.procs").write_text, str(pid))
        yield


class Load:
    """Clients that like and count in equal parts. A client reuses an idle connection, and closes it when giving up.

    With asyncio, or with a new connection for each request, this process would be overloaded before the nodes are.
    """

    def __init__(self, address: Address) -> None:
        self.address = address
        self.began = time.monotonic()
        self.sent = 0
        self.successes: list[float] = []
        self.selector = selectors.DefaultSelector()
        self.idle: set[socket.socket] = set()
        # The connections with a request in progress, the oldest first.
        self.deadlines: OrderedDict[socket.socket, float] = OrderedDict()

    def elapsed(self) -> float:
        return time.monotonic() - self.began

    def rate(self) -> float:
        """The successes in a second, in the second half of the time."""
        return sum(SECONDS / 2 <= moment < SECONDS for moment in self.successes) / (SECONDS / 2)

    def start_request(self) -> None:
        self.sent += 1
        line = f"PUT /v1/posts/viral/likes/{self.began}-{self.sent}" if self.sent % 2 else "GET /v1/posts/viral"
        message = f"{line} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".encode()
        if self.idle:
            client = self.idle.pop()
            self.selector.modify(client, selectors.EVENT_WRITE, (client, message))
        else:
            client = socket.socket()
            client.setblocking(False)
            client.connect_ex(self.address)
            self.selector.register(client, selectors.EVENT_WRITE, (client, message))
        self.deadlines[client] = self.elapsed() + CLIENT_TIMEOUT

    def advance(self, client: socket.socket, unsent: bytes) -> None:
        if unsent:
            client.sendall(unsent)
            self.selector.modify(client, selectors.EVENT_READ, (client, b""))
            return
        received = client.recv(4096)
        if b"HTTP/1.1 200" in received:
            self.successes.append(self.elapsed())
        if not received or b"connection: close" in received.lower():
            self.disconnect(client)
        elif b"HTTP/1.1 " in received:
            del self.deadlines[client]
            self.idle.add(client)

    def disconnect(self, client: socket.socket) -> None:
        self.deadlines.pop(client, None)
        self.idle.discard(client)
        self.selector.unregister(client)
        client.close()

    def step(self, new_requests: int) -> None:
        for _ in range(new_requests):
            self.start_request()
        time.sleep(0.005)
        for key, _ in self.selector.select(0):
            client, unsent = key.data
            try:
                self.advance(client, unsent)
            except OSError:
                self.disconnect(client)
        while self.deadlines:
            oldest, deadline = next(iter(self.deadlines.items()))
            if deadline > self.elapsed():
                break
            self.disconnect(oldest)

    def close(self) -> None:
        for client in [*self.idle, *self.deadlines]:
            self.disconnect(client)
        self.selector.close()


def measure_capacity(scene: Scene) -> float:
    """Each client sends its next request as soon as the previous one has ended."""
    with closing(Load(scene.proxy)) as load:
        while load.elapsed() < SECONDS:
            load.step(CLIENTS_PER_NODE * len(scene.nodes) - len(load.deadlines))
        return load.rate()


def measure_peak(scene: Scene, rate: float) -> float:
    """Clients arrive at a fixed rate, however slow the answers are."""
    with closing(Load(scene.proxy)) as load:
        while load.elapsed() < SECONDS:
            load.step(int(rate * load.elapsed()) - load.sent)
        return load.rate()


def check_beside_overloaded_node(scene: Scene) -> None:
    node = scene.nodes[-1]
    with throttled(scene.processes[node].pid), closing(Load(node)) as load, ThreadPoolExecutor(1) as pool:
        requests = pool.submit(check_all_requests, scene)
        while not requests.done():
            load.step(8 * CLIENTS_PER_NODE - len(load.deadlines))
        requests.result()


def check_peak(scene: Scene) -> str:
    stream = open_stream(scene, "quiet")
    with ExitStack() as stack:
        for process in scene.processes.values():
            stack.enter_context(throttled(process.pid))
        capacity = measure_capacity(scene)
        share = measure_peak(scene, PEAK_FACTOR * capacity) / capacity
    result = f"a peak of {PEAK_FACTOR} times the capacity leaves {share:.0%} of {capacity:.0f} answers a second"
    assert share >= SHARE_MIN, result
    scene.wait_until_well()
    answer(scene, "/v1/posts/quiet/likes/ann", "PUT")
    wait_for_count(stream, 1)
    check_all_requests(scene)
    if len(scene.nodes) > 1:
        check_beside_overloaded_node(scene)
    return result


if __name__ == "__main__":
    # A node that starts with less than one core has one worker too.
    os.environ["TOKIO_WORKER_THREADS"] = "1"
    check_recipes(check_peak)
