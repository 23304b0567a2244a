"""Counts, feeds and lists."""

import re
import subprocess
import sys
from datetime import UTC, datetime, timedelta, timezone
from importlib import metadata
from itertools import islice

from likewise import Refused
from nodes import BothClients, Case, binary

LIKES = [
    ("ann/1", "bob", "👍", 1),
    ("ann/1", "carl", "👍", 2),
    ("ann/1", "bob", "vote:up", 3),
    ("ann/2", "bob", "vote:down", 4),
    ("dora/1", "bob", "like", 5),
]


def day(number: int) -> datetime:
    return datetime(2025, 3, number, tzinfo=UTC)


class Reads(BothClients):
    def setUp(self) -> None:
        # Most of these reads are only offered with `local`, which the client must ask for here.
        node = self.node("--name", "a", "--voters", "a", "--consistency", "linearizable", "--cluster", "127.0.0.1:0")
        self.between = self.proxy(node)
        self.likes = self.client(self.between.url)
        self.likes.write({"post": p, "user": u, "kind": k, "at": day(n).isoformat()} for p, u, k, n in LIKES)
        self.between.requests.clear()

    def test_counts_and_totals_have_kinds(self) -> None:
        self.assertEqual(self.likes.count("ann/1", kind="👍")["likes"], 2)
        self.assertEqual(self.likes.count("ann/1", kind="*")["kinds"], {"👍": 2, "vote:up": 1})
        self.assertEqual(self.likes.user("bob", kind="*")["likes"], 4)
        total = self.likes.total("ann/", kind="*")
        self.assertEqual((total["likes"], total["posts"]), (4, 2))

    def test_a_total_takes_a_period(self) -> None:
        total = self.likes.total("ann/", kind="*", since=day(2), until=day(4))
        self.assertEqual(total, {"prefix": "ann/", "kind": "*", "likes": 2})
        self.assertEqual(self.likes.total(since=timedelta(hours=1))["likes"], 0)

    def test_a_feed_has_kinds_and_likers(self) -> None:
        first, empty = self.likes.query(["ann/1", 7], user="bob", kind="*", newest=1, among=["carl"])
        thumbs = first["kinds"]["👍"]
        self.assertEqual((thumbs["likes"], thumbs["liked"], thumbs["version"]), (2, True, 1))
        self.assertEqual((thumbs["newest"][0]["user"], thumbs["among"]["users"]), ("carl", ["carl"]))
        self.assertEqual((empty["post"], empty["likes"]), ("7", 0))
        self.assertRaisesRegex(TypeError, "several ids", self.likes.query, "ann/1")

    def test_a_long_feed_takes_several_requests(self) -> None:
        feed = self.likes.query(range(1_001), consistency="local")
        self.assertEqual([post["post"] for post in feed], [str(number) for number in range(1_001)])
        self.assertEqual(len(self.between.requests), 2)

    def test_lists_continue_over_pages(self) -> None:
        likers = self.likes.likers("ann/1", kind="*", order="oldest", page_size=2)
        self.assertEqual([(one["user"], one["kind"]) for one in likers], [like[1:3] for like in LIKES[:3]])
        liked = self.likes.liked("bob", kind="*", prefix="ann/", page_size=1)
        self.assertEqual([one["kind"] for one in liked], ["vote:down", "vote:up", "👍"])
        received = self.likes.received("ann/", kind="vote:", page_size=1)
        self.assertEqual([one["post"] for one in received], ["ann/2", "ann/1"])
        top = self.likes.top(kind="*", page_size=1)
        self.assertEqual([one["post"] for one in top], ["ann/1", "ann/2", "dora/1"])

    def test_the_top_posts_can_be_ranked_by_score(self) -> None:
        votes = {"q/hated": (3, 5), "q/b": (2, 1), "q/a": (1, 0), "q/best": (2, 0), "q/only down": (0, 1)}
        for post, (up, down) in votes.items():
            kinds = ["vote:up"] * up + ["vote:down"] * down
            self.likes.write({"post": post, "user": str(user), "kind": kind} for user, kind in enumerate(kinds))
        top = self.likes.top("q/", kind="vote:up", minus="vote:down", page_size=1)
        self.assertEqual(
            [(one["post"], one["likes"], one["score"]) for one in top],
            [("q/best", 2, 2), ("q/a", 1, 1), ("q/b", 2, 1), ("q/hated", 3, -2)],
        )
        self.assertEqual(self.likes.top("q/", kind="vote:up").page().items[0], {"post": "q/hated", "likes": 3})
        self.assertRaisesRegex(Refused, "minus", self.likes.top(minus="*").page)

    def test_the_top_posts_of_a_past_month_leave_out_other_likes(self) -> None:
        march, april = datetime(2026, 3, 1, tzinfo=UTC), datetime(2026, 4, 1, tzinfo=UTC)
        likes = [("m/bread", march), ("m/bread", march), ("m/soup", march), ("m/soup", april), ("m/soup", april)]
        self.likes.write({"post": post, "user": str(n), "at": at.isoformat()} for n, (post, at) in enumerate(likes))
        top = self.likes.top("m/", since=march, until=april, page_size=1)
        self.assertEqual(list(top), [{"post": "m/bread", "likes": 2}, {"post": "m/soup", "likes": 1}])

    def test_pages_are_requested_when_needed(self) -> None:
        received = self.likes.received(kind="*", page_size=2)
        self.assertEqual(len(list(islice(received, 2))), 2)
        self.assertEqual(len(self.between.requests), 1)
        second = received.page(received.page().next)
        self.assertEqual([one["kind"] for one in second.items], ["vote:up", "👍"])

    def test_times_can_be_datetimes_and_durations(self) -> None:
        since = day(2).astimezone(timezone(timedelta(hours=9)))
        self.assertEqual(len(list(self.likes.received(kind="*", since=since, until=day(4)))), 2)
        self.assertEqual(list(self.likes.received(kind="*", since=timedelta(days=1))), [])
        self.assertRaisesRegex(ValueError, "no time zone", self.likes.top(since=since.replace(tzinfo=None)).page)

    def test_a_history_has_local_weeks(self) -> None:
        steps = self.likes.history("ann/1", kind="*", since=day(1), step="1w", tz="Europe/Berlin")
        self.assertEqual([step["likes"] for step in steps[:2]], [2, 1])
        self.assertEqual(datetime.fromisoformat(steps[1]["at"]), day(3) - timedelta(hours=1))


class Package(Case):
    def test_the_examples_of_the_readme_print_what_they_say(self) -> None:
        readme = metadata.metadata("likewise").json["description"]
        examples = [code for code in re.findall(r"(?s)```python\n(.*?)```", str(readme)) if "print(" in code]
        self.assertEqual(len(examples), 2, "each client has one example")
        for example in examples:
            program = example.replace("http://127.0.0.1:8080", self.node().url)
            printed = subprocess.run([sys.executable, "-c", program], stdout=subprocess.PIPE, text=True, check=True)
            self.assertEqual(printed.stdout.splitlines(), re.findall(r"print.*# ([^,\n]*)", example))

    def test_the_package_has_the_version_of_the_node(self) -> None:
        version = subprocess.run([binary(), "--version"], capture_output=True, text=True, check=True).stdout
        self.assertEqual(metadata.version("likewise"), version.split()[1], "update pyproject.toml")
