//! The dashboard's panel with the check of the setup, behind a proxy that blocks the metrics.

use likewise_harness::binary::run;

use crate::browser::browse;
use crate::page::at;
use crate::relay::Relay;
use crate::site::{Site, like};
use crate::{accessibility, screenshots};

#[test]
fn the_dashboard_shows_likes_and_findings_without_the_metrics() {
    browse(
        "the_dashboard_shows_likes_and_findings_without_the_metrics",
        || Site::start(1, &[]),
        |browser, site| {
            let node = &site.nodes[0].url;
            like(node, "hello", "ann");
            browser.console.expect("status of 403");
            browser.open(&format!("{}/ui/", Relay::to(node).url));
            browser.wait_for_number(&at("figure"), 1);
            assert!(browser.is_visible(&at("no-metrics")).unwrap());

            let backup = "[data-question=backup]";
            browser.wait_for_attribute(backup, "data-state", "finding");
            browser.wait_for_text(backup, "likewise backup --follow");
            assert!(browser.is_visible(&at("findings")).unwrap());
            accessibility::check(browser, "the dashboard with a finding");
            screenshots::take(browser, "setup");
            run(&["backup", "-", "--url", node]);
            browser.wait_for_attribute(backup, "data-state", "ok");
        },
    );
}
