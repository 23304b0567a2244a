"""Compares the results of two releases, and demands the intended differences of differences.toml."""

import json
import tomllib
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any


@dataclass
class Observation:
    # The story or the file. Only the first problem of a case is reported, because later ones may follow from it.
    case: str
    # The input, for a reader who wants to repeat the case.
    given: str
    # What an intended difference can ask about the input.
    facts: dict[str, Any]
    result: dict[str, Any]


@dataclass
class Difference:
    reason: str
    when: dict[str, list[Any]]
    expect: dict[str, Any] = field(default_factory=dict)
    uses: int = 0

    def apply(self, facts: dict[str, Any], previous: dict[str, Any]) -> dict[str, Any]:
        """Turns a result of the previous release into the result that today's release must give."""
        if not all(facts[name] in values for name, values in self.when.items()):
            return previous
        expected = previous | self.expect
        if expected != previous:
            self.uses += 1
        return expected


def compare(part: str, previous: list[Observation], today: list[Observation]) -> list[str]:
    entries = tomllib.loads(Path(__file__).with_name("differences.toml").read_text())
    differences = [Difference(**entry) for entry in entries.get(part, [])]
    problems: dict[str, str] = {}
    for old, new in zip(previous, today, strict=True):
        expected = old.result
        for difference in differences:
            expected = difference.apply(old.facts, expected)
        if mismatches := _mismatches(old.result, expected, new.result):
            problems.setdefault(old.case, "\n".join([old.case, old.given, f"  facts: {old.facts}", *mismatches]))
    print(f"{len(today)} results; intended differences: {sum(difference.uses for difference in differences)}")
    unused = [difference.reason for difference in differences if difference.uses == 0]
    return [f"no input shows this entry of differences.toml: {reason}" for reason in unused] + list(problems.values())


def _mismatches(previous: dict[str, Any], expected: dict[str, Any], today: dict[str, Any]) -> list[str]:
    lines = []
    for name in sorted(expected.keys() | today.keys()):
        if _text(expected, name) != _text(today, name):
            for label, result in [("previous", previous), ("expected", expected), ("today", today)]:
                lines.append(f"  {name}, {label}: {_text(result, name)}")
    return lines


def _text(result: dict[str, Any], name: str) -> str:
    """As JSON, `true` differs from `1`. Python's own values are equal."""
    return json.dumps(result[name], sort_keys=True, ensure_ascii=False) if name in result else "missing"
