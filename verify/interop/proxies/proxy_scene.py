"""Starts nodes behind a real proxy. The proxy's recipe is taken from the manual, with loopback addresses and without TLS."""

import http.client
import os
import re
import resource
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from guide_blocks import blocks_in

Address = tuple[str, int]

DOCS = Path(__file__).resolve().parents[3] / "docs"
PROXIES = DOCS.parent / "deploy/proxies"
# The same on every machine. Behind Caddy, which has no limit of its own, the node refuses the last readers.
NODE_CONNECTIONS = 8_000
# The lines of Debian's /etc/nginx/nginx.conf that the recipe changes or depends on. One worker is the worst case.
DEBIAN_NGINX = "worker_processes 1;\nevents {\n\tworker_connections 768;\n}\n"
TIMEOUT = 120


def block(page: str, part: str) -> str:
    """The only code block of the page that contains `part`."""
    found = [text for _, text in blocks_in((DOCS / page).read_text()) if part in text]
    assert len(found) == 1, f"{len(found)} blocks of {page} contain {part!r}"
    return found[0]


def free_ports(count: int) -> list[int]:
    with ExitStack() as stack:
        listeners = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [listener.getsockname()[1] for listener in listeners]


def request(
    address: Address, path: str, method: str = "GET", body: str | None = None, timeout: float = TIMEOUT
) -> tuple[int, str]:
    """Sends a request on a new connection. Without a response, the status is 0."""
    connection = http.client.HTTPConnection(*address, timeout=timeout)
    try:
        connection.request(method, path, body, {"Content-Type": "application/json"} if body else {})
        response = connection.getresponse()
        return response.status, response.read().decode()
    except (OSError, http.client.HTTPException) as error:
        return 0, repr(error)
    finally:
        connection.close()


def wait_for(address: Address, path: str, status: int = 200, text: str = "") -> None:
    deadline = time.monotonic() + TIMEOUT
    while True:
        answer = request(address, path)
        if answer[0] == status and text in answer[1]:
            return
        assert time.monotonic() < deadline, f"{path} at {address} still answers {answer}"
        time.sleep(0.2)


@dataclass
class Recipe:
    page: str
    # The proxy's settings, which the page shows or links to.
    settings: str
    nodes: int
    start_proxy: Callable[["Scene", str], None]


class Scene:
    """Nodes and a proxy, which all end with `stack`. As in the manual, the nodes differ only in their IP address."""

    def __init__(self, stack: ExitStack, binary: str, recipe: Recipe) -> None:
        self.stack = stack
        self.binary = binary
        self.recipe = recipe
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        proxy_port, other_port, http_port, self.monitoring_port, self.cluster_port = free_ports(5)
        # Outgoing connections use 127.0.0.1, so they can't take a port of these addresses.
        self.proxy = ("127.0.2.10", proxy_port)
        self.other_site = ("127.0.2.10", other_port)
        self.nodes = [(f"127.0.2.{number + 1}", http_port) for number in range(recipe.nodes)]
        self.processes: dict[Address, subprocess.Popen[bytes]] = {}
        for node in self.nodes:
            self.start_node(node)
        settings = re.sub(r"(?:10|127)\.0\.0\.(\d):8080", rf"127.0.2.\1:{http_port}", recipe.settings)
        recipe.start_proxy(self, settings)
        self.wait_until_well()

    def wait_until_well(self) -> None:
        """Waits until all nodes are ready, and the proxy uses each of them."""
        for node in self.nodes:
            wait_for(node, "/readyz")
        for host, _ in self.nodes:
            wait_for(self.proxy, "/", text=f"node-{host}")

    def start(self, *command: str) -> subprocess.Popen[bytes]:
        # Caddy writes into these folders.
        homes = dict.fromkeys(["XDG_CONFIG_HOME", "XDG_DATA_HOME"], str(self.folder))
        process = subprocess.Popen(
            command, env=os.environ | homes, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
        )
        self.stack.enter_context(process)
        self.stack.callback(process.terminate)
        return process

    def start_node(self, node: Address, data: str = "data", is_cut_off: bool = False) -> None:
        """A node that is cut off has another cluster name, so it finds none of the other voters."""
        host, port = node
        flags = f"--name node-{host} --data {self.folder}/{data}-{host} --connections-max {NODE_CONNECTIONS}"
        flags += f" --http {host}:{port} --monitoring {host}:{self.monitoring_port} --open"
        if len(self.nodes) > 1 or is_cut_off:
            peers = ",".join(f"{peer}:{self.cluster_port}" for peer, _ in self.nodes)
            flags += f" --cluster {host}:{self.cluster_port} --join {peers}"
            flags += " --voters node-127.0.2.1,node-127.0.2.2,node-127.0.2.3"
        if is_cut_off:
            flags += " --cluster-name cut-off"
        self.processes[node] = self.start(self.binary, "serve", *flags.split())
        # A frozen node would not react to SIGTERM.
        self.stack.callback(self.processes[node].kill)

    def kill_node(self, node: Address) -> None:
        self.processes[node].kill()
        self.processes[node].wait()


