"""Checks that examples/inbox.py tells an author of each like once, whatever `likewise merge` does to the like."""

import itertools
import random
import sqlite3
import subprocess
import time
import unittest
from contextlib import closing
from unittest.mock import patch

import inbox
from example_node import BINARY, free_port, running_node
from likewise import Likewise

Pair = tuple[str, str]


def seconds_ago(seconds: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - seconds))


class Merges(unittest.TestCase):
    """The consumer runs only within `read` and `expect`, and is down in between."""

    def setUp(self) -> None:
        self.url = self.enterContext(running_node(free_port(), "--in-memory"))
        self.likes = self.enterContext(Likewise(self.url))
        self.database = self.enterContext(closing(sqlite3.connect(":memory:")))
        self.database.executescript(inbox.TABLES)
        self.database.execute("UPDATE feed SET first_start = 0")
        # All likes of a test are from the same second, which is the hardest case.
        self.at = seconds_ago(600)
        # The consumer's clock moves only in `wait`, so that a slow machine changes no result.
        self.clock = self.enterContext(patch("inbox.time")).time
        self.clock.return_value = time.time()

    def like(self, *pairs: Pair, version: int = 1, kind: str = "like") -> None:
        written = self.likes.write(
            {"post": post, "user": user, "kind": kind, "at": self.at, "seen": version - 1} for post, user in pairs
        )
        self.assertEqual(written["changed"], len(pairs))

    def merge(self, side: str, *pairs: Pair) -> None:
        rows = "".join(f"{old},{new}\n" for old, new in pairs)
        command = [BINARY, "merge", side, "--file", "-", "--url", self.url]
        subprocess.run(command, input=rows, text=True, stdout=subprocess.DEVNULL, check=True, timeout=60)

    def lose_cursor(self) -> None:
        self.database.execute("UPDATE feed SET cursor = NULL")

    def read(self) -> list[Pair]:
        inbox.catch_up(self.likes, self.database)
        return sorted(self.database.execute("SELECT post, coalesce(user, '') FROM notifications"))

    def wait(self, seconds: float) -> None:
        self.clock.return_value += seconds

    def expect(self, *pairs: Pair) -> None:
        """Compares the notifications once all waiting is over."""
        self.read()
        self.wait(inbox.WAIT)
        self.assertEqual(self.read(), sorted(pairs))

    def check_chain(self, *, is_down: bool, replays: bool) -> None:
        self.like(("a", "7"))
        self.expect(("a", "7"))
        for side, old, new in [("post", "a", "b"), ("user", "7", "8"), ("post", "b", "c"), ("user", "8", "9")]:
            self.merge(side, (old, new))
            if replays:
                self.lose_cursor()
            if not is_down:
                self.expect(("a", "7"))
        self.expect(("a", "7"))

    def test_a_chain(self) -> None:
        self.check_chain(is_down=False, replays=False)

    def test_a_chain_while_the_consumer_is_down(self) -> None:
        self.check_chain(is_down=True, replays=False)

    def test_a_chain_with_a_replay_after_each_merge(self) -> None:
        self.check_chain(is_down=False, replays=True)

    def test_a_chain_that_only_a_replay_shows(self) -> None:
        self.check_chain(is_down=True, replays=True)

    def test_many_ids_on_several_pages(self) -> None:
        posts, users = [f"p{number}" for number in range(40)], [f"u{number}" for number in range(30)]
        self.like(*itertools.product(posts, users))
        self.expect(*itertools.product(posts, users))
        self.merge("post", *((post, post.upper()) for post in posts))
        self.expect(*itertools.product(posts, users))
        self.merge("user", *((user, user.upper()) for user in users))
        self.expect(*itertools.product(posts, users))

    def test_a_merge_and_its_undoing(self) -> None:
        self.like(("a", "7"), kind="vote:up")
        self.expect(("a", "7"))
        for pair in [("a", "b"), ("b", "a"), ("a", "c")]:
            self.merge("post", pair)
            self.expect(("a", "7"))

    def test_a_merge_into_an_id_that_has_the_like(self) -> None:
        self.like(("a", "7"), ("b", "7"))
        self.expect(("a", "7"), ("b", "7"))
        self.merge("post", ("a", "b"))
        self.expect(("a", "7"), ("b", "7"))

    def test_a_merge_that_stalls_after_the_copy(self) -> None:
        self.like(("a", "7"))
        self.expect(("a", "7"))
        self.like(("b", "7"), version=3)
        self.expect(("a", "7"))

    def test_only_the_copy_has_arrived_when_the_wait_of_the_original_ends(self) -> None:
        self.like(("a", "7"))
        self.read()
        self.wait(inbox.WAIT)
        self.like(("b", "7"), version=3)
        self.read()
        self.likes.unlike("a", "7")
        self.expect(("b", "7"))

    def test_only_the_removal_has_arrived_when_the_wait_of_the_original_ends(self) -> None:
        self.like(("a", "7"), ("x", "8"))
        self.read()
        self.wait(inbox.WAIT)
        self.likes.unlike("a", "7")
        self.read()
        self.like(("b", "7"), version=3)
        self.expect(("b", "7"), ("x", "8"))

    def test_the_copy_comes_before_the_original(self) -> None:
        self.like(("b", "7"), version=3)
        self.read()
        self.like(("c", "7"))
        self.read()
        self.likes.unlike("c", "7")
        self.expect(("b", "7"))

    def test_the_old_ids_are_deleted_after_the_merge(self) -> None:
        self.like(("a", "7"), ("x", "8"))
        self.expect(("a", "7"), ("x", "8"))
        self.merge("post", ("a", "b"))
        self.likes.delete_post("a")
        self.merge("user", ("8", "9"))
        self.likes.erase_user("8")
        # A notification keeps its ids, and loses its user when one of these ids is deleted.
        self.expect(("a", ""), ("x", ""))

    def test_a_like_that_is_gone_before_its_wait_ends_is_told_when_it_returns(self) -> None:
        self.like(("a", "7"), ("b", "7"), ("c", "8"))
        self.read()
        self.likes.unlike("a", "7")
        self.likes.clear_post("b")
        self.likes.erase_user("8")
        self.expect()
        self.likes.like("a", "7")
        self.likes.like("b", "7")
        self.expect(("a", "7"), ("b", "7"))

    def test_toggles_before_and_after_a_merge(self) -> None:
        self.like(("a", "7"))
        for post, new in [("a", "b"), ("b", "c")]:
            self.expect(("a", "7"))
            self.likes.unlike(post, "7")
            self.likes.like(post, "7")
            self.expect(("a", "7"))
            self.merge("post", (post, new))
        self.expect(("a", "7"))

    def test_a_like_that_moves_before_the_author_knows_of_it(self) -> None:
        self.read()
        self.like(("a", "7"))
        self.merge("post", ("a", "b"))
        self.expect(("b", "7"))

    def test_a_late_first_like_is_told_although_its_second_was_judged(self) -> None:
        self.like(("a", "7"))
        self.expect(("a", "7"))
        self.likes.unlike("a", "7")
        self.like(("a", "8"), ("b", "7"))
        self.expect(("a", "7"), ("a", "8"), ("b", "7"))

    def test_a_like_that_only_looks_like_a_copy_is_told(self) -> None:
        self.like(("a", "7"), ("a", "6"))
        self.read()
        self.likes.unlike("a", "7")
        self.like(("a", "8"), version=3)
        self.expect(("a", "6"), ("a", "8"))

    def test_no_like_is_swallowed_or_told_twice(self) -> None:
        """Each like has a post of its own, which keeps its number through all merges."""
        dice = random.Random(1)
        places: list[Pair] = []
        for second in range(25):
            self.at = seconds_ago(600 - 2 * second)
            for _ in range(dice.randint(1, 3)):
                post, user = f"{len(places)}/p", f"{len(places)}/u"
                places.append((post, user))
                # A like on a cleared post, or after an unlike, has a version above 1.
                if dice.random() < 0.3:
                    self.likes.clear_post(post)
                    self.likes.write([{"post": post, "user": user, "at": self.at}])
                else:
                    self.like((post, user), version=dice.choice([1, 3]), kind=dice.choice(["like", "vote:up"]))
                if dice.random() < 0.5:
                    self.read()
            # The newest likes are the hardest ones to move, because they may still wait.
            number = dice.choice(range(len(places))[-8:])
            post, user = places[number]
            if dice.random() < 0.5:
                self.merge("post", (post, post + "+"))
                places[number] = (post + "+", user)
            else:
                self.merge("user", (user, user + "+"))
                places[number] = (post, user + "+")
            if dice.random() < 0.15:
                self.lose_cursor()
            self.wait(dice.uniform(0, inbox.WAIT))
        self.read()
        self.wait(inbox.WAIT)
        told = sorted(int(post.split("/")[0]) for post, _ in self.read())
        self.assertEqual(told, list(range(len(places))))


if __name__ == "__main__":
    unittest.main()
