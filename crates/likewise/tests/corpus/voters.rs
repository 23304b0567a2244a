//! What a release has stored about its voters: the file `voters`.
//!
//! [`super::release_recording`] makes these recordings.

use std::path::Path;

use likewise_harness::node::Setup;

use super::folder::unpack;
use super::release::{releases, send};
use super::release_recording::record_voter;
use super::version::Version;

/// The name of the recorded node, and of its folder. The node was its own sole voter.
pub(crate) const VOTER: &str = "voter";

/// The path of the like that the node has confirmed.
pub(crate) const LIKE: &str = "/v1/posts/hello/likes/ann";

/// The recorded node with a list of voters.
pub(crate) fn with_voters(folder: &Path, voters: &str) -> Setup {
    Setup::new(VOTER, folder).with(&["--voters", voters])
}

#[test]
fn a_voter_takes_its_noted_list_and_refuses_a_foreign_one() {
    let scratch = tempfile::tempdir().unwrap();
    let this = Version { name: "this release".to_owned(), folder: scratch.path().join("this") };
    record_voter(&this, scratch.path());
    // Releases before 0.10.0 have no such file.
    let recorded = releases().into_iter().filter(|release| release.file(VOTER).exists());
    for release in recorded.chain([this]) {
        let folder = tempfile::tempdir().unwrap();
        let foreign = with_voters(folder.path(), "x,y,z");
        unpack(&release, VOTER, &foreign.data);
        let refusal = foreign.node().try_start().unwrap_err();
        let expected = format!("drops most of the earlier voters \"{VOTER}\"");
        assert!(refusal.contains(&expected), "{}: {refusal}", release.name);

        let node = with_voters(folder.path(), VOTER).start();
        node.wait_until_voting();
        let (status, like) = send(&node, "GET", &format!("{LIKE}?consistency=quorum"), None);
        assert_eq!((status, &like["liked"]), (200, &true.into()), "{}: {like}", release.name);
    }
}
