"""However a call ends after a 429, its error has the node's explanation, which names the remedy."""

from unittest.mock import patch

from likewise import Unavailable
from nodes import BothClients
from proxy import LIMIT_DETAIL, Fault, Proxy


class RateLimits(BothClients):
    def setUp(self) -> None:
        self.limited_node = self.node()

    def failing(self, *faults: Fault) -> Proxy:
        proxy = self.proxy(self.limited_node)
        proxy.faults.extend(faults)
        return proxy

    def test_a_call_that_ends_at_its_first_refusal(self) -> None:
        proxy = self.failing("limit")
        self.assertRaisesRegex(Unavailable, LIMIT_DETAIL, self.client(proxy.url, retry_for=0).query, ["p"])
        self.assertEqual(len(proxy.requests), 1)

    def test_a_retry_that_misses_the_deadline(self) -> None:
        likes = self.client(self.failing("limit", "hang").url, deadline=1)
        self.assertRaisesRegex(Unavailable, f"missed the deadline.*{LIMIT_DETAIL}", likes.like, "p", "ann")

    def test_a_retry_that_times_out(self) -> None:
        likes = self.client(self.failing("limit", "hang").url, timeout=1, retry_for=1)
        self.assertRaisesRegex(Unavailable, f"earlier attempt.*{LIMIT_DETAIL}", likes.count, "p")

    def test_a_silent_node_beside_one_that_refuses(self) -> None:
        likes = self.client(self.failing("hang").url, self.failing("limit").url, deadline=2)
        self.assertRaisesRegex(Unavailable, LIMIT_DETAIL, likes.count, "p")

    def test_a_call_without_budget_for_a_retry(self) -> None:
        proxy = self.failing("limit")
        with patch("likewise.transport.FEW_REQUESTS", 0), patch("likewise.budget.Budget.take_retry", lambda _: False):
            self.assertRaisesRegex(Unavailable, LIMIT_DETAIL, self.client(proxy.url, retry_for=0.5).count, "p")
        self.assertEqual(len(proxy.requests), 1)

    def test_a_query_that_misses_its_deadline_without_a_token(self) -> None:
        for token in (None, "secret"):
            with self.assertRaises(Unavailable) as caught:
                self.client(self.failing("hang").url, token=token, deadline=0.3).query(["p"])
            self.assertEqual("pass a `token`" in str(caught.exception), token is None)
