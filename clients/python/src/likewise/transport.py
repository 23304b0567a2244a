"""HTTP requests with retries and failover, as steps. Any request may be sent repeatedly."""

import json
import random
import time
from collections import deque
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from email.utils import mktime_tz, parsedate_tz
from typing import Any, NamedTuple, NoReturn
from urllib.parse import urlsplit

from .attempts import Attempts, VersionLost, is_seen_too_new, meaning_of
from .budget import FEW_REQUESTS, Budget
from .deadline import Deadline
from .errors import Refused, Unavailable
from .forks import PerProcess
from .rotation import Rotation
from .spread import Rebalancer
from .steps import Attempt, Pause, Request, Response, Start, Steps, Wait

Token = str | Callable[[], str] | None
AsyncToken = Token | Callable[[], Awaitable[str]]

# A node delays the costly reads of a visitor before it refuses them. So a deadline can pass before the node has said why.
WITHOUT_TOKEN = (
    "this client has no token, and a node with --public slows such a client down like one visitor; "
    "on a site's server, pass a `token` with the permission `read`"
)

# A call that keeps getting these statuses ends with `Unavailable`. After any other 5xx, programs expect `Refused`.
TEMPORARY = (408, 429, 502, 503, 504)
# Seconds between two rounds of attempts. The wait doubles with each round.
BACKOFF_MIN = 0.1
BACKOFF_MAX = 2.0
# A longer Retry-After counts as this many seconds.
RETRY_AFTER_MAX = 6 * 3600
# Seconds that a call waits for a slow node that may have made a change, after another node has answered.
ORIGINAL_WAIT = 1.0
# A version is lost if each node has refused it this often. The seconds between the rounds let a node catch up.
LOST_ROUNDS = 3
LOST_PAUSE = 0.5
# The header of a node that is not current, and so may lack new likes.
STALE = "Likewise-Stale"
# The same for a page of the change feed.
ALONE = "Likewise-Alone"


@dataclass(eq=False)
class _Progress:
    """What the attempts of one request have found out so far. A request that succeeds at once needs none."""

    request: Request
    attempts: Attempts
    is_repetition: Callable[[Response], bool] | None
    # Whether the retries of the request need the budget of their node.
    is_budgeted: bool
    # The node of the last outcome, and before that the node of the first attempt.
    node: int
    failure: Exception = field(default_factory=lambda: TimeoutError("the earlier requests have used up the time"))
    # The last refusal with each status.
    refusals: dict[int, Refused] = field(default_factory=dict)
    # The nodes that have responded with a 5xx outside of `TEMPORARY`, each with that refusal.
    broken: dict[int, Refused] = field(default_factory=dict)
    # The time until which each node has asked to be left alone.
    due_at: dict[int, float] = field(default_factory=dict)
    # The nodes that the current round has skipped for that reason.
    skipped: set[int] = field(default_factory=set)
    # The waits up to this time count as over, even if a timer has fired a little early.
    waited_until: float = 0
    # The nodes that have refused `seen` as too new, without those that say that they may lag.
    lacking: set[int] = field(default_factory=set)
    # How often in a row all nodes have refused `seen` in that way.
    lost_rounds: int = 0

    def must_wait(self, node: int) -> bool:
        return self.due_at.get(node, 0) > max(time.monotonic(), self.waited_until)

    def give_up(self, summary: str, hint: str = "") -> NoReturn:
        if self.broken:
            raise next(iter(self.broken.values()))
        # A rate limit names a remedy, which the failure of a retry must not hide.
        if self.refusals.get(429) not in (None, self.failure):
            hint = f"; an earlier attempt was refused: {self.refusals[429]}{hint}"
        raise Unavailable(f"{self.request.method} {summary}: {self.failure}{hint}") from self.failure


class Sent(NamedTuple):
    """An attempt, and the number of its node."""

    node: int
    attempt: Attempt


