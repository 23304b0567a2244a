//! Warns of an environment variable that is nearly a setting.
//!
//! A node refuses an unknown flag, but it can't refuse an unknown variable. Other programs share the environment, and
//! Kubernetes sets variables such as `LIKEWISE_PORT` for a Service with our name.

use std::collections::BTreeSet;

use crate::{Config, args};

/// The variables of the client commands that look like the settings for tokens. Only a node without access control warns of them.
const OF_CLIENTS: [&str; 2] = ["LIKEWISE_TOKEN", "LIKEWISE_TOKEN_FILE"];

/// A setting with at least so many letters is recognized with two typing errors. A shorter one is recognized with one.
const LONG_NAME: usize = "LIKEWISEMINCOPIES".len();

/// A warning for each such variable of this process. A warning never has the value, which may be a secret.
#[must_use]
pub fn warnings(config: &Config) -> Vec<String> {
    let names = std::env::vars_os().filter_map(|(name, _)| name.into_string().ok());
    let is_for_clients =
        |name: &String| !config.access.is_open() && OF_CLIENTS.contains(&name.as_str());
    warnings_about(&names.filter(|name| !is_for_clients(name)).collect())
}

fn warnings_about(names: &BTreeSet<String>) -> Vec<String> {
    let program = args::command();
    let serve = program.find_subcommand("serve").expect("the program has this command");
    let settings: Vec<&str> =
        serve.get_arguments().filter_map(|flag| flag.get_env()?.to_str()).collect();
    let unknown = names.iter().filter(|name| !settings.contains(&name.as_str()));
    let warning = |name: &String| {
        let near =
            settings.iter().filter_map(|&setting| Some((typing_errors(name, setting)?, setting)));
        let (_, meant) = near.min().filter(|&(_, meant)| !names.contains(meant))?;
        Some(format!("the node ignores the variable {name}; did you mean {meant}?"))
    };
    unknown.filter_map(warning).collect()
}

/// How many typing errors turn a setting into this name, if they are few. Case, separators and a missing `_FILE` don't count.
fn typing_errors(name: &str, setting: &str) -> Option<usize> {
    let letters = |text: &str| text.to_uppercase().replace(['_', '-'], "");
    let name = letters(name);
    let setting = letters(setting);
    if setting.strip_suffix("FILE") == Some(&name) {
        return Some(0);
    }
    let errors_max = if setting.len() >= LONG_NAME { 2 } else { 1 };
    if name.len().abs_diff(setting.len()) > errors_max {
        return None;
    }
    Some(strsim::osa_distance(&name, &setting)).filter(|&errors| errors <= errors_max)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn warnings_for(names: &str) -> String {
        warnings_about(&names.split(' ').map(str::to_owned).collect()).concat()
    }

    #[test]
    fn a_near_miss_names_the_setting() {
        for (name, meant) in [
            ("LIKEWISE_MINCOPIES", "LIKEWISE_MIN_COPIES"),
            ("likewise_min-copies", "LIKEWISE_MIN_COPIES"),
            ("LIKWISE_ZONE", "LIKEWISE_ZONE"),
            ("LIKEWISE_EXPECTED_NODES", "LIKEWISE_EXPECT_NODES"),
            ("LIKEWISE_CLUSTER_KEY", "LIKEWISE_CLUSTER_KEY_FILE"),
            ("LIKEWISE_TOKEN_FILE", "LIKEWISE_TOKENS_FILE"),
            ("LIKEWISE_TOKEN", "LIKEWISE_TOKENS"),
        ] {
            assert!(
                warnings_for(name).ends_with(&format!("{name}; did you mean {meant}?")),
                "{name}"
            );
        }
    }

    #[test]
    fn settings_and_the_variables_of_other_programs_get_no_warning() {
        let names = "LIKEWISE_SHARD LIKEWISE_URL LIKEWISE_CA_FILE LIKEWISE_PORT LIKEWISE_SERVICE_HOST LIKEWISE_HOME PATH";
        assert_eq!(warnings_for(names), "");
        assert_eq!(warnings_for("LIKEWISE_CLUSTER_KEY LIKEWISE_CLUSTER_KEY_FILE"), "");
    }
}
