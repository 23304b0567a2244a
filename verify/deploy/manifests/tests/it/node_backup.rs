//! Nodes with a backup of their own: each has its own target, and the credentials.

use std::time::Duration;

use serde_json::json;

use super::rendering::{Rendering, list, rendering, renderings, text};
use super::settings::{variables, variables_of};

/// The longest time that a stopping node needs for its backup. It takes that long right after a crash.
const LAST_PIECE: Duration = Duration::from_secs(30);

/// The time that the backup adds to the stop of a node.
pub(crate) fn time_for_last_piece(rendering: &Rendering) -> Duration {
    if variables(rendering).contains_key("LIKEWISE_BACKUP") { LAST_PIECE } else { Duration::ZERO }
}

#[test]
fn nodes_get_a_target_and_credentials_only_on_request() {
    for rendering in renderings() {
        let is_requested = rendering.name.ends_with("-backup");
        let has_target = variables(&rendering).contains_key("LIKEWISE_BACKUP");
        assert_eq!(has_target, is_requested, "{}", rendering.name);
        let credentials = json!({ "secretRef": { "name": "likes-s3" } });
        let has_credentials = list(&rendering.node()["envFrom"]).any(|from| *from == credentials);
        assert_eq!(has_credentials, is_requested, "{}", rendering.name);
    }
}

#[test]
fn each_node_has_a_target_of_its_own() {
    for (name, prefix) in
        [("helm-backup", "s3://backups/likes"), ("kustomize-backup", "s3://YOUR-BUCKET/likes")]
    {
        let rendering = rendering(name);
        for number in 0..rendering.replicas() {
            let variables = variables_of(&rendering, number, "10.0.0.1");
            assert_eq!(variables["LIKEWISE_BACKUP"], format!("{prefix}/likewise-{number}"));
        }
    }
}

#[test]
fn the_values_of_the_backup_reach_the_nodes() {
    let rendering = rendering("helm-backup");
    let variables = variables(&rendering);
    assert_eq!(variables["LIKEWISE_BACKUP_KEEP"], "30d");
    assert_eq!(variables["AWS_ENDPOINT_URL"], "https://s3.example.org:9000");
    assert_eq!(variables["AWS_REGION"], "eu-central-1");

    let (folder, file) = variables["AWS_CA_BUNDLE"].rsplit_once('/').unwrap();
    let mut mounts = list(&rendering.node()["volumeMounts"]);
    let mount = mounts.find(|mount| mount["mountPath"] == folder).unwrap();
    let mut volumes = list(&rendering.pod()["volumes"]);
    let secret = &volumes.find(|volume| volume["name"] == mount["name"]).unwrap()["secret"];
    assert_eq!(text(&secret["secretName"]), "likes-s3-ca");
    assert_eq!(secret["items"], json!([{ "key": "ca.crt", "path": file }]));
}
