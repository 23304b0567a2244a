//! Traces across nodes, and nodes whose trace collector is unreachable.

use std::net::TcpListener;
use std::time::Instant;

use likewise_harness::client::{agent, fetch, metric};
use likewise_harness::cluster::form;
use likewise_harness::node::{Node, Setup};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use opentelemetry_proto::tonic::trace::v1::span::SpanKind;
use tempfile::TempDir;

use super::collector::{Collector, Span};

const TRACE: &str = "4bf92f3577b34da6a3ce929d0e0e4736";
const CALLER: &str = "00f067aa0ba902b7";

/// A node that exports its spans to `endpoint` every 50 ms.
fn setup(name: &str, folder: &TempDir, endpoint: &str, more: &[&str]) -> Setup {
    let setup = Setup::new(name, folder.path()).with(&["--trace-endpoint", endpoint]).with(more);
    setup.under(&["env", "OTEL_BSP_SCHEDULE_DELAY=50"])
}

/// Nodes that export spans to `collector`, and the node `untraced`, which exports none.
fn cluster(names: &[&str], folder: &TempDir, collector: &Collector, more: &[&str]) -> Vec<Node> {
    let traced = names.iter().map(|name| setup(name, folder, &collector.url, more));
    form(traced.chain([Setup::new("untraced", folder.path()).with(more)]))
}

fn put(node: &Node, path: &str, headers: &[(&str, &str)]) -> u16 {
    let request = agent(TIMEOUT).put(format!("{}{path}", node.url));
    let request = headers.iter().fold(request, |put, (name, value)| put.header(*name, *value));
    request.send_empty().unwrap().status().as_u16()
}

fn traceparent(trace: &str, flags: &str) -> String {
    format!("00-{trace}-{CALLER}-{flags}")
}

/// Waits until a trace has this many spans, and returns them.
fn of_trace(collector: &Collector, trace: &str, count: usize) -> Vec<Span> {
    wait_until(&format!("{count} spans of {trace}"), TIMEOUT, || {
        let spans: Vec<Span> =
            collector.spans().into_iter().filter(|span| span.trace == trace).collect();
        check(spans.len() >= count, || format!("{spans:#?}")).map(|()| spans)
    })
}

fn named<'a>(spans: &'a [Span], name: &str) -> Vec<&'a Span> {
    spans.iter().filter(|span| span.name == name).collect()
}

/// Stops the nodes, which makes them export their last spans.
fn stop(nodes: &mut [Node]) {
    nodes.iter().for_each(Node::terminate);
    nodes.iter_mut().for_each(|node| assert!(node.wait().success()));
}

#[test]
fn one_trace_shows_a_like_on_every_node() {
    let (folder, collector) = (tempfile::tempdir().unwrap(), Collector::start());
    let mut nodes = cluster(&["a", "b", "c"], &folder, &collector, &["--trace-ratio", "0"]);
    // These two requests must not be traced. The first has no sampling decision, and the ratio is 0. The second is
    // marked as not sampled.
    assert_eq!(put(&nodes[1], "/v1/posts/hidden/likes/first", &[]), 200);
    let unsampled = [("traceparent", &*traceparent(&TRACE.replace('4', "5"), "00"))];
    assert_eq!(put(&nodes[1], "/v1/posts/hidden/likes/second", &unsampled), 200);
    let traceparent = traceparent(TRACE, "01");
    let headers = [("traceparent", &*traceparent), ("tracestate", "rojo=1")];
    assert_eq!(put(&nodes[1], "/v1/posts/hidden/likes/third", &headers), 200);
    let spans = of_trace(&collector, TRACE, 4);
    nodes.iter().take(3).for_each(Node::wait_until_replicated);
    stop(&mut nodes);
    assert_eq!(collector.spans().len(), 4, "unexpected spans: {:#?}", collector.spans());

    let request = named(&spans, "PUT /v1/posts/{post}/likes/{user}")[0];
    assert_eq!((request.node(), &*request.parent, &*request.state), ("b", CALLER, "rojo=1"));
    assert_eq!(request.kind, SpanKind::Server);
    for (key, value) in [
        ("http.request.method", "PUT"),
        ("http.route", "/v1/posts/{post}/likes/{user}"),
        ("http.response.status_code", "200"),
    ] {
        assert_eq!(request.attribute(key), Some(value), "{request:#?}");
    }
    assert_eq!(request.resource_attribute("service.name"), "likewise");
    assert_eq!(request.resource_attribute("service.version"), env!("CARGO_PKG_VERSION"));
    let commit = named(&spans, "commit")[0];
    assert_eq!((commit.node(), &commit.parent), ("b", &request.id));
    assert!(request.begin <= commit.begin && commit.end <= request.end);
    let mut applied = named(&spans, "apply");
    applied.sort_by_key(|span| span.node());
    assert_eq!(applied.iter().map(|span| span.node()).collect::<Vec<_>>(), ["a", "c"]);
    for span in applied {
        assert_eq!((&span.parent, span.kind), (&commit.id, SpanKind::Consumer));
        assert_eq!(span.attribute("likewise.node"), Some(span.node()));
        assert_eq!(span.attribute("likewise.peer"), Some("b"));
        assert!(span.begin <= span.end);
    }
    // Traces must not contain posts or users, because more people can read them.
    let all = format!("{spans:?}");
    assert!(!all.contains("hidden") && !all.contains("third"), "{all}");
}

