"""Lets a subclass that overrides the public method `request` see the calls of the other methods."""

import inspect
from collections.abc import Callable, Mapping, Sequence
from contextvars import ContextVar
from functools import partial
from typing import Any, Protocol

from .ids import Id
from .steps import Call, Steps


class Client(Protocol):
    @property
    def request(self) -> Callable[..., Any]: ...


# The calls of `request` that the current thread or task is inside of, each with its client and its arguments.
_OPEN_CALLS: ContextVar[tuple[object, ...]] = ContextVar("open_calls", default=())


def call_request(
    client: Client, original: Callable[..., Steps[Any]], arguments: Sequence[Id], options: Mapping[str, object]
) -> Steps[Any]:
    """Calls the method `request` of the client, whether that is the package's method or an override.

    An override may itself call a method such as `count`. A call that has so led back to itself would never end, and
    goes to `original` instead.
    """
    call, outer_calls = (id(client), arguments, options), _OPEN_CALLS.get()
    if call in outer_calls or not _accepts(client.request, arguments, options):
        return (yield from original(*arguments, **options))
    _OPEN_CALLS.set((*outer_calls, call))
    try:
        return (yield Call(partial(client.request, *arguments, **options)))
    finally:
        _OPEN_CALLS.set(outer_calls)


def _accepts(request: Callable[..., Any], arguments: Sequence[Id], options: Mapping[str, object]) -> bool:
    """A subclass may use the name `request` for something else, such as the request of a web framework."""
    try:
        inspect.signature(request).bind(*arguments, **options)
    except (TypeError, ValueError):
        return False
    return True
