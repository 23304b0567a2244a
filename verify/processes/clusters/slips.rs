//! The slips of an operator, on real nodes. Each slip must give exactly its findings at every node, and the remedy that
//! `likewise check` prints must remove them.

use std::fs;

use likewise_harness::node::Node;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use crate::hanging_disk::HangingDisk;
use site::{Site, set};

mod site;

/// A row of the table.
struct Slip {
    /// The names of all findings. The first finding is that of the slip, and the others are its consequences.
    findings: &'static [&'static str],
    /// Words of the printed remedy, which `mend` follows.
    remedy: &'static str,
    make: fn(&mut Site),
    mend: fn(&mut Site),
}

const SETTINGS: &[Slip] = &[
    Slip {
        findings: &["one-copy", "no-expect-nodes"],
        remedy: "without min-copies",
        make: |site| site.restart_all("--min-copies", Some("1")),
        mend: |site| site.restart_all("--min-copies", None),
    },
    Slip {
        findings: &["copies-differ", "no-expect-nodes"],
        remedy: "without --min-copies",
        make: |site| site.restart_last("--min-copies", Some("1")),
        mend: |site| site.restart_last("--min-copies", None),
    },
    Slip {
        findings: &["zone-missing"],
        remedy: "Set --zone on last",
        make: |site| site.restart_last("--zone", None),
        mend: |site| site.restart_last("--zone", Some("z2")),
    },
    Slip {
        findings: &["no-spare-zone"],
        remedy: "Give the voters different values of --zone",
        make: |site| site.restart_last("--zone", Some("z1")),
        mend: |site| site.restart_last("--zone", Some("z2")),
    },
    Slip {
        findings: &["one-zone"],
        remedy: "leave --zone out",
        make: |site| site.restart_all("--zone", Some("rack")),
        mend: |site| site.restart_all("--zone", None),
    },
    Slip {
        findings: &["settings-differ"],
        remedy: "with the same --cors-origins",
        make: |site| site.restart_last("--cors-origins", Some("https://shop.example")),
        mend: |site| site.restart_last("--cors-origins", None),
    },
];

const ACCESS: &[Slip] = &[
    Slip {
        findings: &["open-node"],
        remedy: "Restart last with the --tokens-file",
        make: |site| site.restart_last("--tokens-file", None),
        mend: |site| site.restart_last("--tokens-file", Some(&site.file("last.tokens"))),
    },
    Slip {
        findings: &["tokens-differ"],
        remedy: "Copy the right --tokens-file to all nodes",
        make: |site| site.succeed(&["token", "like", "--add-to", &site.file("last.tokens")]),
        // Neither the order of the lines nor a comment makes a difference.
        mend: |site| {
            let tokens = site.read("last.tokens");
            let reversed: Vec<&str> = tokens.lines().rev().collect();
            site.write("tokens", &format!("# copied\r\n{}\r\n", reversed.join("\r\n")));
        },
    },
    Slip {
        findings: &["file-not-loaded"],
        remedy: "Fix the file",
        make: |site| site.write("last.tokens", &format!("half a line\n{}", site.read("tokens"))),
        mend: |site| site.write("last.tokens", &site.read("tokens")),
    },
    Slip {
        findings: &["jwt-keys-differ"],
        remedy: "the same --jwks-file",
        make: |site| {
            site.succeed(&["keygen", "--jwt", &site.file("jwks")]);
            site.restart_last("--jwks-file", Some(&site.file("jwks")));
        },
        mend: |site| site.restart_all("--jwks-file", Some(&site.file("jwks"))),
    },
    Slip {
        findings: &["private-kinds-differ"],
        remedy: "with the same --private-kinds",
        make: |site| site.restart_last("--private-kinds", Some("bookmark")),
        mend: |site| site.restart_last("--private-kinds", None),
    },
    Slip {
        findings: &["cluster-keys-differ"],
        remedy: "Copy the right --cluster-key-file to all nodes, and restart",
        make: |site| {
            site.write("next.key", &format!("{}key {}\n", site.read("key"), "5a".repeat(32)));
            site.restart_last("--cluster-key-file", Some(&site.file("next.key")));
        },
        mend: |site| site.restart_all("--cluster-key-file", Some(&site.file("next.key"))),
    },
    Slip {
        findings: &["certificate-ends"],
        remedy: "Replace the --tls-certificate-file",
        make: |site| {
            site.write_certificate(5);
            let key = site.file("tls.key");
            set(&mut site.last().setup, "--tls-key-file", Some(&key));
            site.restart_last("--tls-certificate-file", Some(&site.file("tls.crt")));
        },
        mend: |site| site.write_certificate(90),
    },
];

