//! Tests the screen as text, in three sizes and all states of the connection.

use std::time::{Duration, Instant};

use clap::{Args, Command, FromArgMatches};
use likewise_args::reads::TopArgs;
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::style::Color;

use crate::top::model::{Focus, Model, Prompt};
use crate::top::rates::Metrics;
use crate::top::sample::{Member, Opened, Report, Snapshot};
use crate::top::screen::draw;
use crate::top::theme::Theme;

/// A screen without data.
pub(in crate::top) fn waiting() -> Model {
    let matches = TopArgs::augment_args(Command::new("top")).get_matches_from(["top"]);
    let args = TopArgs::from_arg_matches(&matches).unwrap();
    Model::new("http://127.0.0.1:8080".to_owned(), &args, Instant::now())
}

fn member(name: &str, state: &str, likes: Option<u64>) -> Member {
    Member {
        name: name.to_owned(),
        is_self: name == "node-1",
        state: state.to_owned(),
        since: "2026-01-01T00:00:00".to_owned(),
        address: "10.0.0.1:7946".to_owned(),
        http: Some("10.0.0.1:8080".to_owned()),
        lag_entries: 0,
        lag_ms: 0.0,
        sync: Some("in-sync".to_owned()),
        likes,
    }
}

fn snapshot(at: Instant, operations: u32, hello: u64) -> Snapshot {
    let metrics = format!(
        "likewise_likes 1234567\nlikewise_operations_total{{changed=\"true\"}} {operations}\n\
         likewise_cluster_merged_entries_total {}\nlikewise_repair_bytes_total {}\n\
         likewise_http_request_duration_seconds_bucket{{route=\"/likes\",le=\"0.001\"}} {operations}\n",
        operations * 2,
        operations * 512,
    );
    Snapshot {
        at,
        kind: "like".to_owned(),
        node: "node-1".to_owned(),
        cluster: "demo".to_owned(),
        in_sync: true,
        verdict: "All 3 nodes are in sync.".to_owned(),
        members: vec![
            member("node-1", "alive", Some(1_234_567)),
            member("node-2", "alive", Some(1_234_567)),
            member("node-3", "alive", None),
        ],
        members_count: 3,
        posts: vec![
            ("hello".to_owned(), hello),
            ("post\x1b[2J".to_owned(), 70),
            ("a".repeat(300), 5),
        ],
        opened: None,
        metrics: Some(Metrics::parse(&metrics)),
    }
}

/// A screen with two snapshots, one second apart.
pub(in crate::top) fn live() -> Model {
    let mut model = waiting();
    let first = model.now;
    model.apply(Report::Snapshot(Box::new(snapshot(first, 0, 1_000))));
    model.apply(Report::Snapshot(Box::new(snapshot(first + Duration::from_secs(1), 4, 1_012))));
    model.now = first + Duration::from_secs(1);
    model
}

fn drawn(model: &Model, size: (u16, u16), theme: &Theme) -> TestBackend {
    let mut terminal = Terminal::new(TestBackend::new(size.0, size.1)).unwrap();
    terminal.draw(|frame| draw(frame, model, theme)).unwrap();
    terminal.backend().clone()
}

fn lines(model: &Model, width: u16, height: u16) -> Vec<String> {
    let backend = drawn(model, (width, height), &Theme::new(true));
    let cells = backend.buffer().content();
    let rows = cells.chunks(usize::from(width));
    rows.map(|row| row.iter().map(|cell| cell.symbol()).collect::<String>().trim_end().to_owned())
        .collect()
}

/// Fails with the whole screen.
fn assert_shows(lines: &[String], texts: &[&str]) {
    for text in texts {
        position(lines, text);
    }
}

fn position(lines: &[String], text: &str) -> usize {
    let found = lines.iter().position(|line| line.contains(text));
    found.unwrap_or_else(|| panic!("no {text:?} in\n{}", lines.join("\n")))
}

const ALL: [&str; 12] = [
    "node-1 · cluster demo · 3 members",
    "every 1 s",
    "All 3 nodes are in sync.",
    "node-1 (this)",
    "alive",
    "1,234,567",
    "4.0 /s",
    "8.0 /s",
    "2.0 KiB/s",
    "p99 0.99 ms p50 0.50 ms",
    "   1       1,012      +12 hello",
    "   2          70          post\u{fffd}[2J",
];

#[test]
fn a_usual_terminal_shows_everything() {
    let lines = lines(&live(), 80, 24);
    assert_shows(&lines, &ALL);
    assert_shows(
        &lines,
        &[" Members ", " Rates of this node ", " Most liked posts ", "q quit  ? help", "█"],
    );
    assert!(position(&lines, "written here") < position(&lines, "node-2"));
    assert!(
        lines[0].starts_with("node-1") && lines[23].starts_with("hello"),
        "{}",
        lines.join("\n")
    );
}

#[test]
fn a_large_terminal_has_members_and_rates_side_by_side() {
    let lines = lines(&live(), 120, 40);
    assert_shows(&lines, &ALL);
    assert_eq!(position(&lines, "Members"), position(&lines, "Rates of this node"));
}

