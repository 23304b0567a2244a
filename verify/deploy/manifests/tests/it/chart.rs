//! The chart has the settings and the version of the program, and its copied files are up to date.

use std::collections::BTreeSet;

use likewise::args::command;
use likewise_replica::limits::{PEERS_MAX, SHARDS_MAX};
use serde_json::Value;

use super::rendering::{documents, name, read, rendering, root};

/// Settings that the chart derives from other values, or that differ between nodes.
const EXCLUDED_SETTINGS: [&str; 29] = [
    "advertise",
    "advertise-http",
    "backup",
    "backup-keep",
    "cluster",
    "cluster-key-file",
    "cluster-name",
    "config",
    "data",
    "help",
    "faults-from-stdin",
    "http",
    "in-memory",
    "insecure",
    "join",
    "jwks-file",
    "monitoring",
    "name",
    "redis",
    "shard",
    "shards",
    "test-backup-tick",
    "test-join-timeout",
    "tls-certificate-file",
    "tls-key-file",
    "tokens-file",
    "until-stdin-ends",
    "voters",
    "zone",
];

fn schema() -> Value {
    serde_json::from_str(&read("deploy/helm/likewise/values.schema.json")).unwrap()
}

fn keys(object: &Value) -> BTreeSet<String> {
    object.as_object().unwrap().keys().cloned().collect()
}

#[test]
fn the_chart_has_exactly_the_settings_of_the_program() {
    let settings = &schema()["properties"]["settings"];
    assert_eq!(settings["additionalProperties"], false);
    let command = command();
    let serve = command.find_subcommand("serve").unwrap();
    let in_program: BTreeSet<String> = serve
        .get_arguments()
        .filter_map(|argument| argument.get_long().map(str::to_owned))
        .filter(|name| !EXCLUDED_SETTINGS.contains(&name.as_str()))
        .collect();
    let in_chart = keys(&settings["properties"]);
    let missing: Vec<&String> = in_program.difference(&in_chart).collect();
    assert!(missing.is_empty(), "values.schema.json lacks {missing:?}");
    let mut unknown = in_chart.difference(&in_program);
    assert_eq!(unknown.next(), None, "a setting of the chart is unknown to the program");
    let complete = documents("deploy/helm/likewise/ci/everything-values.yaml").remove(0);
    let mut possible = in_chart;
    // It has `auth.jwksSecret` instead.
    possible.remove("jwks-url");
    possible.remove("jwks-ca-file");
    // Its anonymous tokens are signed with the cluster key.
    possible.remove("anonymous-secret-file");
    assert_eq!(
        keys(&complete["settings"]),
        possible,
        "everything-values.yaml must have every setting"
    );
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
