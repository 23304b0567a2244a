//! The settings of public pages that a node refuses.

use std::path::Path;

use likewise::Config;
use likewise::config::settings::Settings;

fn config(text: &str) -> Result<Config, String> {
    let settings = Settings::parse(Path::new("FILE"), text);
    settings.and_then(Config::new).map_err(|error| error.to_string())
}

#[test]
fn a_setting_that_would_not_protect_is_refused_with_a_remedy() {
    for (text, expected) in [
        ("public = 'all'", "public is \"all\": use counts or likers"),
        ("private-kinds = ['vote:']", "private-kinds is \"vote:\": this limits only visitors"),
        (
            "visitor-prefixes = ['blog/']",
            "visitor-prefixes is \"blog/\": this limits only visitors",
        ),
        (
            "anonymous = true\nvisitor-prefixes = ['a/', '']",
            "an empty prefix would allow all posts",
        ),
        ("public = 'likers'\nprivate-kinds = ['a b']", "separate kinds by commas"),
        ("public = 'likers'\nprivate-kinds = 'a,b'", "line 2: invalid type"),
        ("kinds = []", "list the kinds, or unset it"),
        ("kinds = ['*']", "unset the list to allow all kinds"),
        ("kinds = ['Like']", "write \"like\""),
        ("anonymous-secret-file = 'f'", "set anonymous too"),
        ("anonymous = true\nanonymous-per-day = 0", "use 1 or more"),
        (
            "anonymous = true\ncluster = '127.0.0.1:1'",
            "set cluster-key-file or anonymous-secret-file",
        ),
    ] {
        let problem = config(text).unwrap_err();
        assert!(problem.contains(expected), "{text}: {problem}");
    }
}

#[test]
fn a_public_node_is_not_an_open_one() {
    let is_open = |line: &str| config(line).unwrap().access.is_open();
    assert!(is_open("kinds = ['like']"));
    assert!(!is_open("public = 'counts'") && !is_open("anonymous = true"));
}
