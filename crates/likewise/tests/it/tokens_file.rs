//! `likewise token --add-to`

use std::fs::{self, File};
use std::path::Path;
use std::process::Output;

use likewise_harness::binary;
use likewise_harness::command::run;
use likewise_harness::node::Node;

fn add(permission: &str, file: &Path) -> Output {
    binary::run(&["token", permission, "--add-to", file.to_str().unwrap()])
}

#[test]
fn each_added_token_is_accepted() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("tokens");
    let first = add("like", &file);
    assert!(first.stderr.starts_with(b"created the NEW file"), "{first:?}");
    // An editor may add a byte order mark, and drop the last line break.
    fs::write(&file, format!("\u{feff}{}", fs::read_to_string(&file).unwrap().trim_end())).unwrap();
    let second = add("admin", &file);
    assert!(second.stderr.starts_with(b"added the token"), "{second:?}");
    let node =
        Node::start("unused".as_ref(), &["--in-memory", "--tokens-file", file.to_str().unwrap()]);
    for made in [first, second] {
        let token = folder.path().join("token");
        fs::write(&token, made.stdout).unwrap();
        let ended = run(&node.url, &["like", "p", "ann", "--token-file", token.to_str().unwrap()]);
        assert_eq!(ended.code, Some(0), "{ended:?}");
    }
}

#[test]
fn a_mistake_prints_no_token_and_leaves_the_file_as_it_is() {
    let folder = tempfile::tempdir().unwrap();
    let tokens = folder.path().join("tokens");
    let key = folder.path().join("key");
    add("like", &tokens);
    binary::keygen(folder.path(), "key");
    for (permission, file) in [("lkie", &tokens), ("like", &key)] {
        let before = fs::read(file).unwrap();
        let ended = add(permission, file);
        assert!(!ended.status.success() && ended.stdout.is_empty(), "{ended:?}");
        assert_eq!(fs::read(file).unwrap(), before);
    }
    let before = fs::read(&tokens).unwrap();
    let appended = File::options().append(true).open(&tokens);
    let mut command = binary::command();
    command.args(["token", "like", "--add-to"]).arg(&tokens).stdout(appended.unwrap());
    assert!(!command.output().unwrap().status.success());
    assert_eq!(fs::read(&tokens).unwrap(), before);
}
