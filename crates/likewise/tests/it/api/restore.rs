//! Backup and restore over HTTP: blocks in any order, invalid bodies and slow clients.

use std::ops::Range;
use std::time::Duration;

use likewise_backup::format::{Header, PREAMBLE_BYTES};
use likewise_backup::reader::{Content, Part, Reader};
use likewise_backup::writer::Writer;
use likewise_harness::wait::{check, wait_until};
use likewise_server::limits::ServeLimits;
use likewise_state::delta::Delta;
use likewise_state::digest::Digest;
use likewise_state::id::Like;
use likewise_state::length::CausalLength;
use likewise_state::state::{Keys, State};
use serde_json::json;

use super::client::{Answer, Client, NEVER, Served, TIMEOUT};

/// The parts of a backup with this number of likes, each with version 3.
fn parts(likes: usize) -> Vec<Part> {
    let (mut writer, mut bytes) = Writer::begin(&Header::default());
    for n in 0..likes {
        let user = format!("user-{n}");
        let like = Like::new("p", "like", &user).unwrap();
        bytes.extend(writer.push(like, CausalLength::new(3).unwrap()).unwrap_or_default());
    }
    bytes.extend(writer.finish(0));
    let mut reader = Reader::default();
    reader.push(&bytes);
    std::iter::from_fn(|| reader.next_part().unwrap()).collect()
}

fn restore(client: &mut Client, parts: &[&Part]) -> Answer {
    let body: Vec<u8> = parts.iter().flat_map(|part| part.bytes.clone()).collect();
    client.request("POST", "/v1/restore", &[], &body)
}

#[test]
fn blocks_are_accepted_in_any_order_after_the_header() {
    let served = Served::start();
    let mut client = served.client();
    let parts = parts(10_000);
    let [head, one, two, three, foot] = &parts[..] else { panic!("{} parts", parts.len()) };
    let restored = |entries, changed| json!({ "entries": entries, "changed": changed });
    assert_eq!(restore(&mut client, &[head]).json(), restored(0, 0));
    assert_eq!(restore(&mut client, &[head, three, one]).json(), restored(5_904, 5_904));
    assert_eq!(restore(&mut client, &[head, one, two]).json(), restored(8_192, 4_096));
    let whole = [head, one, two, three, foot];
    assert_eq!(restore(&mut client, &whole).json(), restored(10_000, 0));
    assert_eq!(client.get("/v1/posts/p/likes/user-9999").json()["version"], 3);
    let backup = client.get("/v1/backup");
    assert_eq!(backup.header("content-type"), Some("application/vnd.likewise.backup"));
    assert_eq!(backup.header("likewise-node"), Some("test-node"));
    assert_eq!(
        client.request("POST", "/v1/restore", &[], &backup.body).json(),
        restored(10_000, 0)
    );
}

/// A node with many blocks of likes and votes, and with every sort of deletion between them.
fn with_history() -> Served {
    let served = Served::start();
    let mut client = served.client();
    let like_all = |client: &mut Client, users: Range<usize>| {
        let line = |n: usize| {
            let kind = ["like", "like", "heart", "vote:up", "vote:down"][n % 5];
            // A third of the likes are of one post, which takes several blocks.
            let post = if n.is_multiple_of(3) { 0 } else { n % 499 };
            let post = format!("post-{post}");
            let user = format!("user-{}", n / 2);
            format!(
                "{}\n",
                json!({ "post": post, "kind": kind, "user": user, "liked": !n.is_multiple_of(7) })
            )
        };
        let lines: String = users.map(line).collect();
        assert_eq!(client.request("POST", "/v1/likes", &[], lines.as_bytes()).status, 200);
    };
    like_all(&mut client, 0..30_000);
    for (method, path) in [
        ("DELETE", "/v1/posts/post-1/likes"),
        ("DELETE", "/v1/posts/post-2/likes?kind=heart"),
        ("DELETE", "/v1/users/user-3/likes"),
        ("DELETE", "/v1/posts/post-4"),
        ("PUT", "/v1/posts/post-4"),
        ("DELETE", "/v1/users/user-5"),
        ("PUT", "/v1/users/user-5"),
    ] {
        assert_eq!(client.request(method, path, &[], b"").status, 200, "{method} {path}");
    }
    like_all(&mut client, 0..3_000);
    for path in ["/v1/posts/post-6", "/v1/users/user-7"] {
        assert_eq!(client.request("DELETE", path, &[], b"").status, 200, "{path}");
    }
    served
}

