//! A join and a return while clients send 1,000 likes a second, with some likes and with ten times as many.
//!
//! The donor has a core of its own, as on its own machine. The other node and the clients share a second core.

use std::cell::{Cell, RefCell};
use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};

use super::cost::wait_until_quiet;
use super::data::Data;
use super::{Scale, nodes, seconds};
use crate::cores::Cores;
use crate::figures::{grouped, megabytes, milliseconds, print_head, print_row, quantile};
use crate::node::Node;
use crate::service::Service;
use crate::steady;

/// The rows of the table, each with its cell for one size.
type Column = Vec<(String, String)>;

pub(crate) fn run(folder: &Path, scale: crate::Scale) {
    let scale = scale.recovery;
    let [small, large] =
        [scale.likes, 10 * scale.likes].map(|likes| measure(folder, Data::new(likes), scale));
    print_head("Catching up under load", &["", "small", "large"]);
    for ((row, small), (_, large)) in small.into_iter().zip(large) {
        print_row(&row, &[small, large]);
    }
}

fn measure(folder: &Path, data: Data, scale: Scale) -> Column {
    let mut node = nodes::filled(folder, data);
    let cores = Cores::divide();
    // The peak of the memory begins anew with the process.
    node.stop();
    cores.start_server(|| nodes::restart(&mut node));
    wait_until_quiet(scale.quiet_time);
    let (_, usual) = under_load(&node, data, 0, &|| sleep(scale.load_time / 2));
    let mut column = vec![
        ("likes".to_owned(), grouped(node.metric("likewise_likes", ""))),
        ("usual p99 of likes".to_owned(), milliseconds(usual)),
        ("usual memory".to_owned(), megabytes(node.metric("likewise_memory_used_bytes", ""))),
    ];

    let joined = RefCell::new(None);
    let figures = under_load(&node, data, 1, &|| {
        *joined.borrow_mut() = Some(nodes::join("peer", folder, &node))
    });
    let mut peer = joined.into_inner().expect("the peer has joined");
    column.extend(rows("join", figures, &node, &peer));

    cores.start_server(|| nodes::leave_behind(&mut peer, &mut node, data, 2));
    wait_until_quiet(scale.quiet_time);
    let returning = RefCell::new(&mut peer);
    let figures = under_load(&node, data, 3, &|| nodes::restart(&mut returning.borrow_mut()));
    column.extend(rows("return", figures, &node, &peer));

    [peer, node].iter_mut().for_each(|node| node.child.wipe());
    column
}

/// How long some work takes while the node gets likes, and the p99 of these likes.
fn under_load(node: &Node, data: Data, series: u32, work: &dyn Fn()) -> (Duration, Duration) {
    let took = Cell::default();
    let latencies = steady::during(&[node.http()], &|number| data.later(series, number), &|| {
        let began = Instant::now();
        work();
        took.set(began.elapsed());
    });
    (took.get(), quantile(&latencies, 0.99))
}

fn rows(step: &str, (took, p99): (Duration, Duration), node: &Node, peer: &Node) -> Column {
    nodes::wait_until_equal(&[node, peer]);
    let peaks = [node, peer].map(|node| megabytes(node.process().peak_anonymous_bytes() as f64));
    vec![
        (format!("{step}: ready after"), seconds(took.as_secs_f64())),
        (format!("{step}: p99 of likes at the donor"), milliseconds(p99)),
        (format!("{step}: peak memory of the donor / the other node"), peaks.join(" / ")),
    ]
}
