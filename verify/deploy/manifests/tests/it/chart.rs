//! The chart has the limits and the version of the program, and its copied files are up to date.

use std::collections::BTreeSet;

use likewise_replica::limits::{PEERS_MAX, SHARDS_MAX};
use serde_json::Value;

use super::rendering::{documents, name, read, rendering, root};

fn schema() -> Value {
    serde_json::from_str(&read("deploy/helm/likewise/values.schema.json")).unwrap()
}

fn keys(object: &Value) -> BTreeSet<String> {
    object.as_object().unwrap().keys().cloned().collect()
}

#[test]
fn the_chart_has_the_limits_of_the_program_for_shards() {
    assert_eq!(schema()["properties"]["shards"]["maxItems"], SHARDS_MAX);
    let template = read("deploy/helm/likewise/templates/_shards.tpl");
    assert!(template.contains(&format!("gt $nodes {} ", PEERS_MAX + 1)));
}

#[test]
fn every_value_has_a_default_a_schema_and_documentation() {
    let values = documents("deploy/helm/likewise/values.yaml").remove(0);
    let mut names = keys(&schema()["properties"]);
    names.remove("global");
    assert_eq!(keys(&values), names);
    let reference = read("deploy/helm/likewise/README.md");
    for name in names {
        let is_documented =
            reference.contains(&format!("`{name}`")) || reference.contains(&format!("`{name}."));
        assert!(is_documented, "the README.md of the chart does not document `{name}`");
    }
}

#[test]
fn chart_and_manifests_have_the_version_of_the_program() {
    let chart = documents("deploy/helm/likewise/Chart.yaml").remove(0);
    assert_eq!(chart["appVersion"], env!("CARGO_PKG_VERSION"));
    let expected = concat!("likewise:", env!("CARGO_PKG_VERSION"));
    assert_eq!(rendering("kustomize-base").node()["image"], expected);
}

#[test]
fn the_files_that_compose_mounts_exist() {
    let compose = documents("deploy/compose/compose.yaml").remove(0);
    for service in ["prometheus", "grafana"] {
        for volume in compose["services"][service]["volumes"].as_array().unwrap() {
            let (source, _) = volume.as_str().unwrap().split_once(':').unwrap();
            let exists = root().join("deploy/compose").join(source).exists();
            assert!(exists || compose["volumes"].get(source).is_some(), "{source}");
        }
    }
}

#[test]
fn alerts_and_dashboard_are_rendered_unchanged() {
    let rendering = rendering("helm-everything");
    let find = |kind: &str, wanted: &str| {
        rendering.all(kind).into_iter().find(|object| name(object) == wanted).unwrap()
    };
    let alerts = documents("deploy/helm/likewise/files/alerts.yml").remove(0);
    assert_eq!(find("PrometheusRule", "likes")["spec"], alerts);
    let dashboard = &find("ConfigMap", "likes-dashboard")["data"]["likewise.json"];
    let dashboard: Value = serde_json::from_str(dashboard.as_str().unwrap()).unwrap();
    let original: Value =
        serde_json::from_str(&read("deploy/helm/likewise/files/likewise.json")).unwrap();
    assert_eq!(dashboard, original);
}
