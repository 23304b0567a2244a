"""A program for the Python package of release 0.7.0."""

import os
from http.server import BaseHTTPRequestHandler, HTTPServer
from threading import Thread

from likewise import Likewise

URL = os.environ["LIKEWISE_URL"]


class BrokenProxy(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_error(521)

    def do_PUT(self) -> None:
        self.send_error(521)


def pass_a_broken_proxy() -> None:
    """A call tries the next node after any 5xx."""
    with HTTPServer(("127.0.0.1", 0), BrokenProxy) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        with Likewise([f"http://127.0.0.1:{server.server_port}", URL]) as likes:
            assert likes.like("p", "ann")["liked"]
        server.shutdown()


def double_click_on_a_vote() -> None:
    """The second click reports no change in a process that has read the previous vote."""
    with Likewise(URL) as earlier, Likewise(URL) as first, Likewise(URL) as second:
        earlier.like("poll", "ann", kind="vote:down")
        second.query(["poll"], user="ann", kind="vote:")
        assert first.like("poll", "ann", kind="vote:up")["changed"]
        assert not second.like("poll", "ann", kind="vote:up")["changed"]
        assert earlier.state("poll", "ann", kind="vote:")["choice"] == "vote:up"


pass_a_broken_proxy()
double_click_on_a_vote()
