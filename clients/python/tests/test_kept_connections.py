"""Connections that serve several requests, with and without TLS, and deadlines on such connections."""

import socket
import ssl
import subprocess
import sys
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from typing import Any
from unittest.mock import patch

from certificates import make_certificate
from likewise import Likewise, Refused, Unavailable
from likewise.connections import CONNECTIONS_KEPT
from nodes import TIMEOUT, BothClients, Case, wait_for
from scripted import COUNT, Handler, Script, Scripted, answer, drip, hang, response
from sockets import connections_to, has_unread_bytes

# Seconds that are enough for a healthy call on a busy machine, and that a test can afford to wait.
DEADLINE = 1.0
# More than the buffers of both sockets hold.
LONG_BODY = "x" * 20_000_000


def wait_until_disconnected(url: str) -> None:
    wait_for("the end of the connection", lambda: not connections_to(url))


@contextmanager
def late_connection() -> Iterator[None]:
    """Holds up a new connection until the end of the block, and then waits for the thread that opens it."""
    has_ended = threading.Event()
    connect = socket.create_connection
    threads: list[threading.Thread] = []

    def connect_late(*arguments: Any) -> socket.socket:
        threads.append(threading.current_thread())
        has_ended.wait(TIMEOUT)
        return connect(*arguments)

    with patch("socket.create_connection", connect_late):
        yield
    has_ended.set()
    threads[0].join(TIMEOUT)


class WithServers(Case):
    """`tls` is what a client needs to trust the servers."""

    def setUp(self) -> None:
        self.server_tls, self.certificate = make_certificate(self.folder())
        self.tls = ssl.create_default_context(cafile=self.certificate)

    def server(self, scheme: str = "http") -> Scripted:
        server = Scripted(self.server_tls if scheme == "https" else None)
        self.addCleanup(server.close)
        return server

    def servers(self) -> list[Scripted]:
        return [self.server("http"), self.server("https")]

    def connected(self, *servers: Scripted, **options: Any) -> Likewise:
        """Returns a client that has an idle connection to the first server."""
        likes = self.client(*(server.url for server in servers), tls=self.tls, retry_for=0, **options)
        self.assertEqual(likes.count("p")["likes"], 1)
        return likes


def leave_dead_connections(likes: Likewise, server: Scripted, dead: Script) -> None:
    """Leaves the client with several idle connections. From then on, `dead` gets each request on one of them."""
    calls = 8
    all_arrived = threading.Barrier(calls, timeout=TIMEOUT)
    first: set[socket.socket] = set()

    def script(request: Handler) -> None:
        if request.connection in first:
            dead(request)
            return
        if len(first) < calls:
            first.add(request.connection)
            all_arrived.wait()
        answer(request)

    server.scripts.extend([script] * 3 * calls)
    with ThreadPoolExecutor(calls) as threads:
        # With an option, each count has its own request.
        list(threads.map(lambda post: likes.count(post, kind="star"), range(calls)))
    server.requests.clear()