#[test]
fn the_trace_of_a_linearizable_request_shows_its_rounds() {
    let (folder, collector) = (tempfile::tempdir().unwrap(), Collector::start());
    let mut nodes = cluster(&["a", "b"], &folder, &collector, &[]);
    nodes[0].wait_for_metric("likewise_votes_voters_askable", TIMEOUT, |online| online == 3.0);
    let headers = [("traceparent", &*traceparent(TRACE, "01"))];
    let path = "/v1/posts/p/likes/u?consistency=linearizable&timeout=30s";
    assert_eq!(put(&nodes[0], path, &headers), 200);
    let spans = of_trace(&collector, TRACE, 3);
    let request = named(&spans, "PUT /v1/posts/{post}/likes/{user}")[0];
    let votes = named(&spans, "votes")[0];
    assert_eq!((votes.node(), &votes.parent), ("a", &request.id));
    assert_eq!(votes.attribute("likewise.level"), Some("linearizable"));
    // The first round reads the current version, the second one writes.
    let rounds: u32 = votes.attribute("likewise.rounds").unwrap().parse().unwrap();
    assert!(rounds >= 2, "{votes:#?}");
    let applied = named(&spans, "apply")[0];
    assert_eq!((applied.node(), &applied.parent), ("b", &votes.id));
    stop(&mut nodes);
}

#[test]
fn requests_start_traces_except_for_health_and_metrics() {
    let (folder, collector) = (tempfile::tempdir().unwrap(), Collector::start());
    let mut node = setup("a", &folder, &collector.url, &[]).sole_voter().start();
    node.wait_until_ready();
    for path in ["/livez", "/metrics", "/v1/cluster", "/nowhere/hidden", "/v1/top"] {
        fetch(&format!("{}{path}", node.url)).unwrap();
    }
    stop(std::slice::from_mut(&mut node));
    let mut spans = collector.spans();
    spans.sort_by_key(|span| span.begin);
    let names: Vec<&str> = spans.iter().map(|span| span.name.as_str()).collect();
    assert_eq!(names, ["GET", "GET /v1/top"]);
    assert!(spans.iter().all(|span| span.parent.is_empty() && span.trace.len() == 32));
    assert_ne!(spans[0].trace, spans[1].trace);
    assert_eq!(spans[0].attribute("http.response.status_code"), Some("404"));
    assert_eq!(spans[0].attribute("http.route"), None);
}

/// One collector refuses connections, and the other accepts them but never responds.
#[test]
fn an_unreachable_collector_only_loses_spans() {
    let closed = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let unresponsive = TcpListener::bind("127.0.0.1:0").unwrap();
    for endpoint in [closed, unresponsive.local_addr().unwrap()] {
        let folder = tempfile::tempdir().unwrap();
        let mut node = setup("a", &folder, &format!("http://{endpoint}"), &[]).sole_voter().start();
        node.wait_until_ready();
        let began = Instant::now();
        for user in 0..50 {
            assert_eq!(put(&node, &format!("/v1/posts/p/likes/{user}"), &[]), 200);
        }
        // If each write waited three seconds for an export, the writes would take 150 seconds.
        assert!(began.elapsed() < TIMEOUT, "{:?}", began.elapsed());
        node.wait_for_metric("likewise_trace_spans_lost_total", TIMEOUT, |lost| lost > 0.0);
        assert_eq!(metric(&node.url, "likewise_trace_spans_sent_total"), Ok(0.0));
        node.expect_log("can't send spans to the trace collector");
        stop(std::slice::from_mut(&mut node));
    }
}
