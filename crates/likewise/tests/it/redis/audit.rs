//! The audit log names the token behind each deletion and export, on both ports, and never a user.

use likewise_harness::binary;

use super::client::{Client, node};
use crate::api::access::{line, token};

#[test]
fn deletions_and_exports_are_logged_with_the_name_of_the_token() {
    let tokens = tempfile::NamedTempFile::new().unwrap();
    let token = token("write");
    std::fs::write(&tokens, line("write", &token)).unwrap();
    let mut node = node(&["--tokens-file", tokens.path().to_str().unwrap()]);
    for (arguments, path) in [
        (&["delete", "hello"][..], "/v1/posts/hello"),
        (&["delete", "other", "--likes"], "/v1/posts/other/likes"),
        (&["erase", "secret-user"], "/v1/users/{user}"),
        (&["erase", "secret-user", "--likes"], "/v1/users/{user}/likes"),
        (&["export", "-"], "/v1/export"),
    ] {
        let mut command = binary::command();
        command.args(arguments).env("LIKEWISE_URL", &node.url).env("LIKEWISE_TOKEN", &token);
        assert!(command.output().unwrap().status.success(), "{arguments:?}");
        node.wait_for_log(&format!("path={path:?} token=\"write of a test\""));
    }
    let mut client = Client::of(&node);
    client.ask(&["AUTH", &token]);
    client.ask(&["UNLINK", "a\" b"]);
    node.wait_for_log(r#"command="DEL" post="a\" b" token="write of a test""#);
    assert_eq!(node.find_log(|line| line.contains("secret-user")), None);
}
