//! A node with TLS, and a curl that speaks HTTP/2.

use std::process::Command;

use likewise_harness::node::Node;

#[test]
fn a_client_chooses_the_version_of_http() {
    let folder = tempfile::tempdir().unwrap();
    let pair = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let write = |name: &str, text: String| {
        let file = folder.path().join(name).to_str().unwrap().to_owned();
        std::fs::write(&file, text).unwrap();
        file
    };
    let certificate = write("tls.crt", pair.cert.pem());
    let key = write("tls.key", pair.signing_key.serialize_pem());
    let flags = ["--tls-certificate-file", &certificate, "--tls-key-file", &key];
    let node = Node::start(&folder.path().join("data"), &flags);
    let url = node.url.replace("127.0.0.1", "localhost") + "/v1/posts/p/likes/ann";
    for (flag, version) in [("--http2", "2"), ("--http1.1", "1.1")] {
        let mut curl = Command::new("curl");
        curl.args(["-sS", flag, "-X", "PUT", "-w", " %{http_version}", "--cacert"]);
        let ended = curl.arg(&certificate).arg(&url).output().unwrap();
        let text = String::from_utf8(ended.stdout).unwrap();
        assert!(
            text.starts_with("{\"post\":\"p\"") && text.ends_with(&format!(" {version}")),
            "{text}"
        );
    }
}