/// The entries in the backup of a node.
fn blocks_of(served: &Served) -> (Vec<u8>, Vec<Delta>) {
    let bytes = served.client().get("/v1/backup").body;
    let mut reader = Reader::default();
    reader.push(&bytes);
    let parts = std::iter::from_fn(|| reader.next_part().unwrap());
    let block_of =
        |part: Part| if let Content::Block(block) = part.content { Some(block) } else { None };
    let blocks = parts.filter_map(block_of).collect();
    (bytes, blocks)
}

/// The digest of a state that has merged the entries of these backups one by one.
fn digest_of(backups: &[&[Delta]]) -> Digest {
    let state = State::new(Keys::for_tests());
    backups.concat().iter().for_each(|block| _ = state.merge_delta(block));
    state.root_digest()
}

#[test]
fn a_restored_node_equals_one_that_has_merged_entry_by_entry() {
    let (backup, blocks) = blocks_of(&with_history());
    assert!(blocks.len() > 6, "only {} blocks", blocks.len());
    for has_own_changes in [false, true] {
        let served = Served::start();
        let mut client = served.client();
        let own_changes = [
            ("PUT", "/v1/posts/post-0/likes/ann"),
            ("PUT", "/v1/posts/post-6/likes/ann"),
            ("PUT", "/v1/posts/post-8/likes/user-7"),
            ("PUT", "/v1/posts/post-8/likes/user-4?kind=vote:down"),
            ("DELETE", "/v1/posts/post-10"),
            ("DELETE", "/v1/users/user-11"),
        ];
        for (method, path) in own_changes.into_iter().filter(|_| has_own_changes) {
            assert_eq!(client.request(method, path, &[], b"").status, 200, "{method} {path}");
        }
        let (_, own) = blocks_of(&served);
        let answer = client.request("POST", "/v1/restore", &[], &backup).json();
        assert_eq!(answer["entries"], blocks.iter().map(Delta::len).sum::<usize>());
        assert_eq!(answer.get("void").is_some(), has_own_changes, "{answer}");
        let expected = digest_of(&[&own, &blocks]);
        // The node may still be dropping the likes of an erased user.
        wait_until("the node has the expected entries", TIMEOUT, || {
            check(digest_of(&[&blocks_of(&served).1]) == expected, || "it has others".to_owned())
        });
    }
}

/// A continuous backup that is restored to an earlier time sends the later erasures first.
#[test]
fn no_like_of_an_erased_user_gets_ahead_of_the_erasure() {
    let erased = Served::start();
    assert_eq!(erased.client().delete("/v1/users/ann").status, 200);
    let (mut writer, mut body) = Writer::begin(&Header::default());
    blocks_of(&erased).1.iter().for_each(|block| body.extend(writer.push_all(block).flatten()));
    for post in (0..10_000).map(|n| format!("post-{n}")) {
        let like = Like::new(&post, "like", "ann").unwrap();
        body.extend(writer.push(like, CausalLength::LIKED_ONCE).unwrap_or_default());
    }
    body.extend(writer.finish(0));
    let served = Served::start();
    let answer = served.client().request("POST", "/v1/restore", &[], &body).json();
    assert_eq!(answer["void"], 10_000, "{answer}");
}

#[test]
fn an_invalid_backup_reports_its_position_and_what_was_merged() {
    let served = Served::start();
    let mut client = served.client();
    let parts = parts(5_000);
    let [head, one, two, foot] = &parts[..] else { panic!("{} parts", parts.len()) };
    let mut problem = |body: &[u8]| {
        client.request("POST", "/v1/restore", &[], body).problem(400, "invalid-backup")
    };
    assert!(
        problem(b"{\"post\":\"p\",\"user\":\"u\"}").contains("at byte 0: not a Likewise backup")
    );
    assert!(problem(b"").contains("ends within its header"));
    assert!(problem(&head.bytes[..PREAMBLE_BYTES + 3]).contains("ends within its header"));
    let mut bad = two.bytes.clone();
    bad[40] ^= 1;
    let at = head.bytes.len() + one.bytes.len();
    let detail = problem(&[&head.bytes[..], &one.bytes, &bad].concat());
    assert!(detail.contains(&format!("at byte {at}: checksum mismatch in the block")), "{detail}");
    assert!(detail.contains("4096 entries were accepted before"), "{detail}");
    // The footer does not match the blocks, because one is missing.
    let detail = problem(&[&head.bytes[..], &one.bytes, &foot.bytes].concat());
    assert!(detail.contains("the footer says 2 blocks, but there are 1"), "{detail}");
    assert_eq!(client.get("/v1/posts/p").json()["likes"], 4_096);
}

