//! The top posts: their scores, last month's, the worst posts, the search, and the spreadsheet.

use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::json;

use crate::accessibility;
use crate::browser::{Browser, ENTER, browse};
use crate::kinds::{select, wait_for_all, wait_for_top};
use crate::overview::{given, site_with};
use crate::page::at;
use crate::site::{Site, write};

/// One more than the top posts within whose ids the page searches.
const MANY: usize = 1_001;

fn site_with_votes() -> Site {
    site_with(&[
        given("disputed", "vote:up", 9, 2),
        given("disputed", "vote:down", 20, 2),
        given("good", "vote:up", 3, 2),
        given("good", "vote:down", 1, 2),
        given("hated", "vote:down", 30, 2),
    ])
}

/// Presses the button for the spreadsheet, and returns the file that the browser saves.
pub(crate) fn download(browser: &Browser) -> String {
    let folder = tempfile::tempdir().unwrap();
    let behavior = json!({ "behavior": "allow", "downloadPath": folder.path() });
    browser.command("Browser.setDownloadBehavior", &behavior);
    browser.click("#csv");
    wait_until("the file is saved", TIMEOUT, || {
        let mut files = std::fs::read_dir(folder.path()).unwrap().map(|file| file.unwrap().path());
        let file = files.find(|file| file.extension().is_some_and(|extension| extension == "csv"));
        let text = std::fs::read_to_string(file.ok_or("there is no file")?).unwrap();
        check(text.ends_with('\n'), || text.clone()).map(|()| text)
    })
}

#[test]
fn votes_are_ranked_by_score() {
    browse("votes_are_ranked_by_score", site_with_votes, |browser, site| {
        browser.open(&site.page(""));
        wait_for_top(browser, &["good 2", "disputed -11"]);
        browser.wait_for_text("#top-measure", "score");
        assert_eq!(
            download(browser),
            "\u{feff}\"Post\",\"Upvotes\",\"Downvotes\",\"Score\"\r\n\"good\",3,1,2\r\n\"disputed\",9,20,-11\r\n"
        );
        browser.fill(&at("find"), "d");
        wait_for_top(browser, &["good 2", "disputed -11"]);
        assert_eq!(
            download(browser).lines().count(),
            1 + 2,
            "the file has rows that the list lacks"
        );
        browser.fill(&at("find"), "hated");
        browser.wait_for_text("#ranking-note", "“hated” in the ids of the 2 posts with upvotes");
        browser.open(&site.page(""));
        wait_for_top(browser, &["good 2", "disputed -11"]);
        select(browser, "vote:down");
        wait_for_top(browser, &["hated 30", "disputed 20", "good 1"]);
    });
}

#[test]
fn the_worst_post_can_have_only_downvotes() {
    browse("the_worst_post_can_have_only_downvotes", site_with_votes, |browser, site| {
        write(&site.nodes[0].url, &given("loved", "vote:up", 5, 2));
        for page in ["?kind=*", ""] {
            browser.open(&site.page(page));
            browser.wait_for_text("#ranking-note", "only downvotes are listed under “Worst”");
            browser.click("#order [value=worst]");
            wait_for_top(browser, &["hated -30", "disputed -11", "good 2"]);
            browser.wait_for_text("#top-title", "worst posts");
            browser.wait_for_text("#ranking-note", "posts without downvotes are not listed");
        }
        let rows = "\"hated\",0,30,-30\r\n\"disputed\",9,20,-11\r\n\"good\",3,1,2\r\n";
        let file = download(browser);
        assert!(file.ends_with(rows), "{file:?}");
        accessibility::check(browser, "the worst posts");
    });
}

#[test]
fn a_post_has_one_score_under_all_kinds() {
    browse("a_post_has_one_score_under_all_kinds", site_with_votes, |browser, site| {
        write(&site.nodes[0].url, &given("disputed", "like", 50, 2));
        browser.open(&site.page("?kind=*"));
        wait_for_top(browser, &["disputed 39", "good 2"]);
        browser.click("#order [value=worst]");
        wait_for_top(browser, &["hated -30", "good 2", "disputed 39"]);
    });
}

#[test]
fn a_list_or_a_file_that_lacks_posts_says_so() {
    let posts = (0..MANY).map(|number| given(&format!("recipe-{number}"), "like", 1, 1));
    let kinds = (0..7).map(|number| given("recipe-0", &format!("kind-{number}"), 1, 1));
    let site = || site_with(&Vec::from_iter(posts.chain(kinds)));
    browse("a_list_or_a_file_that_lacks_posts_says_so", site, |browser, site| {
        browser.open(&site.page(""));
        browser.wait_for_text("#kinds-note", "the 6 most used");
        download(browser);
        browser.wait_for_text("#ranking-outcome", "-partial.csv. The file has only the top 1,000");
        browser.fill(&at("find"), "cipe");
        download(browser);
        browser.wait_for_text("#ranking-outcome", "-filtered-partial.csv. The file may lack posts");

        browser.open(&site.page(""));
        browser.wait_for_text("#more", "show more");
        let show_all =
            "for (let click = 0; click < 40; click += 1) document.querySelector('#more').click()";
        browser.script(show_all, vec![]).unwrap();
        browser.wait_for_text("#ranking-note", "the list ends after 1,000 posts");
    });
}

