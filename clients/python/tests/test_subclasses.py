"""Subclasses that override `request`."""

import gc
import weakref
from collections.abc import Callable
from typing import Any, cast
from unittest.mock import patch

from blocking import BlockingClient, loop_in_thread
from likewise import AsyncLikewise, Likewise
from likewise.ids import Id
from nodes import Case

# Gets the arguments and the options of each call of `request`, and may change the options.
Watcher = Callable[[tuple[Id, ...], dict[str, Any]], object]

READ = {"kind": "like", "consistency": None}
PAGE = {"limit": 100, "cursor": None, "kind": "like", "since": None}
PERIOD = {**PAGE, "order": "newest", "until": None}
# The method and its arguments, then the arguments and the options with which it calls `request`.
CALLS: list[tuple[str, str, str, dict[str, Any]]] = [
    ("state", "p ann", "GET posts p likes ann", READ),
    ("count", "p", "GET posts p", READ),
    ("user", "ann", "GET users ann", {"kind": "like"}),
    ("total", "", "GET total", {"prefix": None, "kind": "like", "since": None, "until": None}),
    ("history", "p", "GET posts p history", {"kind": "like", "since": "30d", "step": "1d", "tz": None}),
    ("likers", "p", "GET posts p likes", {**PERIOD, "consistency": "local"}),
    ("liked", "ann", "GET users ann likes", {**PERIOD, "prefix": None}),
    ("received", "", "GET likes", {**PERIOD, "prefix": None}),
    ("top", "", "GET top", {**PAGE, "prefix": None, "until": None, "minus": None}),
    ("clear_post", "p", "DELETE posts p likes", READ),
    ("delete_post", "p", "DELETE posts p", {"consistency": None}),
    ("reopen_post", "p", "PUT posts p", {"consistency": None}),
    ("clear_user", "ann", "DELETE users ann likes", {"consistency": None}),
    ("erase_user", "ann", "DELETE users ann", {"consistency": None}),
    ("reopen_user", "ann", "PUT users ann", {"consistency": None}),
]


class Subclasses(Case):
    def watched(self, watch: Watcher) -> Likewise:
        class Watched(Likewise):
            def request(self, /, method: str, *path: Id, **options: Any) -> Any:
                watch((method, *path), options)
                return super().request(method, *path, **options)

        return self.enterContext(Watched(self.node().url))

    def test_the_arguments_of_each_call(self) -> None:
        seen: list[object] = []
        likes = self.watched(lambda *call: seen.append(call))
        for name, arguments, route, options in CALLS:
            with self.subTest(name):
                seen.clear()
                result = getattr(likes, name)(*arguments.split())
                if "limit" in options:
                    list(result)
                self.assertEqual(seen, [(tuple(route.split()), options)])

    def test_clicks_and_batches_go_their_own_way(self) -> None:
        seen: list[object] = []
        likes = self.watched(lambda *call: seen.append(call))
        likes.like("p", "ann")
        likes.unlike("p", "ann")
        likes.dual_write("p", "bob", liked=False)
        likes.write([{"post": "p", "user": "eve"}])
        self.assertEqual(likes.query(["p"])[0]["likes"], 1)
        self.assertEqual(seen, [])

    def test_an_override_changes_each_page(self) -> None:
        likes = self.watched(lambda _, options: options.update(kind="star"))
        likes.like("p", "ann", kind="star")
        likes.like("p", "bob", kind="star")
        self.assertCountEqual([like["user"] for like in likes.likers("p", page_size=1)], ["ann", "bob"])


class SubclassesAsync(Subclasses):
    def watched(self, watch: Watcher) -> Likewise:
        class Watched(AsyncLikewise):
            async def request(self, /, method: str, *path: Id, **options: Any) -> Any:
                watch((method, *path), options)
                return await super().request(method, *path, **options)

        client = BlockingClient(Watched(self.node().url), self.enterContext(loop_in_thread()))
        self.addCleanup(client.aclose)
        return cast(Likewise, client)


class Overrides(Case):
    def test_a_patch_of_one_client_gives_the_answer(self) -> None:
        likes = self.client(self.node().url)
        with patch.object(likes, "request", return_value={"removed": 7}):
            self.assertEqual(likes.clear_post("p"), 7)

    def test_a_client_lives_as_long_as_its_lists_and_no_longer(self) -> None:
        gc.disable()
        self.addCleanup(gc.enable)
        likes = Likewise(self.node().url)
        likers, reference = likes.likers("p"), weakref.ref(likes)
        del likes
        self.assertEqual(list(likers), [])
        del likers
        self.assertIsNone(reference())
