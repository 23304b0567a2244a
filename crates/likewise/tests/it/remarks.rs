//! What responses and commands say when a request succeeds without the effect that the user may expect.

use std::fs::File;
use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Output, Stdio};

use likewise_harness::binary;
use likewise_harness::command::{output, run, run_with_input};
use likewise_harness::log::Log;
use likewise_harness::node::{Node, ONE_COPY, Setup};
use likewise_harness::process::Process;
use likewise_harness::wait::TIMEOUT;
use rustix::fs::{Mode, OFlags, open};
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
use serde_json::Value;

use crate::api::client::Served;
use crate::copies;

fn in_memory() -> Node {
    Node::start("unused".as_ref(), &["--in-memory"])
}

/// Runs a command that must succeed, with a terminal as its standard error. Returns what the terminal shows.
#[track_caller]
pub(crate) fn remark(node: &Node, command: &str) -> String {
    at_terminal(node, command, Command::stderr)
}

/// The same for the output that `attach` sets.
#[track_caller]
fn at_terminal(
    node: &Node,
    command: &str,
    attach: fn(&mut Command, File) -> &mut Command,
) -> String {
    let (ended, shown) = ended_at_terminal(node, command, attach);
    assert!(ended.status.success(), "{ended:?}: {shown}");
    shown
}

/// The same for a command that may fail.
fn ended_at_terminal(
    node: &Node,
    command: &str,
    attach: fn(&mut Command, File) -> &mut Command,
) -> (Output, String) {
    let controller = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).unwrap();
    grantpt(&controller).unwrap();
    unlockpt(&controller).unwrap();
    let flags = OFlags::RDWR | OFlags::NOCTTY | OFlags::CLOEXEC;
    let name = ptsname(&controller, Vec::new()).unwrap();
    let mut terminal = File::from(open(name.as_c_str(), flags, Mode::empty()).unwrap());
    let mut program = binary::command();
    program.args(command.split(' ')).env("LIKEWISE_URL", &node.url);
    let ended = attach(&mut program, terminal.try_clone().unwrap()).output().unwrap();
    // A terminal has no end of file, so a zero byte marks the end of the command's text.
    terminal.write_all(&[0]).unwrap();
    let shown = BufReader::new(File::from(controller)).split(0).next().unwrap().unwrap();
    let shown = String::from_utf8(shown).unwrap().replace("\r\n", "\n");
    (ended, shown)
}

#[test]
fn a_like_that_loses_names_the_choice_and_the_version_that_switch_it() {
    let served = Served::start();
    let vote = |query: &str| served.client().put(&format!("/v1/posts/p/likes/ann?{query}")).json();
    assert_eq!(vote("kind=vote:up&seen=0")["choice"], Value::Null);
    let lost = vote("kind=vote:down&seen=1");
    assert_eq!((&lost["liked"], &lost["choice"]), (&false.into(), &"vote:up".into()));
    let switched = vote(&format!("kind=vote:down&seen={}", lost["version"]));
    assert_eq!((&switched["liked"], &switched["choice"]), (&true.into(), &Value::Null));
    // In the other direction, the version of the previous choice is enough, and the new choice has a time.
    let back = vote(&format!("kind=vote:up&seen={}", switched["version"]));
    assert!(back["replaced"] == "vote:down" && back["at"].is_string(), "{back}");
}

#[test]
fn a_click_from_before_a_clear_is_called_void_and_a_late_click_is_not() {
    let served = Served::start();
    let mut client = served.client();
    let path = |seen: &Value| format!("/v1/posts/p/likes/ann?seen={seen}");
    client.delete("/v1/posts/p");
    client.put("/v1/posts/p");
    // After a reopening, versions count time in large steps, so these clears come at the same moment.
    for _ in 0..3 {
        let seen = client.get("/v1/posts/p/likes/ann").json()["version"].clone();
        client.delete("/v1/posts/p/likes");
        let void = client.put(&path(&seen)).json();
        assert_eq!((&void["liked"], &void["void"]), (&false.into(), &true.into()));
        let liked = client.put(&path(&void["version"])).json();
        assert_eq!((&liked["liked"], &liked["void"]), (&true.into(), &Value::Null));
        assert_eq!(client.delete(&path(&seen)).json()["void"], true);
        client.delete(&path(&liked["version"]));
        assert_eq!(client.put(&path(&void["version"])).json()["void"], Value::Null);
    }
}

#[test]
fn a_click_without_effect_says_why() {
    let node = in_memory();
    assert_eq!(remark(&node, "like p ann --kind vote:up --seen 0"), "");
    let lost = remark(&node, "like p ann --kind vote:down --seen 1");
    assert!(lost.contains("choice is vote:up") && lost.ends_with("with seen=2\n"), "{lost}");
    remark(&node, "delete p --likes");
    assert!(remark(&node, "like p bob --seen 0").contains("before a clear"));
}

#[test]
fn a_deletion_counts_the_likes_of_all_kinds_also_without_a_terminal() {
    let node = in_memory();
    output(&node.url, &["like", "p", "ann"]);
    output(&node.url, &["like", "p", "ann", "--kind", "heart"]);
    assert_eq!(output(&node.url, &["delete", "p"]), "p is deleted, with 2 likes\n");
    assert_eq!(output(&node.url, &["delete", "p"]), "p is deleted, with 0 likes\n");
}

