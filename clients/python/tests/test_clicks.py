"""Clicks in situations that the stories of clients/stories.json can't play, such as several URLs."""

import asyncio
import time
from concurrent.futures import ThreadPoolExecutor

import urllib3
from likewise import AsyncLikewise, Unavailable
from nodes import AsyncCase, BothClients, wait_for


class Clicks(BothClients):
    def test_a_click_reports_its_change_although_a_second_node_has_answered_first(self) -> None:
        node = self.node()
        slow, second = self.proxy(node), self.proxy(node)
        self.client(node.url).like("p", "ann", kind="vote:down")

        def let_second_node_answer() -> None:
            wait_for("a request to the second node", lambda: second.requests)
            # This gives the answer of the second node a lead.
            time.sleep(0.2)

        slow.before_response = let_second_node_answer
        vote = self.client(slow.url, second.url, deadline=3).like("p", "ann", kind="vote:up")
        self.assertEqual((vote["changed"], vote.get("replaced")), (True, "vote:down"))

    def test_a_click_that_changes_nothing_succeeds_although_the_first_node_never_answers(self) -> None:
        node = self.node()
        silent = self.proxy(node)
        silent.faults.append("hang")
        self.assertFalse(self.client(silent.url, node.url, deadline=2).unlike("p", "ann")["changed"])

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
        wait_for("readiness", lambda: urllib3.request("GET", f"{node.url}/readyz", retries=False).status == 200)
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
        proxy.faults.append(("overloaded", 1))
        likes = self.client(proxy.url, versions_max=0)
        with ThreadPoolExecutor(1) as thread:
            like = thread.submit(likes.like, "p", "ann")
            wait_for("the first attempt", lambda: not proxy.faults)
            likes.unlike("p", "ann")
            self.assertFalse(like.result()["liked"])


class CallsThatBeginTogether(AsyncCase):
    async def test_the_last_one_wins(self) -> None:
        likes = AsyncLikewise(self.node().url)
        self.addAsyncCleanup(likes.aclose)
        await asyncio.gather(likes.like("a", "ann"), likes.unlike("a", "ann"))
        await asyncio.gather(likes.unlike("b", "ann"), likes.like("b", "ann"))
        await asyncio.gather(likes.dual_write("c", "ann", liked=False), likes.dual_write("c", "ann", liked=True))
        self.assertEqual([post["likes"] for post in await likes.query(["a", "b", "c"])], [0, 1, 1])
