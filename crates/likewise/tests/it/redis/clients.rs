//! `CLIENT LIST`, `CLIENT KILL` and the detection of clients that are gone.

use super::client::{Client, node};
use crate::access::written;
use crate::api::access::{line, token};

/// The value of a field in a line of `CLIENT LIST`.
fn field<'a>(line: &'a str, name: &str) -> &'a str {
    let mut fields = line.split(' ').filter_map(|field| field.split_once('='));
    fields.find(|(key, _)| *key == name).unwrap_or_else(|| panic!("no {name} in {line}")).1
}

#[test]
fn a_client_lists_and_disconnects_others() {
    let node = node(&[]);
    let [mut admin, mut by_id, mut by_address, mut old] = [(); 4].map(|()| Client::of(&node));
    assert_eq!(by_id.say("CLIENT SETNAME worker"), "+OK");
    assert_eq!(by_id.say("CLIENT SETINFO LIB-NAME redis-py"), "+OK");
    assert_eq!(by_id.say("SCARD p"), "0");
    let others = [&mut by_address, &mut old];
    others.into_iter().for_each(|client| assert_eq!(client.say("PING"), "+PONG"));

    let list = admin.text(&["CLIENT", "LIST"]);
    assert_eq!(list.lines().count(), 4, "{list}");
    let worker = list.lines().find(|line| field(line, "name") == "worker").expect("it is listed");
    assert_eq!(field(worker, "addr"), by_id.address().to_string());
    assert_eq!((field(worker, "lib-name"), field(worker, "cmd")), ("redis-py", "scard"));
    let id = field(worker, "id");
    assert_eq!(by_id.say("CLIENT ID"), id);
    assert_eq!(admin.text(&["CLIENT", "LIST", "ID", id]).lines().count(), 1);

    assert_eq!(admin.say(&format!("CLIENT KILL ID {id}")), "1");
    assert_eq!(admin.say(&format!("CLIENT KILL ADDR {}", by_address.address())), "1");
    assert_eq!(admin.say(&format!("CLIENT KILL {}", old.address())), "+OK");
    for mut client in [by_id, by_address, old] {
        assert!(client.try_reply().is_err(), "a client is still connected");
    }
    assert_eq!(admin.say("CLIENT KILL TYPE normal"), "0", "it disconnects itself only on request");
    assert_eq!(admin.say("CLIENT KILL TYPE normal SKIPME no"), "1");
    assert!(admin.try_reply().is_err());
}

#[test]
fn only_an_administrator_may_list_and_disconnect_clients() {
    let folder = tempfile::tempdir().unwrap();
    let (writer, admin) = (token("writer"), token("admin"));
    let tokens = line("write", &writer) + &line("admin", &admin);
    let (_, argument) = written(folder.path(), "tokens", &tokens);
    let node = node(&["--tokens-file", &argument]);
    let mut client = Client::of(&node);
    assert_eq!(client.say(&format!("AUTH {writer}")), "+OK");
    for command in ["CLIENT LIST", "CLIENT KILL TYPE normal"] {
        let reply = client.say(command);
        assert!(reply.starts_with("-NOPERM ") && reply.contains("admin"), "{reply}");
    }
    assert!(client.text(&["CLIENT", "INFO"]).starts_with("id="));
    assert_eq!(client.say(&format!("AUTH {admin}")), "+OK");
    assert_eq!(client.text(&["CLIENT", "LIST"]).lines().count(), 1);
}

/// The system probes an idle connection after 300 s, as with Redis, so that clients whose machine is gone don't stay.
#[cfg(target_os = "linux")]
#[test]
fn idle_connections_are_probed() {
    let node = node(&[]);
    let mut client = Client::of(&node);
    assert_eq!(client.say("PING"), "+PONG");
    let ends = [super::client::port(&node), client.address().port()]
        .map(|port| format!("0100007F:{port:04X}"));
    // Shortly after a reply, another timer of the connection may run.
    likewise_harness::wait::wait_until(
        "the probe is scheduled",
        likewise_harness::wait::TIMEOUT,
        || {
            let sockets = std::fs::read_to_string("/proc/net/tcp").unwrap();
            let mut lines = sockets.lines().map(|line| line.split_whitespace().collect::<Vec<_>>());
            let socket = lines.find(|fields| fields[1..3] == ends).expect("the connection is open");
            // The kind of the timer, 2 for probes, and its rest in hundredths of a second.
            let (kind, rest) = socket[5].split_once(':').unwrap();
            let seconds = u64::from_str_radix(rest, 16).unwrap() / 100;
            if kind == "02" && (200..=300).contains(&seconds) {
                Ok(())
            } else {
                Err(socket[5].to_owned())
            }
        },
    );
}
