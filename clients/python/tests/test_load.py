"""Many calls at once, and calls with a short deadline. These tests measure time, so CI runs them alone."""

import asyncio
import time
from contextlib import AsyncExitStack
from unittest.mock import patch

from likewise import AsyncLikewise, Refused, Unavailable
from nodes import TIMEOUT, AsyncCase, BothClients
from sockets import connections_to, wait_for_connections


class Load(AsyncCase):
    def setUp(self) -> None:
        self.server = self.node("--durability", "never")

    async def test_200_calls_to_a_frozen_node_end_within_a_second(self) -> None:
        likes = AsyncLikewise(self.server.url, deadline=0.5)
        self.server.freeze()
        began = time.monotonic()
        outcomes = await asyncio.gather(*(likes.like("p", user) for user in range(200)), return_exceptions=True)
        took = time.monotonic() - began
        self.assertEqual({type(outcome) for outcome in outcomes}, {Unavailable})
        self.assertGreaterEqual(took, 0.5)
        self.assertLess(took, 1)
        await wait_for_connections(self.server.url, 0)
        self.server.thaw()
        # This call has no deadline, so it waits until the node has caught up.
        await AsyncLikewise(self.server.url).count("p")
        self.assertTrue((await likes.like("p", "ann"))["liked"])

    async def test_likes_succeed_while_100_streams_and_100_feeds_are_open(self) -> None:
        likes = AsyncLikewise(self.server.url, deadline=2)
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
        likes = AsyncLikewise(self.server.url)
        await asyncio.gather(*(likes.like("p", user) for user in range(1_000)))
        self.assertEqual((await likes.count("p"))["likes"], 1_000)
        self.assertEqual(len(connections_to(self.server.url)), 100)

    @patch("likewise.pools.CALLS_MAX", 1)
    async def test_a_call_waits_for_its_turn_only_while_the_node_answers(self) -> None:
        proxy = self.proxy(self.server)
        proxy.delay = 0.1
        likes = AsyncLikewise(proxy.url, timeout=0.5, retry_for=0)
        await asyncio.gather(*(likes.count("p") for _ in range(8)))
        proxy.requests.clear()
        proxy.faults.extend(["hang"] * 8)
        outcomes = await asyncio.gather(*(likes.count("p") for _ in range(8)), return_exceptions=True)
        self.assertEqual({type(outcome) for outcome in outcomes}, {Unavailable})
        self.assertLessEqual(len(proxy.requests), 3)


class ShortDeadline(BothClients):
    def test_versions_from_a_replaced_cluster_are_forgotten_within_the_call(self) -> None:
        for deadline in (None, 1):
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
