"""Runs the client tests of the previous release with today's packages and binary. exceptions.toml has the exceptions."""

import os
import re
import subprocess
import tomllib
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from xml.etree import ElementTree

from releases import Release

FILES_AT_ONCE = 3
# The slowest file takes 200 seconds on two busy cores.
FILE_SECONDS_MAX = 600
# For a runner that ignores the request to stop.
KILL_SECONDS = 10
# The elements of a JUnit report that say why a test has not passed.
FAILURES = ("failure", "error", "skipped")
# Node.js copies the colors of Playwright's errors into its report, although XML forbids their control character.
COLORS = re.compile(r"\x1b\[[0-9;]*m")

# For each test, the reports of its failures.
Outcomes = dict[str, list[str]]


def _run_file(previous: Release, today: Release, file: Path) -> Outcomes:
    report = file.with_suffix(".xml")
    if file.suffix == ".py":
        folder = file.parent
        command = [str(today.python), "-m", "pytest", "--verbose", "--tb=short", f"--junit-xml={report}"]
    else:
        folder = file.parent.parent
        command = ["node", "--test", "--test-reporter=junit", f"--test-reporter-destination={report}"]
        command += ["--test-reporter=spec", "--test-reporter-destination=stdout"]
    environment = os.environ | {
        "PATH": today.search_path,
        "LIKEWISE_BINARY": str(today.binary),
        "PYTHON": str(today.python),
        "CLIENTS": str(previous.folder / "source/clients"),
        "DOCS": str(previous.folder / "source/docs"),
    }
    # The program `timeout` also stops the nodes that a hanging test has started.
    command = ["timeout", "--verbose", f"--kill-after={KILL_SECONDS}", str(FILE_SECONDS_MAX), *command, str(file)]
    # With a pipe, the check would wait for any process that outlives the runner.
    log = file.with_suffix(".log")
    with log.open("w") as output:
        runner = subprocess.run(command, cwd=folder, env=environment, stdout=output, stderr=output, check=False)
    # Both runners exit with 1 if a test has failed. Any other error means that some tests have not run.
    if runner.returncode in (0, 1) and report.exists():
        outcomes = _read_report(report, file.name)
        if outcomes and any(outcomes.values()) == bool(runner.returncode):
            return outcomes
    return {file.name: [f"the runner has exited with {runner.returncode}\n{log.read_text()}"]}


def _read_report(report: Path, file: str) -> Outcomes:
    outcomes: Outcomes = {}
    for test in ElementTree.fromstring(COLORS.sub("", report.read_text())).iter("testcase"):
        name = test.attrib["name"]
        if file.endswith(".py"):
            name = f"{test.attrib['classname'].split('.')[-1]}.{name}"
        failures = [child.text or child.tag for child in test if child.tag in FAILURES]
        outcomes.setdefault(f"{file}: {name}", []).extend(failures)
    return outcomes


def _judge(outcomes: Outcomes) -> list[str]:
    entries = tomllib.loads(Path(__file__).with_name("exceptions.toml").read_text())
    must_fail = {test: entry["reason"] for entry in entries.get("must_fail", []) for test in entry["tests"]}
    may_fail = {test: entry["reason"] for entry in entries.get("may_fail", []) for test in entry["tests"]}
    reasons = must_fail | may_fail
    problems = [f"exceptions.toml names a test that does not exist: {test}" for test in reasons if test not in outcomes]
    for test, failures in outcomes.items():
        if failures and test in reasons:
            print(f"excepted: {test}\n  {reasons[test]}")
        elif failures:
            problems.append("\n".join([test, *failures]))
        elif test in must_fail:
            problems.append(f"{test}\n  This test passes, but exceptions.toml says: {reasons[test]}")
    return problems


def check(previous: Release, today: Release) -> list[str]:
    typescript = sorted(previous.folder.glob("typescript-tests/build/*.test.js"))
    python = sorted(previous.folder.glob("source/clients/python/tests/test_*.py"))
    assert typescript and python, "the previous release has tests for both packages"
    outcomes: Outcomes = {}
    with ThreadPoolExecutor(FILES_AT_ONCE) as pool:
        for outcomes_of_file in pool.map(partial(_run_file, previous, today), typescript + python):
            outcomes.update(outcomes_of_file)
    print(f"{len(outcomes)} tests in {len(typescript + python)} files")
    return _judge(outcomes)
