#!/usr/bin/env python3
"""The code blocks of the guides, for the checks that follow those guides on real nodes.

    guide_blocks.py block PAGE HEADING NUMBER    prints a block of that section; the first block has the number 0
    guide_blocks.py shown PAGE HEADING           fails unless standard input has the first output of that section

A block in the language `output` has lines that the previous command prints. The command may print further lines, more
spaces, and another number of seconds. The character `…` stands for any text.
"""

import re
import sys
import textwrap
from datetime import UTC, datetime
from pathlib import Path

DOCS = Path(__file__).resolve().parents[2] / "docs"
HEADING_OR_BLOCK = re.compile(
    r"^#+ (?P<heading>[^\n]*)|^ *```(?P<language>\w+)\n(?P<text>.*?)^ *```", re.MULTILINE | re.DOTALL
)
# The guides tell the reader to fill in today's date here.
CLAIM = re.compile(r'^backup-claim = "[0-9-]+"', re.MULTILINE)


def blocks_in(text: str) -> list[tuple[str, str]]:
    """The language and the text of each block, including those that are indented within a list."""
    blocks = [found for found in HEADING_OR_BLOCK.finditer(text) if found["language"]]
    return [(found["language"], textwrap.dedent(found["text"])) for found in blocks]


def blocks_under(page: str, heading: str, language: str | None = None) -> list[str]:
    """The blocks between the heading that contains `heading` and the next heading, in one language or in any."""
    blocks: list[str] = []
    is_in_section = False
    for found in HEADING_OR_BLOCK.finditer((DOCS / page).read_text(encoding="utf-8")):
        if found["heading"]:
            is_in_section = heading in found["heading"]
        elif is_in_section and language in (None, found["language"]):
            blocks.append(CLAIM.sub(f'backup-claim = "{datetime.now(UTC).date()}"', textwrap.dedent(found["text"])))
    assert blocks, f"{page} has no such block under {heading!r}"
    return blocks


def normalized_lines(text: str) -> list[str]:
    without_seconds = re.sub(r"\d+ seconds?", "some seconds", text)
    return [" ".join(line.split()) for line in without_seconds.splitlines() if line.strip()]


def missing_lines(shown: str, printed: str) -> list[str]:
    """The lines that a guide shows, but that the command has not printed."""
    printed_lines = normalized_lines(printed)
    missing = []
    for line in normalized_lines(shown):
        pattern = ".*".join(re.escape(part.strip()) for part in line.split("…"))
        if not any(re.fullmatch(pattern, candidate) for candidate in printed_lines):
            missing.append(line)
    return missing


def assert_shown(shown: str, printed: str) -> None:
    missing = missing_lines(shown, printed)
    assert not missing, f"the guide shows {missing}, but the command has printed:\n{printed}"


def main(arguments: list[str]) -> None:
    match arguments:
        case ["block", page, heading, number]:
            print(blocks_under(page, heading)[int(number)], end="")
        case ["shown", page, heading]:
            assert_shown(blocks_under(page, heading, "output")[0], sys.stdin.read())
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main(sys.argv[1:])
