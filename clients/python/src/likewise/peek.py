"""An optional read, which must leave most of a call's time to the request that follows."""

from contextlib import closing
from dataclasses import replace
from typing import Any, NamedTuple

from .deadline import Deadline
from .errors import LikewiseError
from .steps import Attempt, Request, Response, Start, Steps, Wait
from .transport import Sent, Transport, json_of

# The share of the timeout, and of the time left, that the read may use.
PEEK_SHARE = 0.25


class Peeked(NamedTuple):
    # None if the attempt has failed.
    json: Any
    # None if no time was left for the attempt.
    sent: Sent | None


def peek(transport: Transport, request: Request) -> Steps[Peeked]:
    """Makes one short attempt. The next request avoids a silent node."""
    choice = yield from transport.rebalancer.choose(request)
    if request.deadline:
        request = replace(request, deadline=Deadline(PEEK_SHARE * request.deadline.left()))
    sent = None
    try:
        with closing(transport.send_at(choice.node, request)) as steps:
            start = next(steps)
            assert isinstance(start, Start)
            attempt: Attempt = yield replace(start, timeout=PEEK_SHARE * start.timeout)
            sent = Sent(transport.urls.index(start.node_url), attempt)
            response = yield from _finish_first_attempt(steps, attempt)
        return Peeked(json_of(response) if response else None, sent)
    except LikewiseError:
        return Peeked(None, sent)


def _finish_first_attempt(steps: Steps[Response], attempt: Attempt) -> Steps[Response | None]:
    """Follows the steps of a request until they succeed, or ask for a pause or a second attempt."""
    result = attempt
    try:
        while isinstance(effect := steps.send(result), Wait):
            result = yield effect
    except StopIteration as end:
        response: Response = end.value
        return response
    return None
