"""Prints the feeds that an application with the Python package gets from three nodes, and from six.

    PYTHONPATH=clients/python/src python3 bench/packages/feeds.py [ROUNDS]

The node's binary is target/release/likewise, or LIKEWISE_BINARY. The program needs the right to make a cgroup.
bench/README.md explains the method and has the results.
"""

import multiprocessing
import os
import random
import re
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from ctypes import c_int64
from multiprocessing.synchronize import Event
from pathlib import Path
from typing import NamedTuple, TypeVar

from cpu_share import cpu_seconds, limited
from likewise import Likewise, LikewiseError

T = TypeVar("T")

BINARY = os.environ.get("LIKEWISE_BINARY", "target/release/likewise")
FORKING = multiprocessing.get_context("fork")
# The share of a core for each node. It is small, because a feed costs the application more than it costs the node.
SHARE = 0.03
# A node with more clients handles more requests each time that it wakes up. So the number per node is fixed.
WORKERS_PER_NODE = 8
LIKES = 20_000
POSTS = 2000
USERS = 5000
FEED_POSTS = 50
# These times are in seconds. The deadline is longer than a site's, because the nodes have such a small share.
DEADLINE = 10
WARM_UP = 2
MEASURED = 4
START_TIMEOUT = 120


class Node(NamedTuple):
    url: str
    process: int


class Totals(NamedTuple):
    at: float
    feeds: int
    cpu_seconds: float


class Served(NamedTuple):
    feeds_a_second: float
    # The part of their shares that the nodes have used. If it is well below 1, some nodes have waited for requests.
    cpu_use: float


def wait_for(what: str, probe: Callable[[], T | None]) -> T:
    end = time.monotonic() + START_TIMEOUT
    while not (found := probe()):
        if time.monotonic() > end:
            sys.exit(f"error: waited {START_TIMEOUT} s for {what}")
        time.sleep(0.05)
    return found


def start_node(stack: ExitStack, folder: Path, name: str, flags: list[str]) -> Node:
    command = [BINARY, "serve", "--name", name, "--data", str(folder / name), "--voters", "a,b,c", *flags]
    addresses = ["--http", "127.0.0.1:0", "--cluster", "127.0.0.1:0"]
    log = folder / f"{name}.log"
    # A node with less than a core would start one worker, if it had its share from the start.
    environment = {"TOKIO_WORKER_THREADS": "1"}
    with log.open("w") as output:
        process = subprocess.Popen([*command, *addresses], stdout=output, stderr=output, env=environment)
    stack.enter_context(process)
    stack.callback(process.kill)
    url = wait_for(f"the node {name}", lambda: re.search(r"http://127\.0\.0\.1:\d+", log.read_text()))
    return Node(url[0], process.pid)


def start_cluster(stack: ExitStack, size: int, tokens: Path, token: str) -> list[Node]:
    """Starts three voters and the further nodes, fills them, and then limits each node to its share."""
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    flags = ["--tokens-file", str(tokens)]
    nodes = [start_node(stack, folder, "a", flags)]
    first = Likewise(nodes[0].url, token=token, retry_for=START_TIMEOUT)
    flags += ["--join", first.request("GET", "cluster")["members"][0]["address"]]
    nodes += [start_node(stack, folder, name, flags) for name in "bcdef"[: size - 1]]
    dice = random.Random(1)
    first.write({"post": any_post(dice), "user": dice.randrange(USERS)} for _ in range(LIKES))
    total = first.total()["likes"]
    clients = [Likewise(node.url, token=token, retry_for=START_TIMEOUT) for node in nodes]
    wait_for("all likes at each node", lambda: all(client.total()["likes"] == total for client in clients))
    for node in nodes:
        stack.enter_context(limited(node.process, SHARE))
    return nodes


def any_post(dice: random.Random) -> str:
    """Posts are liked and read by Zipf's law."""
    return f"article/{int(POSTS ** dice.random())}"


