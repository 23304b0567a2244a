"""The path and the query of a request."""

import re
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, timedelta
from urllib.parse import quote

from .ids import Id, id_text

# Most ids are words, numbers, paths or URIs. Of their characters, only the slash and the colon need an escape.
USUAL = re.compile(r"[A-Za-z0-9_.~/:-]*")


def target(path: Sequence[Id], query: Mapping[str, object]) -> str:
    """The path below /v1 and the query of a request. Parameters that are None are left out."""
    joined = "/v1/" + "/".join([_escape(path_id(part)) for part in path])
    pairs = [
        f"{_escape(name)}={_escape(_text(one))}"
        for name, value in query.items()
        if value is not None
        for one in (value if isinstance(value, list) else [value])
        if one is not None
    ]
    return f"{joined}?{'&'.join(pairs)}" if pairs else joined


def path_id(value: Id) -> str:
    """The text of an id that is a part of a path."""
    text = id_text(value)
    # URLs lose such parts, so an unlike could become the deletion of a post.
    if text in ("", ".", ".."):
        raise ValueError(f"{text!r} can't be an id in a URL; use another id")
    return text


def _escape(text: str) -> str:
    """The same as `quote` without safe characters, which takes several times as long."""
    if text.isascii() and text.isalnum():
        return text
    if USUAL.fullmatch(text):
        return text.replace("/", "%2F").replace(":", "%3A")
    return quote(text, safe="")


def _text(value: object) -> str:
    if type(value) is str:
        return value
    match value:
        case bool():
            return str(value).lower()
        case timedelta():
            return f"{int(value.total_seconds())}s"
        case datetime() if value.tzinfo is None:
            raise ValueError(f"the time {value} has no time zone; give it one, such as datetime.UTC")
        case datetime():
            return value.astimezone(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    return str(value)
