//! The objects of each rendering.

use super::rendering::{name, rendering, rendering_names, text};

/// The kinds and names of all objects in a rendering, sorted.
fn contents(rendered: &str) -> Vec<String> {
    let mut contents: Vec<String> = rendering(rendered)
        .objects
        .iter()
        .map(|object| {
            let (kind, name) = (text(&object["kind"]), name(object));
            // Kustomize appends a hash of the content to the name of a ConfigMap.
            let without_hash = name.rsplit_once('-').filter(|(_, hash)| hash.len() == 10);
            format!("{kind} {}", without_hash.map_or(name, |(prefix, _)| prefix))
        })
        .collect();
    contents.sort();
    contents
}

#[test]
fn the_plain_renderings_have_the_expected_objects() {
    let base = [
        "ConfigMap likewise",
        "NetworkPolicy likewise",
        "PodDisruptionBudget likewise",
        "Secret likewise-cluster",
        "Service likewise",
        "Service likewise-nodes",
        "ServiceAccount likewise",
        "StatefulSet likewise",
    ];
    assert_eq!(contents("kustomize-base"), base);
    assert_eq!(contents("kustomize-memory"), base);
    assert_eq!(contents("kustomize-zones"), base);
    let mut with_backup = base.to_vec();
    with_backup.insert(1, "ConfigMap likewise-backup");
    assert_eq!(contents("kustomize-backup"), with_backup);
    let mut minikube = base.to_vec();
    minikube.insert(4, "Service distributed-likes-service-cluster");
    assert_eq!(contents("kustomize-minikube"), minikube);
    let mut chart: Vec<&str> =
        base.into_iter().filter(|object| *object != "Secret likewise-cluster").collect();
    chart[0] = "ConfigMap likewise-installed";
    chart.push("Pod likewise-test");
    chart.sort_unstable();
    assert_eq!(contents("helm-default"), chart);
    assert_eq!(contents("helm-memory"), chart);
    assert_eq!(contents("helm-zones"), chart);
    assert_eq!(contents("helm-backup"), chart);
    let added = ["Pod likewise-b-test", "PodDisruptionBudget likewise-b", "StatefulSet likewise-b"];
    let mut grown = [&chart[..], &added[..]].concat();
    grown.sort_unstable();
    assert_eq!(contents("helm-grown"), grown);
    let disabled = ["NetworkPolicy", "PodDisruptionBudget", "ServiceAccount"];
    chart.retain(|object| !disabled.contains(&object.split(' ').next().unwrap()));
    assert_eq!(contents("helm-single"), chart);
}

#[test]
fn the_larger_renderings_have_the_expected_objects() {
    assert_eq!(
        contents("helm-everything"),
        [
            "ConfigMap likes-dashboard",
            "ConfigMap likes-installed",
            "Ingress likes",
            "NetworkPolicy likes",
            "Pod likes-test",
            "PodDisruptionBudget likes",
            "PrometheusRule likes",
            "Service likes",
            "Service likes-nodes",
            "ServiceAccount likes",
            "ServiceMonitor likes",
            "StatefulSet likes",
        ]
    );
    assert_eq!(
        contents("helm-shards"),
        [
            "ConfigMap likewise-installed",
            "NetworkPolicy likewise",
            "Pod likewise-a-test",
            "Pod likewise-b2-test",
            "Pod likewise-c-test",
            "PodDisruptionBudget likewise-a",
            "PodDisruptionBudget likewise-b2",
            "PodDisruptionBudget likewise-c",
            "Service likewise",
            "Service likewise-nodes",
            "ServiceAccount likewise",
            "StatefulSet likewise-a",
            "StatefulSet likewise-b2",
            "StatefulSet likewise-c",
        ]
    );
    assert_eq!(rendering_names().len(), 13, "a rendering is missing in these tests");
}
