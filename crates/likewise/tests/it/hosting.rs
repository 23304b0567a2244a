//! A node at a host: the port in a variable, a data folder that does not last, and several sites.

use std::path::Path;

use likewise::Config;
use likewise::config::settings::Settings;
use likewise_harness::binary;
#[cfg(target_os = "linux")]
use likewise_harness::node::Node;
use likewise_harness::node::Setup;

#[test]
fn an_address_can_name_the_variable_with_its_port() {
    for address in ["127.0.0.1:$PORT", "localhost:${PORT}"] {
        let flags = ["--in-memory", "--redis", address];
        let setup = Setup::single(Path::new("unused")).with(&flags).under(&["env", "PORT=0"]);
        let mut node = setup.start();
        assert!(node.wait_for_log("redis ").contains("redis://127.0.0.1:"));

        let (_, port) = node.url.rsplit_once(':').unwrap();
        let mut health = binary::command();
        health.args(["health", "--url", "http://127.0.0.1:$PORT/"]).env("PORT", port);
        assert!(health.output().unwrap().status.success());
    }
}

#[test]
fn a_variable_without_a_port_is_refused_by_its_name() {
    for (variable, cause) in [("OTHER", "PORT is not set"), ("PORT", "PORT is \"web\"")] {
        let mut serve = binary::command();
        serve.args(["serve", "--http", "127.0.0.1:$PORT"]).env_remove("PORT").env(variable, "web");
        let ended = serve.output().unwrap();
        let error = String::from_utf8(ended.stderr).unwrap();
        assert!(ended.status.code() == Some(2) && error.contains(cause), "{error}");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_data_folder_in_memory_gets_a_warning() {
    let folder = tempfile::tempdir_in("/dev/shm").unwrap();
    let warning = Node::start(folder.path(), &[]).wait_for_log("WARNING");
    assert!(warning.contains("tmpfs") && warning.contains("--data"), "{warning}");
}

#[test]
fn several_sites_with_one_prefix_get_a_warning() {
    let warns = |origins: &str, prefixes: &str| {
        let list = |text: &str| Some(text.split(' ').map(str::to_owned).collect());
        let settings = Settings {
            anonymous: Some(true),
            cors_origins: list(origins),
            visitor_prefixes: list(prefixes),
            ..Settings::default()
        };
        Config::new(settings).unwrap().warnings().concat().contains("share their likes")
    };
    assert!(warns("https://one.example https://two.example", "blog/"));
    assert!(warns(
        "https://one.example https://two.one.example https://three.example",
        "one/ two/"
    ));
    assert!(!warns("https://one.example https://two.example", "one/ two/"));
    let one_site =
        "https://one.example https://www.one.example http://localhost:1313 http://127.0.0.1:4000";
    assert!(!warns(one_site, "blog/"));
}
