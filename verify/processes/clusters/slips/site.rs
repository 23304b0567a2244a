//! A cluster with three voters in each shard, and its operator's commands.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use likewise_harness::command::{Ended, run};
use likewise_harness::node::{Node, Setup};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_harness::{binary, client};
use serde_json::Value;
use tempfile::TempDir;

/// Three nodes, or three in each shard. Most slips happen to the node `last`, which has a tokens file of its own.
pub(super) struct Site {
    pub(super) nodes: Vec<Node>,
    shards: &'static [&'static str],
    folder: TempDir,
    pub(super) in_memory: TempDir,
}

/// Replaces the value of a flag, or removes the flag.
pub(super) fn set(setup: &mut Setup, flag: &str, value: Option<&str>) {
    if let Some(place) = setup.more.iter().position(|word| word == flag) {
        setup.more.drain(place..=place + 1);
    }
    setup.more.extend(value.into_iter().flat_map(|value| [flag, value]).map(str::to_owned));
}

impl Site {
    /// Starts the nodes. Their only finding is the missing backup, which this function then takes.
    pub(super) fn start(shards: &'static [&'static str]) -> Self {
        // The system's folder for temporary files may be in memory, which would be a finding.
        let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        let in_memory = tempfile::tempdir_in("/dev/shm").unwrap();
        let mut site = Self { nodes: Vec::new(), shards, folder, in_memory };
        binary::run(&["keygen", &site.file("key")]);
        let token = binary::run(&["token", "admin", "--add-to", &site.file("tokens")]);
        site.write("admin", str::from_utf8(&token.stdout).unwrap());
        site.write("last.tokens", &site.read("tokens"));
        site.write_certificate(90);
        for number in 0..3 * shards.len().max(1) - 1 {
            site.add(&format!("n{number}"), shards.get(number / 3).copied());
        }
        site.add("last", site.last_shard());
        site.expect(&["no-backup"], "`likewise backup --follow TARGET` running");
        site.back_up();
        site.expect_none();
        site
    }

    pub(super) fn add(&mut self, name: &str, shard: Option<&str>) {
        let tokens = self.file(if name == "last" { "last.tokens" } else { "tokens" });
        let mut setup = Setup::new(name, self.folder.path())
            .with(&[
                "--voters",
                if shard == self.last_shard() { self.last_voters() } else { "n0,n1,n2" },
            ])
            .with(&["--zone", &format!("z{}", self.nodes.len() % 3)])
            .with(&["--cluster-key-file", &self.file("key"), "--tokens-file", &tokens]);
        setup.joins.extend(self.nodes.first().map(|first| first.address.clone()));
        if let Some(shard) = shard {
            setup = setup.with(&["--shards", &self.shards.join(","), "--shard", shard]);
        }
        self.nodes.push(setup.start());
    }

    pub(super) fn last(&mut self) -> &mut Node {
        self.nodes.last_mut().unwrap()
    }

    pub(super) fn last_shard(&self) -> Option<&'static str> {
        self.shards.last().copied()
    }

    /// The voters of the shard that `last` is in.
    fn last_voters(&self) -> &'static str {
        if self.shards.is_empty() { "n0,n1,last" } else { "n3,n4,last" }
    }

    pub(super) fn file(&self, name: &str) -> String {
        self.folder.path().join(name).to_str().unwrap().to_owned()
    }

    pub(super) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.file(name)).unwrap()
    }

    pub(super) fn write(&self, name: &str, text: &str) {
        fs::write(self.file(name), text).unwrap();
    }

    /// Writes a certificate that is valid for so many days, and its key.
    pub(super) fn write_certificate(&self, days: u64) {
        let mut parameters = rcgen::CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
        parameters.not_after = (SystemTime::now() + Duration::from_hours(24 * days)).into();
        let key = rcgen::KeyPair::generate().unwrap();
        self.write("tls.key", &key.serialize_pem());
        self.write("tls.crt", &parameters.self_signed(&key).unwrap().pem());
    }

    pub(super) fn restart_last(&mut self, flag: &str, value: Option<&str>) {
        restart(self.last(), flag, value);
    }

    /// Restarts the nodes one by one. The nodes then know of no backup, so a new backup follows.
    pub(super) fn restart_all(&mut self, flag: &str, value: Option<&str>) {
        for node in &mut self.nodes {
            restart(node, flag, value);
        }
        self.back_up();
    }

    /// Kills the last node, and starts it with a new data folder.
    pub(super) fn replace_last(&mut self, data: PathBuf) {
        self.last().kill();
        self.last().setup.data = data;
        self.last().restart();
    }

    pub(super) fn back_up(&self) {
        let first = &self.nodes[0];
        wait_until("the first node reads all shards", TIMEOUT, || {
            let ended = self.run(first, &["total"]);
            let (status, _) = client::fetch(&format!("{}/readyz/reads", first.url))?;
            check(ended.code == Some(0) && status == 200, || format!("{status}, {ended:?}"))
        });
        self.succeed(&["backup", "--force", &self.file("backup")]);
    }

    /// Runs a command at a node, as its admin.
    pub(super) fn run(&self, node: &Node, arguments: &[&str]) -> Ended {
        let connection = ["--token-file", &self.file("admin"), "--ca-file", &self.file("tls.crt")];
        let is_local = ["token", "keygen"].contains(&arguments[0]);
        run(&node.url, &[arguments, if is_local { &[] } else { &connection }].concat())
    }

    #[track_caller]
    pub(super) fn succeed(&self, arguments: &[&str]) {
        let ended = self.run(&self.nodes[0], arguments);
        assert_eq!(ended.code, Some(0), "{ended:?}");
    }

    pub(super) fn expect_none(&self) {
        self.expect(&[], "");
    }

    /// Waits until each running node has exactly these findings, of which the first has these words in its remedy.
    pub(super) fn expect(&self, names: &[&str], remedy: &str) {
        for node in self.nodes.iter().filter(|node| node.is_running()) {
            let what = format!("{} finds {names:?}", node.setup.name);
            let (code, report) = wait_until(&what, TIMEOUT, || self.report_with(node, names));
            assert_eq!(code, Some(i32::from(!names.is_empty())), "{report}");
            let printed = report["findings"][0]["remedy"].as_str().unwrap_or_default();
            assert!(printed.contains(remedy), "{report}");
        }
    }

    /// The exit code and the report of a node, if the report has exactly these findings.
    fn report_with(&self, node: &Node, names: &[&str]) -> Result<(Option<i32>, Value), String> {
        // Each look starts a process, which would otherwise take the processor from the nodes.
        std::thread::sleep(Duration::from_millis(200));
        let ended = self.run(node, &["check", "--json"]);
        let report: Value =
            serde_json::from_str(&ended.stdout).map_err(|_| format!("{ended:?}"))?;
        let values = |list: &str, field: &str| -> BTreeSet<&str> {
            report[list]
                .as_array()
                .unwrap()
                .iter()
                .map(|item| item[field].as_str().unwrap())
                .collect()
        };
        // A report could also lack a finding because a node has not told its facts yet.
        let is_complete =
            names.contains(&"node-down") || !values("unknown", "question").contains("nodes");
        let is_expected = values("findings", "name") == names.iter().copied().collect();
        check(is_complete && is_expected, || report.to_string())?;
        Ok((ended.code, report))
    }
}

fn restart(node: &mut Node, flag: &str, value: Option<&str>) {
    assert!(node.stop().success());
    set(&mut node.setup, flag, value);
    node.restart();
}
