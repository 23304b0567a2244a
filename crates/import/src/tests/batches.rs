//! The requests of the second pass.

use std::collections::HashMap;

use super::*;
use crate::analysis::batch::REQUEST_BYTES_MAX;
use crate::like::Line;

#[test]
fn a_line_is_written_as_serde_json_writes_it() {
    for json in [
        r#"{"post":"p","user":"u","liked":false}"#,
        r#"{"post":"\"\n","user":"é\\","kind":"a\"","liked":true,"seen":12,"at":"2024-03-01T08:15:00Z"}"#,
    ] {
        let (line, mut written) = (serde_json::from_str::<Line<'_>>(json).unwrap(), Vec::new());
        line.write(&mut written);
        assert_eq!(written, (serde_json::to_string(&line).unwrap() + "\n").into_bytes());
    }
}

#[test]
fn the_rows_of_a_post_are_in_one_lane_and_in_the_order_of_the_file() {
    let user = |line: u64| format!("{}{line}", "u".repeat(480));
    let rows = String::from_iter((2..20_002).map(|line| format!("{},{}\n", line % 50, user(line))));
    let source = Source::of_bytes(format!("post,user\n{rows}").as_bytes(), None);
    let analysis = Analysis::of(&source, &Reading::default(), &KindList::default()).unwrap();
    let (mut lanes, mut numbers, mut requests) = (HashMap::new(), [vec![], vec![]], 0);
    let read = for_each_batch(&source, &analysis, false, 2, &mut |batch| {
        assert!(batch.lines.len() <= REQUEST_BYTES_MAX);
        for (json, &number) in str::from_utf8(&batch.lines).unwrap().lines().zip(&batch.numbers) {
            let line = serde_json::from_str::<Line<'_>>(json).unwrap();
            assert_eq!(line.user, user(number));
            assert_eq!(*lanes.entry(line.post.into_owned()).or_insert(batch.lane), batch.lane);
            numbers[batch.lane].push(number);
        }
        requests += 1;
        true
    });
    read.unwrap();
    assert!(requests > 2 && numbers.iter().all(|lane| !lane.is_empty() && lane.is_sorted()));
    let mut all = numbers.concat();
    all.sort_unstable();
    assert!(all.into_iter().eq(2..20_002));
}
