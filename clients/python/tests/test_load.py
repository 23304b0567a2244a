"""Many calls at once, and calls with a short deadline. Tests in which time matters control the clock."""

import asyncio
import time
from collections.abc import Callable
from contextlib import AsyncExitStack
from unittest.mock import patch

from likewise import AsyncLikewise, Refused, Unavailable
from nodes import TIMEOUT, AsyncCase, BothClients
from simulation import HEALTHY, Simulation, in_turn, problem
from sockets import connections_to, wait_for_connections


async def let_tasks_run() -> None:
    """Unlike `asyncio.sleep`, this function returns although the clock has stopped."""
    await asyncio.to_thread(time.sleep, 0.01)


async def until(condition: Callable[[], bool]) -> None:
    end = time.perf_counter() + TIMEOUT
    while not condition():
        assert time.perf_counter() < end, f"waited {TIMEOUT} s for a condition"
        await let_tasks_run()


class Load(AsyncCase):
    def setUp(self) -> None:
        self.server = self.node("--durability", "never")

    def stop_clock(self) -> None:
        """From now on, the client and the event loop take their time from `self.now`."""
        self.now = time.monotonic()
        self.enterContext(patch("time.monotonic", lambda: self.now))

    async def test_200_calls_to_a_frozen_node_end_at_their_deadline(self) -> None:
        likes = AsyncLikewise(self.server.url, deadline=0.5)
        self.server.freeze()
        self.stop_clock()
        calls = [asyncio.create_task(likes.like("p", user)) for user in range(200)]
        await until(lambda: len(connections_to(self.server.url)) == 100)
        self.now += 0.49
        await let_tasks_run()
        self.assertFalse(any(call.done() for call in calls))
        self.now += 0.02
        await until(lambda: all(call.done() for call in calls))
        self.assertEqual({type(call.exception()) for call in calls}, {Unavailable})
        await until(lambda: not connections_to(self.server.url))
        self.server.thaw()
        self.assertTrue((await likes.like("p", "ann"))["liked"])

    async def test_likes_succeed_while_100_streams_and_100_feeds_are_open(self) -> None:
        likes = AsyncLikewise(self.server.url, deadline=TIMEOUT)
        async with asyncio.timeout(TIMEOUT), AsyncExitStack() as stack:
            streams = [await stack.enter_async_context(likes.events(["p"], changes=False)) for _ in range(100)]
            feeds = [await stack.enter_async_context(likes.changes("now", follow=True)) for _ in range(100)]
            for feed in feeds:
                await anext(feed)
            polls = [asyncio.create_task(anext(feed)) for feed in feeds]
            await wait_for_connections(self.server.url, 200)
            await asyncio.gather(*(likes.like("p", user) for user in range(20)))
            await asyncio.gather(*polls)
            for stream in streams:
                await anext(event async for event in stream if event.get("likes") == 20)

    async def test_1000_calls_share_100_connections(self) -> None:
        # The first call can read its answer only after all others have begun, which is slow on a busy machine.
        likes = AsyncLikewise(self.server.url, timeout=10 * TIMEOUT)
        await asyncio.gather(*(likes.like("p", user) for user in range(1_000)))
        self.assertEqual((await likes.count("p"))["likes"], 1_000)
        self.assertEqual(len(connections_to(self.server.url)), 100)

    @patch("likewise.pools.CALLS_MAX", 1)
    async def test_a_call_waits_for_its_turn_only_while_the_node_answers(self) -> None:
        proxy = self.proxy(self.server)
        likes = AsyncLikewise(proxy.url, timeout=0.5, retry_for=0)
        self.stop_clock()

        def take_time() -> None:
            self.now += 0.1

        proxy.before_response = take_time
        await asyncio.gather(*(likes.total() for _ in range(8)))
        proxy.before_response = lambda: None
        proxy.requests.clear()
        proxy.faults.extend(["hang"] * 8)
        calls = [asyncio.create_task(likes.total()) for _ in range(8)]
        await until(lambda: len(proxy.requests) == 1)
        self.now += 0.6
        await until(lambda: all(call.done() for call in calls))
        self.assertEqual({type(call.exception()) for call in calls}, {Unavailable})
        self.assertLessEqual(len(proxy.requests), 3)


class ShortDeadline(Simulation):
    def test_a_lost_version_is_forgotten_within_a_short_deadline(self) -> None:
        behind = problem("behind")
        likes = self.simulated_client(in_turn(behind, behind, behind, HEALTHY), deadline=1)
        self.assertEqual(likes.like("p", "ann")["version"], 1)
        self.assertLess(self.now, 0.5)


class ReplacedCluster(BothClients):
    def test_versions_from_a_replaced_cluster_are_forgotten_within_the_call(self) -> None:
        for deadline in (None, TIMEOUT):
            proxy = self.proxy(self.node("--durability", "never"))
            likes = self.client(proxy.url, deadline=deadline)
            likes.clear_post("cleared")
            likes.like("cleared", "ann")
            likes.like("p", "ann", kind="vote:up")
            for seen in (900, 1800):
                likes.like("toggled", "ann", seen=seen)
            proxy.node = self.node("--durability", "never").url.removeprefix("http://")
            self.assertEqual(likes.like("cleared", "ann")["version"], 1)
            self.assertEqual(likes.like("toggled", "ann")["version"], 1)
            # The choice may only be late, so this unlike still beats it.
            self.assertEqual(likes.unlike("p", "ann", kind="vote:")["version"], 2)
            self.assertRaisesRegex(Refused, "409", likes.like, "toggled", "ann", seen=1800)
