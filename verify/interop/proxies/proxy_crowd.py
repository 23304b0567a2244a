"""Sends a crowd of readers through the manual's recipes for nginx and Caddy. `verify/interop/proxies/run` runs this file.

Each reader keeps an event stream open, and the crowd is larger than nginx could hold. Clicks and another site on the
same proxy must still work. The recipes are taken from the pages, with loopback ports and without TLS.

    python3 verify/interop/proxies/proxy_crowd.py BINARY [blog|cluster|caddy]...
"""

import http.client
import os
import re
import resource
import socket
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

DOCS = Path(__file__).resolve().parents[3] / "docs"
READERS = 9_000
CLICKS = 50
# The same on every machine. Behind Caddy, which has no limit of its own, the node refuses the last readers.
NODE_CONNECTIONS = 8_000
POST = "/v1/posts/blog%2Fviral"
STREAMS = ["/v1/events?post=blog%2Fviral&kind=like&changes=false", f"{POST}/events?changes=false"]
# The lines of Debian's /etc/nginx/nginx.conf that the recipe changes or depends on. One worker is the worst case.
DEBIAN_NGINX = "worker_processes 1;\nevents {\n\tworker_connections 768;\n}\n"


def block(page: str, part: str) -> str:
    """The only code block of the page that contains `part`."""
    blocks: list[str] = re.findall(r"^```\w+\n(.*?)^```", (DOCS / page).read_text(), re.DOTALL | re.MULTILINE)
    found = [text for text in blocks if part in text]
    assert len(found) == 1, f"{len(found)} blocks of {page} contain {part!r}"
    return found[0]


def free_port() -> int:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return int(listener.getsockname()[1])


