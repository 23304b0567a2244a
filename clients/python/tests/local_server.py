"""What the servers that tests start in their own process have in common."""

import socket
import ssl
import threading
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class LocalServer(ThreadingHTTPServer):
    """Serves on a thread of its own from the start. So a subclass sets its fields before it calls this constructor."""

    def __init__(self, handler: type[BaseHTTPRequestHandler], tls: ssl.SSLContext | None) -> None:
        super().__init__(("127.0.0.1", 0), handler)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.requests: list[str] = []
        # All connections that the server has accepted.
        self.clients: list[socket.socket] = []
        self.closed = threading.Event()
        threading.Thread(target=self.serve_forever, args=(0.02,)).start()

    def disconnect(self) -> None:
        for client in self.clients:
            with suppress(OSError):
                client.shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        self.closed.set()
        self.disconnect()
        self.shutdown()
        self.server_close()
