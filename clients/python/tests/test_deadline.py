"""One deadline for a whole call."""

import socket
import threading
import time
from collections.abc import Callable
from typing import Any
from unittest.mock import patch

from likewise import Likewise, Unavailable
from likewise.steps import Response
from nodes import TIMEOUT, BothClients
from proxy import Fault
from simulation import DEAD, HEALTHY, HUNG, Simulation, Slow


class SeveralNodes(Simulation):
    def test_a_deadline_without_a_timeout_leaves_time_for_a_second_node(self) -> None:
        likes = self.simulated_client(HUNG, HEALTHY, deadline=4)
        self.assertEqual([likes.count("p")["likes"] for _ in range(2)], [1, 1])
        self.assertEqual(self.log, [(0, 0), (1, 2), (1, 2)])
        likes = self.simulated_client(HUNG, HEALTHY, deadline=1)
        self.assertRaises(Unavailable, likes.write, [{"post": "p", "user": "ann"}])

    def test_a_node_that_needs_over_half_of_the_deadline_is_still_heard(self) -> None:
        for second in Slow(1.6), Response(503, {}):
            self.assertTrue(self.simulated_client(Slow(1.6), second, deadline=3).like("p", "ann")["liked"])
            self.assertEqual(self.log, [(0, 0), (1, 1.5)])

    def test_a_call_gets_past_silent_and_broken_nodes_in_any_order(self) -> None:
        for nodes in (HUNG, DEAD), (DEAD, HUNG), (HUNG, HUNG):
            with self.subTest(nodes):
                likes = self.simulated_client(*nodes, HEALTHY, deadline=3)
                self.assertEqual([likes.count("p")["likes"] for _ in range(2)], [1, 1])
                self.assertEqual([node for node, _ in self.log], [0, 1, 2, 2])

    def test_the_next_call_has_a_new_deadline_and_avoids_the_silent_node(self) -> None:
        likes = self.simulated_client(HUNG, HEALTHY, deadline=2, timeout=20)
        self.assertRaises(Unavailable, likes.count, "p")
        self.assertEqual(likes.like("p", "ann")["likes"], 1)
        self.assertEqual(self.log, [(0, 0), (1, 2)])


class Deadlines(BothClients):
    def assert_gives_up(self, call: Callable[[], object]) -> None:
        """Without a deadline, each call of these tests would succeed, or take at least `TIMEOUT`."""
        began = time.monotonic()
        self.assertRaises(Unavailable, call)
        self.assertLess(time.monotonic() - began, TIMEOUT / 2)

    def impatient(self, *urls: str, deadline: float = 0.2) -> Likewise:
        return self.client(*urls, deadline=deadline, timeout=TIMEOUT, retry_for=TIMEOUT)

    def test_the_deadline_ends_every_kind_of_waiting(self) -> None:
        node = self.node()
        faults: list[Fault] = ["hang", "drip", "lose", 503, ("read-only", TIMEOUT - 1)]
        for fault in faults:
            with self.subTest(fault=fault):
                proxy = self.proxy(node)
                proxy.faults.extend([fault] * 100)
                self.assert_gives_up(self.impatient(proxy.url).likers("p").page)

    def test_a_driver_asks_a_second_node_while_the_first_one_is_silent(self) -> None:
        node = self.node()
        silent = self.proxy(node)
        silent.faults.append("hang")
        # Only the deadline can make the client ask the second node.
        with patch("likewise.routes.TIMEOUT", 2 * TIMEOUT):
            likes = self.client(silent.url, node.url, deadline=TIMEOUT)
        self.assertEqual(likes.count("p")["likes"], 0)

    def test_a_request_that_can_do_harm_when_it_runs_late_waits_for_its_first_node(self) -> None:
        node = self.node()
        silent, second = self.proxy(node), self.proxy(node)
        silent.faults.extend(["hang"] * 7)
        for method in ["clear_post", "delete_post", "reopen_post", "clear_user", "erase_user", "reopen_user"]:
            self.assertRaises(Unavailable, getattr(self.client(silent.url, second.url, deadline=0.2), method), "a")
        self.assertRaises(Unavailable, self.client(silent.url, second.url, deadline=0.2).request, "POST", "likes")
        self.assertEqual(second.requests, [])

    def test_a_click_that_has_missed_its_deadline_loses_against_the_next_click(self) -> None:
        node = self.node()
        proxy = self.proxy(node)
        likes = self.impatient(proxy.url, deadline=TIMEOUT - 1)
        proxy.faults.extend([("read-only", TIMEOUT - 1)] * 2)
        self.assertRaises(Unavailable, likes.like, "p", "ann")
        self.assertRaises(Unavailable, likes.like, "p", "ann", kind="vote:up")
        likes.unlike("p", "ann")
        late_copy = self.client(node.url).like("p", "ann", seen=0, replay=True)
        self.assertFalse(late_copy["liked"])
        # The node would refuse the version of a choice that has never arrived.
        self.assertFalse(likes.unlike("p", "ann", kind="vote:")["liked"])

    def test_the_deadline_covers_the_lookup_of_a_name(self) -> None:
        likes = self.impatient(self.node().url.replace("127.0.0.1", "localhost"))
        ended = threading.Event()
        self.addCleanup(ended.set)

        def look_up(*_: object) -> Any:
            ended.wait(TIMEOUT)
            raise socket.gaierror()

        with patch("socket.getaddrinfo", look_up):
            self.assert_gives_up(lambda: likes.count("p"))

    def test_the_requests_of_a_call_share_the_deadline(self) -> None:
        node = self.node()
        self.client(node.url).write([{"post": "unliked", "user": "ann", "liked": False, "seen": 1}])

        def slow_token() -> str:
            time.sleep(0.2)
            return ""

        # Each of these calls takes two requests, and the deadline has room for only one.
        likes = self.client(node.url, deadline=0.35, token=slow_token)
        self.assert_gives_up(lambda: likes.like("unliked", "ann"))
        self.assert_gives_up(lambda: likes.dual_write("p", "ann", liked=False))
        self.assert_gives_up(lambda: likes.query(range(1001)))
        self.assert_gives_up(lambda: likes.write({"post": "p", "user": user} for user in range(1001)))

    def test_a_call_is_retried_within_its_deadline(self) -> None:
        proxy = self.proxy(self.node())
        proxy.faults.extend(["lose", 503])
        self.assertEqual(self.impatient(proxy.url, deadline=TIMEOUT).like("p", "ann")["likes"], 1)

    def test_streams_exports_and_the_feed_have_no_deadline(self) -> None:
        likes = self.impatient(self.node().url, deadline=1e-9)
        self.assertRaisesRegex(Unavailable, "deadline of 1e-09 s", likes.count, "p")
        self.assertEqual(list(likes.export()), [])
        self.assertTrue(list(likes.changes()))
        with likes.events(["p"]) as events:
            self.assertEqual(next(events)["event"], "count")

    def test_an_invalid_deadline_is_refused(self) -> None:
        for deadline in [0, -1, float("nan"), float("inf")]:
            self.assertRaisesRegex(ValueError, "invalid deadline", self.client, "http://127.0.0.1", deadline=deadline)
