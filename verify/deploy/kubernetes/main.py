"""Runs the named scenarios, or all, each in its own namespace. The script `run` starts this inside the cluster."""

import sys
import traceback
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import documents
from access import kept_tokens, make_run, open_release
from backups import restored_helm, restored_kustomize
from defaults import adopt_helm, adopt_kustomize, checked_helm, checked_kustomize
from failures import lost_memory, lost_volume, memory
from growth import grow, grow_offline, grow_shards
from namespace import Namespace
from operations import (
    copies,
    helm,
    kustomize,
    offline,
    protections,
    released,
    shards,
    voters,
)
from placement import placement
from rescue import rescue
from rollback import growth_rolled_back, growth_that_binds, growth_undone_by_upgrade
from scaling import five_voters, scale

Scenario = Callable[[Namespace], None]

# Scenarios mostly wait, so those of a round run side by side, the longest first. The last round takes DNS down.
ROUNDS: list[list[Scenario]] = [
    [grow_shards, grow, grow_offline],
    [released, kustomize, copies, voters, helm, protections, shards, memory, offline],
    [restored_kustomize, restored_helm, checked_kustomize, checked_helm, adopt_helm, adopt_kustomize, rescue],
    [scale, five_voters, open_release, kept_tokens, make_run],
    [placement, growth_rolled_back, growth_undone_by_upgrade, growth_that_binds],
    [lost_volume, lost_memory],
]
# The CPU requests of their pods must fit on two cores.
SIDE_BY_SIDE_MAX = 4


def passes(scenario: Scenario) -> bool:
    namespace = Namespace(scenario.__name__)
    try:
        scenario(namespace)
    except Exception:  # noqa: BLE001 (the failure is reported, and the other scenarios go on)
        namespace.say(f"FAILED\n{traceback.format_exc()}")
        namespace.say(namespace.report())
        return False
    finally:
        namespace.close()
    namespace.say("PASSED")
    return True


def main(names: list[str]) -> None:
    if not Path("/proc/1/cmdline").read_bytes().endswith(b"/real-cluster\0inside\0"):
        sys.exit("error: scenarios change the firewall, so they run only in their own cluster; use .ci/run kubernetes")
    known = [scenario.__name__ for scenarios in ROUNDS for scenario in scenarios]
    if unknown := set(names) - set(known):
        sys.exit(f"error: no scenario {', '.join(unknown)}; choose from {', '.join(known)}")
    failed = []
    with ThreadPoolExecutor(SIDE_BY_SIDE_MAX) as pool:
        for scenarios in ROUNDS:
            runs = {each.__name__: pool.submit(passes, each) for each in scenarios if each.__name__ in (names or known)}
            failed += [name for name, run in runs.items() if not run.result()]
    if failed:
        sys.exit(f"error: these scenarios failed: {' '.join(failed)}")
    if documents.unused and not names:
        sys.exit("error: no scenario runs these commands of the documents:\n" + "\n".join(documents.unused))


if __name__ == "__main__":
    main(sys.argv[1:])
