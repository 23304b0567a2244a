//! Settings: their precedence, and the errors for invalid ones.

use std::path::{Path, PathBuf};
use std::process::Output;

use likewise::Config;
use likewise::config::settings::Settings;
use likewise_harness::binary;
use likewise_harness::node::Node;
use likewise_replica::cluster::copies::{CopySettings, Storage};
use likewise_server::consistency::Consistency;

const LOCAL: Consistency = Consistency::Local;

fn file(text: &str) -> tempfile::NamedTempFile {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), text).unwrap();
    file
}

fn problem(text: &str) -> String {
    let file = file(text);
    let error = Config::load(&Settings::default(), Some(file.path())).unwrap_err().to_string();
    error.replace(&*file.path().to_string_lossy(), "FILE")
}

/// Runs `likewise serve` with settings that prevent it from starting.
fn serve(arguments: &[&str], variables: &[(&str, &str)]) -> Output {
    let mut command = binary::command();
    command.arg("serve").args(arguments).envs(variables.iter().copied()).output().unwrap()
}

#[test]
fn flags_override_the_file_and_the_file_overrides_the_defaults() {
    let file = file("name = 'filed'\nhttp = '127.0.0.1:1'\ndata = '/filed'\n");
    let typed = Settings { http: Some("127.0.0.1:2".to_owned()), ..Settings::default() };
    let config = Config::load(&typed, Some(file.path())).unwrap();
    assert_eq!(config.name, "filed");
    assert_eq!(config.http.port(), 2);
    assert_eq!(config.data, Some(PathBuf::from("/filed")));
    assert_eq!(config.connections_max, None);
}

#[test]
fn flags_override_variables_and_variables_override_the_file() {
    let file = file("durability = 'filed'");
    let path = file.path().to_str().unwrap();
    let stderr = |output: Output| String::from_utf8(output.stderr).unwrap();
    let variable = [("LIKEWISE_DURABILITY", "varied"), ("LIKEWISE_CONFIG", path)];
    for (arguments, variables, expected) in [
        (&["--durability", "flagged"][..], &variable[..], "flagged"),
        (&[], &variable, "varied"),
        (&[], &variable[1..], "filed"),
        (&["--config", path], &[], "filed"),
    ] {
        let output = serve(arguments, variables);
        assert_eq!(output.status.code(), Some(2));
        let message = stderr(output);
        let expected = format!("durability is {expected:?}: use always, interval or never");
        assert!(message.contains(&expected), "{message}");
    }
}

#[test]
fn invalid_limits_of_memory_and_nodes_are_explained() {
    for (text, expected) in [
        ("memory-max = '512'", "memory-max is \"512\": use a size of 64 MiB or more"),
        ("memory-max = 'lots'", "memory-max is \"lots\": use a size"),
        ("expect-nodes = 0", "expect-nodes is \"0\": use 1 to 256"),
        ("expect-nodes = 3", "expect-nodes is \"3\": set cluster too"),
    ] {
        assert!(problem(text).starts_with(expected), "{}", problem(text));
    }
}

#[test]
fn copies_that_a_node_cannot_make_are_refused() {
    let two = "min-copies = 2\ncluster = '127.0.0.1:1'";
    for (text, expected) in [
        ("min-copies = 0".to_owned(), "min-copies is \"0\": use 1 to 8"),
        ("min-copies = 9".to_owned(), "min-copies is \"9\": use 1 to 8"),
        ("min-copies = 2".to_owned(), "min-copies is \"2\": set cluster too"),
        (format!("{two}\nin-memory = true"), "min-copies is \"2\": unset in-memory"),
        (
            format!("{two}\ndurability = 'interval'"),
            "min-copies is \"2\": set durability to always",
        ),
        ("zone = ''".to_owned(), "zone is \"\": use 1 to 255 bytes"),
    ] {
        let problem = problem(&text);
        assert!(problem.starts_with(expected), "{text}: {problem}");
    }
}

#[test]
fn two_copies_without_voters_are_refused_with_a_line_to_paste() {
    let problem = problem("min-copies = 2\ncluster = '127.0.0.1:1'\nname = 'a'");
    assert!(problem.starts_with("min-copies is 2, which needs voters"), "{problem}");
    assert!(problem.contains("\n    --voters a,SECOND-NODE,THIRD-NODE\n"), "{problem}");
}

