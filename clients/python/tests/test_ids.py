"""Every method takes the same ids."""

import warnings
from collections.abc import Callable
from datetime import date
from decimal import Decimal
from enum import Enum
from pathlib import Path
from typing import Any
from unittest.mock import patch
from uuid import UUID

from likewise import Likewise
from nodes import BothClients


class Page(str, Enum):
    HOME = "home"


class ObjectId:
    """Like the ids of MongoDB: no string, but its text is the id."""

    def __str__(self) -> str:
        return "65f1c0ffee0123456789abcd"


class Lazy:
    """Like the lazy objects of Django and Werkzeug, which claim the class of their value."""

    @property  # type: ignore[misc]
    def __class__(self) -> type:
        return str

    def __str__(self) -> str:
        return "lazy"


class Missing:
    """Like the NA of pandas, which has a text, but refuses to be compared."""

    def __ne__(self, other: object) -> bool:
        raise TypeError("boolean value of NA is ambiguous")

    def __str__(self) -> str:
        return "<NA>"


WITHOUT_TEXT = [object(), True, b"ann", ("ann",), {"id": 1}, ObjectId, lambda: 1]
INVALID_IDS: list[Any] = [*WITHOUT_TEXT, float(2**53), -1e30, float("inf"), float("nan"), Decimal("NaN"), Missing()]


def calls(likes: Likewise, id: Any) -> list[Callable[[], object]]:
    """One call for each place that takes an id, apart from `write`, which reports an invalid id instead of raising."""
    return [
        lambda: likes.like(id, "ann"),
        lambda: likes.like("p", id),
        lambda: likes.unlike(id, id),
        lambda: likes.dual_write(id, id, liked=False),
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


class Ids(BothClients):
    def use_everywhere(self, likes: Likewise, id: Any, text: str) -> None:
        self.assertEqual(likes.write([{"post": id, "user": id}])["changed"], 1)
        like = likes.like(id, id)
        self.assertEqual((like["post"], like["user"], like["changed"]), (text, text, False))
        [post] = likes.query([id], user=id, among=[id])
        self.assertEqual((post["post"], post["liked"], post["among"]["users"]), (text, True, [text]))
        for call in calls(likes, id):
            call()

    def test_strings_integers_and_uuids_are_the_same_id_in_every_method(self) -> None:
        likes = self.client(self.node().url)
        uuid = UUID("5F0C3A9E-7B1D-4E62-9C48-D2A6B8E1F037")
        ids: list[tuple[Any, str]] = [(uuid, str(uuid)), (0, "0"), (2**70, str(2**70)), (Decimal(42), "42")]
        for id, text in ids:
            with self.subTest(id=id), warnings.catch_warnings(action="error", category=RuntimeWarning):
                self.use_everywhere(likes, id, text)

    def test_a_member_of_an_enumeration_of_strings_stands_for_its_value(self) -> None:
        self.assertEqual(str(Page.HOME), "Page.HOME")
        with warnings.catch_warnings(action="error", category=RuntimeWarning):
            self.use_everywhere(self.client(self.node().url), Page.HOME, "home")

    def test_another_value_stands_for_its_text_with_one_warning_for_its_type(self) -> None:
        # The same test has already caused the warnings with the other client.
        self.enterContext(patch("likewise.ids._reported_types", set()))
        likes = self.client(self.node().url)
        ids: list[tuple[Any, str]] = [
            (ObjectId(), "65f1c0ffee0123456789abcd"),
            (Lazy(), "lazy"),
            (date(2024, 3, 1), "2024-03-01"),
            (Decimal("4.20"), "4.20"),
            (1.0, "1.0"),
        ]
        for id, text in ids:
            with self.subTest(text=text), warnings.catch_warnings(record=True, action="always") as caught:
                self.use_everywhere(likes, id, text)
                [warning] = [warning for warning in caught if warning.category is RuntimeWarning]
                self.assertIn(f"type {type(id).__name__} is used as an id", str(warning.message))
                # The async client is awaited in blocking.py, next to this file.
                self.assertEqual(Path(warning.filename).parent, Path(__file__).parent)

    def test_other_objects_are_not_sent(self) -> None:
        proxy = self.proxy(self.node())
        likes = self.client(proxy.url)
        for id in INVALID_IDS:
            for call in calls(likes, id):
                self.assertRaisesRegex(TypeError, "invalid id .* use a string, an integer or a UUID", call)
        self.assertRaisesRegex(TypeError, "invalid id None", likes.like, "p", None)
        self.assertRaisesRegex(TypeError, "invalid id None", likes.query, [None])
        self.assertRaisesRegex(TypeError, "several ids", likes.query, b"ann")
        self.assertEqual(proxy.requests, [])

    def test_a_bulk_write_reports_and_skips_a_line_with_an_invalid_id(self) -> None:
        likes = self.client(self.node().url)
        for id in [None, *INVALID_IDS]:
            with self.subTest(id=id):
                report = likes.write([{"post": id, "user": "ann"}, {"post": "p", "user": id}])
                self.assertEqual((report["accepted"], report["rejected"]), (0, 2))
                for error in report["errors"]:
                    self.assertRegex(error["detail"], "invalid id .* use a string, an integer or a UUID")
        self.assertEqual(list(likes.export()), [])

    def test_a_bulk_write_skips_a_line_that_cannot_be_encoded(self) -> None:
        likes = self.client(self.node().url)
        lines: list[Any] = [{"post": "p", "user": user} for user in ("\ud800", "ann", "bob")]
        lines[2]["at"] = object()
        report = likes.write(lines)
        self.assertEqual([error["line"] for error in report["errors"]], [1, 3])
        self.assertEqual(likes.count("p")["likes"], 1)

    def test_a_bulk_write_numbers_the_errors_of_client_and_node_alike(self) -> None:
        likes = self.client(self.node().url)
        lines: list[Any] = [{"post": "p", "user": user} for user in range(1_500)]
        lines[1]["user"] = None
        lines[2]["user"] = ""
        lines[1_000] = None
        lines[1_200]["post"] = object()
        report = likes.write(lines)
        self.assertEqual((report["accepted"], report["rejected"], likes.count("p")["likes"]), (1_496, 4, 1_496))
        details = {error["line"]: error["detail"] for error in report["errors"]}
        self.assertEqual(list(details), [2, 3, 1_001, 1_201])
        self.assertIn("invalid id None", details[2])
        self.assertIn("empty", details[3])
        self.assertIn("invalid line of type NoneType", details[1_001])
        self.assertIn("no text of its own", details[1_201])
