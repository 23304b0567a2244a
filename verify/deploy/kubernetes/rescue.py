"""The scenario of docs/operating/recovery.md: an only node gets a new volume, and keeps its likes."""

import json

from documents import ROOT, blocks_of
from namespace import Namespace
from operations import INSTALL

PAGE = "docs/operating/recovery.md"
POD = "likes-likewise-0"


def run_at_node(namespace: Namespace, commands: str) -> str:
    [address] = namespace.addresses()
    # The page saves likes in the home folder.
    variables = f"HOME=$PWD LIKEWISE_URL=http://{address} LIKEWISE_TOKEN_FILE=$PWD/admin.token"
    return namespace.run(f"export {variables}\n{commands}")


def run_block(namespace: Namespace, part: str) -> None:
    """Runs the page's only block that contains `part`."""
    [commands] = [commands for commands in blocks_of(PAGE) if part in commands]
    run_at_node(namespace, commands.replace("POD", POD))


def run_line(namespace: Namespace, command: str) -> None:
    """Runs a command that stands within a sentence or a table of the page."""
    assert f"`{command}`" in (ROOT / PAGE).read_text(), f"{PAGE} no longer has the command {command!r}"
    namespace.run(command.replace("POD", POD))


def likers(namespace: Namespace) -> set[str]:
    curl = 'curl -fsS -H "Authorization: Bearer $(cat admin.token)" $LIKEWISE_URL/v1/posts/hello/likes'
    return set(json.loads(run_at_node(namespace, curl))["users"])


def rescue(namespace: Namespace) -> None:
    namespace.run(f"{INSTALL} --wait --set replicas=1,voters=none")
    run_at_node(namespace, "likewise like hello ann; likewise like hello bob; likewise backup regular.backup")
    run_at_node(namespace, "likewise unlike hello bob; likewise like hello cy")
    old_volume = namespace.get(f"pvc/data-{POD}")["spec"]["volumeName"]

    run_block(namespace, "kind: Pod")
    run_line(namespace, "kubectl cp rescue:/data old-data")
    run_line(namespace, "kubectl delete pod rescue --wait=false")
    run_line(namespace, "likewise data salvage old-data salvaged.backup")
    # Each of the three files thus has a change that the files before it lack.
    run_at_node(namespace, "likewise like hello dora")
    run_block(namespace, "rescue=true")

    run_block(namespace, "kubectl patch pv")
    namespace.wait("the new node is ready", lambda: namespace.container(POD).get("ready"))
    assert namespace.get(f"pvc/data-{POD}")["spec"]["volumeName"] != old_volume, "the volume was not replaced"
    assert likers(namespace) == set()
    # Saving the empty node must not overwrite the earlier download.
    run_block(namespace, "rescue=true")

    run_at_node(namespace, "likewise restore regular.backup")
    assert likers(namespace) == {"ann", "bob"}
    run_at_node(namespace, "likewise restore salvaged.backup")
    assert likers(namespace) == {"ann", "cy"}
    run_at_node(namespace, 'for file in saved-*/rescue.backup; do likewise restore "$file"; done')
    assert likers(namespace) == {"ann", "cy", "dora"}
