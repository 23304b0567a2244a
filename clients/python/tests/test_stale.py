"""Answers that a node marks as possibly old."""

import json
import threading
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Literal
from unittest.mock import patch

from likewise import Likewise, Refused
from nodes import TIMEOUT, BothClients

State = Literal["current", "stale", "dead"]


class Fake(ThreadingHTTPServer):
    """A node with one answer for all routes. It adds its name to `log` for each request."""

    def __init__(self, name: str, state: State, log: list[str]) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.name = name
        self.state = state
        self.log = log
        self.status = 200
        self.marks = ["Likewise-Stale"]
        self.barrier: threading.Barrier | None = None
        threading.Thread(target=self.serve_forever, args=(0.02,)).start()


class Handler(BaseHTTPRequestHandler):
    server: Fake

    def answer(self) -> None:
        node = self.server
        node.log.append(node.name)
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if node.barrier:
            node.barrier.wait(TIMEOUT)
        if node.state == "dead":
            return
        self.send_response(node.status)
        if node.state == "stale" and self.path != "/v1/cluster":
            for mark in {*node.marks, "Likewise-Alone"} if self.path.startswith("/v1/changes") else node.marks:
                self.send_header(mark, "true")
        self.end_headers()
        page = {"changes": [], "next": node.name, "more": False, "replaying": False, "unavailable": []}
        self.wfile.write(json.dumps({"post": node.name, "liked": True, "version": 1, "changed": True, **page}).encode())

    do_GET = do_PUT = answer

    def log_message(self, *_: object, **__: object) -> None:
        pass


class Stale(BothClients):
    def start(self, *states: State) -> Likewise:
        """Starts the nodes a, b and so on, and returns a client of them."""
        self.log: list[str] = []
        self.nodes = [Fake(name, state, self.log) for name, state in zip("abc", states, strict=False)]
        for node in self.nodes:
            self.addCleanup(node.server_close)
            self.addCleanup(node.shutdown)
        self.skipped = 0
        clock = self.enterContext(patch("likewise.rotation.time"))
        clock.monotonic = lambda: self.skipped
        return self.client(*(f"http://127.0.0.1:{node.server_port}" for node in self.nodes))

    def read(self, likes: Likewise, times: int) -> str:
        """The names of the nodes whose answers the caller gets."""
        return "".join(likes.count("p")["post"] for _ in range(times))

    def follow(self, likes: Likewise, times: int) -> str:
        return "".join(page["next"] for _ in range(times) for page in likes.changes())

    def asked(self) -> str:
        return "".join(self.log)

    def test_a_marked_answer_is_returned_and_the_next_request_goes_elsewhere(self) -> None:
        likes = self.start("stale", "stale", "current")
        self.assertEqual(self.read(likes, 4), "abcc")
        self.skipped += 31
        self.assertEqual(self.read(likes, 2), "cc")
        self.assertEqual(self.asked(), "abcccc")

    def test_a_marked_write_is_sent_once(self) -> None:
        for mark in ("Likewise-Stale", "Likewise-Alone"):
            likes = self.start("stale", "current")
            self.nodes[0].marks = [mark]
            self.assertTrue(likes.like("p", "ann", seen=0)["liked"])
            self.assertEqual(self.asked(), "a")
            self.assertEqual(self.read(likes, 1), "b")

    def test_a_marked_refusal_is_raised_and_moves_the_client(self) -> None:
        likes = self.start("stale", "current")
        self.nodes[0].status = 410
        with self.assertRaises(Refused):
            likes.like("p", "ann", seen=0)
        self.read(likes, 1)
        self.assertEqual(self.asked(), "ab")

    def test_a_marked_failure_is_one_move(self) -> None:
        likes = self.start("stale", "current", "current")
        self.nodes[0].status = 503
        self.assertEqual(self.read(likes, 2), "bb")

    def test_the_client_settles_if_all_nodes_are_marked(self) -> None:
        likes = self.start("stale", "stale", "stale")
        self.assertEqual(self.read(likes, 6), "abcaaa")
        self.skipped += 20
        self.assertEqual(self.read(likes, 2), "aa")
        self.skipped += 11
        self.nodes[2].state = "current"
        self.assertEqual(self.read(likes, 5), "abccc")

    def test_a_route_without_marks_does_not_renew_the_search(self) -> None:
        likes = self.start("stale", "stale")
        names = ""
        for _ in range(5):
            names += self.read(likes, 1)
            likes.request("GET", "cluster")
        self.assertEqual(names, "abaaa")

    def test_a_dead_node_is_tried_once_in_each_search(self) -> None:
        likes = self.start("stale", "dead")
        self.assertEqual(self.read(likes, 1), "a")
        # The interval begins at the end of a search, however long that takes.
        self.skipped += 60
        self.assertEqual(self.read(likes, 3), "aaa")
        self.assertEqual(self.asked(), "abaaa")
        self.skipped += 31
        self.assertEqual(self.read(likes, 3), "aaa")
        self.assertEqual(self.log.count("b"), 2)

    def test_a_later_mark_begins_a_whole_new_search(self) -> None:
        likes = self.start("stale", "stale", "current")
        self.read(likes, 3)
        self.skipped += 31
        self.read(likes, 1)
        self.nodes[1].state, self.nodes[2].state = "current", "stale"
        self.assertEqual(self.read(likes, 4), "cabb")

    def test_concurrent_marks_are_one_move(self) -> None:
        likes = self.start("stale", "current", "current")
        self.nodes[0].barrier = threading.Barrier(3)
        with ThreadPoolExecutor(3) as pool:
            # With an option, each count has a request of its own.
            self.assertEqual("".join(pool.map(lambda _: likes.count("p", kind="like")["post"], range(3))), "aaa")
        self.assertEqual(self.read(likes, 2), "bb")

    def test_one_url_is_used_as_before(self) -> None:
        likes = self.start("stale")
        self.assertEqual(self.read(likes, 2) + self.follow(likes, 2), "aaaa")
        self.assertEqual(self.asked(), "aaaa")

    def test_the_feed_takes_its_page_from_a_current_node(self) -> None:
        likes = self.start("stale", "dead", "current")
        self.assertEqual(self.follow(likes, 2), "cc")
        self.assertEqual(self.asked(), "abcc")

    def test_the_feed_keeps_its_node_if_all_are_marked(self) -> None:
        likes = self.start("stale", "stale", "stale")
        self.assertEqual(self.follow(likes, 2), "aa")
        self.assertEqual(self.asked(), "abca")
        self.skipped += 31
        # This read begins the next search, and the feed ends it.
        self.read(likes, 1)
        self.assertEqual(self.follow(likes, 2), "aa")
