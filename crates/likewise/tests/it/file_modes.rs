//! Other accounts of the machine can't read the files that have likes.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use likewise_harness::binary;
use likewise_harness::command::output;
use likewise_harness::node::Setup;

/// Runs the program with a umask that hides nothing.
const WITHOUT_UMASK: [&str; 4] = ["sh", "-c", "umask 0 && exec \"$@\"", "sh"];

fn mode(path: &Path) -> u32 {
    path.metadata().unwrap().permissions().mode() & 0o777
}

#[test]
fn a_new_data_folder_and_all_copies_of_its_likes_are_for_their_owner_only() {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().join("data");
    let mut node = Setup::single(&data).under(&WITHOUT_UMASK).start();
    output(&node.url, &["like", "p", "ann"]);
    let url = node.url.clone();
    let assert_private = |words: &[&str], name: &str| {
        let file = folder.path().join(name);
        let mut command = Command::new(WITHOUT_UMASK[0]);
        command.args(&WITHOUT_UMASK[1..]).arg(binary::path()).args(words).arg(&file);
        let ended = binary::without_settings(command).env("LIKEWISE_URL", &url).output().unwrap();
        assert!(ended.status.success(), "{ended:?}");
        assert_eq!(mode(&file), 0o600, "{words:?}");
    };
    assert_private(&["export"], "likes.jsonl");
    assert_private(&["backup"], "likes.backup");
    node.stop();
    assert_private(&["data", "salvage", data.to_str().unwrap()], "salvaged.backup");
    assert_eq!(mode(&data), 0o700);
}

/// Such a folder is a volume of a container, or the folder of an earlier release.
#[test]
fn the_files_in_an_existing_folder_are_for_their_owner_only() {
    let folder = tempfile::tempdir().unwrap();
    fs::set_permissions(folder.path(), fs::Permissions::from_mode(0o755)).unwrap();
    let mut node = Setup::single(folder.path()).under(&WITHOUT_UMASK).start();
    output(&node.url, &["like", "p", "ann"]);
    node.stop();
    let files = fs::read_dir(folder.path()).unwrap().map(|entry| entry.unwrap().path());
    let files: Vec<_> = files.filter(|file| file.metadata().unwrap().len() > 0).collect();
    assert!(files.iter().any(|file| file.extension().is_some_and(|ending| ending == "log")));
    for file in files {
        assert_eq!(mode(&file), 0o600, "{}", file.display());
    }
}
