"""The budget for retries. Most tests simulate the nodes and the clock."""

import socket
from collections.abc import Callable
from unittest.mock import patch

from likewise import Unavailable
from likewise.steps import Request, Response
from nodes import TIMEOUT, BothClients
from simulation import DEAD, HEALTHY, HUNG, Outcome, Simulation, problem

OVERLOADED = problem("overloaded")
SHUTTING_DOWN = problem("shutting-down")
BAD_GATEWAY = Response(502, {})
GATEWAY_TIMEOUT = Response(504, {})


class Budgets(Simulation):
    def test_a_busy_client_has_few_retries_and_a_quiet_one_has_all(self) -> None:
        for node in OVERLOADED, GATEWAY_TIMEOUT, HUNG:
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

        for node in DEAD, SHUTTING_DOWN, BAD_GATEWAY, GATEWAY_TIMEOUT:
            with self.subTest(node):
                self.connect(restart(node))
                self.assertEqual(self.call(500, gap=0.001), 500)

    def test_a_batch_with_little_time_outlasts_a_short_restart_behind_a_proxy(self) -> None:
        self.connect(lambda: BAD_GATEWAY if self.now < 0.4 else HEALTHY, retry_for=1)
        self.assertEqual(self.call(100), 100)

    def test_answers_pay_for_the_retries_behind_a_load_balancer_with_a_dead_node(self) -> None:
        self.connect(lambda: HEALTHY if self.requests % 3 else GATEWAY_TIMEOUT)
        self.assertEqual(self.call(1000, gap=0.01), 1000)

    def test_streams_and_the_change_feed_need_no_budget(self) -> None:
        self.connect(OVERLOADED)
        self.call(20, request=Request("GET", "", idle=40))
        self.assertEqual(self.requests, 20 * 11)
        self.call(20, is_feed=True)
        self.assertEqual(self.requests, 20 * 11)


class Drivers(BothClients):
    """Each driver has its own exceptions for timeouts."""

    def retries_at(self, server: socket.socket, timeout: float = 0.1) -> bool:
        """Whether a client without any budget tries the server again after the server has failed."""
        url = f"http://127.0.0.1:{server.getsockname()[1]}"
        tokens: list[str] = []

        def token() -> str:
            tokens.append("one for each attempt")
            return "secret"

        # The second URL makes each call retry at once.
        likes = self.client(url, url, timeout=timeout, retry_for=0, token=token)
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
        self.assertTrue(self.retries_at(self.server(), TIMEOUT))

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
