"""Retries, failover and errors."""

import subprocess
import time

from likewise import Refused, Unavailable
from nodes import TIMEOUT, BothClients, binary, wait_for


class Failures(BothClients):
    def test_a_like_counts_once_however_its_responses_fail(self) -> None:
        proxy = self.proxy(self.node())
        proxy.faults.extend(["lose", "cut", 502, 504])
        like = self.client(proxy.url, retry_for=TIMEOUT).like("p", "ann")
        self.assertEqual((like["version"], like["likes"], like["changed"]), (1, 1, False))
        self.assertEqual(proxy.requests, ["PUT /v1/posts/p/likes/ann?kind=like&seen=0"] * 5)

    def test_a_like_counts_once_after_a_timeout(self) -> None:
        proxy = self.proxy(self.node())
        proxy.faults.append("hang")
        like = self.client(proxy.url, timeout=1, retry_for=TIMEOUT).like("p", "ann")
        self.assertEqual((like["version"], like["likes"]), (1, 1))
        self.assertEqual(set(proxy.requests), {"PUT /v1/posts/p/likes/ann?kind=like&seen=0"})

    def test_a_retry_does_not_undo_an_unlike_that_came_between(self) -> None:
        node = self.node()
        proxy = self.proxy(node)
        proxy.faults.append(lambda: self.client(node.url).unlike("p", "ann"))
        self.assertEqual(self.client(proxy.url).like("p", "ann", seen=0)["version"], 2)

    def test_the_client_moves_to_the_next_node_and_stays_there(self) -> None:
        first, second = self.cluster()
        proxy = self.proxy(first)
        proxy.faults.append("lose")
        likes = self.client(proxy.url, second.url, retry_for=0)
        self.assertEqual(likes.like("p", "ann")["version"], 1)
        self.assertEqual(likes.unlike("p", "ann")["version"], 2)
        self.assertEqual(len(proxy.requests), 1)
        wait_for("replication", lambda: self.client(first.url).state("p", "ann")["version"] == 2)
        second.kill()
        self.assertEqual(likes.like("p", "ann")["version"], 3)

    def test_a_write_that_lacks_copies_goes_to_the_next_node_at_once(self) -> None:
        node = self.node()
        refusing, unsure, healthy = proxies = [self.proxy(node) for _ in range(3)]
        refusing.faults.append(("read-only", 5))
        unsure.faults.append(("outcome-unknown", 1))
        # Without time for retries, the client can't have waited for Retry-After.
        likes = self.client(refusing.url, unsure.url, healthy.url, retry_for=0)
        self.assertEqual(likes.like("p", "ann", seen=0)["likes"], 1)
        for proxy in proxies:
            self.assertEqual(proxy.requests, ["PUT /v1/posts/p/likes/ann?kind=like&seen=0"])

    def test_the_wait_of_one_node_does_not_end_the_retries_at_another(self) -> None:
        node = self.node()
        restarting, waiting = self.proxy(node), self.proxy(node)
        restarting.faults.extend([502, 502])
        waiting.faults.append(("read-only", 3600))
        self.assertEqual(self.client(restarting.url, waiting.url).like("p", "ann")["likes"], 1)
        self.assertEqual(len(waiting.requests), 1)

    def test_retries_end(self) -> None:
        proxy = self.proxy(self.node())
        proxy.faults.extend([503] * 100)
        with self.assertRaisesRegex(Unavailable, "GET .*/v1/posts/p.* failed: 503") as caught:
            self.client(proxy.url, retry_for=1).count("p")
        self.assertIsInstance(caught.exception.__cause__, Refused)
        self.assertLess(len(proxy.requests), 7)

    def test_a_rate_limit_is_waited_for_and_not_evaded(self) -> None:
        node = self.node("--rate-limit", "1", "--rate-limit-burst", "1")
        spare = self.proxy(node)
        likes = self.client(node.url, spare.url)
        began = time.monotonic()
        self.assertEqual([likes.like("p", user)["likes"] for user in ["ann", "bob"]], [1, 2])
        self.assertGreaterEqual(time.monotonic() - began, 1)
        self.assertEqual(spare.requests, [])

    def test_a_refusal_is_not_retried(self) -> None:
        proxy = self.proxy(self.node())
        likes = self.client(proxy.url)
        likes.delete_post("p")
        with self.assertRaisesRegex(Refused, "410 The post was deleted") as caught:
            likes.like("p", "ann")
        self.assertEqual(caught.exception.type, "/problems/post-deleted")
        self.assertEqual(len(proxy.requests), 2)

    def test_a_page_that_is_not_json_is_an_error(self) -> None:
        proxy = self.proxy(self.node())
        proxy.faults.extend([200, 404])
        for _ in range(2):
            self.assertRaisesRegex(Refused, "check that the URL", self.client(proxy.url).count, "p")

    def test_a_redirect_is_an_error_that_names_its_target(self) -> None:
        node = self.node()
        proxy = self.proxy(node)
        likes = self.client(proxy.url)
        for status in [301, 302, 303, 307, 308]:
            proxy.faults.append(status)
            with self.assertRaisesRegex(Refused, f"{status} Redirect: .* {node.url}/v1/likes"):
                likes.write([{"post": "p", "user": "ann"}])
        self.assertEqual(len(proxy.requests), 5)
        self.assertEqual(likes.count("p")["likes"], 0)

    def test_a_token_is_sent_and_never_shown(self) -> None:
        made = subprocess.run([binary(), "token", "like"], capture_output=True, text=True, check=True)
        tokens = self.folder() / "tokens"
        tokens.write_text(made.stderr)
        url = self.node("--tokens-file", str(tokens)).url
        self.assertRaisesRegex(Refused, "401", self.client(url).count, "p")
        self.assertTrue(self.client(url, token=made.stdout).like("p", "ann")["liked"])
        self.assertRaisesRegex(Refused, "403", self.client(url, token=lambda: made.stdout).delete_post, "p")
        with self.assertRaises(ValueError) as caught:
            self.client(url, token="top\nsecret").count("p")
        self.assertNotIn("secret", str(caught.exception))

    def test_invalid_urls_are_refused(self) -> None:
        for urls in [[], ["127.0.0.1:8080"], ["http://"], ["http://ann:secret@127.0.0.1"], ["http://127.0.0.1/?a"]]:
            self.assertRaises(ValueError, self.client, *urls)
