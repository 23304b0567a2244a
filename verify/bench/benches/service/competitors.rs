//! Other installed servers, for comparison.

use std::path::Path;

use crate::{postgres, redis};

/// The versions of the installed servers.
pub(crate) struct Competitors {
    pub(crate) redis: Option<String>,
    pub(crate) valkey: Option<String>,
    pub(crate) postgres: Option<String>,
    /// The servers that are skipped, with the reasons.
    skipped: Vec<String>,
}

impl Competitors {
    /// Finds the installed servers, and checks that their accounts can access `folder`.
    pub(crate) fn find(folder: &Path) -> Self {
        let mut skipped = Vec::new();
        let mut found = |name: &str, version: Option<String>| {
            if version.is_none() {
                skipped.push(format!("{name} (not installed)"));
            }
            version
        };
        let redis = found("Redis", redis::version("redis-server"));
        let valkey = found("Valkey", redis::version("valkey-server"));
        let mut postgres = found("PostgreSQL", postgres::version());
        if postgres.is_some() && !postgres::can_access(folder) {
            let folder = folder.display();
            skipped.push(format!(
                "PostgreSQL (it refuses to run as root, and other accounts can't access {folder}; set LIKEWISE_BENCH_FOLDER)"
            ));
            postgres = None;
        }
        assert!(
            skipped.is_empty() || std::env::var_os("CI").is_none(),
            "CI must not skip {skipped:?}"
        );
        Self { redis, valkey, postgres, skipped }
    }

    /// Prints the skipped servers.
    pub(crate) fn report(&self) {
        if !self.skipped.is_empty() {
            println!("Skipped: {}.\n", self.skipped.join(", "));
        }
    }
}
