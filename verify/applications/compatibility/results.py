"""Reads what a node stores, and removes from results what may differ between two correct runs."""

import json
from typing import Any
from urllib.request import ProxyHandler, build_opener

from releases import TIMEOUT

# All times in the inputs are in this year. A later time comes from the clock of a node.
YEAR = "2024"
# A clear or a reopening leads to a higher version than this one, which comes from the node's clock.
CLICKS_VERSION_MAX = 2**31 - 1
# The wording of messages.
LEFT_OUT = ("detail", "title")
OPENER = build_opener(ProxyHandler({}))


def export(url: str) -> list[Any]:
    """Uses no client package, so that a fault of a package can't hide a difference."""
    with OPENER.open(f"{url}/v1/export", timeout=TIMEOUT) as response:
        return unordered([json.loads(line) for line in response])


def unordered(items: list[Any]) -> list[Any]:
    return sorted(items, key=lambda item: [item.get(name, "") for name in ("post", "user", "kind")])


def comparable(value: Any, field: str = "") -> Any:
    """Replaces the values that come from a node's clock, and removes the wording of messages."""
    if isinstance(value, dict):
        return {name: comparable(item, name) for name, item in value.items() if name not in LEFT_OUT}
    if isinstance(value, list):
        # The users of `among` are in the order of their likes' times.
        if field == "users":
            return sorted(value)
        # Release 0.10.0 does not name the type of a rejected line.
        if field == "errors":
            return [error["line"] for error in value]
        return [comparable(item) for item in value]
    if field == "at" and isinstance(value, str) and value[:4] > YEAR:
        return "now"
    if field in ("version", "seen") and value > CLICKS_VERSION_MAX:
        return CLICKS_VERSION_MAX + 1 + value % 2
    return value
