//! Streams don't bring back the id of an erased user.

use likewise::Server;
use likewise_harness::wait::{check, wait_until};
use likewise_node::stream_log::Cursor;

use super::*;

#[test]
fn an_erased_id_is_never_replayed_and_leaves_the_log_of_a_quiet_node() {
    let (sender, node) = mpsc::channel();
    let served = Served::run(async move |stopped, bound| {
        let server = Server::bind(crate::api::client::config_for_tests()).await.unwrap();
        sender.send(server.node().clone()).unwrap();
        bound.send(server.http_address()).unwrap();
        server.run(stopped).await.unwrap();
    });
    let node = node.recv().unwrap();
    let path = "/v1/posts/p/events";
    let open = Stream::open(&served, path);
    let start = open.next().id.unwrap();
    let is_logged = |id: &str| {
        let (_, unread) = node.stream_log().subscribe(Cursor::parse(&start)).read();
        unread.iter().any(|log| String::from_utf8_lossy(log.batch.delta.as_bytes()).contains(id))
    };
    let replay = || {
        let events = Stream::resume(served.address, path, Some(&start)).until_count("p", 2);
        assert_eq!(events[0].name, "gap", "the changes of the erased users are left out");
        let changes = events.into_iter().filter(|event| event.name == "change");
        changes.map(|event| (event.data["user"].clone(), event.id)).collect::<Vec<_>>()
    };
    let mut client = served.client();
    for user in ["ann", "erased", "reopened", "bob"] {
        like(&mut client, "p", user);
    }
    assert!(is_logged("erased") && is_logged("reopened"));
    client.delete("/v1/users/erased").json();
    client.delete("/v1/users/reopened").json();
    client.put("/v1/users/reopened").json();

    let replayed = replay();
    assert_eq!(Vec::from_iter(replayed.iter().map(|(user, _)| user)), ["ann", "bob"]);
    wait_until("the log has neither id", TIMEOUT, || {
        check(!is_logged("erased") && !is_logged("reopened"), || "an id is left".to_owned())
    });
    assert_eq!(replay(), replayed, "the other events keep their ids");
}
