"""Counts of the async client that share a query."""

import asyncio
import threading
import time
from collections.abc import Iterable
from typing import Any
from unittest.mock import patch

from likewise import AsyncLikewise, Refused, Unavailable
from likewise.answers import Count
from likewise.ids import Id
from nodes import TIMEOUT, AsyncCase, wait_for
from proxy import Fault
from sockets import wait_for_connections

QUERY = "POST /v1/query"


def alone(*posts: str) -> list[str]:
    return [f"GET /v1/posts/{post}?kind=like" for post in posts]


async def counts(likes: AsyncLikewise, posts: Iterable[Id], **options: Any) -> list[Count]:
    return await asyncio.gather(*(likes.count(post, **options) for post in posts))


class JoinedCounts(AsyncCase):
    def setUp(self) -> None:
        node = self.node("--durability", "never")
        self.direct = self.client(node.url)
        self.direct.write({"post": post, "user": user} for post, user in [("a", 1), ("b", 1), ("b", 2)])
        self.front = self.proxy(node)
        self.likes = AsyncLikewise(self.front.url, timeout=4 * TIMEOUT)
        self.expected = [{"post": "a", "likes": 1}, {"post": "b", "likes": 2}]

    async def start_held_query(self, posts: str) -> tuple[list[asyncio.Task[Count]], threading.Event]:
        """Returns the calls, and the event that lets the response of their query pass."""
        release = threading.Event()
        self.addCleanup(release.set)
        self.front.before_response = lambda: release.wait(TIMEOUT)
        calls = [asyncio.create_task(self.likes.count(post)) for post in posts]
        await asyncio.to_thread(wait_for, "the query", lambda: self.front.requests)
        return calls, release

    async def test_joined_counts_have_the_answers_of_single_counts(self) -> None:
        self.direct.delete_post("deleted")
        posts: list[Id] = ["b", "a", "deleted", "unknown", 7, "ü/ ?", "a"]
        joined = await counts(self.likes, posts)
        self.assertEqual(joined, [self.direct.count(post) for post in posts])
        self.assertTrue(joined[2]["deleted"])
        self.assertIsNot(joined[1], joined[-1])
        self.assertEqual(self.front.requests, [QUERY])

    async def test_counts_in_different_turns_go_alone(self) -> None:
        self.assertEqual([await self.likes.count(post) for post in "ab"], self.expected)
        self.assertEqual(self.front.requests, alone("a", "b"))

    async def test_a_count_does_not_join_a_query_that_is_on_its_way(self) -> None:
        calls, release = await self.start_held_query("ab")
        self.direct.like("a", "eve")
        late = asyncio.create_task(self.likes.count("a"))
        await asyncio.sleep(0)
        release.set()
        self.assertEqual((await late)["likes"], 2)
        await asyncio.gather(*calls)
        self.assertEqual(self.front.requests, [QUERY, *alone("a")])

    async def test_a_query_takes_up_to_100_counts(self) -> None:
        for size, requests in (100, [QUERY]), (101, [QUERY, *alone("100")]), (250, [QUERY] * 3):
            self.front.requests.clear()
            posts = [str(post) for post in range(size)]
            self.assertEqual([count["post"] for count in await counts(self.likes, posts)], posts)
            self.assertCountEqual(self.front.requests, requests)

    async def test_a_query_and_its_answer_stay_below_the_size_that_a_node_charges_to_a_visitor(self) -> None:
        for post in "a" * 372, "€" * 124:
            self.front.requests.clear()
            self.assertEqual(await counts(self.likes, [post] * 30), [{"post": post, "likes": 0}] * 30)
            self.assertEqual(self.front.requests, [QUERY] * 3)

    async def test_a_wait_that_the_node_demands_holds_for_each_count(self) -> None:
        likes = AsyncLikewise(self.front.url, deadline=TIMEOUT)
        self.front.faults.append(("overloaded", 3600))
        failures = await asyncio.gather(likes.count("a"), likes.count("b"), return_exceptions=True)
        self.assertEqual([type(failure) for failure in failures], [Unavailable] * 2)
        self.assertEqual(self.front.requests, [QUERY])

    async def test_counts_go_alone_after_a_short_wait_and_at_once_if_only_a_shard_is_missing(self) -> None:
        for fault in ("overloaded", 1), ("shard-unreachable", 3600):
            self.front.faults.append(fault)
            self.assertEqual(await counts(self.likes, "ab"), self.expected)

    async def test_each_count_goes_alone_after_any_failure_of_the_query(self) -> None:
        faults: list[Fault] = [400, 405, 500, 503, "limit", "lose", "cut", b"<html>", b"[1]", b'{"posts": []}']
        for fault in faults:
            with self.subTest(fault=fault):
                self.front.requests.clear()
                self.front.faults.append(fault)
                self.assertEqual(await counts(self.likes, "ab"), self.expected)
                self.assertCountEqual(self.front.requests, [QUERY, *alone("a", "b")])

    async def test_a_post_that_the_answer_leaves_out_goes_alone(self) -> None:
        self.front.faults.append(b'{"posts": [{"post": "b", "likes": 2}]}')
        self.assertEqual(await counts(self.likes, "ab"), self.expected)
        self.assertEqual(self.front.requests, [QUERY, *alone("a")])

    async def test_an_invalid_id_fails_only_its_own_call(self) -> None:
        invalid: list[tuple[Any, type[Exception]]] = [
            ("x" * 2000, Refused),
            ("..", ValueError),
            ("\ud800", UnicodeEncodeError),
            (None, TypeError),
        ]
        for post, error in invalid:
            with self.subTest(error=error):
                calls = [self.likes.count(one) for one in (post, "a", "b")]
                failure, *others = await asyncio.gather(*calls, return_exceptions=True)
                self.assertIsInstance(failure, error)
                self.assertEqual(others, self.expected)

    async def test_a_silent_query_leaves_time_for_the_single_counts(self) -> None:
        self.front.faults.append("hang")
        self.assertEqual(await counts(AsyncLikewise(self.front.url, deadline=4), "ab"), self.expected)

    async def test_the_query_and_the_single_count_share_the_deadline(self) -> None:
        likes = AsyncLikewise(self.front.url, deadline=TIMEOUT)
        self.front.faults.append("hang")
        calls = asyncio.gather(likes.count("a"), likes.count("b"), return_exceptions=True)
        await asyncio.to_thread(wait_for, "the query", lambda: self.front.requests)
        monotonic = time.monotonic
        with patch("time.monotonic", lambda: monotonic() + TIMEOUT):
            self.assertEqual([type(failure) for failure in await calls], [Unavailable] * 2)
        self.assertEqual(self.front.requests, [QUERY])

    async def test_an_option_a_token_function_or_an_override_keeps_counts_apart(self) -> None:
        class Watched(AsyncLikewise):
            async def request(self, /, method: str, *path: Id, **options: Any) -> Any:
                return await super().request(method, *path, **options)

        def token() -> str:
            return ""

        self.assertEqual(await counts(self.likes, "ab", kind="like"), self.expected)
        self.assertEqual(await counts(AsyncLikewise(self.front.url, token=token), "ab"), self.expected)
        self.assertEqual(await counts(Watched(self.front.url), "ab"), self.expected)
        self.assertCountEqual(self.front.requests, alone("a", "b") * 3)

    async def test_cancelling_the_first_caller_before_the_query_leaves_the_others_joined(self) -> None:
        first, *others = [asyncio.create_task(self.likes.count(post)) for post in "cab"]
        await asyncio.sleep(0)
        first.cancel()
        self.assertEqual(await asyncio.gather(*others), self.expected)
        self.assertTrue(first.cancelled())
        self.assertEqual(self.front.requests, [QUERY])

    async def test_cancelling_the_first_caller_during_the_query_leaves_the_others_joined(self) -> None:
        (first, *others), release = await self.start_held_query("cab")
        first.cancel()
        await asyncio.wait([first])
        release.set()
        self.assertEqual(await asyncio.gather(*others), self.expected)
        self.assertTrue(first.cancelled())
        self.assertEqual(self.front.requests, [QUERY])

    async def test_counts_that_are_all_cancelled_at_any_moment_leave_nothing_behind(self) -> None:
        self.front.faults.extend(["hang"] * 15)
        for turns_of_the_loop in range(15):
            calls = [asyncio.create_task(self.likes.count(post)) for post in "abc"]
            for _ in range(turns_of_the_loop):
                await asyncio.sleep(0)
            for call in calls:
                call.cancel()
            await asyncio.wait(calls)
            self.assertTrue(all(call.cancelled() for call in calls))
            self.assertEqual(asyncio.all_tasks(), {asyncio.current_task()})
        await wait_for_connections(self.front.url, 0)

    async def test_the_loops_of_several_threads_have_their_own_queries(self) -> None:
        loops = [asyncio.to_thread(asyncio.run, counts(self.likes, "ab")) for _ in range(4)]
        self.assertEqual(await asyncio.gather(*loops), [self.expected] * 4)
        self.assertEqual(self.front.requests, [QUERY] * 4)
