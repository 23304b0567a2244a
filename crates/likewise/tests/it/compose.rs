//! Checks that the Dockerfile and the Compose files match the settings and commands of the program.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use clap::FromArgMatches;
use likewise::Config;
use likewise::args::{Args, Command, command};
use likewise_args::Command as Client;
use serde_json::Value;

/// The variables that the Dockerfile sets.
const OF_IMAGE: [(&str, &str); 2] = [("LIKEWISE_HTTP", "0.0.0.0:8080"), ("LIKEWISE_DATA", "/data")];

/// The variable that the manual and `make compose` put into `.env`.
const OF_OPERATOR: (&str, &str) = ("LIKEWISE_TOKENS_FILE", "/access/tokens");

/// The HTTP port of a container.
const HTTP_PORT: &str = "8080";

/// The port of a container for probes and metrics.
const MONITORING_PORT: &str = "8081";

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../deploy")
}

fn text(name: &str) -> String {
    std::fs::read_to_string(folder().join(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

fn yaml(name: &str) -> Value {
    serde_saphyr::from_str(&text(name)).unwrap()
}

fn words(list: &Value) -> Vec<&str> {
    list.as_array().into_iter().flatten().map(|word| word.as_str().unwrap()).collect()
}

fn services(compose: &Value) -> BTreeMap<&str, &Value> {
    let services = compose["services"].as_object().unwrap();
    services.iter().map(|(name, service)| (name.as_str(), service)).collect()
}

/// The services that run a node, by name.
fn nodes(compose: &Value) -> BTreeMap<&str, &Value> {
    let is_node =
        |(_, service): &(&str, &Value)| service["environment"]["LIKEWISE_NAME"].is_string();
    services(compose).into_iter().filter(is_node).collect()
}

/// The flag of `likewise serve` for each variable.
fn flags() -> BTreeMap<String, String> {
    let command = command();
    let serve = command.find_subcommand("serve").unwrap();
    let with_variable = serve.get_arguments().filter_map(|argument| {
        let variable = argument.get_env()?.to_str().unwrap().to_owned();
        Some((variable, argument.get_long().unwrap().to_owned()))
    });
    with_variable.collect()
}

/// Parses a command line as the program does.
fn parsed(line: &[String]) -> Command {
    let matches = command().try_get_matches_from(line).unwrap_or_else(|error| panic!("{error}"));
    Args::from_arg_matches(&matches).unwrap().command
}

/// Like [`parsed`], for a client command.
fn client(line: &[String]) -> Client {
    match parsed(line) {
        Command::Client(command) => *command,
        _ => panic!("not a client command: {line:?}"),
    }
}

#[test]
fn the_image_sets_existing_variables() {
    let dockerfile = text("Dockerfile");
    let flags = flags();
    for (variable, value) in OF_IMAGE {
        assert!(flags.contains_key(variable), "likewise serve has no variable {variable}");
        assert!(
            dockerfile.contains(&format!("{variable}={value}")),
            "the Dockerfile does not set {variable}"
        );
    }
    let (_, environment) = dockerfile.split_once("\nENV ").expect("the image has an environment");
    let (environment, _) = environment.split_once("\nUSER ").expect("the user follows");
    let set = environment.matches("LIKEWISE_").count();
    assert_eq!(set, OF_IMAGE.len(), "add the variable to the list in this test");
    let check = "CMD [\"/likewise\", \"health\"]";
    assert!(dockerfile.contains(check));
    let line = ["likewise", "health"].map(str::to_owned);
    assert!(matches!(client(&line), Client::Health(_)), "{check}");
    let argument = format!("ARG VERSION={}", env!("CARGO_PKG_VERSION"));
    assert!(dockerfile.contains(&argument), "the version in the Dockerfile differs");
}

#[test]
fn each_node_of_compose_has_valid_settings() {
    let compose = yaml("compose/compose.yaml");
    let flags = flags();
    let nodes = nodes(&compose);
    let names: BTreeSet<String> = nodes.keys().map(|name| (*name).to_owned()).collect();
    assert_eq!(names.len(), 3);
    for (name, service) in &nodes {
        let environment = service["environment"].as_object().unwrap().iter();
        let environment =
            environment.map(|(variable, value)| (variable.as_str(), value.as_str().unwrap()));
        let mut line = vec!["likewise".to_owned(), "serve".to_owned()];
        for (variable, value) in environment.chain(OF_IMAGE).chain([OF_OPERATOR]) {
            let flag = flags.get(variable);
            let flag =
                flag.unwrap_or_else(|| panic!("{name}: likewise serve has no variable {variable}"));
            line.push(format!("--{flag}={value}"));
        }
        let Command::Serve(arguments) = parsed(&line) else { panic!("not `serve`: {line:?}") };
        let config =
            Config::load(&arguments.settings, None).unwrap_or_else(|error| panic!("{error}"));
        assert_eq!(&config.name, name);
        assert_eq!(config.copies.min_copies, 2, "{name} must wait for two copies by default");
        let cluster = config.cluster.unwrap();
        assert_eq!(cluster.advertise.as_deref(), Some(format!("{name}:9293").as_str()));
        let joined: BTreeSet<String> =
            cluster.join.iter().map(|seed| seed.split(':').next().unwrap().to_owned()).collect();
        assert_eq!(joined, names, "{name} must join all nodes");
        let voters = service["environment"]["LIKEWISE_VOTERS"].as_str().unwrap().split(',');
        assert_eq!(voters.map(str::to_owned).collect::<BTreeSet<_>>(), names);
        let key = cluster.key_file.unwrap();
        let mounts = words(&service["volumes"]);
        assert!(mounts.contains(&format!("{name}:/data").as_str()), "{mounts:?}");
        let folder = format!(":{}:ro", key.parent().unwrap().display());
        assert!(mounts.iter().any(|mount| mount.ends_with(&folder)), "{mounts:?}");
        let published = cluster.advertise_http.unwrap();
        assert_eq!(words(&service["ports"]), [format!("{published}:{HTTP_PORT}")]);
        assert_eq!(config.monitoring.unwrap().to_string(), format!("0.0.0.0:{MONITORING_PORT}"));
        let url = format!("http://127.0.0.1:{MONITORING_PORT}");
        assert_eq!(
            words(&service["healthcheck"]["test"]),
            ["CMD", "/likewise", "health", "--url", &url]
        );
        assert_eq!(service["stop_grace_period"], "30s", "the manual documents 30s");
    }
}

#[test]
fn only_the_operator_chooses_who_gets_access() {
    let compose = yaml("compose/compose.yaml");
    for (name, node) in nodes(&compose) {
        assert!(node["environment"]["LIKEWISE_OPEN"].is_null(), "{name} is open");
        assert_eq!(words(&node["env_file"]), ["access.env"], "{name}");
        assert!(words(&node["volumes"]).contains(&"./access:/access:ro"), "{name}");
    }
    let flags = flags();
    for line in text("compose/access.env").lines().filter(|line| !line.starts_with('#')) {
        assert!(flags.contains_key(line), "{line} is not a variable without a value");
    }
}

#[test]
fn compose_creates_the_key_file_that_the_nodes_read() {
    let compose = yaml("compose/compose.yaml");
    let key = &compose["services"]["key"];
    let line = [vec!["likewise"], words(&key["command"])].concat();
    let line: Vec<String> = line.into_iter().map(str::to_owned).collect();
    let Command::Keygen(arguments) = parsed(&line) else { panic!("not `keygen`: {line:?}") };
    // A second `up` must neither fail nor replace the key.
    assert!(arguments.keep);
    let file = arguments.file.unwrap();
    assert_eq!(words(&key["volumes"]), [format!("key:{}", file.parent().unwrap().display())]);
    for (name, node) in nodes(&compose) {
        let read = node["environment"]["LIKEWISE_CLUSTER_KEY_FILE"].as_str().unwrap();
        assert_eq!(Path::new(read).file_name(), file.file_name(), "{name}");
        let condition = &node["depends_on"]["key"]["condition"];
        assert_eq!(condition, "service_completed_successfully", "{name}");
    }
}

#[test]
fn compose_publishes_ports_on_loopback_and_drops_all_capabilities() {
    let compose = yaml("compose/compose.yaml");
    let volumes = compose["volumes"].as_object().unwrap();
    for (name, service) in services(&compose) {
        for port in words(&service["ports"]) {
            assert!(port.starts_with("127.0.0.1:"), "{name} publishes {port} on other interfaces");
        }
        assert_eq!(words(&service["cap_drop"]), ["ALL"], "{name}");
        assert_eq!(words(&service["security_opt"]), ["no-new-privileges:true"], "{name}");
        // Grafana writes to its own root file system.
        let is_read_only = service["read_only"].as_bool() == Some(true);
        assert!(is_read_only || name == "grafana", "{name} has a writable root file system");
        for mount in words(&service["volumes"]) {
            let source = mount.split(':').next().unwrap();
            let exists = match source.starts_with('.') {
                true => folder().join("compose").join(source).exists(),
                false => volumes.contains_key(source),
            };
            assert!(exists, "{name} mounts {source}, which does not exist");
        }
    }
}

#[test]
fn prometheus_scrapes_every_node_and_reads_the_alerts() {
    let compose = yaml("compose/compose.yaml");
    let prometheus = yaml("compose/prometheus.yml");
    let scraped = &prometheus["scrape_configs"][0];
    // The alerts select by this job.
    assert_eq!(scraped["job_name"], "likewise");
    let targets = words(&scraped["static_configs"][0]["targets"]);
    let expected = nodes(&compose).into_keys().map(|name| format!("{name}:{MONITORING_PORT}"));
    assert_eq!(targets, expected.collect::<Vec<_>>());
    let mounts = words(&compose["services"]["prometheus"]["volumes"]);
    for file in words(&prometheus["rule_files"]) {
        let mount = format!("../helm/likewise/files/{file}:/etc/prometheus/{file}:ro");
        assert!(mounts.contains(&mount.as_str()), "{mounts:?}");
    }
    let source = yaml("compose/grafana/provisioning/datasources/prometheus.yml");
    assert_eq!(source["datasources"][0]["url"], "http://prometheus:9090");
}