#[test]
fn a_small_terminal_shows_the_essentials() {
    let lines = lines(&live(), 40, 12);
    assert_shows(
        &lines,
        &[
            "node-1 · cluster demo",
            "All 3 nodes are in sync.",
            "node-1  alive",
            "written 4.0 /s  replicated 8.0 /s",
            "repair 2.0 KiB/s  p99 0.99 ms",
            "1,012",
            "hello",
        ],
    );
    assert_eq!(lines.len(), 12);
}

#[test]
fn no_size_is_too_small_to_draw() {
    let mut help = live();
    help.help = true;
    for model in [waiting(), live(), lost(live()), help] {
        for (width, height) in [(1, 1), (3, 2), (10, 5), (200, 3), (5, 60), (300, 100)] {
            lines(&model, width, height);
        }
    }
}

fn lost(mut model: Model) -> Model {
    let why = "can't reach http://a; start a node with `likewise serve`, or set its URL with --url";
    model.apply(Report::Lost { why: why.to_owned(), retry: Duration::from_secs(4) });
    model.now += Duration::from_secs(2);
    model
}

#[test]
fn after_a_lost_connection_old_data_is_faint_and_there_is_a_remedy() {
    let model = lost(live());
    let shown = lines(&model, 80, 30);
    assert_shows(
        &shown,
        &["No connection for 2 s. Showing the last known data.", "lost, retrying in 2 s"],
    );
    assert_shows(
        &shown,
        &["start a node with `likewise serve`", "--url", "1,234,567", "4.0 /s", "+12 hello"],
    );
    let colour_of = |model: &Model, text: &str| {
        let row = position(&lines(model, 80, 30), text);
        let line = &lines(model, 80, 30)[row];
        let column = line[..line.find(text).unwrap()].chars().count();
        drawn(model, (80, 30), &Theme::new(true)).buffer()[(column as u16, row as u16)].fg
    };
    assert_eq!(colour_of(&model, "alive"), Color::DarkGray);
    assert_eq!(colour_of(&live(), "alive"), Color::Green);
    // The next snapshot restores the normal state.
    let mut again = model;
    again.apply(Report::Snapshot(Box::new(snapshot(again.now, 8, 1_020))));
    assert_shows(&lines(&again, 80, 30), &["in sync", "+8 hello", "every 1 s"]);
}

#[test]
fn without_any_data_the_screen_shows_only_the_error() {
    let lines = lines(&lost(waiting()), 80, 24);
    assert_shows(&lines, &["No connection for 2 s.", "http://127.0.0.1:8080", "--url"]);
}

#[test]
fn without_colours_all_cells_have_the_default_colour() {
    for model in [live(), lost(live())] {
        let of = |theme: Theme| drawn(&model, (80, 24), &theme).buffer().content().to_vec();
        let is_plain =
            |cell: &ratatui::buffer::Cell| cell.fg == Color::Reset && cell.bg == Color::Reset;
        assert!(of(Theme::new(false)).iter().all(is_plain));
        assert!(!of(Theme::new(true)).iter().all(is_plain));
    }
}

#[test]
fn a_paused_screen_ignores_new_data() {
    let mut model = live();
    model.paused = true;
    model.apply(Report::Snapshot(Box::new(snapshot(model.now, 99, 9_999))));
    let lines = lines(&model, 80, 24);
    assert_shows(&lines, &["paused", "1,012"]);
}

#[test]
fn the_selected_row_is_visible_and_has_its_details_below() {
    let mut model = live();
    (model.focus, model.member) = (Focus::Members, 1);
    let member = "node-2: alive since 2026-01-01T00:00:00, 10.0.0.1:7946 http 10.0.0.1:8080";
    assert_shows(&lines(&model, 120, 24), &[member]);
    let snapshot = model.snapshot.as_mut().unwrap();
    snapshot.posts = (0..100).map(|number| (format!("post-{number}"), 1)).collect();
    (model.focus, model.post) = (Focus::Posts, 99);
    assert_shows(&lines(&model, 40, 12), &[" 100", "post-99"]);
}

#[test]
fn an_open_post_shows_its_newest_likes() {
    let mut model = live();
    model.opened = Some("hello".to_owned());
    assert_shows(&lines(&model, 80, 24), &["hello (Esc to close)", "Loading"]);
    let at = Some("2026-03-01T08:15:00".to_owned());
    let newest = vec![("ann".to_owned(), at), ("b\x1b".to_owned(), None)];
    let opened = Opened { post: "hello".to_owned(), likes: 1, newest };
    model.snapshot.as_mut().unwrap().opened = Some(opened);
    let wanted = ["1 like ", "2026-03-01T08:15:00   ann", "time unknown          b\u{fffd}"];
    assert_shows(&lines(&model, 80, 24), &wanted);
}

#[test]
fn help_and_the_prompt_for_a_kind_are_shown() {
    let mut model = live();
    model.help = true;
    assert_shows(&lines(&model, 80, 24), &["Keys", "q, Esc, Ctrl-C", "pause and resume"]);
    (model.help, model.typed) = (false, Some((Prompt::Kind, "heart".to_owned())));
    assert_shows(&lines(&model, 80, 24), &["Kind (Enter to apply, Esc to cancel): heart_"]);
}
