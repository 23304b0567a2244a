"""Runs the blocks of the guide to a cluster, each on the machines that the page names. `run` starts this file.

The only block that is left out is the one for Let's Encrypt, which is an alternative that needs the internet.
"""

import json
import re
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

PAGES = Path(__file__).resolve().parents[3] / "docs/operating"
GATEWAY = 10
# The last number of each machine's address, by the words of the pages.
MACHINES = {"the gateway": [GATEWAY], "each node": [1, 2, 3], "likes-1": [1], "the other two nodes": [2, 3]}
SETTINGS_FILE = "/etc/likewise/likewise.toml"
CURL = "curl --silent --show-error --max-time 60 --cacert /etc/likewise/tls.crt"
TIMEOUT = 180


def run(machine: int, commands: str, text: str = "") -> str:
    # With the full path, this file can never call the real ssh.
    command = ["/run/shared/programs/ssh", f"10.0.0.{machine}", commands]
    result = subprocess.run(command, input=text, capture_output=True, text=True, timeout=TIMEOUT, check=False)
    assert result.returncode == 0, f"on machine {machine}:\n{commands}\n{result.stdout}{result.stderr}"
    return result.stdout


def wait_until(what: str, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        assert time.monotonic() < deadline, f"timed out waiting until {what}"
        time.sleep(1)


def settings_of(node: int, block: str) -> str:
    """Adapts the first paragraph of the settings, which the page says differs between the nodes."""
    own, shared = block.split("\n\n", 1)
    own = own.replace('-1"', f'-{node}"').replace("10.0.0.1:", f"10.0.0.{node}:")
    return f"{own}\n\n{shared}"


def apply(machine: int, language: str, block: str) -> None:
    if block.startswith(f"# {SETTINGS_FILE}\n"):
        run(machine, f"cat > {SETTINGS_FILE}", settings_of(machine, block))
    elif block.startswith("# /"):
        run(machine, f"cat > {block.split()[1]}", block)
    elif language == "toml":
        run(machine, f"cat >> {SETTINGS_FILE}", block)
    elif "likewise check" in block:
        # A person takes longer to get to this block than the services take to start.
        wait_until("Prometheus sees ready nodes and a fresh backup", is_running)
        print(run(machine, block), flush=True)
    elif "certbot" not in block:
        run(machine, block)


def follow(text: str) -> None:
    assert "```sh\n" in text and "\nlikewise check " in text, "the steps have no check"
    machines: list[int] = []
    for place, language, block in re.findall(r"(?ms)^\*\*On ([\w -]+)[,:]\*\*|^```(\w+)\n(.*?)^```", text):
        if place:
            machines = MACHINES[place]
            continue
        assert machines, f"the page names no machine for this block:\n{block}"
        for machine in machines:
            apply(machine, language, block)


def ask_prometheus(route: str) -> Any:
    return json.loads(run(GATEWAY, f"{CURL} -f --retry 6 --retry-connrefused 127.0.0.1:9090/api/v1/{route}"))["data"]


def targets() -> list[str]:
    """The health of each target that Prometheus scrapes."""
    return [target["health"] for target in ask_prometheus("targets")["activeTargets"]]


def is_running() -> bool:
    # The nodes need up to 2 s to tell each other of a backup.
    query = "max(likewise_backup_last_success_timestamp_seconds offset 5s) > max(process_start_time_seconds)"
    query += " and min(likewise_ready) == 1"
    return set(targets()) == {"up"} and bool(ask_prometheus(f"query --data-urlencode 'query={query}'")["result"])


def call(method: str, path: str, token: str = "") -> Any:
    header = f"-H 'Authorization: Bearer {token}'" if token else ""
    return json.loads(run(GATEWAY, f"{CURL} --fail-with-body -X {method} {header} https://likes.example{path}"))


def entries_in_backup() -> int:
    return int(json.loads(run(GATEWAY, "likewise restore --check --json /var/lib/likewise-backup"))["entries"])


def main() -> None:
    follow((PAGES / "cluster.md").read_text())
    assert targets() == ["up"] * 4, "Prometheus must scrape three nodes and the backup"
    assert ask_prometheus("rules")["groups"], "Prometheus has no alerts"
    wait_until("the backup has the first like", lambda: entries_in_backup() > 0)
    visitor = call("POST", "/v1/visitors")
    like = f"/v1/posts/hello/likes/{visitor['user']}"
    assert call("PUT", like, visitor["token"])["likes"] == 2

    sections = (PAGES / "nodes.md").read_text().split("\n## ")
    [way_back] = [section for section in sections if section.startswith("From three nodes to one")]
    follow(way_back)
    assert targets() == ["up"] * 2, "Prometheus must scrape one node and the backup"
    unlike = call("DELETE", like, visitor["token"])
    assert unlike["changed"] and unlike["likes"] == 1, f"the visitor can't remove the like: {unlike}"
    print("three nodes and then one node pass the check, and the visitor's token is still valid")


if __name__ == "__main__":
    main()
