"""Clicks, with and without `seen`, and bulk writes."""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from itertools import product

from likewise import Refused, Unavailable
from likewise.answers import Line
from nodes import BothClients


class Writes(BothClients):
    def setUp(self) -> None:
        self.server = self.node()
        self.between = self.proxy(self.server)
        self.likes = self.client(self.between.url)
        self.other = self.client(self.server.url)

    def test_an_export_that_a_proxy_has_shortened_is_an_error(self) -> None:
        self.likes.write([{"post": "p", "user": "ann"}, {"post": "p", "user": "bob"}])
        self.between.faults.append("shorten")
        self.assertRaisesRegex(Unavailable, "cut off", list, self.likes.export())

    def test_each_post_has_the_type_of_json(self) -> None:
        self.likes.write([{"post": "p", "user": "ann"}])
        self.likes.dual_write("p", "bob", liked=False)
        self.likes.query(["p"])
        self.assertEqual(self.between.post_types, ["application/json"] * 3)

    def test_each_click_takes_one_request(self) -> None:
        clicks = [self.likes.like, self.likes.like, self.likes.unlike, self.likes.like]
        self.assertEqual([click("p", "ann")["version"] for click in clicks], [1, 1, 2, 3])
        self.assertEqual([request[-1] for request in self.between.requests], ["0", "0", "1", "2"])

    def test_the_version_of_the_previous_choice_switches_a_vote_unless_it_is_replayed(self) -> None:
        for first, second in [("vote:up", "vote:down"), ("vote:down", "vote:up")]:
            seen = self.likes.like(first, "ann", kind=first, seen=0)["version"]
            self.assertEqual(self.likes.like(first, "ann", kind=second, seen=seen).get("replaced"), first)
        # A duplicate of the switch to the upvote comes after the next switch.
        self.likes.like("vote:down", "ann", kind="vote:down", seen=1)
        self.assertEqual(self.likes.like("vote:down", "ann", kind="vote:up", seen=1).get("choice"), "vote:down")
        seen = self.likes.like("p", "ann", kind="vote:up", seen=0)["version"]
        self.assertEqual(self.likes.like("p", "ann", kind="vote:down", seen=seen, replay=True).get("choice"), "vote:up")
        # A later click of the user stands.
        self.likes.unlike("p", "ann", kind="vote:up")
        self.likes.like("p", "ann", kind="vote:up")
        self.assertEqual(self.likes.like("p", "ann", kind="vote:down", seen=seen).get("choice"), "vote:up")

    def test_a_click_wins_over_the_changes_of_another_client(self) -> None:
        self.other.like("p", "ann")
        self.assertFalse(self.likes.unlike("p", "ann")["liked"])
        self.assertTrue(self.other.like("p", "ann")["liked"])
        self.assertEqual(self.likes.state("p", "ann")["version"], 3)

    def test_an_unlike_counts_on_a_node_that_has_not_received_the_like(self) -> None:
        lagging = self.node()
        likes = self.client(self.server.url, lagging.url)
        likes.like("p", "ann")
        self.server.kill()
        self.assertEqual(likes.unlike("p", "ann")["version"], 2)

    def test_a_form_that_is_sent_again_loses_against_a_later_click(self) -> None:
        self.likes.like("p", "ann", seen=0)
        self.other.unlike("p", "ann")
        self.assertFalse(self.likes.like("p", "ann", seen=0)["liked"])

    def test_a_click_counts_after_a_clear_and_a_replay_does_not(self) -> None:
        def reopen_post(post: str) -> None:
            self.other.delete_post(post)
            self.other.reopen_post(post)

        def reopen_user(user: str) -> None:
            self.other.erase_user(user)
            self.other.reopen_user(user)

        resets: list[Callable[[str], object]]
        resets = [self.other.clear_post, self.other.clear_user, reopen_post, reopen_user]
        for number, (reset, seen) in enumerate(product(resets, [None, 0])):
            with self.subTest(reset=reset.__name__, seen=seen):
                name = str(number)
                self.likes.like(name, name)
                reset(name)
                self.assertFalse(self.likes.like(name, name, seen=0, replay=True)["liked"])
                self.assertTrue(self.likes.like(name, name, seen=seen)["liked"])

    def test_a_switch_takes_one_request(self) -> None:
        choices = ["vote:up", "vote:down", "vote:up", "vote:🎉", "vote:down"]
        for choice in choices:
            self.likes.like("p", "ann", kind=choice)
            self.assertEqual(self.other.count("p", kind="vote:")["kinds"], {choice: 1})
        self.assertEqual(len(self.between.requests), len(choices))
        self.assertEqual(self.other.clear_post("p", kind="vote:"), 1)
        self.assertTrue(self.likes.like("p", "ann", kind="vote:up")["liked"])

    def test_a_write_names_the_choice_that_it_removes_and_an_unlike_takes_a_group(self) -> None:
        self.assertNotIn("replaced", self.likes.like("p", "ann", kind="vote:up"))
        self.assertEqual(self.likes.like("p", "ann", kind="vote:down")["replaced"], "vote:up")
        self.assertEqual(self.likes.unlike("p", "ann", kind="vote:")["replaced"], "vote:down")
        self.assertEqual(len(self.between.requests), 3)
        self.other.like("p", "ann", kind="vote:up", seen=4)
        self.assertTrue(self.likes.unlike("p", "ann", kind="vote:", seen=4)["liked"], "a late duplicate has won")
        self.assertEqual(self.client(self.server.url).unlike("p", "ann", kind="vote:")["replaced"], "vote:up")
        self.assertEqual(self.other.count("p", kind="vote:")["likes"], 0)

    def test_two_clients_that_take_turns_always_get_the_last_choice(self) -> None:
        steps = list(product([self.likes, self.other], ["vote:up", "vote:down"], [True, False]))
        for post, sequence in enumerate(product(steps[:4], steps, steps[:4])):
            expected = None
            for client, kind, liked in sequence:
                (client.like if liked else client.unlike)(post, "ann", kind=kind)
                expected = kind if liked else None if expected == kind else expected
            choice = self.other.state(post, "ann", kind="vote:").get("choice")
            self.assertEqual(choice, expected, [(client is self.likes, *rest) for client, *rest in sequence])

    def test_reads_save_the_second_request(self) -> None:
        for post in "abcd":
            self.other.like(post, "ann", kind="vote:up")
        self.likes.state("a", "ann", kind="vote:")
        for post, kind in zip("bcd", ["*", "vote:", "vote:up"], strict=True):
            self.likes.query([post], user="ann", kind=kind)
        self.between.requests.clear()
        for post in "abcd":
            self.assertTrue(self.likes.like(post, "ann", kind="vote:down")["liked"])
        self.assertEqual(len(self.between.requests), 4)

    def test_only_the_latest_versions_are_remembered(self) -> None:
        likes = self.client(self.between.url, versions_max=2)
        for post in "abc":
            likes.like(post, "ann", seen=2)
        self.between.requests.clear()
        for post in "cba":
            self.assertFalse(likes.unlike(post, "ann")["liked"])
        self.assertEqual([request[-1] for request in self.between.requests], ["3", "3", "1", "3"])

    def test_a_version_from_a_replaced_cluster_is_forgotten(self) -> None:
        likes = self.client(self.server.url, self.node().url, retry_for=0)
        likes.clear_post("p")
        likes.like("p", "ann")
        self.server.kill()
        self.assertRaises((Refused, Unavailable), likes.like, "p", "ann")
        self.assertEqual(likes.like("p", "ann")["version"], 1)

    def test_threads_share_a_client(self) -> None:
        def toggle(user: int) -> int:
            self.other.like("p", user)
            self.other.unlike("p", user)
            return self.other.like("p", user)["version"]

        with ThreadPoolExecutor(8) as threads:
            self.assertEqual(set(threads.map(toggle, range(100))), {3})
        self.assertEqual(self.other.count("p")["likes"], 100)

    def test_ids_and_kinds_arrive_unchanged(self) -> None:
        for text in ["+1", "a b/c?d=e&f#g%2F", "👩‍👩‍👧", "<b>\u202e\u2028", "%2E%2E", "a/../b"]:
            like = self.other.like(text, text, kind=text)
            self.assertEqual((like["post"], like["user"], like["kind"]), (text, text, text))
        self.assertEqual(self.other.like(42, 0)["user"], "0")

    def test_ids_that_would_change_the_route_are_not_sent(self) -> None:
        for user in ["", ".", ".."]:
            self.assertRaisesRegex(ValueError, "can't be an id", self.likes.unlike, "p", user)
        for dots in [".", ".."]:
            self.assertRaisesRegex(ValueError, "can't be an id", self.likes.like, dots, "ann")
            for method in ["count", "clear_post", "delete_post", "clear_user", "erase_user"]:
                self.assertRaisesRegex(ValueError, "can't be an id", getattr(self.likes, method), dots)
        self.assertRaisesRegex(ValueError, "needs `seen`", self.likes.like, "p", "ann", replay=True)
        self.assertEqual(self.between.requests, [])

    def test_a_bulk_write_numbers_its_errors_across_requests(self) -> None:
        lines: list[Line] = [{"post": "p", "user": user} for user in range(2_000)]
        lines[1_500]["user"] = ""
        written = self.likes.write([*lines, {"post": "", "user": "ann"}])
        self.assertEqual((written["accepted"], written["changed"], written["rejected"]), (1_999, 1_999, 2))
        self.assertEqual([error["line"] for error in written["errors"]], [1_501, 2_001])

    def test_an_export_can_be_written_to_another_node(self) -> None:
        self.other.write({"post": "p", "user": user, "kind": "👍"} for user in range(1_500))
        copy = self.client(self.node().url)
        self.assertEqual(copy.write(self.other.export())["changed"], 1_500)
        self.assertEqual(copy.count("p", kind="👍")["likes"], 1_500)
        self.between.faults.append("cut")
        self.assertRaises(Unavailable, list, self.likes.export())
