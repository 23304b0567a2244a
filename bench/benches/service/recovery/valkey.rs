//! The steps of Valkey, which has a sorted set for each post and each user. It keeps no log, so that a start loads only its
//! compact file, and a replica gets its copy without a disk.

use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::Duration;

use likewise_harness::wait::{check, wait_until};

use super::cost::Costs;
use super::data::Data;
use super::nodes::{BACKUP, JOIN, START};
use crate::ids::Ids;
use crate::node::Node;
use crate::service::{Durability, START_TIMEOUT, Service};
use crate::valkey::Valkey;

/// The server that has all likes.
pub(super) struct Primary {
    program: &'static str,
    folder: PathBuf,
    server: Valkey,
}

impl Primary {
    /// A server with the same likes as the node.
    pub(super) fn filled(program: &'static str, folder: &Path, data: Data, node: &Node) -> Self {
        let server = start(program, folder, &[]);
        data.fill(server.endpoint());
        for post in [1, 10, 100].map(|post| Ids::Short.post(post)) {
            let of_node: serde_json::Value =
                node.connection().get(&format!("/v1/posts/{post}")).parse().expect("it is JSON");
            let count = server.ask(&format!("ZCARD {post}"));
            assert!(
                count.starts_with(&format!(":{}\r", of_node["likes"])),
                "{count} and {of_node}"
            );
        }
        Self { program, folder: folder.to_owned(), server }
    }

    /// Measures each step once.
    pub(super) fn measure(self, costs: &mut Costs) -> Self {
        let Self { program, folder, server } = self;
        costs.measure(BACKUP, || {
            server.ask("BGSAVE");
            wait_for(&server, "persistence", "rdb_bgsave_in_progress:0");
        });
        drop(server);
        let server = costs.measure(START, || start(program, &folder, &[]));
        let (port, of_replica) =
            (server.endpoint().address.port().to_string(), folder.join("replica"));
        let replica = costs.measure(JOIN, || {
            let replica = start(program, &of_replica, &["--replicaof", "127.0.0.1", &port]);
            wait_for(&replica, "replication", "master_link_status:up");
            replica
        });
        assert_eq!(replica.ask("DBSIZE"), server.ask("DBSIZE"));
        drop(replica);
        std::fs::remove_dir_all(of_replica).expect("the folder can be removed");
        Self { program, folder, server }
    }
}

fn start(program: &str, folder: &Path, more: &[&str]) -> Valkey {
    let settings = ["--repl-diskless-sync-delay", "0", "--repl-timeout", "3600"];
    Valkey::start_with(program, folder, Durability::InMemory, &[&settings, more].concat())
}

fn wait_for(server: &Valkey, section: &str, line: &str) {
    wait_until(line, START_TIMEOUT, || {
        sleep(Duration::from_millis(20));
        let info = server.ask(&format!("INFO {section}"));
        check(info.contains(line), || info.clone())
    });
}