const MACHINES: &[Slip] = &[
    Slip {
        findings: &["node-down"],
        remedy: "Start last with its data folder.",
        make: |site| site.last().kill(),
        mend: |site| site.last().restart(),
    },
    Slip {
        findings: &["nodes-missing"],
        remedy: "Start last with its data folder.",
        make: |site| assert!(site.last().stop().success()),
        mend: |site| site.last().restart(),
    },
    Slip {
        // A further node is no slip.
        findings: &[],
        remedy: "",
        make: |site| site.add("extra", site.last_shard()),
        mend: |site| {
            let mut extra = site.nodes.pop().unwrap();
            assert_eq!(site.run(&extra, &["leave"]).code, Some(0));
            extra.wait();
        },
    },
    Slip {
        findings: &["clocks-differ"],
        remedy: "Synchronize the clocks",
        make: |site| {
            let library = "LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1";
            restart_under(
                site.last(),
                &["env", library, "FAKETIME=+30s", "FAKETIME_DONT_FAKE_MONOTONIC=1"],
            );
        },
        mend: |site| restart_under(site.last(), &[]),
    },
    Slip {
        findings: &["folder-not-lasting"],
        remedy: "set --data to a folder",
        make: |site| site.replace_last(site.in_memory.path().join("data")),
        mend: |site| site.replace_last(site.file("lasting").into()),
    },
];

fn restart_under(node: &mut Node, command: &[&str]) {
    node.stop();
    node.setup = node.setup.clone().under(command);
    node.restart();
}

fn try_slips(slips: &[Slip], shards: &'static [&'static str]) {
    let mut site = Site::start(shards);
    for slip in slips {
        (slip.make)(&mut site);
        site.expect(slip.findings, slip.remedy);
        (slip.mend)(&mut site);
        site.expect_none();
    }
}

#[test]
fn slips_in_settings() {
    try_slips(SETTINGS, &[]);
}

#[test]
fn slips_in_settings_with_two_shards() {
    try_slips(SETTINGS, &["a", "b"]);
}

#[test]
fn slips_in_access() {
    try_slips(ACCESS, &[]);
}

#[test]
fn slips_in_access_with_two_shards() {
    try_slips(ACCESS, &["a", "b"]);
}

#[test]
fn slips_with_machines() {
    try_slips(MACHINES, &[]);
}

#[test]
fn slips_with_machines_with_two_shards() {
    try_slips(MACHINES, &["a", "b"]);
}

#[test]
fn a_cluster_without_a_key_gets_one_and_keeps_its_likes() {
    let mut site = Site::start(&[]);
    let restart_together = |site: &mut Site, key: Option<String>| {
        site.nodes.iter_mut().for_each(Node::kill);
        for node in &mut site.nodes {
            set(&mut node.setup, "--cluster-key-file", key.as_deref());
            node.restart();
        }
        site.back_up();
    };
    restart_together(&mut site, None);
    site.expect(&["no-cluster-key"], "Stop all nodes, and start them with --cluster-key-file");
    site.succeed(&["like", "p", "ann"]);
    let key = site.file("key");
    restart_together(&mut site, Some(key));
    site.expect_none();
    site.succeed(&["count", "p", "--expect", "1"]);
}

#[test]
fn a_disk_that_hangs_is_found_at_every_node() {
    let mut site = Site::start(&[]);
    site.last().stop();
    let disk = HangingDisk::attach(&mut site.last().setup);
    site.last().restart();
    site.expect_none();
    disk.hang();
    site.succeed(&["like", "p", "ann"]);
    site.expect(&["not-writable"], "save its likes");
    disk.resume();
    site.expect_none();
}

#[test]
fn a_voter_that_runs_without_its_vote_does_not_count() {
    let mut site = Site::start(&[]);
    // With these nodes, only the number of votes can explain why writes fail, and not the number of zones.
    site.add("extra-1", None);
    site.add("extra-2", None);
    site.expect_none();
    // An empty voter gets its vote only after it has copied from both other voters.
    site.nodes[1].kill();
    site.nodes[2].kill();
    site.nodes[2].setup.data = site.file("empty").into();
    site.nodes[2].restart();
    wait_until("the check counts one vote", TIMEOUT, || {
        let report = site.run(&site.nodes[0], &["check", "--json"]).stdout;
        check(report.contains("Reads fail there, or may be old. Writes are refused."), || report)
    });
    site.nodes[1].restart();
    site.expect_none();
}

#[test]
fn a_shard_whose_voters_return_empty_is_a_finding_until_it_is_opened() {
    let mut site = Site::start(&["a", "b"]);
    site.nodes[3..].iter_mut().for_each(Node::kill);
    for node in &mut site.nodes[3..] {
        fs::remove_dir_all(&node.setup.data).unwrap();
        node.restart();
    }
    site.expect(&["shard-lost"], "`likewise shard open b --empty`");
    site.succeed(&["shard", "open", "b", "--empty"]);
    site.expect_none();
}

#[test]
fn a_node_with_another_key_is_told_why_it_finds_no_peer() {
    let mut site = Site::start(&[]);
    site.succeed(&["keygen", &site.file("other.key")]);
    let mut last = site.nodes.pop().unwrap();
    last.stop();
    fs::remove_dir_all(&last.setup.data).unwrap();
    set(&mut last.setup, "--cluster-key-file", Some(&site.file("other.key")));
    last.restart();
    let warning = last.wait_for_log("has found no peer at --join");
    assert!(
        warning.contains(&site.nodes[0].address) && warning.contains("the same cluster key"),
        "{warning}"
    );
    site.expect(&["nodes-missing"], "If last already runs");
    let report = site.run(&site.nodes[0], &["check", "--json"]).stdout;
    assert!(report.contains("the same --cluster-key-file"), "{report}");
    site.nodes.push(last);
    site.restart_last("--cluster-key-file", Some(&site.file("key")));
    site.expect_none();
}
