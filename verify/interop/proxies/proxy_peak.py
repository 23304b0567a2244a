"""Tests the manual's recipes for proxies while nodes are overloaded. `run` runs this file.

A control group gives each node a small part of a core, so that little load is too much. Control groups need root.

    python3 verify/interop/proxies/proxy_peak.py BINARY [blog|caddy|cluster|haproxy]...
"""

import asyncio
import os
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from proxy_requests import answer, check_all_requests, open_stream, wait_for_count
from proxy_scene import Address, Scene, check_recipes

# The processor time of a node in each 100 ms, in microseconds.
QUOTA = 1_000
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
    """Clients that like and count in equal parts. A client closes its connection when it gives up."""

    def __init__(self, address: Address) -> None:
        self.address = address
        self.began = time.monotonic()
        self.sent = 0
        self.successes: list[float] = []

    def elapsed(self) -> float:
        return time.monotonic() - self.began

    def rate(self) -> float:
        """The successes in a second, in the second half of the time."""
        return sum(SECONDS / 2 <= moment < SECONDS for moment in self.successes) / (SECONDS / 2)

    async def send(self) -> None:
        self.sent += 1
        line = f"PUT /v1/posts/viral/likes/{self.began}-{self.sent}" if self.sent % 2 else "GET /v1/posts/viral"
        try:
            async with asyncio.timeout(CLIENT_TIMEOUT):
                reader, writer = await asyncio.open_connection(*self.address)
                try:
                    writer.write(f"{line} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".encode())
                    response = await reader.read(4096)
                finally:
                    writer.close()
        except OSError:
            return
        if response.startswith(b"HTTP/1.1 200"):
            self.successes.append(self.elapsed())

    async def keep_sending(self) -> None:
        while True:
            await self.send()

    @contextmanager
    def clients(self, count: int) -> Iterator[None]:
        """Each client sends its next request as soon as the previous one has ended."""
        tasks = [asyncio.create_task(self.keep_sending()) for _ in range(count)]
        yield
        for task in tasks:
            task.cancel()


async def measure_capacity(scene: Scene) -> float:
    load = Load(scene.proxy)
    with load.clients(CLIENTS_PER_NODE * len(scene.nodes)):
        await asyncio.sleep(SECONDS)
    return load.rate()


async def measure_peak(scene: Scene, rate: float) -> float:
    """Clients arrive at a fixed rate, however slow the answers are."""
    load = Load(scene.proxy)
    async with asyncio.TaskGroup() as tasks:
        for number in range(int(rate * SECONDS)):
            delay = number / rate - load.elapsed()
            if delay > 0:
                await asyncio.sleep(delay)
            tasks.create_task(load.send())
    return load.rate()


async def check_beside_overloaded_node(scene: Scene) -> None:
    node = scene.nodes[-1]
    with throttled(scene.processes[node].pid), Load(node).clients(8 * CLIENTS_PER_NODE):
        await asyncio.to_thread(check_all_requests, scene)


def check_peak(scene: Scene) -> str:
    stream = open_stream(scene, "quiet")
    with ExitStack() as stack:
        for process in scene.processes.values():
            stack.enter_context(throttled(process.pid))
        capacity = asyncio.run(measure_capacity(scene))
        share = asyncio.run(measure_peak(scene, PEAK_FACTOR * capacity)) / capacity
    result = f"a peak of {PEAK_FACTOR} times the capacity leaves {share:.0%} of {capacity:.0f} answers a second"
    assert share >= SHARE_MIN, result
    scene.wait_until_well()
    answer(scene, "/v1/posts/quiet/likes/ann", "PUT")
    wait_for_count(stream, 1)
    check_all_requests(scene)
    if len(scene.nodes) > 1:
        asyncio.run(check_beside_overloaded_node(scene))
    return result


if __name__ == "__main__":
    # A node that starts with less than one core has one worker too.
    os.environ["TOKIO_WORKER_THREADS"] = "1"
    check_recipes(check_peak)
