"""Clicks in situations that the stories of clients/stories.json can't play, such as several URLs."""

import asyncio
import math
import socket
import time
from typing import Any
from unittest.mock import patch

from likewise import AsyncLikewise, Unavailable
from nodes import TIMEOUT, AsyncCase, BothClients, Case, wait_for
from plain_http import plain_request
from proxy import Fault
from simulated_time import in_simulated_time


class ClicksAtTwoNodes(Case):
    """Both clients run these same steps."""

    def test_a_click_reports_its_change_although_a_second_node_has_answered_first(self) -> None:
        node = self.node()
        self.client(node.url).like("p", "ann", kind="vote:down")
        routes = self.client(node.url, self.proxy(node).url, deadline=3)._routes
        # The client asks the second node after 1.5 seconds.
        vote, _ = in_simulated_time(lambda: routes.like("p", "ann", kind="vote:up"), delays=[1.7, 0])
        self.assertEqual((vote["changed"], vote.get("replaced")), (True, "vote:down"))

    def test_a_switch_avoids_the_node_that_has_not_answered_its_read(self) -> None:
        node = self.node()
        second = self.proxy(node)
        likes = self.client(node.url, second.url, deadline=40)
        likes.like("p", "ann", kind="vote:down")
        likes.state("p", "ann", kind="vote:")
        vote, took = in_simulated_time(lambda: likes._routes.like("p", "ann", kind="vote:up"), delays=[math.inf, 0])
        self.assertEqual((vote["version"], len(second.requests)), (3, 1))
        self.assertLess(took, 11)

    def test_a_click_that_changes_nothing_ends_before_the_deadline_although_a_node_never_answers(self) -> None:
        node = self.node()
        self.assertFalse(self.client(node.url).state("p", "ann")["liked"])
        routes = self.client(node.url, self.proxy(node).url, deadline=4)._routes
        written, took = in_simulated_time(lambda: routes.unlike("p", "ann"), delays=[math.inf, 0])
        self.assertFalse(written["changed"])
        self.assertLess(took, 3.8)