class KeptConnections(WithServers, BothClients):
    def test_after_the_end_or_the_silence_of_an_idle_connection_the_retry_takes_a_new_one(self) -> None:
        def end(request: Handler) -> None:
            request.close_connection = True

        for dead in end, hang:
            for server in self.servers():
                with self.subTest(server.url, dead=dead.__name__):
                    likes = self.client(server.url, tls=self.tls, timeout=3 * DEADLINE)
                    leave_dead_connections(likes, server, dead)
                    self.assertEqual((likes.count("p")["likes"], len(server.requests)), (1, 2))

    def test_after_an_idle_connection_has_missed_the_deadline_the_next_call_takes_a_new_one(self) -> None:
        server = self.server()
        likes = self.client(server.url, deadline=3 * DEADLINE)
        leave_dead_connections(likes, server, hang)
        self.assertRaisesRegex(Unavailable, "missed the deadline", likes.count, "p")
        self.assertEqual((likes.count("p")["likes"], len(server.requests)), (1, 2))

    def test_calls_in_a_row_share_a_connection_also_after_a_refusal(self) -> None:
        for deadline in None, TIMEOUT:
            for server in self.servers():
                likes = self.connected(server, deadline=deadline)
                server.scripts.append(lambda request: request.wfile.write(response(b"{}", "404 Not Found")))
                self.assertRaisesRegex(Refused, "404", likes.count, "p")
                self.assertEqual(likes.request("POST", "query", body={"posts": []})["likes"], 1)
                self.assertEqual((len(server.requests), len(server.clients)), (3, 1))

    def test_a_connection_that_the_node_has_closed_costs_no_attempt(self) -> None:
        for deadline in None, TIMEOUT:
            for server in self.servers():
                likes = self.connected(server, deadline=deadline)
                server.disconnect()
                self.assertEqual(likes.count("p")["likes"], 1)
                self.assertEqual((len(server.requests), len(server.clients)), (2, 2))

    def test_a_connection_that_breaks_during_a_request_is_a_failed_attempt(self) -> None:
        for server in self.servers():
            likes = self.connected(server)
            server.scripts.append(lambda request: request.server.disconnect())
            self.assertRaises(Unavailable, likes.count, "p")
            self.assertEqual(len(server.requests), 2)

    def test_the_deadline_ends_every_kind_of_waiting_and_closes_the_connection(self) -> None:
        scripts = {
            "silence": hang,
            "headers": drip(b"HTTP/1.1 200 OK\r\nPadding: "),
            "body": drip(b"HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n"),
        }
        for server in self.servers():
            for name, script in scripts.items():
                with self.subTest(server.url, waits_for=name):
                    likes = self.connected(server, deadline=DEADLINE, timeout=TIMEOUT)
                    server.scripts.append(script)
                    self.assertRaisesRegex(Unavailable, "missed the deadline", likes.count, "p")
                    wait_until_disconnected(server.url)

    def test_the_deadline_ends_a_request_that_the_node_does_not_read(self) -> None:
        for server in self.servers():
            likes = self.connected(server, deadline=DEADLINE, timeout=TIMEOUT)
            server.scripts.append(hang)
            self.assertRaisesRegex(Unavailable, "missed the deadline", likes.request, "POST", "likes", body=LONG_BODY)

    def test_the_deadline_ends_a_handshake_that_gets_no_answer(self) -> None:
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        url = f"https://127.0.0.1:{listener.getsockname()[1]}"
        likes = self.client(url, tls=self.tls, deadline=0.2, timeout=TIMEOUT)
        self.assertRaises(Unavailable, likes.count, "p")
        wait_until_disconnected(url)

    def test_a_response_that_stalls_at_any_byte_is_still_heard_after_the_second_node_was_asked(self) -> None:
        # The response stalls before its first byte, in its headers, and in its body.
        for scheme, size in ("http", 0), ("https", 20), ("http", len(COUNT) - 5):
            with self.subTest(scheme, size=size):
                slow, silent = self.server(scheme), self.server()
                likes = self.connected(slow, silent, deadline=3 * DEADLINE)

                def stall(request: Handler, size: int = size, other: Scripted = silent) -> None:
                    request.wfile.write(COUNT[:size])
                    wait_for("a request to the second node", lambda: other.requests)
                    request.wfile.write(COUNT[size:])

                slow.scripts.append(stall)
                silent.scripts.append(hang)
                self.assertEqual(likes.count("p"), {"post": "p", "likes": 1})
                self.assertEqual((len(slow.requests), len(silent.requests)), (2, 1))
                self.assertEqual(likes.count("p")["likes"], 1)

    def test_a_long_body_arrives_whole_in_both_directions(self) -> None:
        def echo(request: Handler) -> None:
            request.wfile.write(response(request.rfile.read(int(request.headers["Content-Length"]))))

        for server in self.servers():
            likes = self.connected(server, deadline=TIMEOUT)
            server.scripts.append(echo)
            self.assertTrue(likes.request("POST", "likes", body=LONG_BODY) == LONG_BODY)

    def test_a_url_may_have_a_path(self) -> None:
        server = self.server()
        self.client(f"{server.url}/my%20likes/").count("a/ü")
        self.assertEqual(server.requests, ["GET /my%20likes/v1/posts/a%2F%C3%BC?kind=like"])