#[test]
fn only_a_node_that_syncs_each_write_counts_as_a_copy() {
    for (text, storage) in [
        ("", Storage::SyncedDisk),
        ("durability = 'interval'", Storage::Disk),
        ("durability = 'never'", Storage::Disk),
        ("in-memory = true", Storage::Memory),
    ] {
        let config = Config::load(&Settings::default(), Some(file(text).path())).unwrap();
        assert_eq!(config.copies, CopySettings { zone: None, min_copies: 1, storage }, "{text}");
    }
}

#[test]
fn a_small_memory_limit_has_small_buffers() {
    for (max, buffers) in [("64Mi", 8), ("256 MiB", 16), ("1.5gb", 64)] {
        let settings = Settings { memory_max: Some(max.to_owned()), ..Settings::default() };
        assert_eq!(Config::new(settings).unwrap().buffer_bytes_max, buffers << 20);
    }
}

#[test]
fn a_tilde_is_the_home_folder() {
    let file = file("data = '~/likes'\ntokens-file = '~/tokens'\nname = '~'");
    let config = Config::load(&Settings::default(), Some(file.path())).unwrap();
    let home = std::env::home_dir().unwrap();
    assert_eq!(config.data, Some(home.join("likes")));
    assert_eq!(config.access.tokens_file, Some(home.join("tokens")));
    assert_eq!(config.name, "~");
    let problem = problem("data = '~ann/likes'");
    assert_eq!(problem, "data is \"~ann/likes\": can't find this home folder; use the full path");
}

#[test]
fn a_data_folder_named_tilde_stays_in_use() {
    let folder = tempfile::tempdir().unwrap();
    assert!(Node::start(&folder.path().join("~/likes"), &[]).stop().success());
    let mut command = binary::command();
    command.current_dir(&folder).env("HOME", folder.path());
    command.args(["serve", "--data", "~/likes", "--http", "127.0.0.1:0", "--until-stdin-ends"]);
    assert!(command.output().unwrap().status.success());
    assert!(!folder.path().join("likes").exists());
}

#[test]
fn an_unknown_key_is_reported_with_its_file() {
    let problem = problem("http = '127.0.0.1:1'\nhtpp = '127.0.0.1:2'\n");
    assert!(problem.starts_with("settings file FILE, line 2: "), "{problem}");
    assert!(problem.contains("`htpp`") && problem.contains("`http`"), "{problem}");
    assert!(!problem.contains('\n'), "{problem}");
}

#[test]
fn a_very_long_key_is_reported_without_a_suggestion() {
    let problem = problem(&format!("{} = true", "in-memory".repeat(1_000)));
    assert!(problem.ends_with("`likewise serve --help` lists all settings"), "{problem}");
}

#[test]
fn a_mistake_in_the_file_is_reported_with_a_short_remedy() {
    for (text, expected) in [
        ("in_memory = true", "unknown setting `in_memory`; did you mean `in-memory`?"),
        ("port = 8080", "unknown setting `port`; `likewise serve --help` lists all settings"),
        ("http = 8080", "write the value as text in quotes"),
        ("join = 'a:1'", "write a list in square brackets, such as [\"a\", \"b\"]"),
    ] {
        let problem = problem(text);
        assert!(problem.ends_with(expected), "{text}: {problem}");
    }
}

#[test]
fn a_port_that_is_in_use_is_reported_with_its_flag() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let taken = listener.local_addr().unwrap().to_string();
    for flag in ["--http", "--redis", "--cluster"] {
        let flags = ["--in-memory", "--min-copies", "1", flag, &taken];
        let output = serve(&flags, &[("LIKEWISE_HTTP", "127.0.0.1:0")]);
        let message = String::from_utf8(output.stderr).unwrap();
        assert!(message.ends_with(&format!("choose another port with {flag}\n")), "{message}");
    }
}

#[test]
fn a_missing_or_malformed_file_is_reported() {
    let missing = Config::load(&Settings::default(), Some(Path::new("/not/there"))).unwrap_err();
    let message = missing.to_string();
    assert!(message.contains("/not/there") && message.contains("--config"), "{message}");
    let problem = problem("name = 'a'\nhttp = 8080");
    assert!(problem.starts_with("settings file FILE, line 2: "), "{problem}");
    assert!(self::problem("name").starts_with("settings file FILE, line 1: "));
}

