"""A scenario in which the real scheduler places the pods on several machines.

These machines are only objects of the API, without a kubelet. So a pod gets a machine, but never starts.
"""

import contextlib
import json
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from documents import ACCESS_VALUES
from namespace import Namespace

# The machines of this scenario have this label. They also have this taint, which keeps other pods away.
MARK = "likewise.test/placement"
ZONE = "topology.kubernetes.io/zone"
VOTERS = 3

CHART = (
    f"helm template likes deploy/helm/likewise {ACCESS_VALUES} --kube-version 1.35.0"
    " --show-only templates/statefulset.yaml --set cluster.existingSecret=key"
)
BASE = "kubectl kustomize deploy/kubernetes/base"
OWN_AFFINITY = {
    "podAntiAffinity": {
        "preferredDuringSchedulingIgnoredDuringExecution": [
            {
                "weight": 50,
                "podAffinityTerm": {
                    "topologyKey": "kubernetes.io/hostname",
                    "labelSelector": {"matchLabels": {"app": "database"}},
                },
            }
        ]
    }
}

# Commands that print manifests.
DEFAULTS = [CHART, BASE]
VARIANTS = [
    f"{CHART} --set 'shards={{a,b}}'",
    f"{CHART} --set inMemory=true",
    f"{CHART} --set-json 'affinity={json.dumps(OWN_AFFINITY)}'",
    "kubectl kustomize deploy/kubernetes/memory",
]
REQUIRING_MACHINES = f"{CHART} --set zoneFrom=machine"
REQUIRING_ZONES = [f"{CHART} --set zoneFrom=topology", "kubectl kustomize deploy/kubernetes/zones"]


@dataclass(frozen=True)
class Machine:
    name: str
    zone: str | None


def create(namespace: Namespace, objects: list[Any]) -> None:
    (namespace.folder / "objects.json").write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
    namespace.execute("kubectl create -f objects.json")


def machine_object(machine: Machine) -> Any:
    labels = {MARK: "true", "kubernetes.io/hostname": machine.name}
    if machine.zone:
        labels[ZONE] = machine.zone
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": machine.name, "labels": labels},
        "spec": {"taints": [{"key": MARK, "effect": "NoSchedule"}]},
        "status": {"capacity": {"cpu": "8", "memory": "16Gi", "pods": "100"}},
    }


def neighbor_object(machine: Machine) -> Any:
    """The pod of another application, which takes half of a machine."""
    container = {
        "name": "neighbor",
        "image": "neighbor",
        "resources": {"requests": {"cpu": "4", "memory": "8Gi"}},
        "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
    }
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": f"neighbor-{machine.name}", "labels": {MARK: "true"}},
        "spec": {
            "nodeName": machine.name,
            "tolerations": [{"operator": "Exists"}],
            "terminationGracePeriodSeconds": 0,
            "securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}},
            "containers": [container],
        },
    }


@contextlib.contextmanager
def with_machines(namespace: Namespace, zones: list[str | None]) -> Iterator[dict[str, Machine]]:
    """Adds one machine for each element of `zones`. The first machine is less busy than the others."""
    namespace.say(f"machines in the zones {zones}")
    machines = [Machine(f"machine-{number}", zone) for number, zone in enumerate(zones)]
    neighbors = [neighbor_object(machine) for machine in machines[1:]]
    create(namespace, [machine_object(machine) for machine in machines] + neighbors)
    try:
        yield {machine.name: machine for machine in machines}
    finally:
        namespace.execute(f"kubectl delete pods,nodes --selector {MARK}")


def bind_to_machines(stateful_set: Any, replicas: int) -> None:
    """Changes a StatefulSet so that its pods need no volumes, and fit only on the machines of this scenario."""
    spec = stateful_set["spec"]
    spec["replicas"] = replicas
    pod = spec["template"]["spec"]
    if spec.pop("volumeClaimTemplates", None):
        pod["volumes"].append({"name": "data", "emptyDir": {}})
    pod["serviceAccountName"] = "default"
    pod["nodeSelector"] = {MARK: "true"}
    # Kubernetes also taints a machine that has no kubelet.
    pod["tolerations"] = [{"operator": "Exists"}]
    # Otherwise a deletion would wait for the kubelet.
    pod["terminationGracePeriodSeconds"] = 0
    del pod["containers"][0]["lifecycle"]