#[test]
fn a_deletion_says_when_it_has_removed_the_likes_and_how_to_undo_it() {
    let node = in_memory();
    output(&node.url, &["like", "p", "ann"]);
    output(&node.url, &["like", "p", "ann", "--kind", "heart"]);
    assert!(remark(&node, "delete typo").contains("had no likes"));
    let deleted = remark(&node, "delete p");
    assert!(
        deleted.starts_with("the likes were removed at 20") && deleted.contains("--anew"),
        "{deleted}"
    );
    assert!(remark(&node, "delete p").contains("deleted already"));
    assert!(remark(&node, "delete p --reopen").contains("restore BACKUP --anew"));
    assert!(remark(&node, "delete p --reopen").contains("was not deleted"));
}

#[test]
fn only_a_terminal_gets_remarks_and_only_without_json() {
    let node = in_memory();
    for command in [
        "like p ann",
        "delete p --likes",
        "like p ann --seen 0",
        "delete p",
        "delete typo",
        "delete p --reopen",
        "erase ann --reopen",
    ] {
        let ended = run(&node.url, &command.split(' ').collect::<Vec<_>>());
        assert_eq!((ended.code, ended.stderr.as_str()), (Some(0), ""), "{command}");
        assert_eq!(remark(&node, &format!("{command} --json")), "", "{command}");
    }
}

#[test]
fn a_command_says_why_it_waits() {
    let folder = tempfile::tempdir().unwrap();
    let node = copies::setup("a1", folder.path()).start();
    let mut command = binary::command();
    let log = Log::default();
    command.args(["like", "p", "ann", "--url", &node.url]).stderr(Stdio::piped());
    let mut process = Process::start(&mut command, &log).unwrap();
    let line = log.wait_for(0, TIMEOUT, |lines| lines.first().cloned()).unwrap();
    assert!(line.starts_with("waiting") && line.contains("min-copies is 2"), "{line}");
    assert_eq!(process.exit_status(), None);
}

#[test]
fn a_node_of_a_cluster_says_that_it_waits_for_no_copy() {
    let folder = tempfile::tempdir().unwrap();
    let names_flag = |mut node: Node| {
        node.wait_for_log("ready in");
        node.find_log(|line| line.contains("unlikes can be lost") && line.contains("--voters"))
            .is_some()
    };
    let start = |name, flags| Setup::new(name, folder.path()).with(flags).start();
    assert!(names_flag(start("one", &[ONE_COPY])));
    assert!(!names_flag(start("a", &["--voters", "a,b,c"])));
    assert!(!names_flag(copies::setup("a1", folder.path()).start()));
    assert!(!names_flag(Setup::single(&folder.path().join("single")).start()));
}

#[test]
fn an_import_says_what_it_does_to_existing_likes() {
    let node = in_memory();
    let table = "post,user,liked\np,ann,false\np,bob,true\n";
    let import = |flags: &[&str]| {
        output(&node.url, &["like", "p", "ann"]);
        let ended = run_with_input(&node.url, &[&["import", "-"], flags].concat(), table);
        assert_eq!(ended.code, Some(0), "{ended:?}");
        (ended.stderr, output(&node.url, &["users", "p"]))
    };
    let (said, users) = import(&[]);
    assert!(said.contains("they can REMOVE likes") && said.contains("add --liked liked"), "{said}");
    assert_eq!(users, "bob\n");
    let (said, users) = import(&["--liked", "liked"]);
    assert!(said.contains("remove no other like"), "{said}");
    assert_eq!(users, "ann\nbob\n");
}

#[test]
fn a_terminal_gets_the_control_characters_of_ids_as_text_and_a_pipe_gets_them_unchanged() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &[]);
    let id = "a\x1b[31m\u{9b}2J\nforged";
    output(&node.url, &["like", id, id]);
    for command in ["top --once", "received", &format!("likes {id}"), &format!("users {id}")] {
        let shown = at_terminal(&node, command, Command::stdout);
        assert!(shown.ends_with("a\\u001b[31m\\u009b2J\\u000aforged\n"), "{command}: {shown:?}");
        assert!(
            output(&node.url, &command.split(' ').collect::<Vec<_>>()).contains(id),
            "{command}"
        );
    }
    for command in ["received --json", "export -", "changes"] {
        let shown = at_terminal(&node, command, Command::stdout);
        assert!(!shown.contains(['\x1b', '\u{9b}']), "{command}: {shown:?}");
        let mut lines = shown.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        assert!(lines.any(|line| line["post"] == id), "{command}: {shown}");
    }
}

#[test]
fn a_terminal_gets_the_result_of_each_write_as_one_line() {
    let node = in_memory();
    let id = "ann\nbob";
    for command in [
        "like ID p",
        "unlike p ID",
        "delete ID --likes",
        "delete ID",
        "delete ID --reopen",
        "erase ID --likes",
        "erase ID",
        "erase ID --reopen",
    ] {
        let command = command.replace("ID", id);
        let shown = at_terminal(&node, &command, Command::stdout);
        assert!(shown.contains("ann\\u000abob") && shown.lines().count() == 1, "{shown:?}");
        let piped = output(&node.url, &command.split(' ').collect::<Vec<_>>());
        assert!(piped.contains(id), "{piped:?}");
    }
}

#[test]
fn a_terminal_gets_an_id_in_a_wrong_command_line_as_text() {
    let node = in_memory();
    let id = "ann\nbob\x1b[2J";
    for command in ["erase eve ID", "merge ID a b", "like p eve --seen ID"] {
        let (ended, shown) = ended_at_terminal(&node, &command.replace("ID", id), Command::stderr);
        assert_eq!(ended.status.code(), Some(2));
        assert!(shown.contains("ann\\u000abob\\u001b[2J"), "{shown:?}");
    }
}
