"""Streams of events."""

import threading
from concurrent.futures import ThreadPoolExecutor

from likewise import Refused, Stream, Unavailable
from nodes import TIMEOUT, BothClients, wait_for


class Streams(BothClients):
    def limited(self, stream: Stream) -> Stream:
        """Ends the stream after a while, so that a missing event fails the test."""
        timer = threading.Timer(TIMEOUT, stream.close)
        timer.start()
        self.addCleanup(timer.cancel)
        return self.enterContext(stream)

    def next_user(self, stream: Stream) -> str:
        event = next(event for event in stream if event["event"] != "count")
        return event["user"] if event["event"] == "change" else event["event"]

    def test_a_switch_reports_both_choices(self) -> None:
        likes = self.client(self.node().url)
        likes.like("p", "ann", kind="vote:up")
        stream = self.limited(likes.events(kind="vote:"))
        likes.like("p", "ann", kind="vote:down")
        changes = ((event["kind"], event["liked"]) for event in stream if event["event"] == "change")
        self.assertEqual({next(changes), next(changes)}, {("vote:up", False), ("vote:down", True)})

    def test_a_stream_resumes_without_losing_or_repeating_a_change(self) -> None:
        node = self.node()
        proxy = self.proxy(node)
        likes = self.client(node.url)
        stream = self.limited(self.client(proxy.url).events(["p", "q"]))
        likes.like("p", "ann\u2028")
        self.assertEqual(self.next_user(stream), "ann\u2028")
        proxy.faults.extend([503, "lose", "cut"])
        proxy.disconnect()
        likes.like("q", "bob")
        self.assertEqual(self.next_user(stream), "bob")
        wait_for("the faults", lambda: not proxy.faults)
        likes.like("p", "carl")
        self.assertEqual(self.next_user(stream), "carl")
        stream.close()
        likes.like("p", "dora")
        self.assertEqual(self.next_user(self.limited(likes.events(["p"], after=stream.last_id))), "dora")

    def test_a_burst_and_an_erasure_are_gaps_with_counts(self) -> None:
        likes = self.client(self.node().url)
        stream = self.limited(likes.events(["p"]))
        next(stream)
        likes.write({"post": "p", "user": user} for user in range(150))
        self.assertEqual([next(stream).get("missed"), next(stream).get("likes")], [150, 150])
        likes.erase_user(0)
        self.assertEqual([next(stream)["event"], next(stream).get("likes")], ["gap", 149])

    def test_a_stream_that_resumes_in_time_gets_a_whole_burst(self) -> None:
        likes = self.client(self.node().url)
        with self.limited(likes.events(["p"])) as first:
            next(first)
        likes.write({"post": "p", "user": user} for user in range(250))
        stream = self.limited(likes.events(["p"], after=first.last_id))
        self.assertEqual({self.next_user(stream) for _ in range(250)}, {str(user) for user in range(250)})

    def test_a_stream_moves_to_another_node_with_a_gap(self) -> None:
        first, second = self.cluster()
        likes = self.client(first.url, second.url)
        stream = self.limited(likes.events(["p"]))
        likes.like("p", "ann")
        self.assertEqual(self.next_user(stream), "ann")
        first.kill()
        self.assertEqual(self.next_user(stream), "gap")
        likes.like("p", "bob")
        self.assertIn("bob", (event["user"] for event in stream if event["event"] == "change"))

    def test_a_stream_ends_with_an_error_if_no_node_returns(self) -> None:
        node = self.node()
        stream = self.limited(self.client(node.url, retry_for=0.2).events(["p"], changes=False, user="ann"))
        self.assertEqual(next(stream), {"event": "count", "post": "p", "likes": 0, "liked": False, "version": 0})
        node.kill()
        self.assertRaises(Unavailable, next, stream)

    def test_another_thread_can_close_a_stream(self) -> None:
        node = self.node()
        stream = self.client(node.url).events(["p"])
        with ThreadPoolExecutor() as threads:
            events = threads.submit(lambda: list(stream))
            wait_for("the first events", lambda: stream.last_id)
            # Otherwise the next heartbeat of the node would wake up the reader too.
            node.freeze()
            stream.close()
            self.assertEqual(len(events.result(timeout=TIMEOUT)), 1)

    def test_an_invalid_stream_fails_at_once(self) -> None:
        likes = self.client(self.node().url)
        self.assertRaises(Refused, likes.events, range(101))
        self.assertRaisesRegex(ValueError, "is empty", likes.events, [])
