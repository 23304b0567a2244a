//! References, probes and timeouts of the pods.

use std::time::Duration;

use likewise_node::cluster::leaving::FLUSH_TIME;
use likewise_server::http::openapi_json;
use likewise_server::limits::ServeLimits;
use serde_json::{Value, json};

use super::node_backup::time_for_last_piece;
use super::rendering::{Rendering, list, name, renderings, text};
use super::settings::variables;

/// The time for the last sync of a slow disk and for leaving the cluster.
const LAST_SYNC: Duration = Duration::from_secs(10);

/// The time for recovery from disk, during which a node doesn't respond.
const RECOVERY: Duration = Duration::from_secs(300);

/// The specs of all pods of a rendering. The first one is that of the nodes.
pub(crate) fn pods(rendering: &Rendering) -> Vec<&Value> {
    let tests = rendering.all("Pod").into_iter().map(|pod| &pod["spec"]);
    [rendering.pod()].into_iter().chain(tests).collect()
}

/// All containers of a pod.
pub(crate) fn containers(pod: &Value) -> impl Iterator<Item = &Value> {
    list(&pod["initContainers"]).chain(list(&pod["containers"]))
}

fn seconds(value: &Value) -> Duration {
    Duration::from_secs(value.as_u64().unwrap())
}

#[test]
fn references_of_pods_exist() {
    // The values of the chart refer to these secrets, which the operator creates.
    let given = ["likes-cluster", "likes-tokens", "likes-jwks", "likes-tls", "likes-test"];
    for rendering in renderings() {
        let names =
            |kind: &str| -> Vec<&str> { rendering.all(kind).into_iter().map(name).collect() };
        let (mut secrets, maps, accounts) =
            (names("Secret"), names("ConfigMap"), names("ServiceAccount"));
        secrets.extend(given);
        if rendering.name.ends_with("-backup") {
            secrets.extend(["likes-s3", "likes-s3-ca"]);
        }
        if rendering.name.starts_with("helm-") {
            secrets.push("likewise-cluster");
        }
        if rendering.name.starts_with("kustomize-") {
            secrets.push("likewise-access");
        }
        for pod in pods(&rendering) {
            let account = text(&pod["serviceAccountName"]);
            assert!(accounts.contains(&account) || account == "default", "{account}");
            for volume in list(&pod["volumes"]) {
                let secret = volume["secret"]["secretName"].as_str();
                assert!(secret.is_none_or(|secret| secrets.contains(&secret)), "{volume}");
                assert!(volume["configMap"].is_null(), "{volume}");
            }
            for container in containers(pod) {
                for from in list(&container["envFrom"]) {
                    if let Some(secret) = from["secretRef"]["name"].as_str() {
                        assert!(secrets.contains(&secret), "{from}");
                        continue;
                    }
                    let map = &from["configMapRef"];
                    assert!(
                        map["optional"] == true || maps.contains(&text(&map["name"])),
                        "{from}"
                    );
                }
                for variable in list(&container["env"]) {
                    let from = &variable["valueFrom"];
                    let secret = from["secretKeyRef"]["name"].as_str();
                    assert!(secret.is_none_or(|secret| secrets.contains(&secret)), "{variable}");
                    assert!(from["configMapKeyRef"].is_null(), "{variable}");
                }
            }
        }
    }
}

#[test]
fn every_mount_has_a_volume_and_every_volume_is_mounted() {
    for rendering in renderings() {
        let claims = list(&rendering.set()["volumeClaimTemplates"]).map(name);
        for (number, pod) in pods(&rendering).into_iter().enumerate() {
            let volumes = list(&pod["volumes"]).map(|volume| text(&volume["name"]));
            let claims = claims.clone().filter(|_| number == 0);
            let mut volumes: Vec<&str> = volumes.chain(claims).collect();
            volumes.sort_unstable();
            for container in containers(pod) {
                let mounts = list(&container["volumeMounts"]);
                let mut mounted: Vec<&str> = mounts.map(|mount| text(&mount["name"])).collect();
                mounted.sort_unstable();
                assert_eq!(mounted, volumes, "{}: {}", rendering.name, container["name"]);
            }
        }
    }
}

#[test]
fn kubernetes_never_deletes_volumes_with_data() {
    for rendering in renderings() {
        let set = rendering.set();
        assert_eq!(set["podManagementPolicy"], "Parallel");
        let in_memory = rendering.name.ends_with("-memory");
        assert_eq!(set["volumeClaimTemplates"].is_null(), in_memory, "{}", rendering.name);
        let retained = json!({ "whenDeleted": "Retain", "whenScaled": "Retain" });
        let expected = if in_memory { Value::Null } else { retained };
        assert_eq!(set["persistentVolumeClaimRetentionPolicy"], expected);
    }
}

