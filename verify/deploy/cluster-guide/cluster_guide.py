"""Runs the blocks of the guide to a cluster, each on the machines that the page names.

`run` starts this file once for each scenario: `three-nodes` and `growth`.

The only block that is left out is the one for Let's Encrypt, which is an alternative that needs the internet.
For the same reason, the nodes back up to the folder that the page offers in place of S3.
"""

import json
import re
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from guide_blocks import assert_shown, blocks_under, missing_lines

PAGES = Path(__file__).resolve().parents[3] / "docs/operating"
GATEWAY = 10
# The last number of each machine's address, by the words of the pages.
MACHINES = {"the gateway": [GATEWAY], "each node": [1, 2, 3], "likes-1": [1], "the other two nodes": [2, 3]}
SETTINGS_FILE = "/etc/likewise/likewise.toml"
TARGET = "/var/lib/likewise-backups/likes"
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
    own, replaced = re.subn(r'(?m)^backup = "s3://.*-1"$', f'backup = "{TARGET}"', own)
    assert replaced == 1, "each node needs a target of its own"
    own = own.replace('-1"', f'-{node}"').replace("10.0.0.1:", f"10.0.0.{node}:")
    return f"{own}\n\n{shared}"


def apply(machine: int, language: str, block: str) -> str:
    """Runs or saves a block, and returns what it has printed."""
    if block.startswith(f"# {SETTINGS_FILE}\n"):
        return run(machine, f"cat > {SETTINGS_FILE}", settings_of(machine, block))
    if block.startswith("# /"):
        return run(machine, f"cat > {block.split()[1]}", block)
    if language == "toml":
        return run(machine, f"cat >> {SETTINGS_FILE}", block)
    if "certbot" in block:
        return ""
    if block.startswith("name=likes-2 "):
        run(machine, f"install -d -o likewise -g likewise -m 700 {TARGET}-likes-{machine}")
        return run(machine, block.replace("likes-2", f"likes-{machine}").replace("10.0.0.2", f"10.0.0.{machine}"))
    if "likewise check" in block and machine != GATEWAY:
        # The page says to repeat this check.
        restart, check = block.splitlines()
        run(machine, restart)
        run(machine, f"for attempt in $(seq 60); do {check} >/dev/null && break; sleep 1; done")
        return run(machine, check)
    if "likewise check" in block:
        # A person takes longer to get to this block than the services take to start.
        wait_until("Prometheus sees ready nodes and a fresh backup", is_running)
    return run(machine, block)


def follow(text: str) -> None:
    assert "\nlikewise check " in text and "```output\n" in text, "the steps don't show the output of a check"
    machines: list[int] = []
    printed = ""
    for place, language, block in re.findall(r"(?ms)^\*\*On ([\w -]+)[,:]\*\*|^```(\w+)\n(.*?)^```", text):
        if place:
            machines = MACHINES[place]
            continue
        if language == "output":
            assert_shown(block, printed)
            continue
        assert machines, f"the page names no machine for this block:\n{block}"
        for machine in machines:
            printed = apply(machine, language, block)


def ask_prometheus(route: str) -> Any:
    return json.loads(run(GATEWAY, f"{CURL} -f --retry 6 --retry-connrefused 127.0.0.1:9090/api/v1/{route}"))["data"]


def targets() -> list[str]:
    """The health of each target that Prometheus scrapes."""
    return [target["health"] for target in ask_prometheus("targets")["activeTargets"]]


def is_running() -> bool:
    # The nodes need up to 2 s to tell each other of a backup.
    fresh = "likewise_backup_last_success_timestamp_seconds offset 5s > on (instance) process_start_time_seconds"
    query = f"min(likewise_ready) == 1 unless on () (likewise_ready unless on (instance) ({fresh}))"
    return set(targets()) == {"up"} and bool(ask_prometheus(f"query --data-urlencode 'query={query}'")["result"])


def call(method: str, path: str, token: str = "") -> Any:
    header = f"-H 'Authorization: Bearer {token}'" if token else ""
    return json.loads(run(GATEWAY, f"{CURL} --fail-with-body -X {method} {header} https://likes.example{path}"))


def wait_for_backups(nodes: list[int], entries: int) -> None:
    def entries_of(node: int) -> int:
        return int(json.loads(run(node, f"likewise restore --check --json {TARGET}"))["entries"])

    wait_until(f"each backup has {entries} entries", lambda: all(entries_of(node) >= entries for node in nodes))


