"""The change feed."""

import json
import threading
import time
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from itertools import islice

from likewise import Changes, Likewise, Refused, Unavailable
from likewise.answers import ChangesPage, LikeChange
from nodes import TIMEOUT, BothClients, wait_for


class Mirror:
    """A consumer that keeps the likes."""

    def __init__(self) -> None:
        self.rows: dict[str, LikeChange] = {}
        self.cursor: str | None = None

    def apply(self, pages: Iterable[ChangesPage]) -> set[str]:
        """Returns the types of the changes."""
        types: set[str] = set()
        for page in pages:
            for change in page["changes"]:
                types.add(change["type"])
                if change["type"] == "like":
                    self.rows[change["id"]] = change
                elif change["type"] == "removed":
                    for id, row in list(self.rows.items()):
                        is_named = (row["post"], row["kind"]) == (change["post"], change["kind"])
                        if is_named and change["id"] in (None, id) and row["version"] <= change["version"]:
                            del self.rows[id]
                elif change["type"] == "sweep":
                    self.rows = {id: row for id, row in self.rows.items() if row["source"] in change["keep"]}
            self.cursor = page["next"]
        return types

    def likes(self) -> set[tuple[object, ...]]:
        return {(row["post"], row["kind"], row["user"]) for row in self.rows.values() if row["liked"]}


def exported(likes: Likewise) -> set[tuple[object, ...]]:
    return {(it["post"], it.get("kind", "like"), it["user"]) for it in likes.export() if it.get("liked", True)}


def users(page: ChangesPage) -> list[str]:
    return [change["user"] for change in page["changes"] if change["type"] == "like"]