#[test]
fn a_restore_that_stalls_is_408() {
    let limits = ServeLimits { bulk_pace_time: Duration::from_millis(200), ..Default::default() };
    let served = Served::with_limits(limits);
    let mut client = served.client();
    client
        .send(b"POST /v1/restore HTTP/1.1\r\nhost: localhost\r\ncontent-length: 5000\r\n\r\nLIKE");
    let detail = client.answer("POST").problem(408, "request-timeout");
    assert!(detail.contains("after 4 bytes in total"), "{detail}");
}

/// A node whose backup is larger than the socket buffers.
fn with_large_backup(limits: ServeLimits) -> Served {
    let served = Served::with_stoppable_clock(limits);
    let (mut writer, mut body) = Writer::begin(&Header::default());
    let mut noise = 0x9e37_79b9_7f4a_7c15_u64;
    for _ in 0..40_000 {
        let word = || {
            noise ^= noise << 13;
            noise ^= noise >> 7;
            noise ^= noise << 17;
            format!("{noise:016x}")
        };
        let user: String = std::iter::repeat_with(word).take(32).collect();
        let like = Like::new("p", "like", &user).unwrap();
        body.extend(writer.push(like, CausalLength::LIKED_ONCE).unwrap_or_default());
    }
    body.extend(writer.finish(0));
    let mut client = served.client();
    assert_eq!(client.request("POST", "/v1/restore", &[], &body).json()["changed"], 40_000);
    served
}

#[test]
fn a_client_that_does_not_read_its_backup_is_disconnected() {
    let time = Duration::from_secs(1);
    let limits = ServeLimits {
        backup_block_time: time,
        stall_time: NEVER,
        head_time: NEVER,
        idle_time: NEVER,
        ..Default::default()
    };
    let served = with_large_backup(limits);
    let clock = served.stop_clock();
    let mut hanging: Vec<Client> =
        (0..2).map(|_| Client::with_small_buffer(served.address)).collect();
    for client in &mut hanging {
        client.send(b"GET /v1/backup HTTP/1.1\r\nhost: localhost\r\n\r\n");
        assert_eq!(client.status(), 200);
    }
    // Both slots are in use until the node disconnects the clients.
    let begin_backup = |client: &mut Client| {
        let mut answer = client.request_head("GET", "/v1/backup", &[]);
        check(answer.status == 200, || {
            answer.body = client.bytes(answer.header("content-length").unwrap().parse().unwrap());
            answer.problem(503, "overloaded")
        })
    };
    // All clients connect before the clock jumps. The listener could take a jump for overload, and pause for ever.
    let [mut first, mut second] = [served.client(), served.client()];
    for client in [&mut first, &mut second] {
        let detail = begin_backup(client).unwrap_err();
        assert!(detail.contains("limit of 2 backups"), "{detail}");
    }
    let backup = wait_until("both slots are free", TIMEOUT, || {
        clock.advance(time);
        begin_backup(&mut first)?;
        // The first client keeps its slot until it reads its backup.
        let second_slot = begin_backup(&mut second);
        let backup = first.chunks();
        second_slot?;
        Ok(backup)
    });
    clock.resume();
    let mut reader = Reader::default();
    reader.push(&backup);
    let mut entries = 0;
    while let Some(part) = reader.next_part().unwrap() {
        if let Content::Block(delta) = part.content {
            entries += delta.len();
        }
    }
    assert_eq!((reader.finish().unwrap().entries, entries), (40_000, 40_000));
    // The backup of a disconnected client has no footer, so it is not mistaken for a complete one.
    for client in &mut hanging {
        assert!(client.is_truncated(), "the backup was sent completely");
    }
}
