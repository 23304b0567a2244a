"""The types of both clients, for pydantic, for mocks and for mypy. .ci/lint runs mypy on this file."""

import inspect
from collections.abc import Iterator
from typing import Any, assert_type
from unittest.mock import AsyncMock, create_autospec

from likewise import (
    AsyncLikewise,
    AsyncStream,
    Changes,
    Likewise,
    Listing,
    Page,
    Stream,
    answers,
)
from nodes import Case
from pydantic import TypeAdapter
from typing_extensions import TypedDict


class Types(Case):
    def test_pydantic_keeps_every_field_of_every_answer(self) -> None:
        likes = self.client(self.node().url)
        start = list(likes.changes())
        events = self.enterContext(likes.events(["a/1"], kind="*", user="ann"))
        samples: list[tuple[Any, object]] = [
            (answers.Written, likes.like("a/1", "ann", kind="vote:down")),
            (answers.Written, likes.like("a/1", "ann", kind="vote:up")),
            (answers.Written, likes.like("a/1", "ann", kind="vote:down", seen=0, replay=True)),
            (list[answers.Event], [next(events) for _ in range(3)]),
            (answers.BulkWritten, likes.write([{"post": "a/1", "user": "bob"}, {"post": "", "user": "bob"}])),
            (answers.Like, likes.state("a/1", "ann", kind="vote:")),
            (answers.Count, likes.count("a/1", kind="*")),
            (list[answers.FeedPost], likes.query(["a/1"], user="ann", kind="*", newest=1, among=["bob"])),
            (Page[answers.Liker], likes.likers("a/1", kind="*", page_size=1).page()),
            (list[answers.Liked], list(likes.liked("ann", kind="*"))),
            (list[answers.Received], list(likes.received("a/", kind="*"))),
            (list[answers.Ranked], list(likes.top())),
            (list[answers.Ranked], list(likes.top(kind="vote:up", minus="vote:down"))),
            (list[answers.Step], likes.history("a/1")),
            (answers.Total, likes.total(kind="*")),
            (answers.Total, likes.total(since="1h")),
            (list[answers.Line], list(likes.export())),
            (list[answers.ChangesPage], list(likes.changes())),
        ]
        likes.erase_user("ann")
        likes.clear_post("a/1")
        samples += [
            (answers.User, likes.user("ann")),
            (answers.Written, likes.like("a/1", "bob", seen=0, replay=True)),
            (answers.Event, next(event for event in events if event["event"] == "gap")),
            (list[answers.ChangesPage], list(likes.changes(start[-1]["next"]))),
        ]
        for model, answer in samples:
            with self.subTest(model=model):
                # FastAPI does the same with a response model.
                adapter = TypeAdapter(model)
                adapter.json_schema(mode="serialization")
                sent = adapter.dump_json(adapter.validate_python(answer), warnings="error")
                self.assertEqual(adapter.validate_json(sent), answer)

    def test_an_answer_combines_with_a_typed_dict_of_typing_extensions(self) -> None:
        class Titled(TypedDict):
            title: str

        class TitledCount(answers.Count, Titled):
            pass

        count = {"post": "p", "likes": 1, "title": "Hello"}
        self.assertEqual(TypeAdapter(TitledCount).validate_python(count), count)

    def test_both_clients_have_the_same_methods_and_parameters(self) -> None:
        def methods(client: type) -> dict[str, list[tuple[object, ...]]]:
            return {
                name: [(one.name, one.kind, one.default) for one in inspect.signature(method).parameters.values()]
                for name, method in vars(client).items()
                if name == "__init__" or not (name.startswith("_") or name.endswith("close"))
            }

        self.assertEqual(methods(AsyncLikewise), methods(Likewise))

    def test_help_and_mocks_see_the_real_methods(self) -> None:
        self.assertIs(inspect.signature(Likewise.like).return_annotation, answers.Written)
        self.assertRegex(AsyncLikewise.like.__doc__ or "", "Likes a post")
        self.assertRaises(TypeError, create_autospec(Likewise, instance=True).like, "p")
        self.assertIsInstance(create_autospec(AsyncLikewise, instance=True).like, AsyncMock)


# The rest is only for mypy, which also fails if a line with `type: ignore` has no error.


class Subclass(Likewise):
    def count(self, post: Any, *, kind: str = "star", consistency: Any = None) -> answers.Count:
        return super().count(post, kind=kind, consistency=consistency)


def check_the_sync_client(likes: Likewise) -> None:
    assert_type(likes.like(post="p", user=7, seen=1), answers.Written)
    assert_type(likes.likers("p"), Listing[answers.Liker])
    assert_type(likes.events(), Stream)
    assert_type(likes.changes(), Changes)
    assert_type(likes.export(), Iterator[answers.Line])
    likes.like("p", "ann", sen=1)  # type: ignore[call-arg]


async def check_the_async_client(likes: AsyncLikewise) -> None:
    assert_type(await likes.like(post="p", user=7, seen=1), answers.Written)
    assert_type(await likes.query(["p"]), list[answers.FeedPost])
    assert_type(await likes.top().page(), Page[answers.Ranked])
    assert_type([like async for like in likes.likers("p")], list[answers.Liker])
    assert_type(await anext(likes.changes()), answers.ChangesPage)
    assert_type(await anext(likes.export()), answers.Line)
    async with likes.events() as events:
        assert_type(events, AsyncStream)
        assert_type(await anext(events), answers.Event)
    await likes.count("p", consistency="strong")  # type: ignore[arg-type]
    likes.count("p")  # type: ignore[unused-coroutine]
