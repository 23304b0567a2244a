//! The Helm chart knows each setting of `serve`. The chart's other tests need Helm, and are in `verify/deploy/manifests`.

use std::collections::BTreeSet;

use likewise::args::command;
use serde_json::Value;

const SCHEMA: &str = include_str!("../../../../deploy/helm/likewise/values.schema.json");
const EVERYTHING: &str = include_str!("../../../../deploy/helm/likewise/ci/everything-values.yaml");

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

#[test]
fn the_chart_has_exactly_the_settings_of_the_program() {
    let schema: Value = serde_json::from_str(SCHEMA).unwrap();
    let settings = &schema["properties"]["settings"];
    assert_eq!(settings["additionalProperties"], false);
    let command = command();
    let serve = command.find_subcommand("serve").unwrap();
    let in_program: BTreeSet<&str> = serve
        .get_arguments()
        .filter_map(|argument| argument.get_long())
        .filter(|name| !EXCLUDED_SETTINGS.contains(name))
        .collect();
    let in_chart = names_in(&settings["properties"]);
    let missing = Vec::from_iter(in_program.difference(&in_chart));
    assert!(missing.is_empty(), "add {missing:?} to deploy/helm/likewise/values.schema.json");
    let unknown = Vec::from_iter(in_chart.difference(&in_program));
    assert!(unknown.is_empty(), "values.schema.json has {unknown:?}, which `serve` does not know");

    let everything: Value = serde_saphyr::from_str(EVERYTHING).unwrap();
    let mut possible = in_chart;
    // The file has `auth.jwksSecret` instead.
    possible.remove("jwks-url");
    possible.remove("jwks-ca-file");
    // The file's anonymous tokens are signed with the cluster key.
    possible.remove("anonymous-secret-file");
    let in_everything = names_in(&everything["settings"]);
    let differing = Vec::from_iter(possible.symmetric_difference(&in_everything));
    assert!(
        differing.is_empty(),
        "deploy/helm/likewise/ci/everything-values.yaml must have every setting, but differs in {differing:?}"
    );
}

fn names_in(object: &Value) -> BTreeSet<&str> {
    object.as_object().unwrap().keys().map(String::as_str).collect()
}
