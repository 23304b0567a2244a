//! Dates, periods and time zones, as the commands read and print them.

use likewise_harness::command::{output, run, run_with_input};
use likewise_harness::node::Node;

/// Ann's like is from the last second of March in UTC, and so from April in Berlin.
fn node_with_likes() -> Node {
    let node = Node::in_memory();
    let table = "post,user,at\np,ann,2024-03-31T23:59:59Z\np,bob,2024-03-01T00:30:00Z\np,cid,2024-02-29T12:00:00Z\np,dan,\n";
    assert_eq!(run_with_input(&node.url, &["import", "-"], table).code, Some(0));
    node
}

/// The words that a command prints.
fn words(node: &Node, command: &str) -> String {
    let printed = output(&node.url, &Vec::from_iter(command.split(' ')));
    Vec::from_iter(printed.split_whitespace()).join(" ")
}

#[test]
fn a_time_zone_applies_to_the_dates_that_are_read_and_to_the_times_that_are_printed() {
    let node = node_with_likes();
    let day = "--since 2024-04-01 --until 2024-04-02 --tz Europe/Berlin";
    for (command, expected) in [
        ("users p", "2024-04-01T01:59:59+02:00 ann"),
        ("likes ann", "2024-04-01T01:59:59+02:00 p"),
        ("received", "2024-04-01T01:59:59+02:00 ann likes p"),
        ("history p", "2024-04-01T00:00:00+02:00 1"),
        ("top", "1 p"),
        ("total", "1 like"),
    ] {
        assert_eq!(words(&node, &format!("{command} {day}")), expected);
    }
    assert!(words(&node, &format!("users p {day} --json")).contains("2024-03-31T23:59:59Z"));
}

#[test]
fn a_history_by_month_follows_the_calendar() {
    let months =
        words(&node_with_likes(), "history p --since 2024-02-10 --until 2024-05-01 --step 1month");
    assert_eq!(months, "2024-02-01T00:00:00Z 1 2024-03-01T00:00:00Z 2 2024-04-01T00:00:00Z 0");
}

#[test]
fn a_period_keeps_each_second_of_which_it_has_a_part() {
    let node = node_with_likes();
    let users = |period: &str| words(&node, &format!("users p {period}"));
    assert!(
        users("--since 2024-03-31T23:59:59.5Z --until 2024-03-31T23:59:59.999Z").ends_with("ann")
    );
    assert_eq!(users("--since 2024-03-31 --until 2024-03-31T23:59:59Z"), "");
}

#[test]
fn an_empty_or_reversed_period_is_an_error_that_says_what_until_means() {
    for command in ["top", "total", "users p", "likes ann", "received", "history p"] {
        for since in ["2024-03-31", "1h"] {
            let period = ["--since", since, "--until", "2024-03-31"];
            let ended =
                run("http://127.0.0.1:1", &Vec::from_iter(command.split(' ').chain(period)));
            let meaning = "--until 2024-03-31 means before 2024-03-31T00:00:00Z";
            assert!(ended.code == Some(2) && ended.stderr.contains(meaning), "{ended:?}");
        }
    }
}

#[test]
fn an_imported_like_without_a_time_is_in_no_period() {
    let node = node_with_likes();
    assert_eq!(words(&node, "top --since 1h"), "");
    assert_eq!(words(&node, "likes dan"), "- p");
}

#[test]
fn a_removal_refuses_the_unit_m_and_offers_minutes_and_months() {
    let node = node_with_likes();
    for flag in ["--since", "--until"] {
        for age in ["6m", "6 m", "1y6m", "6m 1d"] {
            let ended = run(&node.url, &["remove", flag, age]);
            let offers_both = ended.stderr.contains("6min") && ended.stderr.contains("6M");
            assert!(ended.code == Some(2) && offers_both, "{flag} {age}: {ended:?}");
        }
    }
    for (age, likes) in [("600min", 3), ("600M", 0), ("600months", 0), ("600ms", 3)] {
        let ended = run(&node.url, &["remove", "--until", age]);
        assert!(ended.stdout.contains(&format!("would remove {likes} likes")), "{age}: {ended:?}");
    }
    assert_eq!(words(&node, "total --until 600m"), "3 likes", "a read takes m for minutes");
}

#[test]
fn a_removal_prints_the_moments_of_its_period() {
    let node = node_with_likes();
    for (period, expected) in [
        ("--since 2024-03-01", "from 2024-03-01T00:00:00Z on"),
        ("--until 2024-03-01", "all time before 2024-03-01T00:00:00Z"),
        (
            "--since 2024-03-01 --until 2024-04-01 --tz Europe/Berlin",
            "from 2024-03-01T00:00:00+01:00 to 2024-04-01T00:00:00+02:00",
        ),
    ] {
        let ended =
            run(&node.url, &Vec::from_iter(["remove"].into_iter().chain(period.split(' '))));
        assert!(ended.stderr.starts_with(&format!("the period is {expected}\n")), "{ended:?}");
    }
}