class WithThreads(WithServers):
    def test_a_deadline_starts_no_thread_on_an_open_connection(self) -> None:
        for server in self.servers():
            alone = self.connected(server, deadline=DEADLINE)
            with_reserve = self.connected(server, self.server(), deadline=TIMEOUT)
            with patch("threading.Thread.start") as start:
                self.assertEqual([likes.count("p")["likes"] for likes in (alone, with_reserve)], [1, 1])
                server.scripts.append(hang)
                self.assertRaisesRegex(Unavailable, "missed the deadline", alone.count, "p")
            start.assert_not_called()

    def test_a_connection_that_comes_too_late_sends_nothing_and_serves_the_next_call(self) -> None:
        for server in self.servers():
            likes = self.client(server.url, tls=self.tls, deadline=DEADLINE)
            with late_connection():
                self.assertRaises(Unavailable, likes.like, "p", "ann")
            wait_for("the end of the handshake", server.clients.copy)
            likes.count("p")
            self.assertEqual((server.requests, len(server.clients)), (["GET /v1/posts/p?kind=like"], 1))

    def test_only_a_limited_number_of_connections_is_kept_and_close_ends_them(self) -> None:
        server = self.server()
        likes = self.client(server.url, timeout=TIMEOUT)
        calls = CONNECTIONS_KEPT + 8
        all_arrived = threading.Barrier(calls, timeout=TIMEOUT)

        def answer_together(request: Handler) -> None:
            all_arrived.wait()
            answer(request)

        server.scripts.extend([answer_together] * calls)
        with ThreadPoolExecutor(calls) as threads:
            list(threads.map(likes.count, range(calls)))
        self.assertEqual((len(server.clients), len(connections_to(server.url))), (calls, CONNECTIONS_KEPT))
        likes.close()
        self.assertEqual(connections_to(server.url), set())
        self.assertEqual(likes.count("p")["likes"], 1)

    def test_each_thread_gets_its_own_answer(self) -> None:
        url = self.node("--durability", "never").url
        posts = [str(post) for post in range(400)]
        for deadline in None, TIMEOUT:
            with ThreadPoolExecutor(8) as threads:
                counts = threads.map(self.client(url, deadline=deadline, retry_for=0).count, posts)
                self.assertEqual([count["post"] for count in counts], posts)

    def test_a_response_that_nobody_has_asked_for_is_not_taken_for_the_next_one(self) -> None:
        for server in self.servers():
            likes = self.connected(server)
            server.clients[0].sendall(response(b"{}", "408 Request Timeout"))
            wait_for("the arrival of the response", partial(has_unread_bytes, server.url))
            self.assertEqual(likes.count("p")["likes"], 1)

    def test_a_refusal_before_the_end_of_a_long_body_is_heard(self) -> None:
        def refuse(request: Handler) -> None:
            request.wfile.write(response(b"{}", "413 Content Too Large"))
            request.close_connection = True

        server = self.server()
        server.scripts.append(refuse)
        likes = self.client(server.url, retry_for=0)
        self.assertRaisesRegex(Refused, "413", likes.request, "POST", "likes", body=LONG_BODY)

    def test_a_dropped_client_closes_its_connections(self) -> None:
        server = self.server()
        Likewise(server.url).count("p")
        self.assertEqual(connections_to(server.url), set())

    def test_greenlets_of_gevent_wait_side_by_side(self) -> None:
        for server in self.servers():
            # The responses come only when both greenlets wait.
            both_arrived = threading.Barrier(2, timeout=TIMEOUT)

            def answer_together(request: Handler, barrier: threading.Barrier = both_arrived) -> None:
                barrier.wait()
                answer(request)

            server.scripts.extend([answer_together] * 8 + [hang])
            program = f"""
from gevent import monkey
monkey.patch_all()
import gevent.pool, likewise, ssl
tls = ssl.create_default_context(cafile={self.certificate!r})
for deadline in None, {2 * DEADLINE}:
    likes = likewise.Likewise({server.url!r}, tls=tls, deadline=deadline, retry_for=0)
    for _ in range(2):
        print(*(count["likes"] for count in gevent.pool.Group().map(likes.count, "pq")))
try:
    likes.count("p")
except likewise.Unavailable as error:
    print("missed the deadline" in str(error))
"""
            ended = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False)
            self.assertEqual((ended.stdout, ended.stderr), ("1 1\n" * 4 + "True\n", ""))
            self.assertEqual(len(server.clients), 4)
