//! Input of the client commands: files to import, and responses.

use likewise_cli::fuzz;
use likewise_cli::load::Talk;
use likewise_cli::load::http::Http;
use serde_json::Value;

use crate::{Bound, FuzzTarget, assert_has_message};

/// [`import_lines`]
pub const IMPORT_LINES: FuzzTarget = FuzzTarget {
    name: "import_lines",
    run: import_lines,
    seeds: import_seeds,
    // Reads have 256 KiB and 64 KiB, the beginning of the file is kept, and a short row becomes a line of 40 bytes.
    bound: Bound { constant: 2 << 20, factor: 64 },
    slowness: 1,
};

/// [`answers`]
pub const ANSWERS: FuzzTarget = FuzzTarget {
    name: "answers",
    run: answers,
    seeds: answer_seeds,
    // An empty object of two bytes becomes a row of the table with eight cells. Each is as wide as its column, which is
    // bounded.
    bound: Bound { constant: 16 << 10, factor: 512 },
    slowness: 1,
};

/// [`load_answer`]
pub const LOAD_ANSWER: FuzzTarget = FuzzTarget {
    name: "load_answer",
    run: load_answer,
    seeds: load_seeds,
    // An error contains the first 300 bytes.
    bound: Bound { constant: 4 << 10, factor: 1 },
    slowness: 1,
};

/// A file to import. Requests are bounded, and have one JSON object a line.
pub fn import_lines(data: &[u8]) {
    let requests = match fuzz::import_requests(data) {
        Ok(requests) => requests,
        Err(error) => return assert_has_message(&error),
    };
    for (lines, request) in &requests {
        assert!(request.ends_with(b"\n") && request.len() <= 8 << 20);
        let objects = request.split(|&byte| byte == b'\n').filter(|line| !line.is_empty());
        let objects =
            objects.map(|line| serde_json::from_slice::<Value>(line).expect("it is JSON"));
        assert_eq!(objects.filter(Value::is_object).count(), *lines);
    }
}

fn import_seeds() -> Vec<Vec<u8>> {
    let lines = "{\"post\":\"p\",\"user\":\"u\",\"liked\":true,\"seen\":1}\n".repeat(20);
    let table = "id;Post;User;Created\r\n1;\"a \"\"b\"\"\";7;03/14/2024 08:15\r\n";
    let array = "[{\"post_id\":42,\"user_id\":7,\"at\":{\"$date\":\"2024-03-01T08:15:00Z\"}},\n{}]";
    let tabs = "post\tuser\tdeleted_at\na\\tb\tann\t\\N\n";
    [&lines, "a\n\nb", table, array, tabs].map(|text| text.as_bytes().to_vec()).to_vec()
}

/// Responses to the requests of client commands.
pub fn answers(data: &[u8]) {
    let Ok(answer) = std::str::from_utf8(data) else { return };
    for as_json in [false, true] {
        if let Err(error) = fuzz::counts(answer, as_json) {
            assert_has_message(&error);
        }
    }
    if let Ok((members, table)) = fuzz::cluster_table(answer) {
        assert!(table.lines().count() > members, "a member has no line");
    }
    if let Ok(errors) = fuzz::import_errors(answer) {
        assert!(errors.len() <= 100, "{} errors are printed", errors.len());
    }
}

fn answer_seeds() -> Vec<Vec<u8>> {
    let texts = [
        r#"{"posts":[{"post":"p","likes":3},{"post":"\u00e9","likes":18446744073709551615}]}"#,
        r#"{"accepted":3,"changed":2,"rejected":1,"errors":[{"line":2,"detail":"no"}]}"#,
        r#"{"cluster":"c","node":"n","id":"1","digest":"d","equal":true,"voters":[],"members":[{"name":"n","id":"0000000000000001","self":true,"address":null,"http":"127.0.0.1:1","state":"alive","since":"2026-01-01T00:00:00.000Z","incarnation":1,"linked":true,"outbox":0,"lag_ms":1.5,"lag_entries":3,"overflows":0,"equal":null,"owed":false}]}"#,
    ];
    texts.map(|text| text.as_bytes().to_vec()).to_vec()
}

/// A partial response to `likewise bench`.
pub fn load_answer(data: &[u8]) {
    match Http::new(|_: &mut Vec<u8>| false).answer(data) {
        Ok(Some(bytes)) => {
            assert!((1..=data.len()).contains(&bytes), "the response is longer than the input")
        }
        Ok(None) => {}
        Err(error) => assert_has_message(&error),
    }
}

fn load_seeds() -> Vec<Vec<u8>> {
    let texts = [
        "HTTP/1.1 200 OK\r\nContent-Length: 12\r\nx: y\r\n\r\n0123456789ab",
        "HTTP/1.1 503 x\r\ncontent-length:4\r\n\r\nbusy",
        "HTTP/1.1 204 No Content\r\n\r\nHTTP/1.1 ",
        "HTTP/1.1 200 OK\r\ncontent-length: 18446744073709551615\r\n\r\n",
    ];
    texts.map(|text| text.as_bytes().to_vec()).to_vec()
}