#[test]
fn the_error_for_an_invalid_value_names_the_setting_and_says_what_to_do() {
    for (text, expected) in [
        ("http = '8080'", "http is \"8080\": use an IP address and a port"),
        ("http = 'example.org:80'", "http is \"example.org:80\": use an IP address"),
        ("erase-within = '1ms'", "erase-within is \"1ms\": use a time from 1s to 365days"),
        ("durability = 'sometimes'", "durability is \"sometimes\": use always, interval or never"),
        ("connections-max = 0", "connections-max is \"0\": use 1 or more"),
        ("idle-timeout = '0s'", "idle-timeout is \"0s\": use a time from 1s to 1h"),
        ("log-format = 'xml'", "log-format is \"xml\": use human or json"),
        ("log = 'loud'", "log is \"loud\": use error, warn"),
        ("name = ''", "name is \"\": use 1 to 255 bytes"),
        ("cluster-name = \"a\\nb\"", "cluster-name is \"a\\nb\": use 1 to 255 bytes"),
        ("data = ''", "data is \"\": set a folder"),
        ("cluster = 'here'", "cluster is \"here\": use an IP address and a port"),
        ("join = ['a:1']", "join is \"a:1\": set cluster too"),
        ("advertise = 'a:1'", "advertise is \"a:1\": set cluster too"),
        ("advertise-http = 'a:1'", "advertise-http is \"a:1\": set cluster too"),
        ("cluster-key-file = 'key'", "cluster-key-file is \"key\": set cluster too"),
        (
            "cluster = '10.0.0.1:1'",
            "cluster is \"10.0.0.1:1\": other machines can reach this address, so the cluster needs a key",
        ),
        (
            "cluster = '0.0.0.0:1'\ninsecure = true",
            "cluster is \"0.0.0.0:1\": this means all addresses",
        ),
        (
            "cluster = '127.0.0.1:1'\njoin = ['seed']",
            "join is \"seed\": use a host name or an IP address, and a port",
        ),
        ("cluster = '127.0.0.1:1'\njoin = [':1']", "join is \":1\": use a host name"),
        ("cluster = '127.0.0.1:1'\nadvertise = 'a:0'", "advertise is \"a:0\": use a host name"),
        (
            "cluster = '127.0.0.1:1'\njoin = ['10.0.0.2:1']",
            "join is \"10.0.0.2:1\": 10.0.0.2:1 can't reach this node at 127.0.0.1:1",
        ),
        ("tokens-file = ''", "tokens-file is \"\": set a file"),
        ("jwks-file = ''", "jwks-file is \"\": set a file"),
        ("jwt-issuer = 'i'", "jwt-issuer is \"i\": set jwks-file or jwks-url too"),
        (
            "jwt-audience = 'a'\ntokens-file = 't'",
            "jwt-audience is \"a\": set jwks-file or jwks-url too",
        ),
        (
            "jwt-issuer = ''\njwks-file = 'k'",
            "jwt-issuer is \"\": set the value that the JWTs have",
        ),
        ("consistency = 'strong'", "consistency is \"strong\": use local, quorum or linearizable"),
        ("consistency = 'quorum'", "consistency is \"quorum\": this needs voters; set voters too"),
        ("name = 'a'\nvoters = []", "voters is \"\": name at least one node"),
        ("name = 'a'\nvoters = ['a', 'a']", "voters is \"a,a\": \"a\" is there twice"),
        ("name = 'a'\nvoters = ['']", "voters is \"\": use 1 to 255 bytes"),
        ("name = 'a'\nvoters = [\"a\\nb\"]", "voters is \"a\\nb\": use 1 to 255 bytes"),
        ("name = 'a'\nvoters = ['b', 'a']", "voters is \"a,b\": set cluster too"),
        ("name = 'a'\nvoters = ['b']", "voters is \"b\": set cluster too"),
        (
            "name = 'a'\nvoters = ['a']\ndurability = 'interval'",
            "durability is \"interval\": this node, \"a\", is a voter, and power loss could undo what it has",
        ),
        (
            "name = 'a'\nvoters = ['a', 'b']\ncluster = '127.0.0.1:1'\ndurability = 'never'",
            "durability is \"never\": this node, \"a\", is a voter, and a crash of the machine could",
        ),
    ] {
        let problem = problem(text);
        assert!(problem.starts_with(expected), "{text}: {problem}");
    }
}