class Transport:
    def __init__(self, urls: Sequence[str], timeout: float, retry_for: float, has_token: bool = True) -> None:
        if not urls:
            raise ValueError("the list of URLs is empty; name at least one node")
        for url in urls:
            parts = urlsplit(url)
            if "@" in parts.netloc:
                raise ValueError(f"the URL of {parts.hostname} has a user or a password; use `token` instead")
            if parts.scheme not in ("http", "https") or not parts.hostname or parts.query or parts.fragment:
                raise ValueError(f"{url!r} is not the URL of a node; write it like 'http://127.0.0.1:8080'")
        self.urls = [url.rstrip("/") for url in urls]
        self._rotation = Rotation(len(urls))
        self.rebalancer = Rebalancer(self.urls, self._rotation)
        self._budgets = [Budget() for _ in urls]
        # One object for each request in progress.
        self._in_progress: PerProcess[set[object]] = PerProcess(set)
        self._timeout = timeout
        self._retry_for = retry_for
        self._has_token = has_token

    def send(
        self,
        request: Request,
        *,
        prefers_linked: bool = False,
        attempts: Attempts | None = None,
        is_repetition: Callable[[Response], bool] | None = None,
        refused: Sent | None = None,
    ) -> Steps[Response]:
        """Returns the first successful response. `prefers_linked` is for the change feed: see `_prefer_linked`.

        `attempts` and `is_repetition` are for clicks: see `_prefer_original`. `refused` is an attempt of another
        request, which counts as the first attempt of this one.
        """
        if not _is_call(request, prefers_linked):
            return (yield from self.send_at(self._rotation.in_use, request, prefers_linked=prefers_linked))
        choice = yield from self.rebalancer.choose(request)
        response = yield from self.send_at(
            choice.node, request, attempts=attempts, is_repetition=is_repetition, refused=refused
        )
        self.rebalancer.note_success(request, choice)
        return response

    def send_at(
        self,
        node: int,
        request: Request,
        *,
        prefers_linked: bool = False,
        attempts: Attempts | None = None,
        is_repetition: Callable[[Response], bool] | None = None,
        refused: Sent | None = None,
    ) -> Steps[Response]:
        """Like `send`, but the caller has chosen the node of the first attempt."""
        deadline = request.deadline
        began = time.monotonic()
        ticket = object()
        in_progress = self._in_progress.get()
        in_progress.add(ticket)
        try:
            first: Attempt | None = None
            if refused:
                node, first = refused
            elif not deadline or deadline.left():
                if attempts:
                    attempts.unrefused += 1
                first = yield self._start(request, node)
                if deadline:
                    yield _wait([first], deadline, has_next_node=len(self.urls) > 1)
                outcome = first.result() if first.done() else None
                if isinstance(outcome, Response) and outcome.status < 300 and not prefers_linked:
                    self._note_response(outcome, node)
                    return outcome
            # Streams, exports and the change feed are few, and a busy client must not use up their retries.
            is_budgeted = _is_call(request, prefers_linked)
            progress = _Progress(request, attempts or Attempts(), is_repetition, is_budgeted, node)
            response = yield from self._retry(progress, first, began)
        finally:
            in_progress.discard(ticket)
        if prefers_linked and ALONE in response.headers:
            return (yield from self._prefer_linked(response, progress))
        return response

    def _retry(self, progress: _Progress, first: Attempt | None, began: float) -> Steps[Response]:
        """Makes rounds of attempts until one succeeds, or the time is over. `first` has begun the first round."""
        deadline = progress.request.deadline
        # The time for which a node has held the request must not use up the time for retries.
        retry_until = None if progress.request.held else began + self._retry_for
        backoff = BACKOFF_MIN
        while (response := (yield from self._try_each_node(progress, first))) is None:
            first = None
            if len(progress.lacking) == len(self.urls):
                yield from _let_nodes_catch_up(progress)
                continue
            now = time.monotonic()
            next_round_at = max(now, self._next_round_at(progress, backoff))
            wait = next_round_at - now
            retry_until = retry_until or now + self._retry_for
            if next_round_at > retry_until or (deadline and wait >= deadline.left()):
                progress.give_up(f"{self.urls[progress.node]}{progress.request.target} failed")
            yield Pause(wait)
            progress.waited_until = next_round_at
            backoff = min(2 * backoff, BACKOFF_MAX)
        return response

    def _next_round_at(self, progress: _Progress, backoff: float) -> float:
        """A `Retry-After` delays the next round only if all nodes have asked for a wait."""
        first_due_at = min(progress.due_at.get(node, 0) for node in range(len(self.urls)))
        next_round_at = max(time.monotonic() + backoff * random.uniform(0.5, 1), first_due_at)
        # A skipped node has had its pause. The backoff of the other nodes could make the call end without that node.
        for node in progress.skipped:
            next_round_at = min(next_round_at, progress.due_at[node])
        return next_round_at

    def _try_each_node(self, progress: _Progress, first: Attempt | None) -> Steps[Response | None]:
        """One round of attempts. Returns None if the round has failed, and a later round may succeed."""
        deadline = progress.request.deadline
        first_node = progress.node if first else self._rotation.in_use
        order = [(first_node + offset) % len(self.urls) for offset in range(len(self.urls))]
        untried = deque(order)
        progress.skipped.clear()
        # The attempts without an outcome, and their nodes. See `_wait` for why there can be several.
        running = {first: untried.popleft()} if first else {}
        while True:
            if running and (attempt := self._find_done(running, progress, has_next_node=bool(untried))):
                progress.node = running.pop(attempt)
                outcome = attempt.result()
                if isinstance(outcome, Response):
                    if running:
                        # The next request avoids the nodes that this one has overtaken.
                        for overtaken in order[: order.index(progress.node)]:
                            self._rotation.failed(overtaken)
                    self._note_response(outcome, progress.node)
                    if outcome.status < 300:
                        return (yield from _prefer_original(outcome, list(running), progress))
                if self._note_failure(outcome, progress):
                    self._rotation.failed(progress.node)
                else:
                    untried.clear()
            yield from self._start_next(untried, running, progress)
            if not running:
                return None
            if deadline:
                yield _wait(list(running), deadline, has_next_node=bool(untried))

    def _start_next(self, untried: deque[int], running: dict[Attempt, int], progress: _Progress) -> Steps[None]:
        """Starts an attempt at the next node that may be asked now, if there is one."""
        deadline = progress.request.deadline
        while untried:
            if deadline and not deadline.left():
                self._miss_deadline(running, progress)
            node = untried.popleft()
            if progress.must_wait(node):
                progress.skipped.add(node)
                self._rotation.failed(node)
                continue
            if not self._may_retry(progress, node):
                # The request goes on, because the node may recover before a later round.
                continue
            progress.attempts.unrefused += 1
            started: Attempt = yield self._start(progress.request, node)
            running[started] = node
            return

    def _note_failure(self, outcome: Response | Exception, progress: _Progress) -> bool:
        """Returns whether to ask the next node. Raises a refusal that is final, or if all nodes are broken."""
        is_lacking = False
        if isinstance(outcome, Response):
            refusal = Refused(outcome.status, outcome.data, outcome.headers.get("Location"))
            progress.failure = progress.refusals[outcome.status] = refusal
            if outcome.status >= 500 and outcome.status not in TEMPORARY:
                progress.broken[progress.node] = refusal
            is_lacking = progress.attempts.may_be_lost and is_seen_too_new(refusal) and STALE not in outcome.headers
        else:
            progress.failure = outcome
        meaning = meaning_of(progress.failure)
        self._budgets[progress.node].note(meaning.overloaded)
        if isinstance(outcome, Response) and (retry_after := _retry_after(outcome)):
            due_at = time.monotonic() + retry_after
            # If the request must not change its node, the wait holds for all nodes.
            for node in [progress.node] if meaning.change_node else range(len(self.urls)):
                progress.due_at[node] = max(due_at, progress.due_at.get(node, 0))
        if not meaning.may_have_written:
            progress.attempts.unrefused -= 1
        if is_lacking:
            progress.lacking.add(progress.node)
            return True
        progress.lacking.clear()
        progress.lost_rounds = 0
        if not meaning.retry or len(progress.broken) == len(self.urls):
            raise progress.failure
        return meaning.change_node

    def _may_retry(self, progress: _Progress, node: int) -> bool:
        is_free = not progress.is_budgeted or len(self._in_progress.get()) <= FEW_REQUESTS
        return is_free or self._budgets[node].take_retry()

    def _find_done(self, running: dict[Attempt, int], progress: _Progress, *, has_next_node: bool) -> Attempt | None:
        """After `_wait`, returns an attempt that is done, or None if the next node should be asked too."""
        for attempt in running:
            if attempt.done():
                return attempt
        deadline = progress.request.deadline
        progress.failure = TimeoutError(f"no answer within {deadline}")
        if not (deadline and deadline.reserves_time and has_next_node):
            self._miss_deadline(running, progress)
        return None

    def _miss_deadline(self, running: dict[Attempt, int], progress: _Progress) -> NoReturn:
        """Makes the next call avoid the nodes that have not answered, and raises the error for this call."""
        for node in running.values():
            self._budgets[node].note(is_overloaded=True)
            self._rotation.failed(node)
        request = progress.request
        hint = f"; {WITHOUT_TOKEN}" if request.target.startswith("/v1/query") and not self._has_token else ""
        progress.give_up(f"{request.target} has missed {request.deadline}", hint)

    def _prefer_linked(self, response: Response, progress: _Progress) -> Steps[Response]:
        """Follows the search with one read of the change feed, and returns the page of the node where it stops.

        A page of a node that is alone could say that the consumer has caught up, or could begin a replay.
        """
        pages = {progress.node: response}
        while (other := self._rotation.in_use) not in pages:
            pages[other] = response
            # A node that has just asked for a wait counts as failed.
            attempt = None if progress.must_wait(other) else (yield self._start(progress.request, other))
            page = attempt.result() if attempt else progress.failure
            if isinstance(page, Response):
                self._note_marks(page, other)
            if not isinstance(page, Response) or page.status >= 300:
                self._rotation.failed(other)
            elif ALONE in page.headers:
                pages[other] = page
            else:
                return page
        # The node may be the last one that runs, and then it has the best answer that there is.
        return pages[other]

    def _start(self, request: Request, node: int) -> Start:
        return Start(self.urls[node], request, self._timeout)

    def _note_response(self, response: Response, node: int) -> None:
        self._note_marks(response, node)
        if response.status < 300:
            self._budgets[node].note(is_overloaded=False)

    def _note_marks(self, response: Response, node: int) -> None:
        if STALE in response.headers or ALONE in response.headers:
            self._rotation.marked(node)
        elif response.status < 300:
            self._rotation.succeeded(node)


