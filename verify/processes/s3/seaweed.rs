//! A SeaweedFS on loopback, and commands of Likewise that know no other S3.

use std::io::Write;
use std::net::TcpListener;
use std::process::{Command, Output, Stdio};

use likewise_harness::binary;
use likewise_harness::client::agent;
use likewise_harness::log::Log;
use likewise_harness::node::{ANY_PORT, Setup};
use likewise_harness::process::Process;
use likewise_harness::site::use_s3;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::{Value, json};
use tempfile::TempDir;

pub(crate) const SECRET: &str = "secret-of-the-test";

/// The access key that may only list and read what is below `s3://likes/production/`.
pub(crate) const READER: &str = "reader";

/// A server with the bucket `likes`.
pub(crate) struct Seaweed {
    endpoint: String,
    /// The URL of the server's own interface to its files, which needs no signature.
    filer: String,
    _process: Process,
    _folder: TempDir,
}

impl Seaweed {
    pub(crate) fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let credentials = [json!({ "accessKey": "likewise", "secretKey": SECRET })];
        let user = json!({ "name": "likewise", "credentials": credentials, "actions": ["Read", "Write", "List"] });
        let credentials = [json!({ "accessKey": READER, "secretKey": SECRET })];
        let actions = ["Read:likes/production/*", "List:likes/production/*"];
        let reader = json!({ "name": READER, "credentials": credentials, "actions": actions });
        let mut config = std::fs::File::create(folder.path().join("s3.json")).unwrap();
        write!(config, "{}", json!({ "identities": [user, reader] })).unwrap();

        let mut command = Command::new("weed");
        command.current_dir(&folder).args([
            "-logtostderr",
            "server",
            "-dir=.",
            "-s3",
            "-s3.config=s3.json",
        ]);
        command.args(["-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false"]);
        command.args(["-master.peers=none", "-master.volumeSizeLimitMB=256", "-volume.max=32"]);
        command.args([
            "-s3.port.iceberg=0",
            "-s3.localSocket=s3.sock",
            "-filer.localSocket=filer.sock",
        ]);
        let free = [(); 8].map(|()| TcpListener::bind(ANY_PORT).unwrap());
        let ports = free.map(|free| free.local_addr().unwrap().port());
        for (part, ports) in ["s3", "filer", "master", "volume"].iter().zip(ports.chunks(2)) {
            command.args([
                format!("-{part}.port={}", ports[0]),
                format!("-{part}.port.grpc={}", ports[1]),
            ]);
        }
        let log = Log::default();
        let process = Process::start(command.stdout(Stdio::piped()).stderr(Stdio::piped()), &log);
        let process = process.expect("SeaweedFS is on PATH as `weed`; `.ci/run s3` installs it");

        let [endpoint, filer] = [ports[0], ports[2]].map(|port| format!("http://127.0.0.1:{port}"));
        wait_until("SeaweedFS has a bucket, and serves S3", TIMEOUT, || {
            let failed = |error| format!("{error}\n{}", log.from(0).join("\n"));
            agent(TIMEOUT).get(&endpoint).call().map_err(failed)?;
            let created =
                agent(TIMEOUT).put(format!("{filer}/buckets/likes/ready")).send(vec![0; 4096]);
            let status = created.map_err(failed)?.status();
            check(status.is_success(), || format!("{status}\n{}", log.from(0).join("\n")))
        });
        Self { endpoint, filer, _process: process, _folder: folder }
    }

    /// A command of the binary. Its environment names only this server, so it never looks for Amazon or for credentials.
    pub(crate) fn command(&self) -> Command {
        let mut command = binary::command();
        command.env_clear().env("AWS_ENDPOINT_URL", &self.endpoint);
        command.env("AWS_ACCESS_KEY_ID", "likewise").env("AWS_SECRET_ACCESS_KEY", SECRET);
        command
    }

    /// Gives a node the environment of [`Self::command`].
    pub(crate) fn connect(&self, setup: &mut Setup) {
        use_s3(setup, &self.endpoint, "likewise", SECRET);
    }

    /// Deletes all series below a prefix of the bucket, as a cleanup job does, and leaves the other files.
    pub(crate) fn delete_series(&self, prefix: &str) {
        let request = agent(TIMEOUT).get(format!("{}/buckets/likes/{prefix}/", self.filer));
        let response = request.header("accept", "application/json").call().unwrap();
        let listing: Value = serde_json::from_reader(response.into_body().into_reader()).unwrap();
        let entries = listing["Entries"].as_array().unwrap().iter();
        let paths = entries.map(|entry| entry["FullPath"].as_str().unwrap());
        for path in paths.filter(|path| path.contains("Z_")) {
            let url = format!("{}{path}?recursive=true", self.filer);
            assert!(agent(TIMEOUT).delete(url).call().unwrap().status().is_success());
        }
    }

    pub(crate) fn run(&self, arguments: &[&str]) -> Output {
        self.command().args(arguments).output().unwrap()
    }

    /// Runs a command that must succeed, and returns its output.
    pub(crate) fn output(&self, arguments: &[&str]) -> String {
        let output = self.run(arguments);
        assert!(output.status.success(), "{arguments:?}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }
}