#[test]
fn a_budget_that_allows_nothing_is_refused() {
    for (text, expected) in [
        ("buffers-max = '64'", "buffers-max is \"64\": use a size of 8 MiB or more"),
        ("visitor-changes-per-day = 0", "visitor-changes-per-day is \"0\": use 1 or more"),
        ("visitor-work-per-minute = '0s'", "visitor-work-per-minute is \"0s\": use a time"),
    ] {
        let problem = problem(text);
        assert!(problem.starts_with(expected), "{text}: {problem}");
    }
}

#[test]
fn the_keys_of_an_issuer_come_from_one_place() {
    for (text, expected) in [
        ("jwks-url = 'a.example'", "jwks-url is \"a.example\": start it with https://"),
        (
            "jwks-url = 'https://a.example'\njwks-file = 'k'",
            "jwks-url is \"https://a.example\": set either this or jwks-file",
        ),
    ] {
        let problem = problem(text);
        assert!(problem.starts_with(expected), "{text}: {problem}");
    }
}

#[test]
fn cluster_settings_are_valid_with_a_cluster_address() {
    for text in [
        "cluster = 'localhost:0'\njoin = ['likes-0.likes:9293', '127.0.0.1:1', '[::1]:2']",
        "cluster = '0.0.0.0:9293'\nadvertise = '10.0.0.1:9293'\ncluster-key-file = 'key'\njoin = ['10.0.0.2:1']",
        "cluster = '10.0.0.1:9293'\ninsecure = true",
    ] {
        let file = file(&format!("{text}\nvoters = ['a', 'b', 'c']"));
        let config = Config::load(&Settings::default(), Some(file.path())).unwrap();
        assert!(config.cluster.is_some(), "{text}");
    }
    assert_eq!(Config::new(Settings::default()).unwrap().cluster, None);
}

#[test]
fn quorum_settings_are_valid_with_voters() {
    for (text, names, consistency) in [
        ("name = 'a'\nvoters = ['a']\nconsistency = 'quorum'", &["a"][..], Consistency::Quorum),
        ("name = 'a'\nvoters = ['a']\ndurability = 'never'\nin-memory = true", &["a"], LOCAL),
        (
            "name = 'd'\nvoters = ['c', 'a', 'b']\ncluster = 'localhost:0'\ndurability = 'interval'\nmin-copies = 1",
            &["a", "b", "c"],
            LOCAL,
        ),
    ] {
        let config = Config::load(&Settings::default(), Some(file(text).path())).unwrap();
        assert_eq!(config.voters.unwrap().names(), names, "{text}");
        assert_eq!(config.consistency, consistency, "{text}");
    }
    let config = Config::new(Settings::default()).unwrap();
    assert_eq!((config.voters, config.consistency), (None, LOCAL));
}

#[test]
fn voters_may_be_separated_by_commas_or_repeated() {
    // The error shows the value as it was parsed.
    let stderr = |output: Output| String::from_utf8(output.stderr).unwrap();
    let typed = serve(&["--name", "d", "--voters", "c,a", "--voters", "b"], &[]);
    assert!(stderr(typed).contains("voters is \"a,b,c\": set cluster too"));
    let varied = serve(&["--name", "d"], &[("LIKEWISE_VOTERS", "b,a")]);
    assert!(stderr(varied).contains("voters is \"a,b\": set cluster too"));
}

/// The data folder keeps the first name of its node, and this name is compared with the list of voters.
#[test]
fn the_name_in_the_data_folder_decides_whether_a_node_is_a_voter() {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().to_str().unwrap();
    assert!(Node::start(folder.path(), &[]).stop().success());
    let host = Settings::defaults().name.unwrap();
    let common = ["--data", data, "--http", "127.0.0.1:0", "--voters", &host];
    let refused = serve(&common, &[]);
    assert_eq!(refused.status.code(), Some(1), "{refused:?}");
    let message = String::from_utf8(refused.stderr).unwrap();
    assert!(message.contains("set cluster too") && message.contains("\"tested\""), "{message}");
}