def _is_call(request: Request, prefers_linked: bool) -> bool:
    """Whether a request belongs to a short call, and not to a stream, an export or the change feed."""
    return not prefers_linked and request.idle is None


def _wait(running: list[Attempt], deadline: Deadline, *, has_next_node: bool) -> Wait:
    """If the deadline reserves time, the next node is asked when an attempt has used half of the time left.

    That attempt keeps running, because its node may only be slow, and the other nodes may be just as slow.
    """
    return Wait(running, deadline.left() / 2 if deadline.reserves_time and has_next_node else deadline.left())


def _retry_after(response: Response) -> float:
    """The seconds that a response asks the client to wait. An invalid header asks for none."""
    value = response.headers.get("Retry-After", "").strip()
    seconds = 0.0
    with suppress(ValueError, OverflowError):
        if value.isdecimal():
            seconds = float(value)
        elif date := parsedate_tz(value):
            seconds = mktime_tz(date) - time.time()
    return min(max(seconds, 0), RETRY_AFTER_MAX)


def _let_nodes_catch_up(progress: _Progress) -> Steps[None]:
    """Pauses after all nodes have refused `seen` as too new, or raises `VersionLost` if they keep refusing it."""
    progress.lacking.clear()
    progress.lost_rounds += 1
    if progress.lost_rounds == LOST_ROUNDS:
        raise VersionLost from progress.failure
    last_due_at = max(progress.due_at.values(), default=0)
    wait = max(LOST_PAUSE, last_due_at - time.monotonic())
    if deadline := progress.request.deadline:
        # A short deadline overrules Retry-After here, because the click could otherwise never succeed in time.
        wait = min(wait, deadline.left() / 4)
    yield Pause(wait)
    progress.due_at.clear()


