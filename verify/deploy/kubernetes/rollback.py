"""Scenarios in which a release grows from one pod, a new pod stays pending, and the operator wants to go back."""

import json

from documents import block
from growth import SMALL
from load import request
from namespace import Namespace
from operations import INSTALL, UPGRADE
from scaling import Model, wait_for_nodes, while_clicking

FIRST_POD = "likes-likewise-0"
BACK_TO_ONE = f"{UPGRADE} --set replicas=1"
LOSES_MAJORITY = "removes a majority of the voters"


def keep_pending(namespace: Namespace, pod: str) -> None:
    """Creates the claim of a future pod, with a storage class that no volume has."""
    claim = {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": f"data-{pod}"},
        "spec": {
            "storageClassName": "missing",
            "accessModes": ["ReadWriteOnce"],
            "resources": {"requests": {"storage": "1Gi"}},
        },
    }
    (namespace.folder / "claim.json").write_text(json.dumps(claim))
    namespace.run("kubectl create -f claim.json")


def voters_of_first_pod(namespace: Namespace) -> list[str]:
    """The list that the first pod was given; empty while that pod is replaced."""
    pod = namespace.get(f"pod/{FIRST_POD} --ignore-not-found")
    if not pod:
        return []
    variables = {each["name"]: each.get("value") for each in pod["spec"]["containers"][0]["env"]}
    return str(variables["LIKEWISE_VOTERS"]).split(",")


def grow_in_vain(namespace: Namespace) -> None:
    """Follows the chart's README until two pods run with the new list, and the third pod is pending."""
    keep_pending(namespace, "likes-likewise-2")
    upgrade, restart, _ = block("kubectl delete pod likes-likewise-0").splitlines()
    namespace.run(upgrade)
    namespace.run(restart)

    def have_met() -> bool:
        address = namespace.get(f"pod/{FIRST_POD} --ignore-not-found").get("status", {}).get("podIP")
        if not address:
            return False
        status, body = request(f"{address}:8080", "GET", "/v1/cluster")
        return status == 200 and namespace.get("pod/likes-likewise-1")["status"].get("podIP", "no address") in body

    namespace.wait("the first node knows the second node", have_met)
    assert len(voters_of_first_pod(namespace)) == 3
    assert namespace.get("pod/likes-likewise-2")["status"]["phase"] == "Pending"


def wait_for_sole_voter(namespace: Namespace) -> None:
    def is_ready() -> bool:
        if voters_of_first_pod(namespace) != [FIRST_POD]:
            return False
        container = namespace.container(FIRST_POD)
        assert not container.get("restartCount"), "the first node refuses its old list"
        return bool(container.get("ready")) and len(namespace.pods()) == 1

    namespace.wait("the first pod is the only voter again", is_ready)
    namespace.rolled_out()


def take_growth_back(namespace: Namespace, command: str) -> None:
    """No click is lost by the way back, and a second attempt to grow succeeds with the volume of the first attempt."""
    model: Model = {}
    namespace.run(f"{INSTALL} {SMALL} --set replicas=1 --wait")
    with while_clicking(namespace, model, "back"):
        grow_in_vain(namespace)
        namespace.run(command)
        wait_for_sole_voter(namespace)

    namespace.run("kubectl delete -f claim.json")
    with while_clicking(namespace, model, "again"):
        namespace.run(block("kubectl delete pod likes-likewise-0"))
        wait_for_nodes(namespace, 3, voters=3)


def growth_rolled_back(namespace: Namespace) -> None:
    take_growth_back(namespace, "helm rollback likes")


def growth_undone_by_upgrade(namespace: Namespace) -> None:
    take_growth_back(namespace, BACK_TO_ONE)


def growth_that_binds(namespace: Namespace) -> None:
    """Once all three voters have run, a pending or missing pod is no reason to accept the old list."""
    namespace.run(f"{INSTALL} {SMALL} --set replicas=1 --wait")
    namespace.rolled_out()
    keep_pending(namespace, "likes-likewise-3")
    namespace.run(f"{UPGRADE} --set replicas=4")
    namespace.run(f"kubectl delete pod {FIRST_POD}")
    voters = [f"likes-likewise-{number}" for number in range(3)]
    namespace.wait("the voters are ready", lambda: all(namespace.container(pod).get("ready") for pod in voters))
    namespace.refuses(BACK_TO_ONE, LOSES_MAJORITY)

    def is_rollout_complete() -> bool:
        status = namespace.get("statefulset/likes-likewise")["status"]
        return bool(status["currentRevision"] == status["updateRevision"])

    namespace.run(f"{UPGRADE} --set replicas=3")
    namespace.wait("the rollout is complete", is_rollout_complete)
    namespace.run("kubectl scale statefulset/likes-likewise --replicas=2")
    namespace.wait("the third voter has no pod", lambda: len(namespace.pods()) == 2)
    namespace.refuses(BACK_TO_ONE, LOSES_MAJORITY)
