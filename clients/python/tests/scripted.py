"""A server that keeps its connections open, unlike `Proxy`, and whose responses a test can write byte by byte."""

import ssl
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from http.server import BaseHTTPRequestHandler

from local_server import LocalServer

# Gets a request whose body is unread, and responds on `wfile`.
Script = Callable[["Handler"], object]


def response(body: bytes, status: str = "200 OK") -> bytes:
    return f"HTTP/1.1 {status}\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body


COUNT = response(b'{"post": "p", "likes": 1}')


class Scripted(LocalServer):
    """Each request takes the next script. Without one, the response is `COUNT`."""

    request_queue_size = 128

    def __init__(self, tls: ssl.SSLContext | None = None) -> None:
        self.scripts: deque[Script] = deque()
        super().__init__(Handler, tls)


class Handler(BaseHTTPRequestHandler):
    server: Scripted
    protocol_version = "HTTP/1.1"

    def handle(self) -> None:
        self.server.clients.append(self.connection)
        # Clients give up connections at any moment.
        with suppress(OSError):
            super().handle()

    def respond(self) -> None:
        self.server.requests.append(f"{self.command} {self.path}")
        script = self.server.scripts.popleft() if self.server.scripts else answer
        script(self)

    do_GET = do_PUT = do_POST = respond

    def log_message(self, *_: object, **__: object) -> None:
        pass


def answer(request: Handler) -> None:
    request.rfile.read(int(request.headers.get("Content-Length", 0)))
    request.wfile.write(COUNT)


def hang(request: Handler) -> None:
    request.server.closed.wait()
    request.close_connection = True


def drip(beginning: bytes) -> Script:
    """After its beginning, the response goes on too slowly to ever end."""

    def script(request: Handler) -> None:
        request.wfile.write(beginning)
        while not request.server.closed.wait(0.02):
            request.wfile.write(b"0")

    return script