def read_feeds(likes: Likewise, start: Event, served: c_int64) -> None:
    """The work of one forked worker, which ends only with an error or a signal."""
    dice = random.Random()
    feeds = [[any_post(dice) for _ in range(FEED_POSTS)] for _ in range(20)]
    start.wait()
    try:
        while True:
            likes.query(dice.choice(feeds), user=dice.randrange(USERS))
            served.value += 1
    except LikewiseError as error:
        sys.exit(f"error: a feed has failed: {error}")


class Application:
    """Creates one client and then forks the workers, as gunicorn does with `--preload`."""

    def __init__(self, nodes: list[Node], token: str, keep_order: bool, start: Event) -> None:
        likes = Likewise([node.url for node in nodes], token=token, deadline=DEADLINE, keep_order=keep_order)
        self._nodes = nodes
        self._counters = [FORKING.RawValue(c_int64, 0) for _ in range(WORKERS_PER_NODE * len(nodes))]
        self.workers = [FORKING.Process(target=read_feeds, args=(likes, start, counter)) for counter in self._counters]

    def totals(self) -> Totals:
        feeds = sum(counter.value for counter in self._counters)
        return Totals(time.monotonic(), feeds, sum(cpu_seconds(node.process) for node in self._nodes))

    def served_since(self, before: Totals) -> Served:
        now = self.totals()
        seconds = now.at - before.at
        allowed = seconds * SHARE * len(self._nodes)
        return Served((now.feeds - before.feeds) / seconds, (now.cpu_seconds - before.cpu_seconds) / allowed)


def measure(clusters: list[list[Node]], token: str, keep_order: bool) -> list[Served]:
    """The clusters get their load at the same time, because the speed of a machine changes from second to second."""
    # Busy workers would slow down the forks of the later ones.
    start = FORKING.Event()
    applications = [Application(nodes, token, keep_order, start) for nodes in clusters]
    workers = [worker for application in applications for worker in application.workers]
    with ExitStack() as joins, ExitStack() as kills:
        for worker in workers:
            worker.start()
            joins.callback(worker.join)
            kills.callback(worker.kill)
        start.set()
        time.sleep(WARM_UP)
        before = {application: application.totals() for application in applications}
        time.sleep(MEASURED)
        served = [application.served_since(totals) for application, totals in before.items()]
        if not all(worker.is_alive() for worker in workers):
            sys.exit("error: a worker has ended; see its message above")
    return served


def cell(rounds: list[Served]) -> str:
    rate = statistics.median(served.feeds_a_second for served in rounds)
    cpu_use = statistics.median(served.cpu_use for served in rounds)
    return f"{rate:,.0f} ({cpu_use:.0%})"


def main(rounds: int) -> None:
    # Without this handler, the signal would leave the cgroups and the folders behind.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with ExitStack() as stack:
        tokens = Path(stack.enter_context(tempfile.TemporaryDirectory())) / "tokens"
        command = [BINARY, "token", "admin", "--add-to", str(tokens)]
        token = subprocess.check_output(command, stderr=subprocess.DEVNULL, text=True).strip()
        small = start_cluster(stack, 3, tokens, token)
        large = start_cluster(stack, 6, tokens, token)
        print("| client | 3 nodes | 6 nodes | ratio |\n|---|---:|---:|---:|")
        for name, keep_order in (("default", False), ("`keep_order=True`", True)):
            results = [measure([small, large], token, keep_order) for _ in range(rounds)]
            of_small = [three for three, _ in results]
            of_large = [six for _, six in results]
            ratios = [six.feeds_a_second / three.feeds_a_second for three, six in results]
            print(f"| {name} | {cell(of_small)} | {cell(of_large)} | {statistics.median(ratios):.2f} |", flush=True)


if __name__ == "__main__":
    main(int(sys.argv[1]) if len(sys.argv) > 1 else 5)
