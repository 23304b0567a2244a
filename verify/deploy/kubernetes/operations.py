"""Scenarios in which an operator follows the documents."""

import http.client
import ssl

from documents import ACCESS_VALUES, ROOT, block
from load import Client, read, request, under_load
from namespace import Namespace

INSTALL = f"helm install likes deploy/helm/likewise {ACCESS_VALUES}"
# The script `run` gives the tag of this chart to the image of the previous release.
PREVIOUS_CHART = ROOT / "verify/deploy/kubernetes/released/likewise-0.10.0.tgz"
FORGETFUL_UPGRADE = "helm upgrade likes deploy/helm/likewise"
UPGRADE_WITH_ONLY_TOKENS = f"{FORGETFUL_UPGRADE} {ACCESS_VALUES}"
UPGRADE = f"{FORGETFUL_UPGRADE} --reset-then-reuse-values"


def assert_one_cluster(namespace: Namespace, size: int) -> None:
    """Does not wait: after a rollout has reported success, the nodes must know each other."""
    clusters = [read(address, "/v1/cluster") for address in namespace.addresses()]
    sizes = [len({member["name"] for member in cluster["members"]}) for cluster in clusters]
    assert sizes == [size] * size, f"the nodes know {sizes} members"


def upgrade_badly(namespace: Namespace, client: Client, upgrade: str) -> None:
    """The last pod crashes with a setting that only a node can check. The first must still be able to restart."""
    namespace.run(f"{upgrade} --set settings.trusted-proxies=invalid")
    namespace.wait("the last pod crashes", lambda: namespace.container("likes-likewise-2").get("restartCount"))
    # No preStop hook runs when a process ends by itself, so the Service sends requests to it for a moment.
    with client.retrying():
        namespace.run(f"likewise leave --url http://{namespace.addresses()[0]} --token-file admin.token")
        namespace.wait("the first pod restarts", lambda: namespace.container("likes-likewise-0")["restartCount"])
        namespace.wait("it is ready again", lambda: namespace.container("likes-likewise-0")["ready"])
        first = namespace.addresses()[0]
        namespace.wait("it takes writes again", lambda: request(first, "GET", "/readyz")[0] == 200)


def kustomize(namespace: Namespace) -> None:
    namespace.run(block("keygen deploy/kubernetes"))
    assert_one_cluster(namespace, 3)
    with under_load(namespace):
        (namespace.folder / "editor").write_text("likewise keygen | grep '^key ' >> \"$1\"")
        namespace.environment["EDITOR"] = "bash editor"
        namespace.run(block("$EDITOR"))
        output = namespace.run(block("kubectl debug"), typed="cat /proc/1/cmdline; exit\n")
        assert "/likewise\0serve" in output, f"the debugger does not see the node:\n{output}"
        namespace.run(block("kubectl scale"))
        namespace.rolled_out()
        assert len(namespace.pods()) == 5


def helm(namespace: Namespace) -> None:
    assert "0  helm-test" in namespace.run(block("/likewise\nhelm test"))
    namespace.rolled_out()
    assert_one_cluster(namespace, 3)
    key = namespace.get("secret/likes-likewise-cluster")["data"]
    namespace.refuses(f"{UPGRADE} --set cluster.secretKey=other.key", "With a new key")
    with under_load(namespace) as client:
        upgrade_badly(namespace, client, UPGRADE)
        namespace.run(block("helm rollback"))
        pods = {pod["metadata"]["uid"] for pod in namespace.pods()}
        namespace.run(block("storage.size"))
        namespace.run("kubectl scale statefulset/likes-likewise --replicas=4")
        namespace.run(block("externalScaling"))
        namespace.rolled_out()
    sizes = [claim["spec"]["resources"]["requests"]["storage"] for claim in namespace.get("pvc")["items"]]
    assert sizes == ["20Gi"] * 4, sizes
    assert pods < {pod["metadata"]["uid"] for pod in namespace.pods()}, "pods were replaced or removed"
    assert namespace.get("secret/likes-likewise-cluster")["data"] == key, "an upgrade changed the key"
    template = f"helm template other deploy/helm/likewise {ACCESS_VALUES} --dry-run=server"
    draws = [namespace.run(template) for _ in range(2)]
    assert draws[0] != draws[1], "two installs get the same key"


