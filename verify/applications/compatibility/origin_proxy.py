"""A proxy on loopback that a node can't tell from a browser. It speaks HTTP/1.1, replaces `Host`, passes `Origin` on, and
adds no header such as `X-Forwarded-For`. Vite's proxy and a new nginx without settings for headers do the same."""

from collections.abc import Iterator
from contextlib import closing, contextmanager
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread
from urllib.parse import urlsplit

from releases import TIMEOUT

# These headers describe one connection, so the proxy writes its own.
OWN_HEADERS = ("connection", "content-length", "host", "transfer-encoding")
# Seconds that the proxy may take to notice its end.
POLL_INTERVAL = 0.01


class _Server(ThreadingHTTPServer):
    def __init__(self, node_url: str, added_headers: dict[str, str]) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.node_address = urlsplit(node_url).netloc
        self.added_headers = added_headers


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: _Server

    def _forward(self) -> None:
        assert "Transfer-Encoding" not in self.headers, "the writers send each body with its length"
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        headers = {name: value for name, value in self.headers.items() if name.lower() not in OWN_HEADERS}
        with closing(HTTPConnection(self.server.node_address, timeout=TIMEOUT)) as node:
            node.request(self.command, self.path, body, headers | self.server.added_headers)
            response = node.getresponse()
            content = response.read()
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            if name.lower() not in OWN_HEADERS:
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_PUT = do_POST = do_DELETE = _forward


@contextmanager
def proxy(node_url: str, added_headers: dict[str, str] | None = None) -> Iterator[str]:
    """Starts a proxy in front of a node, and yields the proxy's URL."""
    with _Server(node_url, added_headers or {}) as server:
        Thread(target=server.serve_forever, args=[POLL_INTERVAL], daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