class Feed(BothClients):
    def limited(self, pages: Changes) -> Changes:
        """Ends the feed after a while, so that a missing page fails the test."""
        timer = threading.Timer(2 * TIMEOUT, pages.close)
        timer.start()
        self.addCleanup(timer.cancel)
        return self.enterContext(pages)

    def test_a_consumer_equals_the_export_after_a_bulk_write_and_deletions(self) -> None:
        likes = self.client(self.node().url)
        likes.like("p0", "ann", kind="vote:up")
        mirror = Mirror()
        self.assertEqual(mirror.apply(likes.changes()), {"like", "count", "sweep"})
        likes.write({"post": f"p{number % 7}", "user": f"u{number // 7}"} for number in range(2100))
        mirror.apply(islice(likes.changes(mirror.cursor, limit=100), 3))
        self.assertEqual(len(mirror.likes()), 301)
        mirror.apply(likes.changes(mirror.cursor))
        self.assertEqual(len(mirror.likes()), 2101)
        likes.erase_user("u1")
        likes.delete_post("p1")
        likes.like("p0", "ann", kind="vote:down")
        self.assertEqual(mirror.apply(likes.changes(mirror.cursor)), {"like", "removed", "count"})
        self.assertEqual(len(mirror.likes()), 6 * 299 + 1)
        self.assertEqual(mirror.likes(), exported(likes))
        self.assertEqual(list(likes.changes(mirror.cursor)), [])

    def test_now_skips_the_replay_and_counts_can_come_alone(self) -> None:
        likes = self.client(self.node().url)
        likes.like("old", "ann")
        *_, start = likes.changes("now", only="counts")
        self.assertEqual(start["changes"], [])
        likes.like("p", "ann")
        [count] = [change for page in likes.changes(start["next"], only="counts") for change in page["changes"]]
        self.assertEqual(
            {**count, "source": ""}, {"type": "count", "post": "p", "kind": "like", "likes": 1, "source": ""}
        )

    def test_a_lost_node_is_waited_for_and_then_replayed_by_another(self) -> None:
        first, second = self.cluster()
        proxy = self.proxy(second)
        likes, survivor = self.client(first.url, proxy.url), self.client(second.url)
        likes.write({"post": "p", "user": user} for user in ["ann", "bob"])
        wait_for("replication", lambda: survivor.count("p")["likes"] == 2)
        mirror = Mirror()
        mirror.apply(likes.changes())
        first.kill()
        survivor.erase_user("ann")
        survivor.like("p", "carl")
        began = time.monotonic()
        waiting = list(islice(likes.changes(mirror.cursor), 4))
        self.assertEqual([page["unavailable"] for page in waiting], [["0"]] * 4)
        self.assertLessEqual(len(proxy.requests), 3 + time.monotonic() - began, "the client spins")
        self.assertIn("sweep", mirror.apply(self.limited(likes.changes(mirror.cursor, patience=timedelta(seconds=1)))))
        self.assertEqual(mirror.likes(), {("p", "like", "bob"), ("p", "like", "carl")})

    def test_a_node_that_is_alone_is_left_for_one_that_is_not(self) -> None:
        alone = self.node("--name", "c", "--cluster", "127.0.0.1:0", "--min-copies", "1")
        linked, _ = self.cluster()
        self.client(linked.url).like("p", "ann")
        broken = self.proxy(linked)
        broken.faults.append("lose")
        likes = self.client(alone.url, broken.url, linked.url)
        self.assertEqual([user for page in likes.changes() for user in users(page)], ["ann"])
        self.assertEqual(likes.count("p")["likes"], 1)

    def test_the_last_node_is_used_although_it_is_alone(self) -> None:
        alone = self.node("--cluster", "127.0.0.1:0", "--min-copies", "1")
        broken = self.proxy(alone)
        broken.faults.extend([503] * 10)
        likes = self.client(alone.url, broken.url)
        likes.like("p", "ann")
        for _ in range(3):
            self.assertEqual([user for page in likes.changes() for user in users(page)], ["ann"])
        self.assertEqual(len(broken.requests), 1, "the client searches with every request")

    def test_a_follower_waits_for_longer_than_the_timeout_and_still_retries(self) -> None:
        node = self.node()
        proxy = self.proxy(node)
        pages = self.limited(self.client(proxy.url, timeout=5, retry_for=5).changes("now", follow=True, wait=6))
        next(pages)
        # The first poll ends without a change, and the response to the second one is lost.
        proxy.faults.extend([None, "lose"])
        with ThreadPoolExecutor() as threads:
            page = threads.submit(next, (page for page in pages if page["changes"]))
            wait_for("the second poll", lambda: len(proxy.requests) >= 3 or page.done())
            wait_for("the retry", lambda: len(proxy.requests) >= 4 or page.done())
            self.client(node.url).like("p", "ann")
            self.assertEqual(users(page.result()), ["ann"])
        self.assertEqual([it.endswith("&wait=6000ms") for it in proxy.requests[:4]], [False, True, True, True])

    def test_another_thread_can_close_a_follower(self) -> None:
        proxy = self.proxy(self.node())
        pages = self.client(proxy.url).changes("now", follow=True)
        next(pages)
        proxy.faults.append("hang")
        with ThreadPoolExecutor() as threads:
            rest = threads.submit(lambda: list(pages))
            wait_for("the poll", lambda: len(proxy.requests) == 2)
            pages.close()
            self.assertEqual(rest.result(timeout=TIMEOUT), [])
        proxy.disconnect()
        wait_for("the request to end", lambda: all(it.name != "likewise changes" for it in threading.enumerate()))
        self.assertEqual(len(proxy.requests), 2, "the abandoned request was sent again")

    def test_changes_of_an_unknown_type_are_skipped(self) -> None:
        node = self.node()
        self.client(node.url).like("p", "ann")
        page = list(self.client(node.url).changes())[-1]
        proxy = self.proxy(node)
        proxy.faults.append(json.dumps({**page, "changes": [{"type": "later"}, *page["changes"]]}).encode())
        self.assertEqual(list(self.client(proxy.url).changes()), [page])

    def test_failures_are_raised(self) -> None:
        node = self.node()
        likes = self.client(node.url, retry_for=0.2)
        self.assertRaisesRegex(ValueError, "invalid wait 31", likes.changes, wait=31)
        with self.assertRaises(Refused) as caught:
            next(likes.changes("nonsense"))
        self.assertEqual(caught.exception.type, "/problems/invalid-cursor")
        pages = self.limited(likes.changes("now", follow=True))
        next(pages)
        node.kill()
        self.assertRaises(Unavailable, next, pages)
