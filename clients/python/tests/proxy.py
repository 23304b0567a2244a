"""A proxy in front of a node that records requests, and fails as a test tells it to."""

import json
import ssl
from collections import deque
from collections.abc import Callable
from contextlib import closing, suppress
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler
from typing import Literal
from urllib.parse import urlsplit

from local_server import LocalServer

# What happens to a request. A status is sent without asking the node. The node processes the others, and then the
# response is lost, cut off, never sent, or lost after the function has run. Bytes are the body of a 200.
# "drip" is a response whose bytes keep coming, too slowly to ever end.
# "shorten" is a response that ends after its first line and looks complete, as nginx sends it when the node dies.
# A redirect leads to the node. A pair is the type and the Retry-After of a node's 503.
# "stale" is the 503 `behind` of a node that says that it may lag.
# "limit" is a 429 with the detail `LIMIT_DETAIL`, and without a Retry-After.
Named = Literal["lose", "cut", "shorten", "hang", "drip", "stale", "limit"]
Fault = int | bytes | tuple[str, int] | Named | Callable[[], object]

LIMIT_DETAIL = "requests without a token share one budget; send a token"


class Proxy(LocalServer):
    def __init__(self, node: str, tls: ssl.SSLContext | None = None) -> None:
        self.node = urlsplit(node).netloc
        self.faults: deque[Fault | None] = deque()
        # Seconds by which each request is late.
        self.delay = 0.0
        # Called when the node has answered a request.
        self.before_response: Callable[[], object] = lambda: None
        # The header Content-Type of each POST.
        self.post_types: list[str | None] = []
        self.dripped_bytes = 0
        super().__init__(Handler, tls)


class Handler(BaseHTTPRequestHandler):
    server: Proxy

    def forward(self) -> None:
        self.server.requests.append(f"{self.command} {self.path}")
        if self.command == "POST":
            self.server.post_types.append(self.headers["Content-Type"])
        self.server.clients.append(self.connection)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        fault = self.server.faults.popleft() if self.server.faults else None
        self.server.closed.wait(self.server.delay)
        if isinstance(fault, int) and 300 <= fault < 400:
            self.send_response(fault)
            self.send_header("Location", f"http://{self.server.node}{self.path}")
            self.end_headers()
            return
        if isinstance(fault, int):
            return self.send_error(fault)
        if isinstance(fault, tuple):
            self.send_response(503)
            self.send_header("Retry-After", str(fault[1]))
            self.end_headers()
            self.wfile.write(json.dumps({"type": f"/problems/{fault[0]}"}).encode())
            return
        if fault == "stale":
            self.send_response(503)
            self.send_header("Likewise-Stale", "true")
            self.end_headers()
            self.wfile.write(b'{"type": "/problems/behind"}')
            return
        if fault == "limit":
            self.send_response(429)
            self.end_headers()
            self.wfile.write(json.dumps({"detail": LIMIT_DETAIL}).encode())
            return
        if isinstance(fault, bytes):
            self.send_response(200)
            self.end_headers()
            self.wfile.write(fault)
            return
        with closing(HTTPConnection(self.server.node)) as node, suppress(OSError, HTTPException):
            node.request(self.command, self.path, body, dict(self.headers))
            response = node.getresponse()
            self.server.before_response()
            if callable(fault):
                fault()
            elif fault == "hang":
                self.server.closed.wait()
            elif fault == "drip":
                self.send_response(200)
                self.end_headers()
                while not self.server.closed.wait(0.02):
                    self.wfile.write(b" ")
                    self.server.dripped_bytes += 1
            elif fault == "shorten":
                self.send_response(response.status)
                self.send_header("Content-Type", response.headers["Content-Type"])
                self.end_headers()
                self.wfile.write(response.readline())
            elif fault != "lose":
                self.send_response(response.status)
                if fault == "cut":
                    self.send_header("Content-Length", "1000000")
                self.end_headers()
                while chunk := response.read1():
                    # The end of the first chunk of a stream is the empty line that completes an event.
                    self.wfile.write(chunk[:-1] if fault == "cut" else chunk)
                    if fault == "cut":
                        break

    do_GET = do_PUT = do_POST = do_DELETE = forward

    def log_message(self, *_: object, **__: object) -> None:
        pass
