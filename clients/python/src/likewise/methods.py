"""Makes a generated method of a client look like a written one to `help`, `inspect` and `unittest.mock`."""

import inspect
from collections.abc import Callable
from types import MethodType
from typing import Any, TypeVar, get_args

Method = TypeVar("Method", bound=Callable[..., Any])

# The methods that `described_as` has seen. A mark on each method would not do, because `functools.wraps` copies marks.
_generated: set[object] = set()


def described_as(method: Method, route: Callable[..., Any], owner: str, returns: Any = None) -> Method:
    """Gives `method` the name, the documentation and the parameters of `route`.

    The method returns the type `returns`, or by default the result of the route's steps.
    """
    signature = inspect.signature(route)
    if returns is None:
        returns = get_args(signature.return_annotation)[-1]
    method.__name__ = route.__name__
    method.__qualname__ = f"{owner}.{route.__name__}"
    method.__doc__ = route.__doc__
    method.__annotations__ = {**route.__annotations__, "return": returns}
    vars(method)["__signature__"] = signature.replace(return_annotation=returns)
    _generated.add(method)
    return method


def is_original(method: object, client: object) -> bool:
    """Whether a bound method is the package's own one for this client, and neither an override nor a patch."""
    return isinstance(method, MethodType) and method.__self__ is client and method.__func__ in _generated
