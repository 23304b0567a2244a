//! The check of the setup, the backup and the load, behind a proxy that blocks the metrics.

use likewise_harness::binary::run;

use crate::browser::browse;
use crate::page::at;
use crate::relay::Relay;
use crate::site::{Site, like};
use crate::{accessibility, screenshots};

#[test]
fn the_pages_show_the_backup_and_the_load_without_the_metrics() {
    browse(
        "the_pages_show_the_backup_and_the_load_without_the_metrics",
        || Site::start(1, &[]),
        |browser, site| {
            let node = &site.nodes[0].url;
            like(node, "hello", "ann");
            browser.console.expect("status of 403");
            browser.open(&format!("{}/ui/", Relay::to(node).url));
            browser.wait_for_number(&at("figure"), 1);
            browser.wait_for_text(&at("verdict"), "at risk: there is no recent backup");
            browser.click("#status");
            browser.wait_for_number("[data-test=likes] .figure", 1);
            browser.wait_for_text(&at("pace"), "1 in the last hour");
            browser.wait_for_text("[data-test=answer] .figure", "s");
            assert!(browser.is_visible(&at("no-metrics")).unwrap());
            assert!(!browser.is_visible(&at("metrics")).unwrap(), "a dead link is shown");

            let backup = "#backup [data-question=backup]";
            browser.wait_for_attribute(backup, "data-state", "finding");
            browser.wait_for_text(backup, "likewise backup --follow");
            accessibility::check(browser, "the server with a finding");
            screenshots::take(browser, "setup");
            run(&["backup", "-", "--url", node]);
            browser.wait_for_attribute(backup, "data-state", "ok");
        },
    );
}

#[test]
fn the_backup_of_each_node_is_named_with_the_time_of_its_reading_back() {
    let folders = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
    let targets = folders.each_ref().map(|folder| folder.path().to_str().unwrap());
    let start = || Site::start_each(2, |number| vec!["--backup", targets[number - 1]]);
    browse(
        "the_backup_of_each_node_is_named_with_the_time_of_its_reading_back",
        start,
        |browser, site| {
            browser.open(&site.page("server.html"));
            browser.wait_for_text("#backup", "2 nodes stored a restore point");
            for target in targets {
                browser.wait_for_text("#backup", target);
            }
            browser.wait_for_text("#backup", "The backup was last read back");
        },
    );
}
