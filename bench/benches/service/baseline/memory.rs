//! The memory for each like of a single node with the default settings, without the pages of its program.

use std::path::Path;
use std::sync::Arc;

use likewise_harness::node::Setup;

use super::Binaries;
use super::turns::Turns;
use crate::Scale;
use crate::figures::grouped;
use crate::ids::Ids;
use crate::long_tail::{self, Data};
use crate::node::Node;
use crate::service::{Durability, Service};

pub(super) fn compare(binaries: &Binaries, folder: &Path, scale: Scale) {
    let likes = Arc::new(Data::new(scale.likes).likes());
    for ids in [Ids::Short, Ids::At] {
        let turns = Turns::take(binaries, scale.runs, |binary| {
            let setup = Setup { binary: binary.clone(), ..Setup::single(folder) };
            let mut node = Node::start(setup, Durability::Always);
            node.wait_until_idle();
            let empty = node.process().anonymous_bytes() as f64;
            long_tail::load(node.http(), ids, &likes);
            node.wait_until_idle();
            let full = node.process().anonymous_bytes() as f64;
            node.child.wipe();
            [full - empty, full].map(|bytes| bytes / f64::from(scale.likes))
        });
        let name = |what| format!("{} likes, {} ids, {what}", grouped(scale.likes), ids.name());
        let names = ["without the memory of the empty node", "all memory"].map(name);
        turns.print(names, |bytes| format!("{bytes:.1} bytes"));
    }
}
