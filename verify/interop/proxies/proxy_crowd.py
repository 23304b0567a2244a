"""Sends a crowd of readers through the manual's recipes for proxies. `verify/interop/proxies/run` runs this file.

Each reader keeps an event stream open, and the crowd is larger than nginx could hold. Clicks and another site on the
same proxy must still work.

    python3 verify/interop/proxies/proxy_crowd.py BINARY [blog|caddy|cluster|haproxy]...
"""

import re
import socket
from collections import Counter

from proxy_scene import NODE_CONNECTIONS, Address, Scene, check_recipes, request

READERS = 9_000
CLICKS = 50
POST = "/v1/posts/blog%2Fviral"
STREAMS = ["/v1/events?post=blog%2Fviral&kind=like&changes=false", f"{POST}/events?changes=false"]


def accepted_connections(nodes: list[Address]) -> int:
    pages = "".join(request(node, "/metrics")[1] for node in nodes)
    return sum(map(int, re.findall(r"^likewise_http_connections_accepted_total (\d+)", pages, re.MULTILINE)))


def open_streams(scene: Scene) -> list[socket.socket]:
    """Returns the streams that were accepted. All other readers must get a 503."""
    streams = []
    statuses: Counter[str] = Counter()
    for _ in range(READERS // 50):
        group = [socket.create_connection(scene.proxy, timeout=20) for _ in range(50)]
        for number, reader in enumerate(group):
            scene.stack.enter_context(reader)
            reader.sendall(f"GET {STREAMS[number % 2]} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".encode())
        for reader in group:
            status = reader.recv(4096)[9:12].decode()
            statuses[status] += 1
            if status == "200":
                streams.append(reader)
        assert set(statuses) <= {"200", "503"}, f"streams by status: {statuses}"
    return streams


def click(scene: Scene, users: str) -> None:
    statuses = Counter(request(scene.proxy, f"{POST}/likes/{users}-{n}", "PUT")[0] for n in range(CLICKS))
    assert statuses == {200: CLICKS}, f"clicks by status: {statuses}"


def check_crowd(scene: Scene) -> str:
    limits = re.findall(r"(?:limit_conn \w+|be_conn gt) (\d+)", scene.recipe.settings)
    streams_min = int(limits[0]) if limits else NODE_CONNECTIONS // 2
    streams = open_streams(scene)
    assert streams_min <= len(streams) < READERS, f"{len(streams)} streams are open"
    before = accepted_connections(scene.nodes)
    click(scene, "reader")
    assert accepted_connections(scene.nodes) - before < CLICKS / 2, "the proxy does not reuse connections"
    assert request(scene.proxy, "/like-button.js")[0] == 200, "the script is unavailable"
    assert '"post":"blog/viral"' in request(scene.proxy, POST)[1], "the count is unavailable"
    assert request(scene.other_site, "/")[0] == 200, "the other site is unavailable"
    received = b""
    while f'"likes":{CLICKS}'.encode() not in received:
        chunk = streams[-1].recv(4096)
        assert chunk, "a stream has ended"
        received += chunk
    if len(scene.nodes) > 1:
        scene.kill_node(scene.nodes[0])
        click(scene, "after-crash")
    return f"{len(streams)} of {READERS} readers have a stream; clicks and another site work"


if __name__ == "__main__":
    check_recipes(check_crowd)
