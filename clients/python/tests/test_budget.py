"""The budget for retries. Most tests simulate the nodes and the clock."""

import heapq
import socket
import unittest
from collections.abc import Callable
from concurrent.futures import Future
from unittest.mock import patch

from likewise import Unavailable
from likewise.steps import Pause, Request, Response, Start
from likewise.transport import Transport
from nodes import BothClients

HEALTHY = Response(200, {})
OVERLOADED = Response(503, {"Retry-After": "1"}, b'{"type": "/problems/overloaded"}')
SHUTTING_DOWN = Response(503, {"Retry-After": "1"}, b'{"type": "/problems/shutting-down"}')
BAD_GATEWAY = Response(502, {})
DEAD = ConnectionRefusedError()
HUNG = TimeoutError()
COUNT = Request("GET", "")

Outcome = Response | Exception


class Simulation(unittest.TestCase):
    def setUp(self) -> None:
        self.now = 0.0
        self.requests = 0
        self.enterContext(patch("time.monotonic", lambda: self.now))
        self.enterContext(patch("likewise.budget.monotonic", lambda: self.now))
        # The shortest waits cause the most retries.
        self.enterContext(patch("random.uniform", min))

    def connect(self, *nodes: Outcome | Callable[[], Outcome]) -> None:
        self.nodes = {f"http://127.0.0.1:{port}": node for port, node in enumerate(nodes, 1)}
        self.transport = Transport(list(self.nodes), timeout=2, retry_for=10)

    def call(self, calls: int, gap: float = 0, request: Request = COUNT, *, is_feed: bool = False) -> int:
        """Makes calls with `gap` seconds between them, and returns how many have succeeded."""
        self.requests = successes = 0
        steps = [self.transport.send(request, prefers_linked=is_feed) for _ in range(calls)]
        due: list[tuple[float, int, object]] = [(self.now + call * gap, call, None) for call in range(calls)]
        while due:
            self.now, call, result = heapq.heappop(due)
            try:
                effect = steps[call].send(result)
            except StopIteration:
                successes += 1
                continue
            except Unavailable:
                continue
            if isinstance(effect, Pause):
                heapq.heappush(due, (self.now + effect.seconds, call, None))
                continue
            assert isinstance(effect, Start)
            self.requests += 1
            node = self.nodes[effect.url]
            attempt: Future[Outcome] = Future()
            attempt.set_result(node() if callable(node) else node)
            took = effect.timeout if attempt.result() is HUNG else 0
            heapq.heappush(due, (self.now + took, call, attempt))
        return successes

    def test_a_busy_client_has_few_retries_and_a_quiet_one_has_all(self) -> None:
        for node in OVERLOADED, BAD_GATEWAY, HUNG:
            with self.subTest(node):
                self.connect(node, node, node)
                self.call(1, is_feed=True)
                without_budget = self.requests
                self.call(600, gap=0.05)
                self.assertLess(self.requests, 800)
                self.call(4)
                self.assertEqual(self.requests, 4 * without_budget)

    def test_an_empty_budget_refills_with_time(self) -> None:
        self.connect(OVERLOADED)
        self.call(100)
        self.now += 10
        self.call(100)
        # The budget is full, and regains a retry in each of the following nine seconds. Four calls are left at the end.
        self.assertIn(self.requests - 100, range(10 + 9, 10 + 9 + 5))

    def test_any_number_of_calls_fail_over_to_a_healthy_node(self) -> None:
        for node in OVERLOADED, DEAD, HUNG:
            with self.subTest(node):
                self.connect(node, node, HEALTHY)
                self.assertEqual(self.call(500), 500)

    def test_a_burst_of_calls_outlasts_a_restart_of_the_only_node(self) -> None:
        def restart(meanwhile: Outcome) -> Callable[[], Outcome]:
            end = self.now + 4
            return lambda: meanwhile if self.now < end else HEALTHY

        for node in DEAD, SHUTTING_DOWN, BAD_GATEWAY:
            with self.subTest(node):
                self.connect(restart(node))
                self.assertEqual(self.call(500, gap=0.001), 500)

    def test_answers_pay_for_the_retries_behind_a_load_balancer_with_a_dead_node(self) -> None:
        self.connect(lambda: HEALTHY if self.requests % 3 else BAD_GATEWAY)
        self.assertEqual(self.call(1000, gap=0.01), 1000)

    def test_streams_and_the_change_feed_need_no_budget(self) -> None:
        self.connect(OVERLOADED)
        self.call(20, request=Request("GET", "", idle=40))
        self.assertEqual(self.requests, 20 * 11)
        self.call(20, is_feed=True)
        self.assertEqual(self.requests, 20 * 11)


class Drivers(BothClients):
    """Each driver has its own exceptions for timeouts."""

    def retries_at(self, server: socket.socket) -> bool:
        """Whether a client without any budget tries the server again after the server has failed."""
        url = f"http://127.0.0.1:{server.getsockname()[1]}"
        tokens: list[str] = []

        def token() -> str:
            tokens.append("one for each attempt")
            return "secret"

        # The second URL makes each call retry at once.
        likes = self.client(url, url, timeout=0.1, retry_for=0, token=token)
        with patch("likewise.budget.RETRIES_MAX", 0), patch("likewise.transport.FEW_REQUESTS", 0):
            for _ in range(2):
                tokens.clear()
                self.assertRaises(Unavailable, likes.count, "p")
        return len(tokens) == 2

    def server(self) -> socket.socket:
        server = self.enterContext(socket.socket())
        server.bind(("127.0.0.1", 0))
        return server

    def test_a_refused_connection_needs_no_budget(self) -> None:
        self.assertTrue(self.retries_at(self.server()))

    def test_a_silent_node_needs_the_budget(self) -> None:
        server = self.server()
        server.listen(10)
        self.assertFalse(self.retries_at(server))

    def test_a_node_that_drops_connections_needs_the_budget(self) -> None:
        server = self.server()
        server.listen(0)
        # This connection fills the queue of the listener.
        self.enterContext(socket.create_connection(server.getsockname()))
        self.assertFalse(self.retries_at(server))
