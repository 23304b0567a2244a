"""Runs the parts of the check, after the script `run` has installed both releases."""

import sys
import time
from pathlib import Path

import previous_tests
import proxied_writes
import seeded_calls
import seeded_imports
import seeded_replies
from differences import compare
from releases import Release

PROBLEMS_SHOWN_MAX = 30
OBSERVERS = {"calls": seeded_calls.observe, "imports": seeded_imports.observe}


def check(part: str, previous: Release, today: Release, seed: int) -> bool:
    print(f"\n-- {part}")
    began = time.monotonic()
    if part == "tests":
        problems = previous_tests.check(previous, today)
    elif part == "proxy":
        print(f"seed {seed}")
        problems = proxied_writes.check(today, seed)
    elif part == "replies":
        print(f"seed {seed}")
        problems = seeded_replies.check(previous.binary, today.binary, seed)
    else:
        print(f"seed {seed}")
        observe = OBSERVERS[part]
        problems = compare(part, list(observe(previous, seed)), list(observe(today, seed)))
    for problem in problems[:PROBLEMS_SHOWN_MAX]:
        print(f"FAILED: {problem}")
    print(f"problems: {len(problems)}; took {time.monotonic() - began:.0f} s")
    return not problems


def main(previous: str, today: str, seed: str, *parts: str) -> None:
    failed = [part for part in parts if not check(part, Release(Path(previous)), Release(Path(today)), int(seed))]
    if failed:
        sys.exit(f"\nthese parts have failed: {', '.join(failed)}; see verify/applications/compatibility/README.md")
    print("\nall good")


if __name__ == "__main__":
    main(*sys.argv[1:])
