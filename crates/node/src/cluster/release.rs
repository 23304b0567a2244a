//! Refuses a peer whose release is too old, although the peer speaks a known version of the protocol.
//!
//! Several releases can share a version of the protocol and still send different queries. A node answers only the
//! queries of its own release and of the previous one. An older peer would join, and its reads from other shards would
//! fail.

/// The major and the minor number of the previous release, which is the oldest release that a peer may run.
const PREVIOUS: (u64, u64) = (0, 4);

/// A peer runs a release before the previous one.
#[derive(Debug, thiserror::Error)]
#[error(
    "the node {name} runs release {release}, and this node needs {major}.{minor}.0 or later; update all nodes to \
     {major}.{minor}.0 first, or stop all nodes and start them with this release",
    major = PREVIOUS.0,
    minor = PREVIOUS.1
)]
pub(crate) struct OldRelease {
    name: String,
    release: String,
}

/// Checks the release that the peer `name` has told in its hello.
///
/// Every old release tells its numbers in the usual form. So a release that can't be read is a later one, and is accepted.
pub(crate) fn check(name: &str, release: &str) -> Result<(), OldRelease> {
    match major_and_minor(release) {
        Some(numbers) if numbers < PREVIOUS => {
            Err(OldRelease { name: name.to_owned(), release: release.to_owned() })
        }
        _ => Ok(()),
    }
}

fn major_and_minor(release: &str) -> Option<(u64, u64)> {
    let mut numbers = release.split('.');
    Some((numbers.next()?.parse().ok()?, numbers.next()?.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_releases_before_the_previous_one_are_refused() {
        for release in ["0.1.0", "0.3.0", "0.3.12-rc.1"] {
            assert!(check("a", release).is_err(), "{release}");
        }
        for release in ["0.4.0", "0.4.1", env!("CARGO_PKG_VERSION"), "0.10.0", "1.0.0", "next"] {
            assert!(check("a", release).is_ok(), "{release}");
        }
    }
}
