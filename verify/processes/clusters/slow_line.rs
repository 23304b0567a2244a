//! Bulk writes wait for a second copy, over a line that needs several timeouts of a write for all of them.

use likewise_harness::client::{agent, send};
use likewise_harness::command::{output, run_with_input};
use likewise_harness::node::Node;
use likewise_harness::wait::TIMEOUT;

use super::network::Network;
use super::partition::{is_possible, start};

const LIKES: usize = 3_000;

fn lines_of(post: &str) -> String {
    (0..LIKES).map(|user| format!("{{\"post\":\"{post}\",\"user\":\"{user:x<80}\"}}\n")).collect()
}

#[test]
fn an_import_and_a_restore_finish_and_no_click_fails() {
    if !is_possible() {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let backup = folder.path().join("backup").display().to_string();
    let source = Node::in_memory();
    assert_eq!(run_with_input(&source.url, &["import", "-"], &lines_of("restored")).code, Some(0));
    output(&source.url, &["backup", &backup]);
    drop(source);

    let network = Network::new(2);
    let nodes = start(&network, folder.path(), &[]);
    network.limit_rate(0, "500kbit");
    let url = &nodes[0].url;
    std::thread::scope(|scope| {
        let bulk = scope.spawn(|| {
            assert_eq!(run_with_input(url, &["import", "-"], &lines_of("imported")).code, Some(0));
            output(url, &["restore", &backup]);
        });
        let client = agent(TIMEOUT);
        for user in (0..).take_while(|_| !bulk.is_finished()) {
            let click = format!("{url}/v1/posts/clicked/likes/{user}");
            let (status, body) = send(&client, "PUT", &click, "").unwrap();
            assert_eq!(status, 200, "{body}");
        }
    });
    for post in ["imported", "restored"] {
        assert_eq!(output(&nodes[1].url, &["count", post]).trim(), format!("{LIKES}  {post}"));
    }
}
