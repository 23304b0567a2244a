//! All pods follow the "restricted" Pod Security Standard, and some stricter rules.

use serde_json::{Value, json};

use super::pods::{containers, pods};
use super::rendering::{list, renderings};

/// The fields of a pod that violate a rule.
pub(crate) fn violations(pod: &Value) -> Vec<&'static str> {
    let mut violations = Vec::new();
    let mut require = |holds: bool, what| {
        if !holds {
            violations.push(what);
        }
    };
    let pod_context = json!({
        "runAsNonRoot": true,
        "runAsUser": 65532,
        "runAsGroup": 65532,
        "fsGroup": 65532,
        "fsGroupChangePolicy": "OnRootMismatch",
        "seccompProfile": { "type": "RuntimeDefault" },
    });
    let container_context = json!({
        "allowPrivilegeEscalation": false,
        "readOnlyRootFilesystem": true,
        "capabilities": { "drop": ["ALL"] },
    });
    require(pod["securityContext"] == pod_context, "securityContext of the pod");
    require(["hostNetwork", "hostPID", "hostIPC"].iter().all(|key| pod[key].is_null()), "host");
    // The standard allows more kinds of volumes, but these pods don't need them.
    let is_allowed =
        |volume: &Value| volume["secret"].is_object() || volume["emptyDir"].is_object();
    require(list(&pod["volumes"]).all(is_allowed), "volumes");
    require(pod["automountServiceAccountToken"] == false, "automountServiceAccountToken");
    require(pod["enableServiceLinks"] == false, "enableServiceLinks");
    for container in containers(pod) {
        require(
            container["securityContext"] == container_context,
            "securityContext of a container",
        );
        require(list(&container["ports"]).all(|port| port["hostPort"].is_null()), "hostPort");
        let resources = |of: &str| -> Vec<&String> {
            container["resources"][of].as_object().into_iter().flat_map(|map| map.keys()).collect()
        };
        // A CPU limit would only throttle the node.
        require(resources("limits") == ["memory"], "limits");
        require(resources("requests") == ["cpu", "memory"], "requests");
    }
    violations
}

#[test]
fn every_pod_follows_the_restricted_standard() {
    for rendering in renderings() {
        for pod in pods(&rendering) {
            assert_eq!(violations(pod), [""; 0], "{}", rendering.name);
        }
    }
}

#[test]
fn violations_are_reported() {
    let rendering = renderings().remove(0);
    let changed = |object: &str, field: &str, value: Value| {
        let mut pod = rendering.pod().clone();
        pod.pointer_mut(object).unwrap()[field] = value;
        violations(&pod)
    };
    assert_eq!(changed("", "hostNetwork", json!(true)), ["host"]);
    assert_eq!(changed("/securityContext", "runAsUser", json!(0)), ["securityContext of the pod"]);
    assert_eq!(changed("/containers/0", "resources", Value::Null), ["limits", "requests"]);
    let privileged = changed("/containers/0/securityContext", "privileged", json!(true));
    assert_eq!(privileged, ["securityContext of a container"]);
    let on_host = changed("/containers/0/ports/0", "hostPort", json!(80));
    assert_eq!(on_host, ["hostPort"]);
}
