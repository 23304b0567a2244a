"""Tests the manual's recipes for proxies while a node is dead, frozen or joining. `run` runs this file.

With three nodes, every request must succeed meanwhile. With one node, every request must succeed once the node is back.

    python3 verify/interop/proxies/proxy_faults.py BINARY [blog|caddy|cluster|haproxy]...
"""

import os
import signal
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from proxy_requests import (
    REQUESTS,
    answer,
    check_all_requests,
    open_stream,
    wait_for_count,
)
from proxy_scene import TIMEOUT, Scene, check_recipes, request, wait_for

CLICK = "/v1/posts/refused/likes/ann"
# How long an impatient client waits. A node drops abandoned clicks only if it has stood still for over a second.
CLIENT_TIMEOUT = 2


def check_blocked_routes(scene: Scene) -> str:
    assert request(scene.nodes[0], "/metrics")[0] == 200
    for path in ["/metrics", "/metrics?a=b", "/metrics/", "//metrics", "/%6detrics", "/ui/../metrics"]:
        assert request(scene.proxy, path)[0] == 404, f"the proxy serves {path}"
    if len(scene.nodes) > 1:
        assert request(scene.proxy, "/v1/cluster/leave", "POST")[0] == 404, "the proxy lets some node leave"
    return "the metrics are private"


def check_silence(scene: Scene) -> str:
    stream = open_stream(scene, "quiet")
    cursor = answer(scene, "/v1/changes?after=now")["next"]
    assert answer(scene, f"/v1/changes?after={cursor}&wait=30s")["changes"] == []
    answer(scene, "/v1/posts/quiet/likes/ann", "PUT")
    wait_for_count(stream, 1)
    return "a long poll and a stream outlast 30 s without a like"


@contextmanager
def frozen(scene: Scene) -> Iterator[None]:
    process = scene.processes[scene.nodes[-1]]
    process.send_signal(signal.SIGSTOP)
    os.waitpid(process.pid, os.WUNTRACED)
    yield
    process.send_signal(signal.SIGCONT)
    scene.wait_until_well()


@contextmanager
def dead(scene: Scene) -> Iterator[None]:
    scene.kill_node(scene.nodes[-1])
    yield
    scene.start_node(scene.nodes[-1])
    scene.wait_until_well()


@contextmanager
def joining(scene: Scene) -> Iterator[None]:
    """The node is empty and finds no other voter, so it stays in the state `joining`."""
    node = scene.nodes[-1]
    scene.kill_node(node)
    scene.start_node(node, data="cut-off", is_cut_off=True)
    wait_for(node, "/v1/posts/any", 503)
    yield
    assert request(node, "/v1/posts/any")[0] == 503, "the node has joined too early"
    scene.kill_node(node)
    scene.start_node(node, data="new")
    scene.wait_until_well()


def check_only_node(scene: Scene) -> str:
    for fault, status in [(dead, 502), (joining, 503)]:
        with fault(scene):
            assert request(scene.proxy, CLICK, "PUT")[0] == status
        check_all_requests(scene)
    with frozen(scene):
        assert request(scene.proxy, CLICK, "PUT", timeout=CLIENT_TIMEOUT)[0] != 200
        assert request(scene.other_site, "/")[0] == 200, "the other site is unavailable"
    check_all_requests(scene)
    return "all requests work after the node was dead, joining or frozen"


def check_abandoned_likes(scene: Scene, timeout: float, status_at_frozen_node: int) -> None:
    """The client or the proxy gives up on a frozen node, and the user then unlikes. No like may come back."""
    paths = [f"/v1/posts/abandoned/likes/{user}" for user in range(REQUESTS)]
    with frozen(scene), ThreadPoolExecutor(REQUESTS) as pool:
        statuses = list(pool.map(lambda path: request(scene.proxy, path, "PUT", timeout=timeout)[0], paths))
        assert status_at_frozen_node in statuses, f"likes by status: {statuses}"
        for path in paths:
            assert request(scene.nodes[0], path, "DELETE")[0] == 200
        # Meanwhile the proxy's own timeout for the likes expires.
        assert request(scene.nodes[-1], "/livez", timeout=4)[0] == 0
    for node in scene.nodes:
        status, text = request(node, "/v1/posts/abandoned")
        assert status == 200 and '"likes":0' in text, f"likes are back: {text}"


def check_last_survivor(scene: Scene) -> None:
    """The last node refuses writes. The proxy must still send reads to that node."""
    for node in scene.nodes[1:]:
        scene.kill_node(node)
    for _ in range(REQUESTS):
        status, text = request(scene.proxy, CLICK, "PUT")
        # After a failure on a reused connection, HAProxy closes the client's connection without an answer.
        assert status in (0, 502, 503), f"a click got {status} {text}"
    statuses = [request(scene.proxy, "/v1/posts/quiet")[0] for _ in range(REQUESTS)]
    # A read can use up its attempts when nginx tries one of the two dead nodes again, as proxies.md says.
    assert statuses.count(200) >= REQUESTS - 2, f"reads by status: {statuses}"


def check_faults(scene: Scene) -> str:
    if len(scene.nodes) == 1:
        return check_only_node(scene)
    check_abandoned_likes(scene, CLIENT_TIMEOUT, status_at_frozen_node=0)
    check_abandoned_likes(scene, TIMEOUT, status_at_frozen_node=200)
    for fault in (frozen, dead, joining):
        with fault(scene):
            check_all_requests(scene)
    check_last_survivor(scene)
    return "all requests work while a node is frozen, dead or joining, and no abandoned like comes back"


if __name__ == "__main__":
    check_recipes(check_blocked_routes, check_silence, check_faults)