class Clicks(BothClients):
    def test_the_read_before_a_switch_has_one_attempt_and_may_fail(self) -> None:
        proxy = self.proxy(self.node())
        likes = self.client(proxy.url)
        faults: list[Fault] = [403, 502, "hang"]
        for post, fault in enumerate(faults):
            likes.like(post, "ann", kind="vote:down")
            likes.state(post, "ann", kind="vote:")
            proxy.requests.clear()
            proxy.faults.append(fault)
            self.assertEqual(likes.like(post, "ann", kind="vote:up")["version"], 3)
            self.assertEqual([line.split()[0] for line in proxy.requests], ["GET", "PUT"])

    def test_a_version_that_a_node_has_reported_long_ago_is_a_guess(self) -> None:
        node = self.node()
        proxy = self.proxy(node)
        likes = self.client(proxy.url)
        likes.state("p", "ann")
        self.client(node.url).unlike("p", "ann", seen=1)
        proxy.faults.append(502)
        monotonic = time.monotonic
        with patch("time.monotonic", lambda: monotonic() + 6):
            self.assertEqual(likes.like("p", "ann")["version"], 3)

    def test_a_name_that_is_not_resolved_is_no_reason_to_give_up_a_click(self) -> None:
        node = self.node()
        proxy = self.proxy(node)
        likes = self.client(proxy.url.replace("127.0.0.1", "localhost"), node.url)
        likes.state("p", "ann")
        # This also empties the cache of names.
        (getattr(likes, "aclose", None) or likes.close)()
        self.client(node.url).unlike("p", "ann", seen=1)
        resolve = socket.getaddrinfo

        def resolve_only_numbers(host: str, *arguments: Any, **options: Any) -> object:
            if host == "localhost":
                raise socket.gaierror(socket.EAI_NONAME, "no such name")
            return resolve(host, *arguments, **options)

        with patch("socket.getaddrinfo", resolve_only_numbers):
            self.assertEqual(likes.like("p", "ann")["version"], 3)

    def test_a_read_that_is_older_than_the_write_does_not_replace_its_answer(self) -> None:
        proxy = self.proxy(self.node())
        proxy.faults.extend([b'{"liked": true, "version": 1}', b'{"liked": false, "version": 0}'] * 4)
        self.assertEqual(self.client(proxy.url).like("p", "ann"), {"liked": True, "version": 1})

    def test_a_failed_read_after_a_write_with_voters_fails_the_click_only_if_an_earlier_one_may_have_won(self) -> None:
        node = self.node("--name", "a", "--cluster", "127.0.0.1:0", "--voters", "a", "--consistency", "quorum")
        self.client(node.url).unlike("p", "ann", seen=1)
        proxy = self.proxy(node)
        proxy.faults.extend([None, 502])
        self.assertRaises(Unavailable, self.client(proxy.url, retry_for=0).like, "p", "ann")
        proxy.faults.extend([None, None, None, 502])
        self.assertEqual(self.client(proxy.url, retry_for=0).like("p", "ann")["version"], 3)

    def test_a_version_is_kept_if_a_node_only_lags(self) -> None:
        node = self.node()
        proxy = self.proxy(node)
        cases: list[tuple[list[str], list[Fault]]] = [
            ([proxy.url, node.url], [("behind", 1)]),
            ([proxy.url], [("behind", 1)] * 2),
            ([proxy.url], ["stale"] * 4),
        ]
        for post, (urls, faults) in enumerate(cases):
            likes = self.client(*urls)
            likes.clear_post(post)
            version = likes.like(post, "ann")["version"]
            proxy.requests.clear()
            proxy.faults.extend(faults)
            self.assertEqual(likes.unlike(post, "ann")["version"], version + 1)
            self.assertEqual({request.split("seen=")[1] for request in proxy.requests}, {str(version)})

    def test_a_node_that_is_down_is_no_reason_to_give_up_a_click(self) -> None:
        first, second = self.node(), self.node()
        likes = self.client(first.url, second.url)
        likes.like("p", "ann")
        # On a connection that is still open, the outcome of the next attempt would be unknown.
        (getattr(likes, "aclose", None) or likes.close)()
        first.kill()
        self.client(second.url).unlike("p", "ann", seen=1)
        self.assertEqual(likes.like("p", "ann")["version"], 3)

    def test_a_click_with_voters_needs_no_permission_to_read(self) -> None:
        node = self.node("--name", "a", "--cluster", "127.0.0.1:0", "--voters", "a")
        wait_for("readiness", lambda: plain_request("GET", f"{node.url}/readyz", TIMEOUT).status == 200)
        proxy = self.proxy(node)
        proxy.faults.extend([None, 403])
        self.assertTrue(self.client(proxy.url).like("p", "ann", consistency="quorum")["liked"])
        self.assertEqual([request.split()[0] for request in proxy.requests], ["PUT", "GET"])

    def test_the_second_unlike_of_a_group_beats_a_choice_that_the_node_lacks(self) -> None:
        first, second = self.node(), self.node()
        likes = self.client(first.url, second.url, retry_for=0)
        likes.like("p", "ann", kind="vote:up")
        first.kill()
        self.assertRaises(Unavailable, likes.unlike, "p", "ann", kind="vote:")
        self.assertEqual(likes.unlike("p", "ann", kind="vote:")["version"], 2)

    def test_a_click_in_progress_is_never_forgotten(self) -> None:
        node = self.node()
        proxy = self.proxy(node)
        likes = self.client(proxy.url, versions_max=0)
        # The unlike runs between the first attempt of the like and its retry.
        proxy.faults.append(lambda: likes.unlike("p", "ann"))
        self.assertFalse(likes.like("p", "ann")["liked"])


class CallsThatBeginTogether(AsyncCase):
    async def test_the_last_one_wins(self) -> None:
        likes = AsyncLikewise(self.node().url)
        self.addAsyncCleanup(likes.aclose)
        await asyncio.gather(likes.like("a", "ann"), likes.unlike("a", "ann"))
        await asyncio.gather(likes.unlike("b", "ann"), likes.like("b", "ann"))
        await asyncio.gather(likes.dual_write("c", "ann", liked=False), likes.dual_write("c", "ann", liked=True))
        self.assertEqual([post["likes"] for post in await likes.query(["a", "b", "c"])], [0, 1, 1])
