"""A program for the Python package of release 0.8.0."""

import os
from http.server import BaseHTTPRequestHandler, HTTPServer
from threading import Thread

from likewise import Likewise

URL = os.environ["LIKEWISE_URL"]


class Maintenance(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(503)
        self.send_header("Retry-After", "3600")
        self.send_header("Content-Length", "0")
        self.end_headers()

    def do_PUT(self) -> None:
        self.do_GET()


def rank_by_score() -> None:
    """The ranking has the posts with an upvote, and a score can be negative."""
    with Likewise(URL) as likes:
        likes.like("ann/good", "ann", kind="vote:up")
        likes.like("ann/bad", "ann", kind="vote:up")
        for post in ["ann/bad", "ann/unwanted"]:
            likes.like(post, "bob", kind="vote:down")
            likes.like(post, "cid", kind="vote:down")
        ranking = likes.top("ann/", kind="vote:up", minus="vote:down", page_size=1)
        found = [(best["post"], best["likes"], best["score"]) for best in ranking]
        assert found == [("ann/good", 1, 1), ("ann/bad", 1, -1)], found


def pass_a_node_in_maintenance() -> None:
    """One node's Retry-After does not delay the attempt at another node."""
    with HTTPServer(("127.0.0.1", 0), Maintenance) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        with Likewise([f"http://127.0.0.1:{server.server_port}", URL]) as likes:
            assert likes.like("p", "ann")["liked"]
        server.shutdown()


rank_by_score()
pass_a_node_in_maintenance()
