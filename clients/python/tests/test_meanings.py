"""The rows of clients/failures.json, which also test the TypeScript package, and the header Retry-After."""

import json
import os
import socket
from email.utils import formatdate
from itertools import pairwise, product
from pathlib import Path
from typing import Any
from unittest.mock import patch

from likewise import Refused, Unavailable
from likewise.attempts import Unconnected, meaning_of
from likewise.connections import Connections
from likewise.deadline import Deadline
from likewise.steps import Request, Response
from simulation import DEAD, HEALTHY, HUNG, Outcome, Simulation, in_turn, problem

CLIENTS = Path(os.environ.get("CLIENTS") or Path(__file__).parents[2])
TABLE = json.loads((CLIENTS / "failures.json").read_text())
ROWS = TABLE["failures"]


def failure_to_connect(error: OSError) -> Exception:
    """What the client makes of an error of the system."""
    with patch("socket.create_connection", side_effect=error):
        try:
            Connections("http://127.0.0.1", None).open(1)
        except Unconnected as failure:
            return failure
    raise AssertionError("the error was lost")


NETWORK: dict[str, Exception] = {
    "refused": failure_to_connect(ConnectionRefusedError()),
    "unresolved": failure_to_connect(socket.gaierror()),
    "connect-timeout": failure_to_connect(TimeoutError()),
    "reset": ConnectionResetError(),
    "timeout": TimeoutError(),
}


def outcome_of(row: dict[str, Any]) -> Outcome:
    if "network" in row:
        return NETWORK[row["network"]]
    body = json.dumps({"type": row["type"]}) if "type" in row else "<html>"
    return Response(row["status"], {}, body.encode())


class Table(Simulation):
    def test_each_failure_has_the_meaning_of_its_row(self) -> None:
        for row in ROWS:
            with self.subTest(row["name"]):
                outcome = outcome_of(row)
                failure = Refused(outcome.status, outcome.data) if isinstance(outcome, Response) else outcome
                names = ("retry", "changeNode", "mayHaveWritten", "overloaded")
                self.assertEqual(dict(zip(names, meaning_of(failure), strict=True)), row["meaning"])

    def test_the_client_retries_as_each_row_says(self) -> None:
        for row in ROWS:
            with self.subTest(row["name"]):
                likes = self.simulated_client(in_turn(outcome_of(row), HEALTHY), HEALTHY)
                if row["meaning"]["retry"]:
                    likes.count("p")
                    self.assertEqual(self.log[1:], [(1, 0) if row["meaning"]["changeNode"] else (0, 0.05)])
                else:
                    self.assertRaises(Refused, likes.count, "p")
                    self.assertEqual(self.requests, 1)

    def test_a_call_that_fails_after_an_unusual_5xx_raises_that_refusal(self) -> None:
        for second in Response(502, {}), DEAD, HUNG:
            for deadline in None, 1:
                likes = self.simulated_client(Response(521, {}), second, deadline=deadline)
                self.assertRaisesRegex(Refused, "521", likes.count, "p")

    def test_a_call_ends_as_soon_as_each_url_has_given_an_unusual_5xx(self) -> None:
        for status in 500, 521:
            for size in 1, 3:
                likes = self.simulated_client(*[Response(status, {})] * size)
                self.assertRaisesRegex(Refused, str(status), likes.count, "p")
                self.assertEqual((self.requests, self.now), (size, 0))

    def test_an_unusual_5xx_of_one_url_does_not_end_the_retries_at_another(self) -> None:
        self.simulated_client(Response(521, {}), in_turn(DEAD, DEAD, HEALTHY)).count("p")
        self.assertEqual(self.requests, 6)

    def test_retries_end_after_retry_for(self) -> None:
        self.assertRaises(Unavailable, self.simulated_client(Response(502, {}), retry_for=1).count, "p")
        self.assertEqual(self.requests, 5)


class RetryAfter(Simulation):
    def test_seconds_and_dates_are_waited_for_and_other_values_are_ignored(self) -> None:
        self.enterContext(patch("time.time", lambda: 1000))
        for value, wait in ("25", 25), (formatdate(1025, usegmt=True), 25), ("soon", 0.05):
            node = in_turn(Response(503, {"Retry-After": value}), HEALTHY)
            self.simulated_client(node, DEAD, retry_for=60).count("p")
            self.assertEqual([at for place, at in self.log if place == 0], [0, wait])

    def test_calls_streams_and_the_feed_go_on_as_each_row_says(self) -> None:
        outcomes: dict[str, Outcome] = {"down": DEAD, "final": HEALTHY}
        for row, sort in product(TABLE["waits"], ["call", "deadline", "stream", "feed"]):
            with self.subTest(row["name"], sort=sort):
                self.now = 0
                nodes = [
                    in_turn(*(outcomes.get(answer) or problem("read-only", answer) for answer in answers))
                    for answers in row["nodes"]
                ]
                self.connect(*nodes, retry_for=row["seconds"])
                deadline = Deadline(row["seconds"], reserves_time=True) if sort == "deadline" else None
                request = Request("GET", "", deadline=deadline, idle=1 if sort == "stream" else None)
                self.assertEqual(self.call(1, request=request, is_feed=sort == "feed"), 1)
                for place, answers in enumerate(row["nodes"]):
                    times = [at for asked, at in self.log if asked == place]
                    for turn, (before, after) in enumerate(pairwise(times)):
                        answer = answers[min(turn, len(answers) - 1)]
                        if isinstance(answer, int):
                            self.assertGreaterEqual(after, before + answer)

    def test_a_dead_node_does_not_shorten_the_time_for_which_busy_nodes_are_asked(self) -> None:
        for retry_after, dead_place in product([1, 3, 5], range(3)):
            with self.subTest(retry_after=retry_after, dead_place=dead_place):
                nodes: list[Outcome] = [problem("read-only", retry_after)] * 3
                nodes[dead_place] = DEAD
                self.assertRaises(Unavailable, self.simulated_client(*nodes, retry_for=20).like, "p", "ann")
                last_asked_at = max(at for place, at in self.log if place != dead_place)
                self.assertGreaterEqual(last_asked_at, 20 - retry_after)

    def test_the_wait_of_a_rate_limit_holds_for_all_nodes(self) -> None:
        self.simulated_client(in_turn(Response(429, {"Retry-After": "3"}), HEALTHY), HEALTHY).count("p")
        self.assertEqual(self.log, [(0, 0), (0, 3)])

    def test_a_call_fails_at_once_if_all_nodes_ask_for_too_long_a_wait(self) -> None:
        likes = self.simulated_client(problem("read-only", 3600), problem("read-only", 60))
        self.assertRaises(Unavailable, likes.count, "p")
        self.assertEqual((self.requests, self.now), (2, 0))

    def test_a_click_waits_for_a_node_that_is_behind(self) -> None:
        self.simulated_client(in_turn(problem("behind"), HEALTHY)).like("p", "ann")
        self.assertEqual(self.log, [(0, 0), (0, 1)])

    def test_the_search_of_the_feed_skips_a_node_that_has_asked_for_a_wait(self) -> None:
        self.connect(problem("overloaded"), Response(200, {"Likewise-Alone": "true"}))
        self.assertEqual(self.call(1, is_feed=True), 1)
        self.assertEqual(self.log, [(0, 0), (1, 0)])