def protections(namespace: Namespace) -> None:
    domain = f"likes-likewise-nodes.{namespace.name}.svc"
    certify = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
    namespace.execute(
        f"{certify} -keyout ca.key -out ca.crt -subj /CN=ca\n"
        f"{certify} -keyout tls.key -out tls.crt -subj /CN=likes -CA ca.crt -CAkey ca.key"
        f" -addext basicConstraints=CA:FALSE -addext 'subjectAltName=DNS:*.{domain}'"
    )
    namespace.run(f"{INSTALL} --set replicas=2,voters=none --wait")
    namespace.run(block("tls.secret"))
    assert "1  helm-test" in namespace.run(block("--all-containers"))
    namespace.refuses(f"{FORGETFUL_UPGRADE} --set replicas=2", "would turn off TLS and authentication")
    namespace.refuses(f"{UPGRADE} --set auth.tokensSecret=", "would turn off authentication")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(namespace.folder / "ca.crt")
    context.check_hostname = False
    for address in namespace.addresses():
        connection = http.client.HTTPSConnection(address, context=context, timeout=20)
        connection.request("GET", "/v1/posts/known")
        assert connection.getresponse().status == 401

    namespace.run("kubectl create secret generic more --from-literal LIKEWISE_TOKENS_FILE=/more/tokens")
    overridden = f"{UPGRADE} --dry-run=server --set 'extraEnvFrom[0].secretRef.name=more'"
    assert "name: LIKEWISE_TOKENS_FILE" not in namespace.run(overridden), "the chart overrides extraEnvFrom"
    namespace.run(f"{overridden} --set auth.tokensSecret=")

    add_shard = f"{UPGRADE} --set 'shards={{0,b}}'"
    namespace.refuses(f"{add_shard} --set shardJobs.tokenSecret=", "shardJobs.tokenSecret: the nodes check tokens")
    namespace.run(f"{add_shard} --wait")
    namespace.refuses(f"{UPGRADE} --set 'shards={{0}}'", "likewise shard close")
    insecure = f"{FORGETFUL_UPGRADE} --set 'shards={{0,b}}' --set allowInsecureUpgrade=true"
    namespace.refuses(insecure, "--set settings.open=true")
    namespace.run(f"{insecure} --set settings.open=true")


def voters(namespace: Namespace) -> None:
    def wait_for_majority() -> None:
        first, path = namespace.addresses()[0], "/v1/posts/voted/likes/ann?consistency=quorum"
        namespace.wait("a majority confirms a like", lambda: request(first, "PUT", path)[0] == 200)

    namespace.run(block("likewise keygen cluster.key"))
    namespace.rolled_out()
    namespace.run(block("--dry-run=client"))
    wait_for_majority()
    three = "Voters: likes-likewise-0,likes-likewise-1,likes-likewise-2\n"
    assert three in namespace.run(f"{UPGRADE} --set replicas=5 --dry-run=server")
    namespace.refuses(f"{UPGRADE} --set replicas=1", "first, with --set 'voters={likes-likewise-0,likes-likewise-1}'")
    for command in block("replicas=1 --set voters=auto").splitlines():
        namespace.run(command)
        assert read(namespace.addresses()[0], "/v1/posts/voted")["likes"] == 1
        wait_for_majority()
    remaining = read(namespace.addresses()[0], "/v1/cluster")["voters"]
    assert len(remaining) == len(namespace.pods()) == 1


