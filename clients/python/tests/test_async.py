"""What only the async client has: cancellation, event loops, and async arguments."""

import asyncio
import multiprocessing
import subprocess
import sys
from collections.abc import Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor

from likewise import AsyncLikewise, Unavailable
from nodes import TIMEOUT, AsyncCase, Case, wait_for
from sockets import connections_to, wait_for_connections


class InOneLoop(AsyncCase):
    def setUp(self) -> None:
        self.server = self.node()
        self.url = self.server.url
        self.likes = AsyncLikewise(self.url)

    async def cancel_when(self, call: Awaitable[object], condition: Callable[[], bool]) -> None:
        task = asyncio.ensure_future(call)
        await asyncio.to_thread(wait_for, "the moment to cancel the call", condition)
        task.cancel()
        with self.assertRaises(asyncio.CancelledError):
            await task

    async def test_calls_that_are_cancelled_at_any_moment_leave_nothing_behind(self) -> None:
        for likes in [self.likes, AsyncLikewise(self.url, deadline=TIMEOUT)]:
            self.server.freeze()
            # There are more calls than turns, so lost turns would block the last call.
            for turns_of_the_loop in range(15):
                calls = [asyncio.create_task(likes.like("p", user)) for user in range(12)]
                for _ in range(turns_of_the_loop):
                    await asyncio.sleep(0)
                for call in calls:
                    call.cancel()
                await asyncio.wait(calls)
                self.assertTrue(all(call.cancelled() for call in calls))
                self.assertEqual(asyncio.all_tasks(), {asyncio.current_task()})
            await wait_for_connections(self.url, 0)
            self.server.thaw()
            self.assertEqual((await likes.like("q", "ann"))["user"], "ann")
            await likes.aclose()

    async def test_a_cancelled_like_loses_against_a_later_unlike(self) -> None:
        proxy = self.proxy(self.server)
        proxy.faults.extend([("read-only", 0)] * 100)
        likes = AsyncLikewise(proxy.url, retry_for=TIMEOUT)
        await self.cancel_when(likes.like("p", "ann"), lambda: len(proxy.requests) >= 2)
        proxy.faults.clear()
        await likes.unlike("p", "ann")
        late_copy = await self.likes.like("p", "ann", seen=0, replay=True)
        self.assertFalse(late_copy["liked"])

    async def test_a_call_that_is_cancelled_within_the_body_closes_its_connection(self) -> None:
        proxy = self.proxy(self.server)
        proxy.faults.append("drip")
        likes = AsyncLikewise(proxy.url)
        await self.cancel_when(likes.count("p"), lambda: proxy.dripped_bytes >= 2)
        await wait_for_connections(proxy.url, 0)

    async def test_a_stream_in_a_block_keeps_its_connection_after_a_cancelled_read(self) -> None:
        async with self.likes.events(["p"]) as events:
            [connection] = connections_to(self.url)
            await anext(events)
            with self.assertRaises(TimeoutError):
                await asyncio.wait_for(anext(events), 0.05)
            await self.likes.like("p", "ann")
            self.assertEqual((await anext(events)).get("user"), "ann")
            self.assertIn(connection, connections_to(self.url))

    async def test_a_stream_outside_a_block_disconnects_after_a_cancelled_read_and_resumes(self) -> None:
        events = self.likes.events(["p"])
        await anext(events)
        with self.assertRaises(TimeoutError):
            await asyncio.wait_for(anext(events), 0.05)
        await wait_for_connections(self.url, 0)
        await self.likes.like("p", "ann")
        change = anext(event async for event in events if event["event"] == "change")
        self.assertEqual((await asyncio.wait_for(change, TIMEOUT))["user"], "ann")
        await events.aclose()

    async def test_a_stream_that_is_left_with_break_closes_its_connection(self) -> None:
        async for _ in self.likes.events(["p"]):
            self.assertEqual(len(connections_to(self.url)), 1)
            break
        await wait_for_connections(self.url, 0)

    async def test_a_second_reader_of_a_stream_is_refused(self) -> None:
        async with self.likes.events(["p"]) as events:
            await anext(events)
            first = asyncio.create_task(anext(events))
            await asyncio.sleep(0)
            with self.assertRaisesRegex(RuntimeError, "its own iterator"):
                await anext(events)
            await self.likes.like("p", "ann")
            self.assertEqual((await first).get("user"), "ann")

    async def test_closing_waits_for_running_calls_and_leaves_the_client_usable(self) -> None:
        likes = AsyncLikewise(self.url, retry_for=0)
        self.server.freeze()
        call = asyncio.create_task(likes.like("p", "ann"))
        await wait_for_connections(self.url, 1)
        await likes.aclose()
        self.server.thaw()
        await call
        await wait_for_connections(self.url, 0)
        async with likes:
            self.assertEqual((await likes.count("p"))["likes"], 1)
        await wait_for_connections(self.url, 0)

    async def test_a_dropped_client_closes_its_connections(self) -> None:
        await AsyncLikewise(self.url).count("p")
        await wait_for_connections(self.url, 0)

    async def test_a_write_takes_an_async_export(self) -> None:
        await self.likes.write({"post": "p", "user": user} for user in range(1_500))
        written = await AsyncLikewise(self.node().url).write(self.likes.export())
        self.assertEqual(written["changed"], 1_500)

    async def test_an_async_token_is_awaited_within_the_deadline_and_may_fail(self) -> None:
        async def invalid() -> str:
            return "Bearer secret"

        async def failing() -> str:
            raise ConnectionError("the vault is down")

        with self.assertRaisesRegex(ValueError, "without 'Bearer'"):
            await AsyncLikewise(self.url, token=invalid).count("p")
        with self.assertRaisesRegex(ConnectionError, "the vault is down"):
            await AsyncLikewise(self.url, token=failing, deadline=TIMEOUT).count("p")
        with self.assertRaises(Unavailable):
            await AsyncLikewise(self.url, token=lambda: asyncio.sleep(TIMEOUT, ""), deadline=0.1).count("p")


