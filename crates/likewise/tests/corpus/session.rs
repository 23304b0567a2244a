//! Recorded links between two nodes, with replication, repair and quorum messages. This release must decode each frame
//! to the same message, and encode it to the same bytes.
//!
//! ```text
//! frame*:  1 if the initiator of the link sent it, else 0 │ length, u32 little-endian │ the frame

use std::collections::BTreeSet;

use likewise_node::fuzz;
use likewise_replica::message::Message;
use likewise_state::digest::DigestKey;
use serde_json::Value;

use super::description::{Side, hello, hex};
use super::gossip::notice;
use super::tap::Link;
use super::version::{Version, compare, lines};

/// Messages that no recording contains. The golden files of `likewise-replica` have one of each.
const NOT_RECORDED: [&str; 2] = ["Busy", "More"];

/// The first byte of the message `Status`, which the recording has as its heartbeat. No peer sends that message any more.
const STATUS: u8 = 4;

pub(crate) fn encode(Link(frames): &Link) -> Vec<u8> {
    let mut bytes = Vec::new();
    for (from_initiator, frame) in frames {
        bytes.push(u8::from(*from_initiator));
        bytes.extend((frame.len() as u32).to_le_bytes());
        bytes.extend(frame);
    }
    bytes
}

fn decode(mut bytes: &[u8]) -> Link {
    let mut frames = Vec::new();
    while let Some((&[side, a, b, c, d], rest)) = bytes.split_first_chunk() {
        let (frame, rest) = rest.split_at(u32::from_le_bytes([a, b, c, d]) as usize);
        frames.push((side == 1, frame.to_vec()));
        bytes = rest;
    }
    assert!(bytes.is_empty(), "the last frame is incomplete");
    Link(frames)
}

/// Describes a link, with a line for each frame.
pub(crate) fn describe(Link(frames): &Link, key: &DigestKey) -> String {
    let mut sides = [Side::new(), Side::new()];
    let mut text = String::new();
    for (number, (from_initiator, frame)) in frames.iter().enumerate() {
        let what = match frame.first() {
            _ if number < 2 => hello(frame, key),
            None => "a sign of life".to_owned(),
            Some(0) => notice(&frame[1..]),
            Some(&STATUS) => format!("Status root {}", hex(&frame[1..])),
            Some(_) => {
                sides[usize::from(*from_initiator)].message(&Message::decode(frame).unwrap())
            }
        };
        text += &format!("{} {what}\n", if *from_initiator { '>' } else { '<' });
    }
    text
}

/// The names of the recorded links of a version.
fn names(version: &Version) -> Vec<String> {
    let files = std::fs::read_dir(version.file("links")).unwrap();
    let files = files.map(|file| file.unwrap().file_name().into_string().unwrap());
    let mut names: Vec<String> =
        files.filter_map(|name| Some(name.strip_suffix(".frames")?.to_owned())).collect();
    names.sort();
    names
}

fn links(version: &Version) -> Vec<(String, Link)> {
    let link = |name: String| {
        let link = decode(&version.read(&format!("links/{name}.frames")));
        (name, link)
    };
    names(version).into_iter().map(link).collect()
}

#[test]
fn every_recorded_frame_decodes_to_the_same_message() {
    let version = Version::written();
    let key = version.secret().digest_key();
    for (name, link) in links(&version) {
        compare(&version, &format!("links/{name}.txt"), &describe(&link, &key));
    }
}

#[test]
fn every_message_of_the_present_protocol_encodes_to_the_same_bytes() {
    for (name, Link(frames)) in links(&Version::written()) {
        for (_, frame) in frames[2..]
            .iter()
            .filter(|(_, frame)| !matches!(frame.first(), None | Some(&(0 | STATUS))))
        {
            let message = Message::decode(frame).unwrap();
            assert_eq!(&message.encode(), frame, "{name}: {}", message.name());
        }
    }
}

/// A release may add fields to a hello, but not change or remove one that the previous release reads.
#[test]
fn a_hello_keeps_all_recorded_fields() {
    // The release, the uptime and the settings for visitors are those of the process that sends the hello.
    let of_process = ["version", "up_ms", "visitors"];
    let never_read = ["takes_facts", "reports_newer", "tells_standing"];
    let is_kept = |field: &str| !of_process.contains(&field) && !never_read.contains(&field);
    let version = Version::written();
    let key = version.secret().digest_key();
    for (_, Link(frames)) in links(&version) {
        for (_, bytes) in &frames[..2] {
            let encoded = fuzz::hello_of(&fuzz::hello(bytes, &key).unwrap(), &key);
            let [recorded, encoded]: [Value; 2] =
                [bytes, &encoded].map(|bytes| serde_json::from_slice(bytes).unwrap());
            let recorded = recorded.as_object().unwrap();
            for (field, value) in recorded.iter().filter(|(field, _)| is_kept(field)) {
                assert_eq!(&encoded[field], value, "{field}");
            }
        }
    }
}

#[test]
fn the_recorded_links_contain_every_kind_of_message() {
    let version = Version::written();
    let mut found = BTreeSet::new();
    for name in names(&version) {
        for line in lines(&version, &format!("links/{name}.txt")) {
            let words: Vec<&str> = line.split(' ').skip(1).collect();
            found.insert(match words[..] {
                ["Notice", which, ..] => format!("Notice {which}"),
                ["Status", ..] => "Heartbeat".to_owned(),
                [first, ..] => first.to_owned(),
                [] => panic!("an empty line in {name}"),
            });
        }
    }
    let missing: Vec<&str> = KINDS
        .into_iter()
        .filter(|kind| !found.contains(*kind) && !NOT_RECORDED.contains(kind))
        .collect();
    assert!(missing.is_empty(), "{} has no {missing:?}", version.name);
}

/// The first words of the texts for all kinds of frames of version 1. "a" is "a sign of life", an empty frame.
const KINDS: [&str; 23] = [
    "Hello",
    "a",
    "Notice members",
    "Notice leaving",
    "Notice forget",
    "Delta",
    "Chunk",
    "Ack",
    "Heartbeat",
    "Compare",
    "Same",
    "Busy",
    "Slots",
    "Gather",
    "Sketch",
    "More",
    "Want",
    "Whole",
    "Ask",
    "Vote",
    "Roll",
    "Copy",
    "Copied",
];
