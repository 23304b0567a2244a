"""The ids of posts and users. Every method turns them into text here, so an id means the same in each."""

import operator
import re
from collections.abc import Collection, Iterable
from contextlib import suppress
from decimal import Decimal
from numbers import Real
from typing import Any
from uuid import UUID

from .errors import warn

Id = str | int | UUID

# The end of Python's default text for an object. The address changes with each run of the program.
ADDRESS = re.compile(r" at 0x[0-9a-fA-F]+>")

# The types that have caused a warning.
_reported_types: set[type] = set()


def id_text(value: Any) -> str:
    """The id as a node stores it. 42 and "42" are the same id, and a UUID is written in lower case with hyphens."""
    if type(value) is str:
        return value
    # `isinstance` would also be true for a lazy proxy of a string, which `str.__str__` refuses.
    if issubclass(type(value), str):
        # For a member of an enumeration, `str` would return the name instead of the value.
        return str.__str__(value)
    if isinstance(value, UUID):
        return str(value)
    if not isinstance(value, bool):
        # This includes the integers of NumPy, which are no subclass of `int`.
        with suppress(TypeError):
            return str(operator.index(value))
    if flaw := _flaw(value):
        raise TypeError(
            f"invalid id {value!r} of type {type(value).__name__}: {flaw}; use a string, an integer or a UUID"
        )
    text = str(value)
    is_integer = isinstance(value, Decimal) and text.removeprefix("-").isdigit()
    if not is_integer:
        _warn_once(type(value))
    return text


def id_texts(values: Iterable[Id]) -> list[str]:
    if isinstance(values, str | bytes):
        raise TypeError(f"expected several ids, found the string {values!r}; write [{values!r}]")
    return [id_text(value) for value in values]


def _flaw(value: object) -> str | None:
    """Why the text of a value can't be an id, or None."""
    if _is_missing(value):
        return "the id is missing"
    if isinstance(value, Real) and _may_be_rounded(value):
        return "floating-point numbers of this size are rounded"
    if not _has_own_text(value):
        return "the value has no text of its own"
    return None


def _is_missing(value: object) -> bool:
    try:
        # NaN and the NaT of pandas are not equal to themselves.
        return value is None or bool(operator.ne(value, value))
    except (TypeError, ValueError, ArithmeticError):
        # The NA of pandas refuses the comparison.
        return True


def _may_be_rounded(number: Any) -> bool:
    """Whether the number's type can't tell the integers of this size apart."""
    whole = abs(number) // 1
    return bool((whole + 1) - whole != 1)


def _has_own_text(value: object) -> bool:
    """False for values such as `b"ann"`, `("ann",)` and `object()`, whose text only describes them to a programmer."""
    is_inherited = type(value).__str__ in (object.__str__, bytes.__str__, bytearray.__str__)
    if is_inherited and isinstance(value, bool | type | Collection):
        return False
    return ADDRESS.search(str(value)) is None


def _warn_once(doubtful: type) -> None:
    # The text of an object, such as a row of a database, need not be its id, and can be the same for many users.
    if doubtful not in _reported_types:
        warn(
            f"a value of type {doubtful.__name__} is used as an id, and its text is sent; "
            "check that str(value) identifies the post or the user, and pass that string to silence this warning"
        )
        _reported_types.add(doubtful)