def copies(namespace: Namespace) -> None:
    def all_report(minimum: int, zones: int) -> bool:
        found = [read(address, "/v1/cluster")["copies"] for address in namespace.addresses()]
        return [(each["min"], each["zones"]) for each in found] == [(minimum, zones)] * 3

    # The cluster has one machine, so each pod must count as a zone.
    namespace.run(f"{INSTALL} --set zoneFrom=none,voters=none --wait")
    namespace.refuses(f"{UPGRADE} --set voters=auto", "First add the voters with --set settings.min-copies=1")
    with under_load(namespace):
        for command in block("settings.min-copies=null").splitlines():
            namespace.run(command)
            namespace.rolled_out()
    namespace.wait("each node reaches three zones", lambda: all_report(2, 3))
    namespace.run(f"{UPGRADE} --set settings.min-copies=2 --wait")
    namespace.rolled_out()
    namespace.refuses(
        f"{UPGRADE_WITH_ONLY_TOKENS} --set voters=none", "settings.min-copies: this upgrade would unset it"
    )
    pods = {pod["metadata"]["uid"] for pod in namespace.pods()}
    with under_load(namespace):
        namespace.run("kubectl rollout restart statefulset/likes-likewise")
        namespace.rolled_out()
    assert pods.isdisjoint(pod["metadata"]["uid"] for pod in namespace.pods()), "a pod was not restarted"
    namespace.wait("each node reaches three zones again", lambda: all_report(2, 3))

    note = namespace.run(f"{UPGRADE} --set settings.min-copies=1,zoneFrom=machine --wait")
    assert "lowers `settings.min-copies` from 2 to 1" in note, note
    namespace.rolled_out()
    namespace.wait("the nodes know that they share a machine", lambda: all_report(1, 1))
    namespace.refuses(f"{UPGRADE_WITH_ONLY_TOKENS} --set voters=none", "zoneFrom: this upgrade would unset it")


def offline(namespace: Namespace) -> None:
    template = f"helm template likes deploy/helm/likewise {ACCESS_VALUES}"
    namespace.refuses(f"{template} | kubectl apply -f -", "would have a new key")
    namespace.run("likewise keygen cluster.key; kubectl create secret generic likes-key --from-file=cluster.key")
    namespace.run(block("helm template"))
    namespace.rolled_out()
    assert_one_cluster(namespace, 3)
    with under_load(namespace):
        namespace.run(block("helm template"))
        namespace.run("kubectl delete pod/likes-likewise-2")
        namespace.rolled_out()


def shards(namespace: Namespace) -> None:
    namespace.run(block("shards={a,b,c}"))
    namespace.rolled_out()
    namespace.run("helm test likes --logs")
    assert_one_cluster(namespace, 9)
    namespace.refuses(f"{UPGRADE_WITH_ONLY_TOKENS} --set replicas=3", "the list can't be empty")
    namespace.run(f"{UPGRADE} --set 'shards={{c,b,a}}'")
    assert [each["metadata"]["generation"] for each in namespace.get("statefulsets")["items"]] == [1, 1, 1]


def released(namespace: Namespace) -> None:
    two_copies = "voters=none,settings.min-copies=2"
    namespace.run(f"helm install likes '{PREVIOUS_CHART}' --set settings.open=true,{two_copies} --wait")
    namespace.refuses(UPGRADE, "settings.min-copies: 2 copies need voters")
    namespace.refuses(f"{UPGRADE} --set voters=auto", "have min-copies 2 and no voters")
    with under_load(namespace):
        namespace.run(f"helm upgrade likes '{PREVIOUS_CHART}' --reset-values --set settings.open=true --wait")
        namespace.rolled_out()
    namespace.refuses(f"{UPGRADE} --set replicas=1", "removes a majority of the voters")
    with under_load(namespace) as client:
        # With this flag, the templates get the defaults of the previous chart, which lack all newer values.
        upgrade_badly(namespace, client, f"{FORGETFUL_UPGRADE} --reuse-values")
        namespace.run(f"{FORGETFUL_UPGRADE} --reset-values --set settings.open=true")
        namespace.rolled_out()
