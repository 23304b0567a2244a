//! The environment variables of the pods are valid settings of `likewise serve` with the expected values.

use std::collections::BTreeMap;
use std::net::ToSocketAddrs;

use clap::FromArgMatches;
use likewise::Config;
use likewise::args::{Args, Command, command};
use likewise::config::settings::Settings;
use serde_json::{Value, json};

use super::rendering::{Rendering, list, name, rendering, renderings, text};

/// The field of a pod into which Kubernetes copies the zone of its machine.
const ZONE_LABEL: &str = "metadata.labels['topology.kubernetes.io/zone']";

/// The `ConfigMap` that the guide for kustomize creates, and the file that it names.
const ACCESS_MAP: &str = "likewise-access";
const TOKENS_FILE: &str = "/etc/likewise/access/tokens";

/// The environment variables of the first pod, as the kubelet sets them.
pub(crate) fn variables(rendering: &Rendering) -> BTreeMap<String, String> {
    variables_of(rendering, 0, "10.0.0.1")
}

/// The environment variables of the pod with this number and address.
pub(crate) fn variables_of(
    rendering: &Rendering,
    number: u64,
    address: &str,
) -> BTreeMap<String, String> {
    let maps = rendering.all("ConfigMap");
    let mut variables = BTreeMap::new();
    for from in list(&rendering.node()["envFrom"]) {
        // The operator creates the Secrets, so their variables are unknown here.
        let Some(wanted) = from["configMapRef"]["name"].as_str() else { continue };
        let data = maps.iter().find(|map| name(map) == wanted).map(|map| &map["data"]);
        let data = data.and_then(Value::as_object).into_iter().flatten();
        variables.extend(data.map(|(name, value)| (name.clone(), text(value).to_owned())));
    }
    for variable in list(&rendering.node()["env"]) {
        let value = match (variable["value"].as_str(), &variable["valueFrom"]["fieldRef"]) {
            (Some(value), _) => value.to_owned(),
            (None, field) if field["fieldPath"] == "metadata.name" => {
                format!("{}-{number}", name(rendering.the("StatefulSet")))
            }
            (None, field) if field["fieldPath"] == "status.podIP" => address.to_owned(),
            (None, field) if field["fieldPath"] == "spec.nodeName" => format!("machine-{number}"),
            (None, field) if field["fieldPath"] == ZONE_LABEL => format!("zone-{number}"),
            (None, _) => panic!("unsupported source of a variable: {variable}"),
        };
        // A value can refer to the variables before it.
        let known = variables.iter();
        let value =
            known.fold(value, |value, (name, known)| value.replace(&format!("$({name})"), known));
        variables.insert(text(&variable["name"]).to_owned(), value);
    }
    variables
}

/// Parses the settings in these variables.
///
/// # Errors
/// The names of unknown variables.
fn settings(variables: &BTreeMap<String, String>) -> Result<Settings, Vec<String>> {
    let command = command();
    let serve = command.find_subcommand("serve").unwrap();
    let mut arguments = vec!["likewise".to_owned(), "serve".to_owned()];
    let mut unknown = Vec::new();
    for (name, value) in variables.iter().filter(|(name, _)| name.starts_with("LIKEWISE_")) {
        let mut known = serve.get_arguments();
        match known.find(|argument| argument.get_env().is_some_and(|env| env == name.as_str())) {
            Some(argument) => arguments.push(format!("--{}={value}", argument.get_long().unwrap())),
            None => unknown.push(name.clone()),
        }
    }
    if !unknown.is_empty() {
        return Err(unknown);
    }
    let matches = command.try_get_matches_from(arguments).unwrap_or_else(|error| panic!("{error}"));
    match Args::from_arg_matches(&matches).unwrap().command {
        Command::Serve(serve) => Ok(serve.settings),
        other => panic!("{other:?}"),
    }
}

/// The configuration of the pod with this number, after the operator has followed the guide.
pub(crate) fn config(rendering: &Rendering, number: u64) -> Config {
    let mut variables = variables_of(rendering, number, "10.0.0.1");
    if list(&rendering.node()["envFrom"]).any(|from| from["configMapRef"]["name"] == ACCESS_MAP) {
        variables.insert("LIKEWISE_TOKENS_FILE".to_owned(), TOKENS_FILE.to_owned());
    }
    let settings = settings(&variables);
    let settings = settings.unwrap_or_else(|unknown| panic!("{}: {unknown:?}", rendering.name));
    Config::new(settings).unwrap_or_else(|error| panic!("{}: {error}", rendering.name))
}

