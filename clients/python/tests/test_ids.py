"""Every method takes the same ids."""

from collections.abc import Callable
from enum import Enum
from typing import Any
from uuid import uuid4

from likewise import Likewise
from nodes import Case


class Page(str, Enum):
    HOME = "home"


def calls(likes: Likewise, id: Any) -> list[Callable[[], object]]:
    """One call for each place that takes an id."""
    return [
        lambda: likes.like(id, "ann"),
        lambda: likes.like("p", id),
        lambda: likes.unlike(id, id),
        lambda: likes.write([{"post": id, "user": "ann"}]),
        lambda: likes.write([{"post": "p", "user": id}]),
        lambda: likes.state(id, id),
        lambda: likes.count(id),
        lambda: likes.query([id]),
        lambda: likes.query(["p"], user=id),
        lambda: likes.query(["p"], among=[id]),
        lambda: likes.likers(id).page(),
        lambda: likes.liked(id).page(),
        lambda: likes.user(id),
        lambda: likes.history(id),
        lambda: likes.events([id]).close(),
        lambda: likes.events(["p"], user=id).close(),
        lambda: likes.clear_post(id),
        lambda: likes.delete_post(id),
        lambda: likes.reopen_post(id),
        lambda: likes.clear_user(id),
        lambda: likes.erase_user(id),
        lambda: likes.reopen_user(id),
    ]


class Ids(Case):
    def test_strings_integers_and_uuids_are_the_same_id_in_every_method(self) -> None:
        likes = self.client(self.node().url)
        uuid = uuid4()
        ids: list[tuple[Any, str]] = [(uuid, str(uuid)), (0, "0"), (2**70, str(2**70)), (Page.HOME, "home")]
        for id, text in ids:
            with self.subTest(id=id):
                self.assertEqual(likes.write([{"post": id, "user": id}])["changed"], 1)
                like = likes.like(id, id)
                self.assertEqual((like["post"], like["user"], like["changed"]), (text, text, False))
                [post] = likes.query([id], user=id, among=[id])
                self.assertEqual((post["post"], post["liked"], post["among"]["users"]), (text, True, [text]))
                for call in calls(likes, id):
                    call()

    def test_other_objects_are_not_sent(self) -> None:
        proxy = self.proxy(self.node())
        likes = self.client(proxy.url)
        for id in [object(), True, 1.0, b"ann", ("ann",), {"id": 1}]:
            for call in calls(likes, id):
                self.assertRaisesRegex(TypeError, "invalid id .* use a string, an integer or a UUID", call)
        self.assertRaisesRegex(TypeError, "invalid id None", likes.like, "p", None)
        self.assertRaisesRegex(TypeError, "invalid id None", likes.query, [None])
        self.assertRaisesRegex(TypeError, "several ids", likes.query, b"ann")
        self.assertEqual(proxy.requests, [])