def host_and_port(address: Address) -> str:
    return f"{address[0]}:{address[1]}"


def start_nginx(scene: Scene, text: str) -> None:
    file = scene.folder / "nginx.conf"
    file.write_text(DEBIAN_NGINX)
    [raise_limits] = re.findall(r"(?s)sed .*/etc/nginx/nginx.conf", block(scene.recipe.page, "worker_rlimit_nofile"))
    subprocess.run(["sh", "-ec", raise_limits.replace("/etc/nginx/nginx.conf", str(file))], check=True)
    text = re.sub(r"^ *(listen|ssl_\w+) .*\n", "", text, flags=re.MULTILINE)
    text = text.replace("server {", f"server {{ listen {host_and_port(scene.proxy)};")
    # The worker runs as another user, and keeps large bodies in these folders.
    scene.folder.chmod(0o755)
    modules = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
    paths = "".join(f"{module}_temp_path {scene.folder}/{module};" for module in modules)
    other_site = f"server {{ listen {host_and_port(scene.other_site)}; return 200; }}"
    with file.open("a") as settings:
        settings.write(f"daemon off; pid {scene.folder}/pid; error_log stderr;\n")
        settings.write(f"http {{ access_log off; {paths}\n{text}\n{other_site} }}\n")
    subprocess.run(["nginx", "-e", "stderr", "-c", file, "-q", "-t"], check=True)
    scene.start("nginx", "-e", "stderr", "-c", str(file))


def start_caddy(scene: Scene, text: str) -> None:
    text = text.replace("likes.example", f"http://:{scene.proxy[1]}")
    other_site = f"http://:{scene.other_site[1]} {{\nrespond 200\n}}\n"
    file = scene.folder / "Caddyfile"
    file.write_text(f"{{\nadmin off\ndefault_bind {scene.proxy[0]}\n}}\n{text}{other_site}")
    scene.start("caddy", "run", "--config", str(file))


def start_haproxy(scene: Scene, text: str) -> None:
    # The recipe's line for TLS stays, on a Unix socket, to show that HAProxy can load the certificate of the guide.
    make_certificate = block("operating/cluster.md", "openssl req").replace("/etc/likewise", str(scene.folder))
    subprocess.run(["sh", "-ec", make_certificate], check=True, capture_output=True)
    text = text.replace("/etc/likewise", str(scene.folder))
    text = text.replace("bind :443", f"bind {host_and_port(scene.proxy)}\nbind {scene.folder}/tls.socket")
    text = text.replace("port 8081", f"port {scene.monitoring_port}")
    text = re.sub(r"^ *(user|group) .*\n", "", text, flags=re.MULTILINE)
    other_site = f"frontend other\nbind {host_and_port(scene.other_site)}\nhttp-request return status 200\n"
    file = scene.folder / "haproxy.cfg"
    file.write_text(text + other_site)
    subprocess.run(["haproxy", "-c", "-f", file], check=True, stdout=subprocess.DEVNULL)
    scene.start("haproxy", "-db", "-f", str(file))


RECIPES = {
    "blog": Recipe("building/blog.md", block("building/blog.md", "proxy_pass"), 1, start_nginx),
    "caddy": Recipe("building/blog.md", block("building/blog.md", "reverse_proxy"), 1, start_caddy),
    "cluster": Recipe("operating/cluster.md", (PROXIES / "nginx.conf").read_text(), 3, start_nginx),
    "haproxy": Recipe("operating/proxies.md", (PROXIES / "haproxy.cfg").read_text(), 3, start_haproxy),
}


def check_recipes(*checks: Callable[[Scene], str]) -> None:
    """Runs the checks in one scene for each recipe, and prints their results. The arguments are BINARY [RECIPE]..."""
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    assert files_max >= 20_000, f"the limit of open files is {files_max}; raise it to 20,000"
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    for name in sys.argv[2:] or RECIPES:
        with ExitStack() as stack:
            scene = Scene(stack, sys.argv[1], RECIPES[name])
            for check in checks:
                print(f"recipe {name}: {check(scene)}", flush=True)