def _prefer_original(response: Response, running: list[Attempt], progress: _Progress) -> Steps[Response]:
    """If a response says that another attempt may have done the work, waits briefly for the other attempts.

    Only the node that has made a change can report that change.
    """
    deadline = progress.request.deadline
    is_repetition = progress.is_repetition
    if not (running and deadline and is_repetition and is_repetition(response)):
        return response
    # The caller may have a timeout of its own that equals the deadline, so half of the time stays unused.
    patience = Deadline(min(ORIGINAL_WAIT, deadline.left() / 2))
    while running and patience.left():
        yield Wait(running, patience.left())
        for attempt in [attempt for attempt in running if attempt.done()]:
            running.remove(attempt)
            other = attempt.result()
            if isinstance(other, Response) and other.status < 300 and not is_repetition(other):
                return other
    return response


def json_of(response: Response) -> Any:
    try:
        return json.loads(response.data.decode())
    except ValueError:
        raise Refused(response.status, response.data) from None


def headers_with_token(request: Request, token: str | None) -> Mapping[str, str]:
    if not token:
        return request.headers
    token = token.strip()
    # Checked here, because the error of the HTTP library would show the token.
    if not (token and token.isascii() and token.isprintable()) or " " in token:
        raise ValueError("the token has spaces or characters beyond ASCII; pass it without 'Bearer'")
    return {**request.headers, "Authorization": f"Bearer {token}"}