#[test]
fn last_month_has_neither_earlier_nor_later_likes() {
    let site = || Site::start(1, &[]);
    browse("last_month_has_neither_earlier_nor_later_likes", site, |browser, site| {
        let starts = "const now = new Date();
            return [2, 1, 0].map((months) => new Date(now.getFullYear(), now.getMonth() - months).toISOString());";
        let starts = browser.script(starts, vec![]).unwrap();
        let mut lines = String::new();
        for (post, kind, counts) in [
            ("early", "vote:up", [9, 1, 0]),
            ("best", "vote:up", [0, 4, 1]),
            ("best", "vote:down", [0, 1, 5]),
            ("late", "vote:up", [0, 2, 9]),
            ("new", "vote:up", [0, 0, 7]),
        ] {
            for (month, users) in counts.into_iter().enumerate() {
                for user in (0..users).map(|user| format!("{kind}-{month}-{user}")) {
                    let like =
                        json!({ "post": post, "user": user, "kind": kind, "at": starts[month] });
                    lines += &format!("{like}\n");
                }
            }
        }
        write(&site.nodes[0].url, &lines);
        browser.open(&site.page("?period=last-month"));
        wait_for_top(browser, &["best 3", "late 2", "early 1"]);
        browser.wait_for_number(&at("figure"), 8);
        browser.wait_for_text(&at("change"), "down 11% from 9");
        browser.click("[data-test=top] a");
        browser.wait_for_text("#history-words", "5 votes from");
        browser.wait_for_number(&at("figure"), 5);
        browser.click(".frame nav a");
        wait_for_top(browser, &["best 3", "late 2", "early 1"]);
    });
}

#[test]
fn a_search_finds_a_word_and_says_what_it_has_searched() {
    let site = || site_with(&[given("blog/Bread", "like", 3, 1), given("rye-bread", "like", 1, 1)]);
    browse("a_search_finds_a_word_and_says_what_it_has_searched", site, |browser, site| {
        browser.open(&site.page(""));
        wait_for_top(browser, &["blog/Bread 3", "rye-bread 1"]);
        browser.fill(&at("find"), "cake");
        wait_for_top(browser, &[]);
        browser
            .wait_for_text("#ranking-note", "“cake” in the ids of the 2 posts with likes in the");
        browser.fill(&at("find"), "bread");
        wait_for_top(browser, &["blog/Bread 3", "rye-bread 1"]);

        let others = (0..MANY).map(|number| given(&format!("p-{number}"), "like", 2, 1));
        write(&site.nodes[0].url, &others.collect::<String>());
        wait_for_top(browser, &["blog/Bread 3"]);
        browser.wait_for_text("#ranking-note", "within the ids of the top 1,000 posts");
        browser.fill(&at("find"), "rye");
        wait_for_top(browser, &["rye-bread 1"]);
    });
}

#[test]
fn enter_opens_the_typed_id_and_no_other_post() {
    let posts = [("77", 9_000), ("1775", 1), ("blog/", 9_000), ("blog/a", 1)];
    let site = || site_with(&posts.map(|(post, hours)| given(post, "like", 1, hours)));
    browse("enter_opens_the_typed_id_and_no_other_post", site, |browser, site| {
        for (typed, found) in [("77", "1775 1"), ("blog/", "blog/a 1"), ("177", "1775 1")] {
            browser.open(&site.page(""));
            browser.fill(&at("find"), typed);
            wait_for_top(browser, &[found]);
            browser.press(ENTER);
            match typed {
                "177" => browser.wait_for_text("[data-test=top] a:focus", "1775"),
                _ => wait_for_all(browser, "#title", "one.textContent", &[typed]),
            }
        }
    });
}

#[test]
fn an_id_stays_text_in_the_spreadsheet() {
    let formulas = ["\ta", "\ra", "=1+1", "+1", "-1", "@a"];
    let values = ["00123", "12345678901234567890", "1e5", "1/2", "dec-7", "10:30 pm", "TRUE"];
    let plain = ["42", "a,\"b\"", "café", "2026/12/bread", "post/3"];
    let risky = [&formulas[..], &values].concat();
    let site =
        || site_with(&Vec::from_iter(risky.iter().chain(&plain).map(|id| given(id, "like", 1, 1))));
    browse("an_id_stays_text_in_the_spreadsheet", site, |browser, site| {
        browser.open(&site.page(""));
        browser.wait_for_number(&at("figure"), (risky.len() + plain.len()) as u64);
        let file = download(browser);
        let cells = risky.iter().map(|id| format!("'{id}"));
        for cell in cells.chain(plain.map(|id| id.replace('"', "\"\""))) {
            assert!(file.contains(&format!("\n\"{cell}\",1\r\n")), "{cell:?} is missing: {file:?}");
        }
        browser.wait_for_text("#ranking-outcome", "some ids have an apostrophe");
    });
}