def request(port: int, path: str, method: str = "GET") -> tuple[int, str]:
    """Sends a request on a new connection. Without a response, the status is 0."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=10)
    try:
        connection.request(method, path)
        response = connection.getresponse()
        return response.status, response.read().decode()
    except (OSError, http.client.HTTPException) as error:
        return 0, repr(error)
    finally:
        connection.close()


def wait_until_ready(port: int) -> None:
    deadline = time.monotonic() + 60
    while request(port, "/readyz")[0] != 200:
        assert time.monotonic() < deadline, f"port {port} is not ready: {request(port, '/readyz')}"
        time.sleep(0.1)


def accepted_connections(nodes: list[int]) -> int:
    pages = "".join(request(node, "/metrics")[1] for node in nodes)
    return sum(map(int, re.findall(r"^likewise_http_connections_accepted_total (\d+)", pages, re.MULTILINE)))


class Scene:
    """Nodes, a proxy and readers, which all end with `stack`."""

    def __init__(self, stack: ExitStack, binary: str) -> None:
        self.stack = stack
        self.binary = binary
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.nodes: dict[int, subprocess.Popen[bytes]] = {}
        self.proxy = free_port()
        self.other_site = free_port()

    def start(self, *command: str) -> subprocess.Popen[bytes]:
        # Caddy writes into these folders.
        homes = dict.fromkeys(["XDG_CONFIG_HOME", "XDG_DATA_HOME"], str(self.folder))
        process = subprocess.Popen(
            command, env=os.environ | homes, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
        )
        self.stack.enter_context(process)
        self.stack.callback(process.terminate)
        return process

    def start_nodes(self, count: int) -> list[int]:
        seed = f"127.0.0.1:{free_port()}"
        for number in range(count):
            port = free_port()
            flags = f"--in-memory --name n{number} --http 127.0.0.1:{port} --connections-max {NODE_CONNECTIONS}"
            flags += f" --cluster 127.0.0.1:0 --join {seed}" if number else f" --cluster {seed}"
            self.nodes[port] = self.start(self.binary, "serve", *flags.split())
            wait_until_ready(port)
        return list(self.nodes)

    def start_nginx(self, recipe: str) -> None:
        file = self.folder / "nginx.conf"
        file.write_text(DEBIAN_NGINX)
        raise_limits = block("building/blog.md", "worker_rlimit_nofile")
        subprocess.run(["sh", "-ec", raise_limits.replace("/etc/nginx/nginx.conf", str(file))], check=True)
        recipe = re.sub(r"^ *(listen|ssl_\w+) .*\n", "", recipe, flags=re.MULTILINE)
        recipe = recipe.replace("server {", f"server {{ listen 127.0.0.1:{self.proxy};")
        modules = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
        paths = "".join(f"{module}_temp_path {self.folder}/{module};" for module in modules)
        other_site = f"server {{ listen 127.0.0.1:{self.other_site}; return 200; }}"
        with file.open("a") as settings:
            settings.write(f"daemon off; pid {self.folder}/pid; error_log stderr;\n")
            settings.write(f"http {{ access_log off; {paths}\n{recipe}\n{other_site} }}\n")
        subprocess.run(["nginx", "-e", "stderr", "-c", file, "-q", "-t"], check=True)
        self.start("nginx", "-e", "stderr", "-c", str(file))
        wait_until_ready(self.proxy)

    def open_streams(self) -> list[socket.socket]:
        """Returns the streams that were accepted. All other readers must get a 503."""
        streams = []
        statuses: Counter[str] = Counter()
        for _ in range(READERS // 50):
            group = [socket.create_connection(("127.0.0.1", self.proxy), timeout=20) for _ in range(50)]
            for number, reader in enumerate(group):
                self.stack.enter_context(reader)
                reader.sendall(f"GET {STREAMS[number % 2]} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".encode())
            for reader in group:
                status = reader.recv(4096)[9:12].decode()
                statuses[status] += 1
                if status == "200":
                    streams.append(reader)
            assert set(statuses) <= {"200", "503"}, f"streams by status: {statuses}"
        return streams

    def click(self, users: str) -> None:
        statuses = Counter(request(self.proxy, f"{POST}/likes/{users}-{n}", "PUT")[0] for n in range(CLICKS))
        assert statuses == {200: CLICKS}, f"clicks by status: {statuses}"

    def check_crowd(self, streams_min: int) -> int:
        """Returns the number of open streams."""
        streams = self.open_streams()
        assert streams_min <= len(streams) < READERS, f"{len(streams)} streams are open"
        before = accepted_connections(list(self.nodes))
        self.click("reader")
        assert accepted_connections(list(self.nodes)) - before < CLICKS / 2, "the proxy does not reuse connections"
        assert request(self.proxy, "/like-button.js")[0] == 200, "the script is unavailable"
        assert '"post":"blog/viral"' in request(self.proxy, POST)[1], "the count is unavailable"
        assert request(self.other_site, "/")[0] == 200, "the other site is unavailable"
        received = b""
        while f'"likes":{CLICKS}'.encode() not in received:
            chunk = streams[-1].recv(4096)
            assert chunk, "a stream has ended"
            received += chunk
        return len(streams)


def stream_limit(recipe: str) -> int:
    return int(re.findall(r"limit_conn \w+ (\d+);", recipe)[0])


def blog(scene: Scene) -> int:
    [node] = scene.start_nodes(1)
    recipe = block("building/blog.md", "proxy_pass")
    scene.start_nginx(recipe.replace("127.0.0.1:8080", f"127.0.0.1:{node}"))
    return scene.check_crowd(stream_limit(recipe))


def cluster(scene: Scene) -> int:
    nodes = scene.start_nodes(3)
    recipe = block("operating/cluster.md", "proxy_pass")
    for number, node in enumerate(nodes, 1):
        recipe = recipe.replace(f"10.0.0.{number}:8080", f"127.0.0.1:{node}")
    scene.start_nginx(recipe)
    streams = scene.check_crowd(stream_limit(recipe))
    scene.nodes[nodes[0]].kill()
    scene.click("after-crash")
    return streams


def caddy(scene: Scene) -> int:
    [node] = scene.start_nodes(1)
    recipe = block("building/blog.md", "reverse_proxy").replace("127.0.0.1:8080", f"127.0.0.1:{node}")
    recipe = recipe.replace("likes.example", f"http://127.0.0.1:{scene.proxy}")
    other_site = f"http://127.0.0.1:{scene.other_site} {{\nrespond 200\n}}\n"
    file = scene.folder / "Caddyfile"
    file.write_text("{\nadmin off\ndefault_bind 127.0.0.1\n}\n" + recipe + other_site)
    scene.start("caddy", "run", "--config", str(file))
    wait_until_ready(scene.proxy)
    return scene.check_crowd(NODE_CONNECTIONS // 2)


def main() -> None:
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    assert files_max >= 20_000, f"the limit of open files is {files_max}; raise it to 20,000"
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    recipes: dict[str, Callable[[Scene], int]] = {"blog": blog, "cluster": cluster, "caddy": caddy}
    for name in sys.argv[2:] or recipes:
        with ExitStack() as stack:
            streams = recipes[name](Scene(stack, sys.argv[1]))
        print(f"recipe {name}: {streams} of {READERS} readers have a stream; clicks and another site work", flush=True)


if __name__ == "__main__":
    main()