@contextlib.contextmanager
def with_pods(namespace: Namespace, render: str, replicas: int = VOTERS) -> Iterator[list[str]]:
    """Creates the StatefulSets that the command `render` prints, and gives their names to the block."""
    namespace.say(f"{replicas} replicas of: {render}")
    # kubectl turns YAML into JSON, with one object after the other.
    converted = namespace.execute(f"{render} | kubectl create --dry-run=client --validate=false -f - -o json")
    objects = json.loads("[" + converted.replace("\n}\n{", "\n},\n{") + "]")
    stateful_sets = [each for each in objects if each["kind"] == "StatefulSet"]
    assert stateful_sets, "there is nothing to place"
    for stateful_set in stateful_sets:
        bind_to_machines(stateful_set, replicas)
    create(namespace, stateful_sets)
    try:
        yield [stateful_set["metadata"]["name"] for stateful_set in stateful_sets]
    finally:
        namespace.execute("kubectl delete statefulsets --all --cascade=foreground")


def machines_of(namespace: Namespace, stateful_set: str, replicas: int = VOTERS) -> list[str]:
    """Waits until all pods of a StatefulSet are placed. Returns the machines of the first three, which are the voters."""
    names = [f"{stateful_set}-{number}" for number in range(replicas)]

    def placed() -> dict[str, str]:
        pods = [pod for pod in namespace.pods() if "nodeName" in pod["spec"]]
        return {pod["metadata"]["name"]: pod["spec"]["nodeName"] for pod in pods}

    namespace.wait(f"each pod of {stateful_set} has a machine", lambda: set(names) <= set(placed()))
    machine_by_pod = placed()
    machines = [machine_by_pod[name] for name in names]
    namespace.say(f"the pods are on {machines}")
    return machines[:VOTERS]


def assert_spread(namespace: Namespace, zones: list[str | None], renders: list[str]) -> None:
    """The voters of each shard must be on as many machines, and in as many zones, as possible."""
    with with_machines(namespace, zones) as machines:
        for render in renders:
            with with_pods(namespace, render) as stateful_sets:
                for stateful_set in stateful_sets:
                    used = {machines[name] for name in machines_of(namespace, stateful_set)}
                    assert len(used) == min(VOTERS, len(machines)), f"the voters are only on {used}"
                    used_zones = {machine.zone for machine in used}
                    assert used_zones == set(zones), f"the voters are only in the zones {used_zones}"


def assert_spread_among_further_pods(namespace: Namespace, zones: list[str | None], render: str) -> None:
    """Seven further pods must not push a restarted voter to the machine or the zone of another voter."""
    replicas = 10
    with with_machines(namespace, zones) as machines, with_pods(namespace, render, replicas) as [stateful_set]:
        machines_of(namespace, stateful_set, replicas)
        for number in range(VOTERS):
            namespace.run(f"kubectl delete pod {stateful_set}-{number}")
            used = {machines[name] for name in machines_of(namespace, stateful_set, replicas)}
            assert len(used) == VOTERS, f"the voters are only on {used}"
            used_zones = {machine.zone for machine in used}
            assert used_zones == set(zones), f"the voters are only in the zones {used_zones}"


def assert_spread_after_drain(namespace: Namespace, zones: list[str | None], render: str) -> None:
    """A voter that loses its machine must prefer a machine with further pods to a machine with another voter."""
    replicas = 6
    with with_machines(namespace, zones), with_pods(namespace, render, replicas) as [stateful_set]:
        drained = machines_of(namespace, stateful_set, replicas)[1]
        # The pods tolerate the taint of a cordon, so the machine loses its label instead.
        namespace.run(f"kubectl label node {drained} {MARK}=drained --overwrite")
        namespace.run(f"kubectl delete pod {stateful_set}-1")
        used = set(machines_of(namespace, stateful_set, replicas))
        assert drained not in used and len(used) == VOTERS, f"the voters are on {used}"


def placement(namespace: Namespace) -> None:
    namespace.execute("likewise keygen deploy/kubernetes/base/cluster.key")
    assert_spread(namespace, [None, None, None], [*DEFAULTS, *VARIANTS, REQUIRING_MACHINES])
    # The first zone has enough machines for all voters.
    assert_spread(namespace, ["a", "a", "a", "b", "c"], [*DEFAULTS, *VARIANTS, REQUIRING_MACHINES, *REQUIRING_ZONES])
    assert_spread(namespace, ["a", "b", "b"], DEFAULTS)
    assert_spread(namespace, ["a", "a", "a"], DEFAULTS)
    assert_spread(namespace, ["a", None, None], DEFAULTS)
    assert_spread(namespace, [None, None], DEFAULTS)
    assert_spread(namespace, [None], DEFAULTS)
    for render in DEFAULTS:
        assert_spread_among_further_pods(namespace, [None, None, None], render)
        assert_spread_among_further_pods(namespace, ["a", "a", "b", "b", "c", "c"], render)
        assert_spread_after_drain(namespace, [None, None, None, None], render)
        assert_spread_after_drain(namespace, ["a", "a", "a", "a"], render)
