"""Clients spread over the nodes, and return to their node after a failure. spread.test.ts has the same cases."""

import asyncio
import multiprocessing
import random
import sys
from collections import Counter
from collections.abc import Callable
from functools import partial
from unittest.mock import patch

from likewise import AsyncLikewise, Likewise
from likewise.steps import Response
from nodes import TIMEOUT, BothClients, Case, wait_for
from simulation import DEAD, Behavior, Outcome, Simulation, Slow, problem

# These two responses fit a probe, a count and a like.
CURRENT = Response(200, {}, b'{"health": "current", "likes": 1, "liked": true, "version": 1, "changed": true}')
UNSURE = Response(200, {}, CURRENT.data.replace(b"current", b"unsure"))


class Spread(Simulation):
    def start(self, size: int) -> list[str]:
        """Starts healthy nodes, whose `states` a test can change, and returns their URLs."""
        self.states: list[Outcome] = [CURRENT] * size
        nodes = [self.behavior_of(node) for node in range(size)]
        return list(self.simulated_client(*nodes)._routes.urls)

    def behavior_of(self, node: int) -> Behavior:
        return lambda: self.states[node]

    def node_of(self, likes: Likewise) -> int:
        likes.count("p")
        return self.log[-1][0]

    def assert_even(self, clients: list[Likewise], nodes: list[int]) -> None:
        """With 600 clients, chance alone exceeds these bounds less than once in a million runs."""
        shares = Counter(self.node_of(likes) for likes in clients)
        self.assertEqual(sorted(shares), nodes)
        for share in shares.values():
            self.assertAlmostEqual(share, len(clients) / len(nodes), delta=70)

    def test_each_client_stays_with_a_node_of_its_own_choice(self) -> None:
        urls = self.start(4)
        clients = [Likewise(urls) for _ in range(600)]
        self.assert_even(clients, [0, 1, 2, 3])
        self.log.clear()
        for _ in range(10):
            clients[0].like("p", "ann")
            clients[0].count("p")
            self.now += 100
        self.assertEqual(len(self.log), 20)
        self.assertEqual(len({node for node, _ in self.log}), 1)

    def test_the_clients_of_a_dead_node_spread_over_the_other_nodes(self) -> None:
        urls = self.start(4)
        self.states[0] = DEAD
        self.assert_even([Likewise(urls) for _ in range(600)], [1, 2, 3])

    def test_the_clients_spread_again_after_a_rolling_restart(self) -> None:
        urls = self.start(4)
        clients = [Likewise(urls) for _ in range(100)]
        before = [self.node_of(likes) for likes in clients]
        for restarted in range(4):
            self.states[restarted] = DEAD
            self.assertNotIn(restarted, [self.node_of(likes) for likes in clients])
            self.states[restarted] = CURRENT
        self.assertNotIn(3, [self.node_of(likes) for likes in clients])
        self.now += 60
        self.assertEqual([self.node_of(likes) for likes in clients], before)

    def test_an_option_keeps_the_order_of_the_list(self) -> None:
        urls = self.start(4)
        clients = [Likewise(urls, keep_order=True) for _ in range(20)]
        for first in range(4):
            self.assertEqual({self.node_of(likes) for likes in clients}, {first})
            self.states[first] = DEAD


