//! What an operator sees of a node whose workers are behind. `bench` measures how much such a node still serves.

use std::sync::mpsc;
use std::time::Duration;

use likewise::{Config, Server};
use likewise_harness::client::{fetch, metric};
use likewise_harness::node::ANY_PORT;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use crate::api::client::{Client, Served};
use crate::crowd::named;

/// Keeps a worker busy for a millisecond each time that its turn comes.
async fn keep_busy() {
    loop {
        std::thread::sleep(Duration::from_millis(1));
        tokio::task::yield_now().await;
    }
}

#[test]
fn a_node_whose_workers_are_behind_says_so_on_its_monitoring_port() {
    let (found, monitoring) = mpsc::channel();
    let served = Served::run(async move |stopped, bound| {
        let config =
            Config { monitoring: ANY_PORT.parse().ok(), ..crate::api::client::config_for_tests() };
        let server = Server::bind(config).await.unwrap();
        found.send(server.monitoring_address().unwrap()).unwrap();
        bound.send(server.http_address()).unwrap();
        let mut busy: tokio::task::JoinSet<()> = (0..1_000).map(|_| keep_busy()).collect();
        let stopped = async move {
            stopped.await;
            busy.abort_all();
        };
        server.run(stopped).await.unwrap();
    });
    let url = format!("http://{}", monitoring.recv().unwrap());
    wait_until("the node counts as overloaded", TIMEOUT, || {
        check(metric(&url, "likewise_overloaded")? == 1.0, String::new)
    });
    assert_eq!(fetch(&format!("{url}/readyz")).unwrap().0, 200);
    assert_eq!(served.client().put("/v1/posts/p/likes/ann").status, 200);
}

#[test]
fn the_monitoring_port_serves_only_probes_and_metrics() {
    let node = named("unused".as_ref()).with(&["--in-memory", "--monitoring", ANY_PORT]).start();
    let url = node.monitoring.as_ref().unwrap();
    for path in ["/livez", "/readyz", "/readyz/reads", "/readyz/likes", "/metrics"] {
        for url in [url, &node.url] {
            assert_eq!(fetch(&format!("{url}{path}")).unwrap().0, 200, "{url}{path}");
        }
    }
    assert_eq!(metric(url, "likewise_overloaded"), Ok(0.0));
    let mut client = Client::connect(url.trim_start_matches("http://").parse().unwrap());
    let detail = client.put("/v1/posts/p/likes/ann").problem(404, "not-found");
    assert!(detail.contains("--http"), "{detail}");
}