class InSeveralLoops(Case):
    def setUp(self) -> None:
        self.url = self.node().url
        # Without retries, a connection of another loop would fail the call.
        self.likes = AsyncLikewise(self.url, retry_for=0)

    def like(self, user: int) -> None:
        self.assertEqual(asyncio.run(self.likes.like("p", user))["user"], str(user))

    def test_each_loop_closes_its_connections_when_it_ends(self) -> None:
        for user in range(3):
            self.like(user)
            self.assertEqual(connections_to(self.url), set())

    def test_the_loops_of_several_threads_share_a_client(self) -> None:
        with ThreadPoolExecutor(4) as threads:
            list(threads.map(self.like, range(40)))
        self.assertEqual(asyncio.run(self.likes.count("p"))["likes"], 40)

    def test_a_child_leaves_the_connections_of_its_parent_alone(self) -> None:
        with asyncio.Runner() as parent:
            parent.run(self.likes.count("p"))
            events = self.likes.events(["p"])
            parent.run(anext(events))
            before = connections_to(self.url)

            def use_and_close() -> None:
                self.like(1)
                asyncio.run(events.aclose())
                asyncio.run(self.likes.aclose())

            child = multiprocessing.get_context("fork").Process(target=use_and_close)
            child.start()
            self.addCleanup(child.kill)
            child.join(TIMEOUT)
            self.assertEqual(child.exitcode, 0)
            self.assertEqual(parent.run(anext(events)).get("user"), "1")
            self.assertEqual(parent.run(self.likes.count("p"))["likes"], 1)
            self.assertEqual(connections_to(self.url), before)
            parent.run(events.aclose())

    def test_a_program_that_closes_nothing_prints_nothing(self) -> None:
        program = f"""
import asyncio, likewise
likes = likewise.AsyncLikewise({self.url!r})
events = likes.events(["p"])
asyncio.run(anext(events))
loop = asyncio.new_event_loop()
loop.run_until_complete(likes.count("p"))
loop.close()
asyncio.new_event_loop().run_until_complete(likes.count("p"))
"""
        ended = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False)
        self.assertEqual((ended.returncode, ended.stderr), (0, ""))

    def test_without_the_extra_only_the_async_client_fails_and_names_the_remedy(self) -> None:
        program = f"""
import sys
sys.modules["aiohttp"] = sys.modules["typing_extensions"] = None
from likewise import *
print(Likewise({self.url!r}).count("p")["likes"])
AsyncLikewise({self.url!r})
"""
        ended = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False)
        self.assertEqual(ended.stdout, "0\n")
        self.assertRegex(ended.stderr, r"ImportError: .*pip install 'likewise\[async\]'")