#[test]
fn every_pod_starts_with_valid_settings() {
    for rendering in renderings() {
        assert_eq!(rendering.node()["args"], json!(["serve"]));
        let (set, nodes) = (name(rendering.the("StatefulSet")), &rendering.set()["serviceName"]);
        for number in 0..rendering.replicas() {
            let config = config(&rendering, number);
            assert_eq!(config.name, format!("{set}-{number}"));
            let port = |name: &str| {
                let port = list(&rendering.node()["ports"]).find(|port| port["name"] == name)?;
                Some(u16::try_from(port["containerPort"].as_u64().unwrap()).unwrap())
            };
            assert_eq!(Some(config.http.port()), port("http"));
            assert_eq!(config.redis.map(|address| address.port()), port("redis"));
            assert!(config.redis.is_none_or(|address| address.ip().is_unspecified()));
            let cluster = config.cluster.unwrap();
            for name in ["cluster-tcp", "cluster-udp"] {
                assert_eq!(Some(cluster.bind.port()), port(name));
            }
            assert!(config.http.ip().is_unspecified() && cluster.bind.ip().is_unspecified());
            assert_eq!(cluster.advertise.as_deref(), Some("10.0.0.1:9293"));
            assert_eq!(cluster.join, [format!("{}:{}", text(nodes), cluster.bind.port())]);
        }
    }
}

#[test]
fn nodes_have_access_control_unless_the_values_open_them() {
    for rendering in renderings() {
        let is_requested = rendering.name == "helm-memory";
        let is_open = variables(&rendering).get("LIKEWISE_OPEN").is_some_and(|open| open == "true");
        assert_eq!(is_open, is_requested, "{}", rendering.name);
        assert_eq!(config(&rendering, 0).access.is_open(), is_requested, "{}", rendering.name);
    }
}

#[test]
fn data_is_on_the_volume_or_in_memory() {
    for rendering in renderings() {
        let mut mounts = list(&rendering.node()["volumeMounts"]);
        let data = mounts.find(|mount| mount["name"] == "data").map(|it| text(&it["mountPath"]));
        let config = config(&rendering, 0);
        assert_eq!(config.data.as_ref().and_then(|data| data.to_str()), data);
        assert_eq!(config.data.is_none(), rendering.name.ends_with("-memory"));
    }
}

#[test]
fn the_first_three_nodes_of_each_shard_are_its_voters() {
    for rendering in renderings() {
        let voters = config(&rendering, 0).voters.map(|voters| voters.names().to_vec());
        let set = name(rendering.the("StatefulSet"));
        let count = match rendering.name.as_str() {
            "kustomize-memory" | "helm-memory" => 0,
            "helm-single" => 1,
            _ => 3,
        };
        let first: Vec<String> = (0..count).map(|number| format!("{set}-{number}")).collect();
        assert_eq!(voters.unwrap_or_default(), first, "{}", rendering.name);
        assert!(count <= rendering.replicas(), "more voters than nodes");
    }
}

#[test]
fn a_write_has_two_copies_by_default() {
    for rendering in renderings() {
        let expected = match rendering.name.as_str() {
            "kustomize-memory" | "helm-memory" | "helm-single" => 1,
            "helm-everything" => 3,
            _ => 2,
        };
        for number in 0..rendering.replicas() {
            let copies = config(&rendering, number).copies.min_copies;
            assert_eq!(copies, expected, "{}", rendering.name);
        }
    }
}

#[test]
fn zones_are_set_only_on_request_and_then_bind_the_scheduler() {
    for rendering in renderings() {
        let expected = match rendering.name.as_str() {
            "kustomize-zones" | "helm-zones" => Some((2, "zone-0", "topology.kubernetes.io/zone")),
            "helm-everything" => Some((3, "machine-0", "kubernetes.io/hostname")),
            _ => None,
        };
        let variables = variables(&rendering);
        let zone = variables.get("LIKEWISE_ZONE").map(String::as_str);
        assert_eq!(zone, expected.map(|it| it.1), "{}", rendering.name);
        let required = list(&rendering.pod()["topologySpreadConstraints"])
            .find(|rule| rule["whenUnsatisfiable"] == "DoNotSchedule");
        let key = required.map(|rule| text(&rule["topologyKey"]));
        assert_eq!(key, expected.map(|it| it.2), "{}", rendering.name);
        let domains = required.and_then(|rule| rule["minDomains"].as_u64());
        assert_eq!(domains, expected.map(|it| it.0), "{}", rendering.name);
    }
}

#[test]
fn an_empty_node_without_voters_waits_for_other_nodes() {
    for rendering in renderings() {
        let expected = match rendering.name.as_str() {
            "kustomize-memory" | "helm-memory" => Some("3"),
            // The values have every setting.
            "helm-everything" => Some("4"),
            _ => None,
        };
        let variables = variables(&rendering);
        let found = variables.get("LIKEWISE_EXPECT_NODES").map(String::as_str);
        assert_eq!(found, expected, "{}", rendering.name);
    }
}

#[test]
fn a_pod_can_have_an_ipv6_address() {
    let rendering = rendering("helm-everything");
    let variables = variables_of(&rendering, 0, "fd00::7");
    let advertise = &variables["LIKEWISE_ADVERTISE"];
    let mut addresses = advertise.to_socket_addrs().unwrap();
    assert_eq!(addresses.next(), Some("[fd00::7]:9293".parse().unwrap()));
    assert_eq!(variables["LIKEWISE_HTTP"], "[::]:8080");
}

#[test]
fn an_unknown_variable_is_reported() {
    let mut variables = variables(&rendering("kustomize-base"));
    variables.insert("LIKEWISE_HTPP".to_owned(), "0.0.0.0:80".to_owned());
    assert_eq!(settings(&variables), Err(vec!["LIKEWISE_HTPP".to_owned()]));
}