#[test]
fn trace_settings_are_validated() {
    for (text, url, ratio) in [
        ("trace-endpoint = 'http://collector:4318'", "http://collector:4318/v1/traces", 1.0),
        (
            "trace-endpoint = 'http://[::1]:4318/'\ntrace-ratio = 0",
            "http://[::1]:4318/v1/traces",
            0.0,
        ),
        ("trace-endpoint = 'http://c/otlp'\ntrace-ratio = 0.25", "http://c/otlp/v1/traces", 0.25),
        ("trace-endpoint = 'http://c:1/v1/traces/'", "http://c:1/v1/traces", 1.0),
    ] {
        let config = Config::load(&Settings::default(), Some(file(text).path())).unwrap();
        let traces = config.traces.unwrap();
        assert_eq!((&*traces.url, traces.ratio.value()), (url, ratio), "{text}");
    }
    assert_eq!(Config::new(Settings::default()).unwrap().traces, None);
    let remedy = "use the address of a collector that accepts OTLP over http, such as";
    for wrong in [
        "collector:4318",
        "http://",
        "http://:4318",
        "http://c:port",
        "http://c:",
        "http://a@c:1",
        "http://c/?a",
        "http://c/#a",
        "ftp://c",
        "",
        "/v1/traces",
        "http://c d",
    ] {
        let problem = problem(&format!("trace-endpoint = {wrong:?}"));
        assert!(
            problem.starts_with(&format!("trace-endpoint is {wrong:?}: {remedy}")),
            "{problem}"
        );
    }
    let secure = problem("trace-endpoint = 'https://c:4318'");
    assert!(secure.contains("plain http only; use a collector on this machine"), "{secure}");
    for wrong in ["-0.1", "1.1", "nan", "inf"] {
        let problem = problem(&format!("trace-ratio = {wrong}"));
        assert!(problem.contains("use a share of all requests from 0 to 1"), "{problem}");
    }
    let typed = serve(&["--trace-ratio", "2"], &[]);
    assert!(String::from_utf8(typed.stderr).unwrap().contains("trace-ratio is \"2\": use a share"));
}

#[test]
fn in_memory_overrides_the_data_folder() {
    let settings = Settings {
        in_memory: Some(true),
        data: Some(PathBuf::from("/data")),
        ..Settings::default()
    };
    assert_eq!(Config::new(settings).unwrap().data, None);
    assert!(Config::new(Settings::default()).unwrap().data.is_some());
}

#[test]
fn help_shows_every_setting_with_its_real_default_and_variable() {
    let output = serve(&["--help"], &[]);
    assert!(output.status.success());
    let help = String::from_utf8(output.stdout).unwrap();
    let help = help.split_whitespace().collect::<Vec<_>>().join(" ");
    let defaults = Settings::defaults().table();
    assert!(defaults.len() >= 25, "only {} settings have a default", defaults.len());
    for (name, value) in defaults {
        let value = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let variable = name.to_uppercase().replace('-', "_");
        let shown = format!("[default: {value}] [env: LIKEWISE_{variable}]");
        let setting = help.split(&format!("--{name} ")).nth(1);
        let setting = setting.or_else(|| help.split(&format!("--{name}[")).nth(1));
        let first = setting.and_then(|rest| rest.split("[env:").next());
        let end = format!("[default: {value}] ");
        assert!(first.is_some_and(|first| first.ends_with(&end)), "--{name}: {help}");
        assert!(help.contains(&shown), "--{name}: {shown}");
    }
}

#[test]
fn the_example_file_is_valid_and_contains_the_defaults() {
    let example = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/likewise.example.toml");
    let mut settings = Settings::from_file(&example).unwrap();
    assert_eq!(settings.name, None, "the default depends on the host");
    assert_eq!(settings.expect_nodes, None, "a cluster with voters ignores this setting");
    let Settings { name, expect_nodes, .. } = Settings::defaults();
    (settings.name, settings.expect_nodes) = (name, expect_nodes);
    assert_eq!(settings, Settings::defaults());
}

#[test]
fn a_node_logs_its_settings_at_debug_level_and_json_on_request() {
    let folder = tempfile::tempdir().unwrap();
    drop(Node::start(folder.path(), &["--log", "debug"]));
    let refused = serve(
        &[
            "--log-format",
            "json",
            "--log",
            "debug",
            "--http",
            "203.0.113.1:1",
            "--open",
            "--in-memory",
        ],
        &[],
    );
    assert_eq!(refused.status.code(), Some(1));
    let message = String::from_utf8(refused.stderr).unwrap();
    let first: serde_json::Value = serde_json::from_str(message.lines().next().unwrap()).unwrap();
    assert_eq!(first["message"], "effective settings");
    assert!(first["config"].as_str().unwrap().contains("203.0.113.1:1"), "{first}");
}
