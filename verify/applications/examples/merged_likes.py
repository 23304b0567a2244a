"""Checks that examples/inbox.py tells an author of each like once, whatever `likewise merge` does to the like."""

import itertools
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


class Merges(unittest.TestCase):
    """The consumer runs only within `read` and `expect`, and is down in between."""

    def setUp(self) -> None:
        self.url = self.enterContext(running_node(free_port(), "--in-memory"))
        self.likes = self.enterContext(Likewise(self.url))
        self.database = self.enterContext(closing(sqlite3.connect(":memory:")))
        self.database.executescript(inbox.TABLES)
        self.database.execute("UPDATE feed SET first_start = 0")
        # All likes of a test are from the same second, which is the hardest case.
        self.at = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - 600))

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

    def expect(self, *pairs: Pair) -> None:
        """Compares the notifications once all waiting is over."""
        self.read()
        with patch("time.time", return_value=time.time() + inbox.WAIT_MAX):
            self.assertEqual(self.read(), sorted(pairs))

    def check_chain(self, *, is_down: bool, replays: bool) -> None:
        self.like(("a", "7"))
        self.expect(("a", "7"))
        for side, old, new in [("post", "a", "b"), ("user", "7", "8"), ("post", "b", "c"), ("user", "8", "9")]:
            self.merge(side, (old, new))
            if replays:
                self.lose_cursor()
            if not is_down:
                self.assertEqual(len(self.read()), 1)
        self.expect(("c", "9"))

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
        self.expect(*itertools.product(map(str.upper, posts), users))
        self.merge("user", *((user, user.upper()) for user in users))
        self.expect(*itertools.product(map(str.upper, posts), map(str.upper, users)))

    def test_a_merge_and_its_undoing(self) -> None:
        self.like(("a", "7"), kind="vote:up")
        self.read()
        for pair in [("a", "b"), ("b", "a"), ("a", "c")]:
            self.merge("post", pair)
            self.assertEqual(len(self.read()), 1)

    def test_a_merge_into_an_id_that_has_the_like(self) -> None:
        self.like(("a", "7"), ("b", "7"))
        self.read()
        self.merge("post", ("a", "b"))
        self.expect(("a", "7"), ("b", "7"))

    def test_the_copy_comes_before_the_removal(self) -> None:
        self.like(("a", "7"))
        self.read()
        self.like(("b", "7"), version=3)
        self.assertEqual(self.read(), [("a", "7")])
        self.likes.unlike("a", "7")
        self.expect(("b", "7"))

    def test_the_removal_comes_before_the_copy(self) -> None:
        self.like(("a", "7"))
        self.read()
        self.likes.unlike("a", "7")
        self.expect(("a", "7"))
        self.like(("b", "7"), version=3)
        self.expect(("b", "7"))

    def test_the_copy_comes_before_the_original(self) -> None:
        self.read()
        self.like(("b", "7"), version=3)
        self.like(("c", "7"))
        self.assertEqual(self.read(), [("c", "7")])
        self.likes.unlike("c", "7")
        self.expect(("b", "7"))

    def test_the_old_ids_are_deleted_after_the_merge(self) -> None:
        self.like(("a", "7"), ("x", "8"))
        self.read()
        self.merge("post", ("a", "b"))
        self.likes.delete_post("a")
        self.merge("user", ("8", "9"))
        self.likes.erase_user("8")
        self.expect(("b", "7"), ("x", "9"))
        self.likes.erase_user("9")
        self.expect(("b", "7"), ("x", ""))

    def test_posts_that_were_cleared_before(self) -> None:
        self.like(("a", "bot"), ("c", "bot"))
        self.likes.clear_post("a")
        self.likes.clear_post("c")
        self.likes.like("a", "7")
        self.read()
        for old, new in [("a", "b"), ("b", "c")]:
            self.merge("post", (old, new))
            self.expect((new, "7"))

    def test_toggles_before_and_after_a_merge(self) -> None:
        self.like(("a", "7"))
        for post, new in [("a", "b"), ("b", "c")]:
            self.read()
            self.likes.unlike(post, "7")
            self.likes.like(post, "7")
            self.expect((post, "7"))
            self.merge("post", (post, new))
        self.expect(("c", "7"))

    def test_a_like_that_moves_before_the_author_knows_of_it(self) -> None:
        self.read()
        self.like(("a", "7"))
        self.merge("post", ("a", "b"))
        self.expect(("b", "7"))

    def test_first_likes_of_the_same_second_are_told_at_once(self) -> None:
        self.like(("a", "7"))
        self.read()
        self.likes.unlike("a", "7")
        self.like(("a", "8"), ("b", "7"))
        self.assertEqual(self.read(), [("a", "7"), ("a", "8"), ("b", "7")])

    def test_toggled_likes_of_the_same_second_are_told(self) -> None:
        self.like(("a", "7"), ("x", "9"))
        self.read()
        self.likes.unlike("x", "9")
        self.like(("a", "8"), ("b", "7"), version=3)
        self.expect(("a", "7"), ("a", "8"), ("b", "7"), ("x", "9"))

    def test_likes_of_the_same_second_on_a_cleared_post_are_told(self) -> None:
        self.like(("a", "bot"))
        self.likes.clear_post("a")
        self.like(("x", "9"))
        self.likes.write([{"post": "a", "user": "7", "at": self.at}])
        self.read()
        self.likes.unlike("a", "7")
        self.likes.unlike("x", "9")
        self.likes.write([{"post": "a", "user": "8", "at": self.at}])
        self.expect(("a", "7"), ("a", "8"), ("x", "9"))

    def test_an_original_has_only_one_copy(self) -> None:
        self.like(("a", "7"))
        self.read()
        self.merge("user", ("7", "8"))
        self.like(("a", "9"), version=3)
        self.expect(("a", "8"), ("a", "9"))


if __name__ == "__main__":
    unittest.main()
