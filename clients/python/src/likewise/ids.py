"""The ids of posts and users. Every method turns them into text here, so an id means the same in each."""

import operator
from collections.abc import Iterable
from typing import SupportsIndex
from uuid import UUID

Id = str | int | UUID


def id_text(value: object) -> str:
    """The id as a node stores it. 42 and "42" are the same id, and a UUID is written in lower case with hyphens."""
    if isinstance(value, str):
        # For a member of an enumeration, `str` would return the name instead of the value.
        return str.__str__(value)
    if isinstance(value, UUID):
        return str(value)
    # This includes the integers of NumPy, which are no subclass of `int`.
    if isinstance(value, SupportsIndex) and not isinstance(value, bool):
        return str(operator.index(value))
    # The text of another object, such as a row of a database, is rarely its id, and can be the same for many users.
    raise TypeError(f"invalid id {value!r} of type {type(value).__name__}; use a string, an integer or a UUID")


def id_texts(values: Iterable[Id]) -> list[str]:
    if isinstance(values, str | bytes):
        raise TypeError(f"expected several ids, found the string {values!r}; write [{values!r}]")
    return [id_text(value) for value in values]
