"""However a call ends after a 429, its error has the node's explanation, which names the remedy."""

import json
from unittest.mock import patch

from likewise import Unavailable
from likewise.steps import Response
from simulation import HUNG, Simulation, in_turn

LIMIT_DETAIL = "requests without a token share one budget; send a token"
LIMITED = Response(429, {}, json.dumps({"detail": LIMIT_DETAIL}).encode())


class RateLimits(Simulation):
    def test_a_call_that_ends_at_its_first_refusal(self) -> None:
        self.assertRaisesRegex(Unavailable, LIMIT_DETAIL, self.simulated_client(LIMITED, retry_for=0).query, ["p"])
        self.assertEqual(self.requests, 1)

    def test_a_retry_that_misses_the_deadline(self) -> None:
        likes = self.simulated_client(in_turn(LIMITED, HUNG), deadline=1)
        self.assertRaisesRegex(Unavailable, f"missed the deadline.*{LIMIT_DETAIL}", likes.like, "p", "ann")

    def test_a_retry_that_times_out(self) -> None:
        likes = self.simulated_client(in_turn(LIMITED, HUNG), timeout=1, retry_for=1)
        self.assertRaisesRegex(Unavailable, f"earlier attempt.*{LIMIT_DETAIL}", likes.count, "p")

    def test_a_silent_node_beside_one_that_refuses(self) -> None:
        likes = self.simulated_client(HUNG, LIMITED, deadline=2)
        self.assertRaisesRegex(Unavailable, LIMIT_DETAIL, likes.count, "p")

    def test_a_call_without_budget_for_a_retry(self) -> None:
        with patch("likewise.transport.FEW_REQUESTS", 0), patch("likewise.budget.Budget.take_retry", lambda _: False):
            self.assertRaisesRegex(Unavailable, LIMIT_DETAIL, self.simulated_client(LIMITED, retry_for=0.5).count, "p")
        self.assertEqual(self.requests, 1)

    def test_a_query_that_misses_its_deadline_without_a_token(self) -> None:
        for token in (None, "secret"):
            with self.assertRaises(Unavailable) as caught:
                self.simulated_client(HUNG, token=token, deadline=0.3).query(["p"])
            self.assertEqual("pass a `token`" in str(caught.exception), token is None)
