//! Files and messages of a later release are rejected, and the error says what to do.

use std::io::{Read, Write};
use std::net::{TcpStream, UdpSocket};

use likewise_harness::client::metric;
use likewise_harness::wait::TIMEOUT;

use super::folder::{member, unpacked};
use super::handshake::preamble;
use super::version::Version;

/// The offset of the version in a segment and in a snapshot.
const VERSION_AT: usize = 8;

/// Changes the format version in a file to a later one, and returns it.
fn raise_version(name: &str, bytes: &mut Vec<u8>) -> u32 {
    if name.starts_with("journal-") || name.starts_with("snapshot-") {
        bytes[VERSION_AT] = 9;
        return 9;
    }
    let text = String::from_utf8(std::mem::take(bytes)).unwrap();
    let line = text.lines().find(|line| line.starts_with("format ")).unwrap();
    let next = line["format ".len()..].parse::<u32>().unwrap() + 1;
    *bytes = text.replacen(line, &format!("format {next}"), 1).into_bytes();
    next
}

#[test]
fn a_file_of_a_newer_format_is_rejected_and_not_changed() {
    let version = Version::written();
    let mut kinds = [("store", 0), ("seats", 0), ("journal-", 0), ("snapshot-", 0)];
    let (_folder, setup) = unpacked(&version);
    let mut names: Vec<String> = std::fs::read_dir(&setup.data)
        .unwrap()
        .map(|file| file.unwrap().file_name().into_string().unwrap())
        .collect();
    // Take the newest file of each kind: older ones are not always read.
    names.sort();
    names.reverse();
    for name in names {
        let Some((_, seen)) = kinds.iter_mut().find(|(kind, _)| name.starts_with(kind)) else {
            continue;
        };
        *seen += 1;
        if *seen > 1 {
            continue;
        }
        let file = setup.data.join(&name);
        let whole = std::fs::read(&file).unwrap();
        let mut newer = whole.clone();
        let found = raise_version(&name, &mut newer);
        std::fs::write(&file, &newer).unwrap();
        let output = setup.clone().node().try_start().unwrap_err();
        let refused =
            format!("error: {name} has format version {found}, this release reads up to ");
        assert!(output.contains(&refused), "{output}");
        assert!(output.contains("; run the release that wrote it, or a newer one"), "{output}");
        assert_eq!(std::fs::read(&file).unwrap(), newer, "{name} was changed");
        std::fs::write(&file, &whole).unwrap();
    }
    assert!(kinds.iter().all(|&(_, seen)| seen > 0), "{kinds:?}");
    drop(setup.start());
}

#[test]
fn a_newer_node_receives_the_supported_protocol_versions() {
    let version = Version::written();
    let folder = tempfile::tempdir().unwrap();
    let node = member("a", folder.path(), &version.key_file()).start();
    let mut stream = TcpStream::connect(&node.address).unwrap();
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    stream.write_all(&preamble(&version, 8, 9)).unwrap();
    let mut reply = Vec::new();
    stream.read_to_end(&mut reply).unwrap();
    let [b'L', b'W', b'l', 0, 1, 0, oldest, newest] = reply[..] else { panic!("{reply:?}") };
    let expected = format!(
        "the peer speaks versions 8 to 9 of the protocol, this node {oldest} to {newest}; the peer runs a later release"
    );
    node.expect_log(&expected);
    let counted = metric(&node.url, "likewise_link_refused_total{reason=\"version\"}").unwrap();
    assert!(counted >= 1.0, "{counted}");
}

#[test]
fn a_packet_of_a_newer_format_is_logged() {
    let version = Version::written();
    let folder = tempfile::tempdir().unwrap();
    let node = member("a", folder.path(), &version.key_file()).start();
    let mut packet = b"LWg\0\x01".to_vec();
    packet[4] += 8;
    packet.resize(100, 0);
    UdpSocket::bind("127.0.0.1:0").unwrap().send_to(&packet, &node.address).unwrap();
    node.expect_log(
        "unknown version 9 of the packet format (this node knows 1); upgrade the older node",
    );
}
