//! Other sites that have the target of production in their settings.

use likewise_harness::command::run;
use likewise_harness::site::{
    Site, pieces, serves_within, set_flag, target, wait_for_reason, wait_until_backup_stopped,
};
use likewise_harness::writes::tuesday;

use super::{WATCH_TIME, assert_recovers, other_site_with, site_on_monday, trials, use_new_target};

const NEW_TARGET: &str = "a new, empty target";

fn assert_survives_loss_of_disk(site: &mut Site) {
    site.stop();
    site.replace_disk(0, None);
    assert_recovers(site);
}

#[test]
fn empty_staging_never_gets_ready_while_production_runs() {
    let mut site = site_on_monday(1);
    let mut staging = other_site_with(&target(site.node()));
    staging.node_mut().launch();
    wait_for_reason(staging.node(), "another node");
    // Production is idle for longer than its lock would last without signs of life.
    assert!(!serves_within(staging.node(), WATCH_TIME * 2));
    site.save(tuesday());
    staging.stop();
    assert_survives_loss_of_disk(&mut site);
}

#[test]
fn staging_on_a_copied_disk_stays_out_of_the_target_even_while_production_is_stopped() {
    let mut site = site_on_monday(1);
    let mut staging = other_site_with(&target(site.node()));
    staging.replace_disk(0, Some(&site.snapshot(0)));
    staging.boot();
    staging.write(trials());
    wait_until_backup_stopped(staging.node(), NEW_TARGET);
    site.save(tuesday());
    site.stop();

    staging.stop();
    staging.boot();
    wait_until_backup_stopped(staging.node(), NEW_TARGET);
    staging.stop();
    assert_survives_loss_of_disk(&mut site);
}

#[test]
fn production_never_merges_the_staging_that_has_passed_for_its_replacement() {
    let mut site = site_on_monday(1);
    site.stop();
    let mut staging = other_site_with(&target(site.node()));
    staging.boot();
    staging.history.clone_from(&site.history);
    staging.save(trials());
    site.boot();
    site.write(tuesday());
    wait_until_backup_stopped(site.node(), NEW_TARGET);
    staging.stop();
    site.stop();
    site.boot();
    site.assert_whole();

    site.stop();
    use_new_target(&mut site, 0);
    site.boot();
    assert_survives_loss_of_disk(&mut site);
}

#[test]
fn a_node_with_likes_neither_merges_nor_writes_the_target_of_a_stranger() {
    let mut site = site_on_monday(1);
    site.stop();
    let stored = pieces(&target(site.node()));
    let mut stranger = Site::start(1);
    stranger.write(trials());
    stranger.stop();
    stranger.node_mut().setup.more.clone_from(&site.node().setup.more);
    stranger.boot();
    wait_until_backup_stopped(stranger.node(), "another site");
    stranger.assert_whole();
    stranger.stop();
    assert_eq!(pieces(&target(site.node())), stored);
}

#[test]
fn a_copy_that_replaces_production_is_told_how_to_get_the_likes_since_the_snapshot() {
    let mut site = site_on_monday(1);
    let snapshot = site.snapshot(0);
    site.save(tuesday());
    let mut copy = other_site_with(&target(site.node()));
    copy.replace_disk(0, Some(&snapshot));
    copy.boot();
    wait_until_backup_stopped(copy.node(), "another node writes to the target");
    assert_advice_restores(&mut site, &copy);
}

#[test]
fn a_node_that_finds_its_site_foreign_is_told_how_to_get_the_likes() {
    let mut site = site_on_monday(1);
    site.stop();
    // The replacement has served with a wrong target for a while.
    let mut replacement = Site::start(1);
    let mark = site.mark();
    replacement.write([mark.clone()]);
    site.history.push(mark);
    replacement.stop();
    set_flag(replacement.node_mut(), "--backup", Some(&target(site.node())));
    replacement.boot();
    wait_until_backup_stopped(replacement.node(), "the backups of another site");
    assert_advice_restores(&mut site, &replacement);
}

/// Follows the advice that the check of an outsider gives, after which the outsider must have the likes of the site.
fn assert_advice_restores(site: &mut Site, outsider: &Site) {
    for advice in ["stop any other writer", "`likewise restore ", "`likewise backup "] {
        wait_until_backup_stopped(outsider.node(), advice);
    }
    site.stop();
    let restore = run(&outsider.node().url, &["restore", &target(site.node())]);
    assert_eq!(restore.code, Some(0), "{restore:?}");
    site.assert_at(outsider.node());
}
