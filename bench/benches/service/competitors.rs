//! Other installed servers, for comparison.

use std::path::Path;

use likewise_harness::postgres;

use crate::{nginx, valkey};

/// The programs that speak the protocol of Redis, the preferred one first.
const PROGRAMS: [(&str, &str); 2] = [("Valkey", "valkey-server"), ("Redis", "redis-server")];

/// The installed servers, each with its name and version.
pub(crate) struct Competitors {
    /// Valkey, or Redis if Valkey is missing, and its program.
    pub(crate) valkey: Option<(String, &'static str)>,
    pub(crate) postgres: Option<String>,
    pub(crate) nginx: Option<String>,
}

impl Competitors {
    /// Finds the installed servers whose accounts can access `folder`, and prints those that are skipped.
    pub(crate) fn find(folder: &Path) -> Self {
        Self { valkey: Self::find_valkey(), postgres: find_postgres(folder), nginx: find_nginx() }
    }

    /// The same for Valkey alone.
    pub(crate) fn find_valkey() -> Option<(String, &'static str)> {
        let valkey = PROGRAMS.into_iter().find_map(|(name, program)| {
            Some((format!("{name} {}", valkey::version(program)?), program))
        });
        if valkey.is_none() {
            skip("Valkey: it is not installed");
        }
        valkey
    }
}

fn find_nginx() -> Option<String> {
    let nginx = nginx::version().map(|version| format!("nginx {version}"));
    if nginx.is_none() {
        skip("nginx: it is not installed");
    }
    nginx
}

/// The name and version of PostgreSQL, if it is installed and can access `folder`. Otherwise prints why it is skipped.
fn find_postgres(folder: &Path) -> Option<String> {
    let Some(version) = postgres::version() else {
        skip("PostgreSQL: it is not installed");
        return None;
    };
    if !postgres::can_access(folder) {
        skip(&format!(
            "PostgreSQL: it refuses to run as root, and other accounts can't access {}; set LIKEWISE_BENCH_FOLDER",
            folder.display()
        ));
        return None;
    }
    Some(format!("PostgreSQL {version}"))
}

pub(crate) fn skip(what: &str) {
    assert!(std::env::var_os("CI").is_none(), "CI must not skip {what}");
    println!("Skipped {what}.");
}
