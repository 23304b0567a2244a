"""Clicks that race with an import."""

import json
import subprocess
from itertools import product

from likewise import Refused, Unavailable
from nodes import BothClients, binary

CLICKS = 3


def histories(choices: list[str | None]) -> list[tuple[str | None, ...]]:
    """The row that a user has in the exported table, followed by the row after each click. None is no row."""
    every = (rows for clicks in range(1, CLICKS + 1) for rows in product(choices, repeat=1 + clicks))
    return [rows for rows in every if all(rows[index] != rows[index + 1] for index in range(len(rows) - 1))]


class DualWrites(BothClients):
    def check_every_order(self, *, was_cleared: bool) -> None:
        url = self.node("--durability", "never").url
        likes = self.client(url)
        # Each user has one history, and the import arrives after `early` of the clicks.
        cases = [
            (rows, early)
            for rows in histories([None, "like"]) + histories([None, "vote:up", "vote:down"])
            for early in range(len(rows))
        ]
        table = [{"post": "p", "user": str(user), "kind": rows[0]} for user, (rows, _) in enumerate(cases) if rows[0]]

        def run_import(*flags: str) -> None:
            lines = "\n".join(map(json.dumps, table))
            command = [binary(), "import", "-", "--url", url, *flags]
            subprocess.run(command, input=lines, text=True, capture_output=True, check=True)

        def click(*, is_early: bool) -> None:
            for user, (rows, early) in enumerate(cases):
                for index in range(early) if is_early else range(early, len(rows) - 1):
                    before, after = rows[index : index + 2]
                    liked = after is not None
                    written = likes.dual_write("p", user, liked=liked, kind=str(after or before))
                    self.assertEqual(written["liked"], liked)

        if was_cleared:
            run_import()
            likes.delete_post("p")
            likes.reopen_post("p")
        click(is_early=True)
        run_import(*(["--anew"] if was_cleared else []))
        click(is_early=False)
        found = {cases[int(like["user"])]: like.get("kind", "like") for like in likes.likers("p", kind="*")}
        self.assertEqual(found, {(rows, early): rows[-1] for rows, early in cases if rows[-1]})

    def test_the_last_click_wins_whenever_the_import_arrives(self) -> None:
        self.check_every_order(was_cleared=False)

    def test_the_last_click_also_wins_after_a_trial_import_was_removed(self) -> None:
        self.check_every_order(was_cleared=True)

    def test_the_unlike_of_one_choice_leaves_the_other_choice_also_when_it_is_repeated_after_a_failure(self) -> None:
        proxy = self.proxy(self.node())
        likes = self.client(proxy.url, retry_for=0)
        for kept, kind in [("vote:down", "vote:up"), ("vote:up", "vote:down")]:
            likes.dual_write(kept, "ann", liked=True, kind=kept)
            likes.dual_write(kept, "ann", liked=False, kind=kind)
            proxy.faults.append("lose")
            self.assertRaises(Unavailable, likes.dual_write, kept, "ann", liked=False, kind=kind)
            likes.dual_write(kept, "ann", liked=False, kind=kind)
            likes.unlike(kept, "ann", kind=kind)
            self.assertEqual(likes.state(kept, "ann", kind="vote:").get("choice"), kept)

    def test_a_second_import_does_not_undo_a_switch(self) -> None:
        likes = self.client(self.node().url)
        likes.write([{"post": "p", "user": "ann", "kind": "vote:a", "seen": 0}])
        likes.state("p", "ann", kind="vote:")
        likes.dual_write("p", "ann", liked=True, kind="vote:b")
        likes.write([{"post": "p", "user": "ann", "kind": "vote:c", "seen": 0}])
        self.assertEqual(likes.state("p", "ann", kind="vote:")["choice"], "vote:b")

    def test_the_next_click_beats_a_line_that_arrives_after_its_500(self) -> None:
        proxy = self.proxy(self.node())
        likes = self.client(proxy.url, retry_for=0)
        proxy.faults.append(500)
        self.assertRaises(Refused, likes.dual_write, "p", "ann", liked=False)
        likes.like("p", "ann")
        likes.write([{"post": "p", "user": "ann", "liked": False, "seen": 1}])
        self.assertTrue(likes.state("p", "ann")["liked"])

    def test_errors_say_what_is_wrong(self) -> None:
        likes = self.client(self.node().url)
        self.assertRaisesRegex(ValueError, "is a group", likes.dual_write, "p", "ann", liked=False, kind="vote:")
        likes.delete_post("p")
        self.assertRaisesRegex(Refused, "410", likes.dual_write, "p", "ann", liked=True, kind="vote:up")
        self.assertRaisesRegex(Refused, "400", likes.dual_write, "p" * 2000, "ann", liked=False)
