"""Scenarios in which nodes get tokens, keep them, or stop because they have none."""

import re

from documents import ACCESS_VALUES, block
from load import assert_protected, under_load
from namespace import Namespace
from operations import (
    FORGETFUL_UPGRADE,
    PREVIOUS_CHART,
    UPGRADE,
    UPGRADE_WITH_ONLY_TOKENS,
)

INSTALL_PREVIOUS = f"helm install likes '{PREVIOUS_CHART}'"
NOT_OPEN = "--set settings.open=false"
ONE_NODE = "--set replicas=1,minReadySeconds=0,preStopSleepSeconds=0"
# This cluster stands in for minikube, and already has the image.
STAND_INS = {
    "minikube": 'if [ "$1" = ip ]; then kubectl get node/one -o "jsonpath={.status.addresses[0].address}"; fi',
    "docker": 'if [ "$1" = run ]; then exec likewise "${@:4}"; fi',
}


def refuses_without_access(namespace: Namespace, command: str) -> None:
    namespace.refuses(command, "auth.tokensSecret", "--set settings.open=true")


def open_release(namespace: Namespace) -> None:
    """A release of the previous chart is open, and gets tokens in its upgrade."""
    refuses_without_access(namespace, "helm install likes deploy/helm/likewise")
    assert not namespace.get("statefulsets")["items"]
    namespace.run(f"{INSTALL_PREVIOUS} --set settings.open=true --wait")
    refuses_without_access(namespace, f"{FORGETFUL_UPGRADE} --reset-values")
    for flag in ["", "--reuse-values", "--reset-then-reuse-values"]:
        refuses_without_access(namespace, f"{FORGETFUL_UPGRADE} {flag} {NOT_OPEN}")
    assert namespace.get("statefulset/likes-likewise")["metadata"]["generation"] == 1, "the pods were changed"

    from_secret = f"{UPGRADE} {NOT_OPEN} --dry-run=server --set 'extraEnvFrom[0].secretRef.name=more'"
    refuses_without_access(namespace, f"{from_secret} --set 'extraEnvFrom[0].secretRef.optional=true'")
    namespace.run("kubectl create secret generic more --from-literal RUST_BACKTRACE=1")
    refuses_without_access(namespace, from_secret)
    namespace.run("kubectl delete secret/more; kubectl create secret generic more --from-file LIKEWISE_TOKENS=tokens")
    namespace.run(from_secret)

    with under_load(namespace):
        namespace.run(f"{UPGRADE_WITH_ONLY_TOKENS} --wait")
        namespace.rolled_out()
    assert_protected(namespace)


def kept_tokens(namespace: Namespace) -> None:
    """A release of the previous chart has tokens, which each kind of upgrade keeps."""
    for flag in ["", "--reuse-values", "--reset-then-reuse-values"]:
        namespace.run(f"{INSTALL_PREVIOUS} {ACCESS_VALUES} {ONE_NODE} --wait")
        namespace.refuses(f"{FORGETFUL_UPGRADE} {ONE_NODE} --set settings.open=true", "would turn off authentication")
        namespace.run(f"{FORGETFUL_UPGRADE} {flag} --wait")
        namespace.rolled_out()
        assert not namespace.pods()[0]["spec"]["containers"][0]["image"].endswith(":0.10.0"), "the pod is the old one"
        assert_protected(namespace)
        namespace.run("helm uninstall likes")
        namespace.wait("the pod is gone", lambda: not namespace.pods())

    namespace.run(f"helm install likes deploy/helm/likewise {ONE_NODE} --set-file settings.tokens=tokens --wait")
    assert_protected(namespace)
    namespace.refuses(f"{FORGETFUL_UPGRADE} {ONE_NODE} --set settings.open=true", "would turn off authentication")


def make_run(namespace: Namespace) -> None:
    """Plain manifests stop with the remedy. `make run` then leads to a like, and keeps its token."""
    for name, script in STAND_INS.items():
        program = namespace.folder / name
        program.write_text(f"#!/bin/bash\n{script}\n")
        program.chmod(0o755)
    namespace.environment["PATH"] = f"{namespace.folder}:{namespace.environment['PATH']}"
    namespace.environment["KUBECTL"] = "kubectl"

    namespace.run("likewise keygen deploy/kubernetes/base/cluster.key; kubectl apply -k deploy/kubernetes/minikube")
    namespace.wait("a node without tokens exits", lambda: namespace.container("likewise-0").get("restartCount"))
    namespace.wait("its log has the remedy", lambda: "--open" in namespace.execute("kubectl logs likewise-0"))
    namespace.run("kubectl delete statefulset/likewise --cascade=foreground")

    tokens = set()
    for _ in range(2):
        output = namespace.run(block("make run"))
        [like] = re.findall(r"^Like a post: (.*)", output, re.MULTILINE)
        assert '"liked":true' in namespace.run(f"{like} --retry 5 --retry-connrefused")
        tokens.add((namespace.folder / "minikube.token").read_text())
    assert len(tokens) == 1, "the second `make run` replaced the token"
    assert_protected(namespace, "minikube.token")