/// The path of a probe, and the time of failures after which it has an effect.
fn probe(probe: &Value, scheme: &str) -> (String, Duration) {
    let get = &probe["httpGet"];
    assert_eq!(get["port"], "monitoring");
    assert!(get["host"].is_null(), "a probe must use its own node");
    assert_eq!(get["scheme"].as_str().unwrap_or("HTTP"), scheme);
    let failures = probe["failureThreshold"].as_u64().unwrap() as u32;
    (text(&get["path"]).to_owned(), seconds(&probe["periodSeconds"]) * failures)
}

#[test]
fn probes_use_existing_routes_and_tolerate_slow_nodes() {
    let routes: Value = serde_json::from_str(openapi_json()).unwrap();
    for rendering in renderings() {
        let tls = variables(&rendering).contains_key("LIKEWISE_TLS_KEY_FILE");
        let scheme = if tls { "HTTPS" } else { "HTTP" };
        let [startup, live, ready] = ["startupProbe", "livenessProbe", "readinessProbe"]
            .map(|name| probe(&rendering.node()[name], scheme));
        for (path, _) in [&startup, &live, &ready] {
            assert!(routes["paths"][path]["get"].is_object(), "{path} is not a route");
        }
        // A node that is catching up with its peers is not ready, but must not be killed.
        assert_eq!([&*startup.0, &*live.0, &*ready.0], ["/livez", "/livez", "/readyz/reads"]);
        assert!(live.1 >= Duration::from_secs(60), "a slow node is killed after {:?}", live.1);
        assert!(startup.1 >= RECOVERY, "a recovering node is killed after {:?}", startup.1);
    }
}

#[test]
fn the_grace_period_covers_a_shutdown() {
    for rendering in renderings() {
        let sleep = seconds(&rendering.node()["lifecycle"]["preStop"]["sleep"]["seconds"]);
        assert!(sleep >= Duration::from_secs(5), "services still send requests to a stopping node");
        let delay = variables(&rendering).get("LIKEWISE_DRAIN_DELAY").cloned();
        let delay = delay.map(|delay| humantime::parse_duration(&delay).unwrap());
        let drained = ServeLimits::default().drain_time;
        let stored = FLUSH_TIME + LAST_SYNC + time_for_last_piece(&rendering);
        let longest = sleep + delay.unwrap_or_default() + drained + stored;
        let grace = seconds(&rendering.pod()["terminationGracePeriodSeconds"]);
        assert!(
            grace >= longest,
            "{}: the grace period is {grace:?}, but a shutdown takes up to {longest:?}",
            rendering.name
        );
    }
}

#[test]
fn an_update_waits_until_a_voter_is_active_again() {
    for rendering in renderings() {
        // A restarted voter needs up to five seconds to become active.
        assert!(rendering.set()["minReadySeconds"].as_u64() >= Some(10), "{}", rendering.name);
        assert!(rendering.set()["updateStrategy"].is_null(), "the default is one node at a time");
    }
}

#[test]
fn keys_are_mounted_at_the_configured_paths() {
    for rendering in renderings() {
        let mut files = 0;
        for (variable, file) in variables(&rendering) {
            if !variable.starts_with("LIKEWISE_") || !variable.ends_with("_FILE") {
                continue;
            }
            files += 1;
            let (folder, key) = file.rsplit_once('/').unwrap();
            let mut mounts = list(&rendering.node()["volumeMounts"]);
            let mount = mounts.find(|mount| mount["mountPath"] == folder);
            let mount = mount.unwrap_or_else(|| panic!("{variable}: no mount at {folder}"));
            // Kubernetes never updates files that are mounted with a `subPath`.
            let expected = json!({ "name": mount["name"], "mountPath": folder, "readOnly": true });
            assert_eq!(*mount, expected);
            let mut volumes = list(&rendering.pod()["volumes"]);
            let secret = &volumes.find(|volume| volume["name"] == mount["name"]).unwrap()["secret"];
            let wanted = text(&secret["secretName"]);
            assert_eq!(*secret, json!({ "secretName": wanted, "defaultMode": 0o400 }));
            for rendered in rendering.all("Secret") {
                assert!(name(rendered) != wanted || rendered["data"][key].is_string(), "{key}");
            }
        }
        let expected = match rendering.name.as_str() {
            "helm-everything" => 4,
            "helm-memory" => 1,
            name if name.starts_with("helm-") => 2,
            _ => 1,
        };
        assert_eq!(files, expected, "{}", rendering.name);
    }
}

#[test]
fn rendered_secrets_contain_no_key() {
    // A comment in base64: see `verify/deploy/manifests/run`.
    let comment = "IyBOb3QgYSBrZXk6IG1ha2Ugb25lIHdpdGggYGxpa2V3aXNlIGtleWdlbmAuCg==";
    let renderings = renderings();
    let secrets: Vec<&Value> = renderings.iter().flat_map(|chart| chart.all("Secret")).collect();
    assert_eq!(secrets.len(), 5);
    for secret in secrets {
        assert_eq!(secret["data"], json!({ "cluster.key": comment }));
        assert!(secret["stringData"].is_null());
    }
}
