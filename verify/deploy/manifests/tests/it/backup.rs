//! The pod of `backup`: its command line is valid, and it can reach the nodes and the target, and be scraped.

use std::time::Duration;

use likewise_args::Command;
use likewise_args::backup::BackupArgs;
use serde_json::{Value, json};

use super::helm_test::parse;
use super::rendering::{Rendering, backup, list, name, rendering, rendering_names, text};
use super::security::violations;
use super::services::{matches, node_labels, ports, selects};

fn template(backup: &Rendering) -> &Value {
    &backup.the("Deployment")["spec"]["template"]
}

fn arguments(backup: &Rendering) -> BackupArgs {
    match parse(&template(backup)["spec"]["containers"][0]) {
        Command::Backup(arguments) if arguments.follow => arguments,
        other => panic!("{other:?}"),
    }
}

fn egress(backup: &Rendering) -> Vec<String> {
    list(&backup.the("NetworkPolicy")["spec"]["egress"]).flat_map(ports).collect()
}

#[test]
fn only_a_target_turns_backups_on() {
    let mut names = rendering_names();
    names.retain(|name| !backup(name).objects.is_empty());
    assert_eq!(names, ["helm-everything", "helm-shards"]);
}

#[test]
fn a_backup_to_s3_has_its_settings_secrets_and_ports() {
    let backup = backup("helm-everything");
    let BackupArgs { file, settings, node, .. } = arguments(&backup);
    assert_eq!(file.to_str(), Some("s3://backups/likes"));
    let times = [settings.interval, settings.patience, settings.full_every, settings.keep];
    assert_eq!(times, [2, 60, 12 * 3_600, 30 * 86_400].map(Duration::from_secs));
    let urls = [0, 1, 2].map(|number| format!("https://likes-{number}.likes-nodes.likes.svc:8080"));
    assert_eq!(node.url, urls.join(","));

    let pod = &template(&backup)["spec"];
    assert_eq!(violations(pod), [""; 0]);
    assert_eq!(pod["serviceAccountName"], name(backup.the("ServiceAccount")));
    let container = &pod["containers"][0];
    assert_eq!(container["envFrom"], json!([{ "secretRef": { "name": "likes-s3" } }]));
    let bundle = list(&container["env"]).find(|env| env["name"] == "AWS_CA_BUNDLE").unwrap();
    let files = [node.ca_file.unwrap(), node.token_file.unwrap(), text(&bundle["value"]).into()];
    let secrets = files.map(|file| {
        let folder = file.parent().unwrap().to_str().unwrap();
        let mount = list(&container["volumeMounts"]).find(|it| it["mountPath"] == folder).unwrap();
        let volume = list(&pod["volumes"]).find(|it| it["name"] == mount["name"]).unwrap();
        (text(&volume["secret"]["secretName"]), list(&volume["secret"]["items"]).count())
    });
    assert_eq!(secrets, [("likes-tls", 1), ("likes-backup", 0), ("likes-s3-ca", 1)]);
    assert_eq!(egress(&backup), ["53/UDP", "53/TCP", "8080/TCP", "9000/TCP", "443/TCP"]);
}

#[test]
fn a_backup_to_a_volume_has_the_defaults_of_the_program_and_reaches_only_nodes() {
    let backup = backup("helm-shards");
    let BackupArgs { file, settings, node, .. } = arguments(&backup);
    let Command::Backup(default) = parse(&json!({ "args": ["backup", "--follow", "target"] }))
    else {
        unreachable!("it is that command")
    };
    let [settings, default] =
        [settings, default.settings].map(|of| [of.interval, of.full_every, of.keep, of.patience]);
    assert_eq!(settings, default);
    assert_eq!(node.url.split(',').count(), 9);
    for set in rendering("helm-shards").all("StatefulSet") {
        assert!(
            node.url.contains(&format!("http://{}-1.likewise-nodes.likes.svc:8080", name(set)))
        );
    }
    let pod = &template(&backup)["spec"];
    let is_backup = |part: &&Value| part["name"] == "backup";
    let mount = list(&pod["containers"][0]["volumeMounts"]).find(is_backup).unwrap();
    assert!(file.starts_with(text(&mount["mountPath"])));
    let volume = list(&pod["volumes"]).find(is_backup).unwrap();
    assert_eq!(volume["persistentVolumeClaim"]["claimName"], "likes-backups");
    assert_eq!(egress(&backup), ["53/UDP", "53/TCP", "8080/TCP"]);
}

#[test]
fn policies_and_services_tell_the_backup_from_the_nodes() {
    let (backup, nodes) = (backup("helm-everything"), rendering("helm-everything"));
    let labels = &template(&backup)["metadata"]["labels"];
    let policy = &backup.the("NetworkPolicy")["spec"];
    assert!(matches(&backup.the("Deployment")["spec"]["selector"], labels));
    assert!(matches(&policy["podSelector"], labels));
    assert!(matches(&policy["egress"][1]["to"][0]["podSelector"], node_labels(&nodes)));
    assert!(!nodes.all("Service").iter().any(|it| selects(&it["spec"]["selector"], labels)));
    let mut clients = list(&nodes.the("NetworkPolicy")["spec"]["ingress"][0]["from"]);
    assert!(
        clients
            .any(|client| client["podSelector"].is_object()
                && matches(&client["podSelector"], labels))
    );
}

#[test]
fn prometheus_scrapes_the_port_for_metrics() {
    let backup = backup("helm-everything");
    let (service, monitor) = (backup.the("Service"), &backup.the("ServiceMonitor")["spec"]);
    assert!(matches(&monitor["selector"], &service["metadata"]["labels"]));
    assert!(selects(&service["spec"]["selector"], &template(&backup)["metadata"]["labels"]));
    let (endpoint, port) = (&monitor["endpoints"][0], &service["spec"]["ports"][0]);
    assert_eq!(endpoint["port"], port["name"]);
    assert_eq!(endpoint["relabelings"][0]["replacement"], "likewise-backup");
    let number = arguments(&backup).settings.metrics.unwrap().port();
    let expected = json!([{ "name": port["targetPort"], "containerPort": number }]);
    assert_eq!(template(&backup)["spec"]["containers"][0]["ports"], expected);
    assert_eq!(ports(&backup.the("NetworkPolicy")["spec"]["ingress"][0]), ["metrics/TCP"]);
}
