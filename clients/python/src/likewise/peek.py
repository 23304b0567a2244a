"""An optional read, which must leave most of a call's time to the request that follows."""

from contextlib import closing
from dataclasses import replace
from typing import Any

from .deadline import Deadline
from .errors import LikewiseError
from .steps import Request, Response, Start, Steps, Wait
from .transport import Transport, json_of

# The share of the timeout, and of the time left, that the read may use.
PEEK_SHARE = 0.25


def peek(transport: Transport, request: Request) -> Steps[Any]:
    """Makes one short attempt, and returns its JSON, or None if it fails. The next request avoids a silent node."""
    if request.deadline:
        request = replace(request, deadline=Deadline(PEEK_SHARE * request.deadline.left()))
    try:
        with closing(transport.send(request)) as steps:
            response = yield from _first_attempt(steps)
        return json_of(response) if response else None
    except LikewiseError:
        return None


def _first_attempt(steps: Steps[Response]) -> Steps[Response | None]:
    """Follows the steps of a request until they succeed, or ask for a pause or a second attempt."""
    start = next(steps)
    assert isinstance(start, Start)
    result = yield replace(start, timeout=PEEK_SHARE * start.timeout)
    try:
        while isinstance(effect := steps.send(result), Wait):
            result = yield effect
    except StopIteration as end:
        response: Response = end.value
        return response
    return None