def reboot() -> None:
    """Stops and starts one node and then all three, and checks what routine.md promises for a reboot."""
    _, _, members, in_sync = blocks_under("operating/routine.md", "Reboot")
    token = run(GATEWAY, "cat /etc/likewise/web.token").strip()
    variables = "export LIKEWISE_URL=http://10.0.0.3:8080 LIKEWISE_TOKEN_FILE=/etc/likewise/admin.token\n"

    def is_in_sync() -> bool:
        return not missing_lines(in_sync, run(GATEWAY, f"{variables}{members.strip()} || true"))

    run(1, "systemctl disable --now likewise")
    assert call("PUT", "/v1/posts/reboot/likes/ann", token)["likes"] == 1
    assert not is_in_sync(), "the line to wait for shows while a node is down"
    run(1, "systemctl enable --now likewise")
    wait_until("the rebooted node is in sync", is_in_sync)

    for node in MACHINES["each node"]:
        run(node, "systemctl disable --now likewise")
    run(3, "systemctl enable --now likewise")
    count = f"{variables}likewise count reboot || true"
    wait_until("the first node answers reads", lambda: run(GATEWAY, count).split() == ["1", "reboot"])
    run(1, "systemctl enable --now likewise")
    assert "0 likes" in run(GATEWAY, f"{variables}likewise unlike reboot ann")
    run(2, "systemctl enable --now likewise")
    wait_until("all nodes are in sync", is_in_sync)


def lose_disks(nodes: list[int]) -> None:
    """Kills the nodes and empties their folders. The only repair is the one of backup.md, to start them again."""
    for node in nodes:
        run(node, "start-stop-daemon --stop --retry KILL/10 --pidfile /var/likewise.pid")
    for node in nodes:
        run(node, "find /var/lib/likewise -mindepth 1 -delete; systemctl enable --now likewise")
    for node in nodes:
        run(GATEWAY, f"{CURL} -f --retry 120 --retry-delay 1 --retry-connrefused 10.0.0.{node}:8081/readyz")


def section_of_nodes(heading: str) -> str:
    [section] = [text for text in (PAGES / "nodes.md").read_text().split("\n## ") if text.startswith(heading)]
    return section


def start_blog() -> None:
    """Installs the package on three machines, and follows blog.md on the first one."""
    for machine in MACHINES["each node"]:
        run(machine, "make package && apt install ~/target/package-files/likewise_*.deb")
    [init] = blocks_under("building/blog.md", "2. Start the node")
    run(1, f"install -d -o likewise -g likewise -m 700 {TARGET}")
    run(1, init.replace("s3://backups/likes", TARGET))
    # Caddy makes its own certificate, because it can't reach Let's Encrypt.
    caddyfile = "{\nlocal_certs\nskip_install_trust\nstorage file_system /var/lib/caddy\n}\n"
    run(1, "cat > /etc/caddy/Caddyfile", f"{caddyfile}import /etc/likewise/Caddyfile\n")
    run(1, "apt install caddy")


def call_blog(method: str, path: str, token: str = "", retries: int = 0) -> Any:
    curl = "curl -fsS --insecure --max-time 60 --resolve likes.example:443:10.0.0.1 --retry-all-errors --retry-delay 1"
    header = f"-H 'Authorization: Bearer {token}'" if token else ""
    return json.loads(run(GATEWAY, f"{curl} --retry {retries} -X {method} {header} https://likes.example{path}"))


def growth() -> None:
    start_blog()
    visitor = call_blog("POST", "/v1/visitors", retries=60)
    like = f"/v1/posts/blog%2Fbread/likes/{visitor['user']}"
    assert call_blog("PUT", like, visitor["token"])["likes"] == 1
    # Earlier packages installed these lines.
    run(1, f"cat >> {SETTINGS_FILE}", "min-copies = 1\nexpect-nodes = 1\n")

    follow(section_of_nodes("From one node to three"))
    assert call_blog("GET", "/v1/posts/blog%2Fbread", retries=60)["likes"] == 1
    run(1, "start-stop-daemon --stop --retry KILL/10 --pidfile /var/likewise.pid")
    unlike = call_blog("DELETE", like, visitor["token"])
    assert unlike["changed"] and unlike["likes"] == 0, f"the new nodes don't serve the old visitor: {unlike}"
    print("a blog grows to three nodes, and its visitor can unlike while the first node is down")


def three_nodes() -> None:
    guide = (PAGES / "cluster.md").read_text()
    assert f'`backup = "{TARGET}"`' in guide, "the page no longer offers this folder"
    follow(guide)
    assert targets() == ["up"] * 3, "Prometheus must scrape three nodes"
    assert ask_prometheus("rules")["groups"], "Prometheus has no alerts"
    visitor = call("POST", "/v1/visitors")
    like = f"/v1/posts/hello/likes/{visitor['user']}"
    assert call("PUT", like, visitor["token"])["likes"] == 2

    reboot()
    wait_for_backups(MACHINES["each node"], entries=3)
    lose_disks(MACHINES["each node"])
    assert call("GET", "/v1/posts/hello")["likes"] == 2, "three new disks lack the likes"
    wait_until("Prometheus sees ready nodes and a fresh backup", is_running)

    follow(section_of_nodes("From three nodes to one"))
    assert targets() == ["up"], "Prometheus must scrape one node"
    lose_disks([1])
    unlike = call("DELETE", like, visitor["token"])
    assert unlike["changed"] and unlike["likes"] == 1, f"the visitor can't remove the like: {unlike}"
    print("three nodes and then one node pass the check, and keep likes and visitors when all disks are lost")


if __name__ == "__main__":
    {"three-nodes": three_nodes, "growth": growth}[sys.argv[1]]()