class Returns(Simulation):
    def displaced_client(self, *nodes: Behavior, deadline: float | None = None) -> Likewise:
        """Returns a client that has left its first node at the time 0. That node then behaves like `nodes[0]`."""
        likes = self.simulated_client(DEAD, *nodes[1:], deadline=deadline)
        likes.count("p")
        likes.count("p")
        self._nodes = nodes
        return likes

    def requests_at(self, time: float, call: Callable[[], object]) -> list[tuple[int, float]]:
        """Returns the node and the time of each request of a call, including a probe."""
        self.now = time
        self.log.clear()
        call()
        return list(self.log)

    def count_at(self, time: float, likes: Likewise) -> list[tuple[int, float]]:
        return self.requests_at(time, lambda: likes.count("p"))

    def test_a_client_returns_after_a_minute(self) -> None:
        likes = self.displaced_client(CURRENT, CURRENT)
        self.assertEqual(self.count_at(59, likes), [(1, 59)])
        self.assertEqual(self.count_at(60, likes), [(0, 60), (0, 60)])
        self.assertEqual(self.count_at(600, likes), [(0, 600)])

    def test_an_unhealthy_node_gets_only_one_probe_a_minute(self) -> None:
        for node in (DEAD, UNSURE, problem("not-ready"), Response(200, {}, b"<html>"), Response(200, {}, b"null")):
            likes = self.displaced_client(node, CURRENT)
            self.assertEqual(self.count_at(60, likes), [(0, 60), (1, 60)])
            self.assertEqual(self.count_at(119, likes), [(1, 119)])
            self.assertEqual(self.count_at(120, likes), [(0, 120), (1, 120)])

    def test_a_silent_node_takes_only_a_part_of_the_time(self) -> None:
        for deadline, delay in ((None, 0.5), (1, 0.25)):
            likes = self.displaced_client(Slow(1000), CURRENT, deadline=deadline)
            self.assertEqual(self.count_at(60, likes), [(0, 60), (1, 60 + delay)])

    def test_a_client_returns_to_its_second_node_if_the_first_is_gone(self) -> None:
        likes = self.displaced_client(DEAD, DEAD, CURRENT)
        self._nodes = (DEAD, CURRENT, CURRENT)
        self.assertEqual(self.count_at(60, likes), [(0, 60), (2, 60)])
        self.assertEqual(self.count_at(120, likes), [(1, 120), (1, 120)])

    def test_a_client_reads_a_recent_click_at_the_node_that_took_the_click(self) -> None:
        likes = self.displaced_client(CURRENT, CURRENT)
        self.requests_at(59, lambda: likes.like("p", "ann"))
        # A feed is a POST, but no write.
        self.assertEqual(self.requests_at(63, lambda: likes.request("POST", "query", body={})), [(1, 63)])
        self.assertEqual(self.count_at(64, likes), [(0, 64), (0, 64)])

    def test_a_client_that_keeps_clicking_returns_and_waits_for_replication(self) -> None:
        for deadline, delay in ((None, 0.25), (0.5, 0.125)):
            likes = self.displaced_client(CURRENT, CURRENT, deadline=deadline)
            for self.now in range(1, 120):
                likes.like("p", "ann")
            self.assertEqual(self.log[-1], (1, 119))
            # The clock advances while the node works on the click.
            self._nodes = (CURRENT, Slow(0.125))
            self.requests_at(119.875, partial(likes.like, "p", "ann"))
            self.assertEqual(self.count_at(120, likes), [(0, 120), (0, 120 + delay)])

    def test_a_client_waits_for_a_click_that_ends_after_the_return(self) -> None:
        def answer_after_the_return() -> Outcome:
            self.assertEqual(self.count_at(60, likes), [(0, 60), (0, 60)])
            self.now = 61
            return CURRENT

        likes = self.displaced_client(CURRENT, CURRENT)
        self._nodes = (CURRENT, answer_after_the_return)
        self.requests_at(59, lambda: likes.like("p", "ann"))
        self.assertEqual(self.count_at(61, likes), [(0, 61.25)])
        # A click at the new node causes no wait.
        self.requests_at(62, lambda: likes.like("p", "ann"))
        self.assertEqual(self.count_at(62, likes), [(0, 62)])


class RealNodes(BothClients):
    def test_a_client_returns_to_a_real_node(self) -> None:
        clock = self.enterContext(patch("likewise.spread.time"))
        clock.monotonic.return_value = 0
        first, second = self.proxy(self.node()), self.node()
        self.client(first.url).like("p", "ann")
        likes = self.client(first.url, second.url)
        first.faults.append(503)
        self.assertEqual(likes.count("p")["likes"], 0)

        def count_a_minute_later() -> int:
            clock.monotonic.return_value += 60
            return likes.count("p")["likes"]

        self.assertEqual(wait_for("the return", count_a_minute_later), 1)


class Processes(Case):
    def setUp(self) -> None:
        """The nodes form no cluster, so the count of the post names the node."""
        self.urls = [self.node().url, self.node().url]
        self.client(self.urls[1]).like("p", "ann")

    def assert_children_use_both_nodes(self, count: Callable[[], int]) -> None:
        def exit_with_count() -> None:
            random.seed(1)
            sys.exit(10 + count())

        exit_codes: set[int | None] = set()

        def have_children_differed() -> bool:
            child = multiprocessing.get_context("fork").Process(target=exit_with_count)
            child.start()
            self.addCleanup(child.kill)
            child.join(TIMEOUT)
            exit_codes.add(child.exitcode)
            return len(exit_codes) > 1

        of_parent = count()
        wait_for("children with different nodes", have_children_differed)
        self.assertEqual(exit_codes, {10, 11})
        self.assertEqual(count(), of_parent)

    def test_forked_workers_choose_for_themselves(self) -> None:
        likes = self.enterContext(Likewise(self.urls))
        self.assert_children_use_both_nodes(lambda: likes.count("p")["likes"])

    def test_forked_workers_with_asyncio_choose_for_themselves(self) -> None:
        likes = AsyncLikewise(self.urls)
        self.assert_children_use_both_nodes(lambda: asyncio.run(likes.count("p"))["likes"])

    def test_counts_that_share_a_request_bring_the_client_back_too(self) -> None:
        clock = self.enterContext(patch("likewise.spread.time"))
        clock.monotonic.return_value = 0
        first = self.proxy(self.node())
        first.faults.append(503)
        likes = AsyncLikewise([first.url, self.urls[1]], keep_order=True)
        self.assertEqual(asyncio.run(likes.count("p"))["likes"], 1)

        async def has_returned_a_minute_later() -> bool:
            clock.monotonic.return_value += 60
            counts = await asyncio.gather(likes.count("p"), likes.count("q"))
            return counts[0]["likes"] == 0

        wait_for("the return", lambda: asyncio.run(has_returned_a_minute_later()))
        self.assertRegex(first.requests[-1], "POST /v1/query")
