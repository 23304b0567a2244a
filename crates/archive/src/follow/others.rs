//! Tells the operator about the series of other clusters in the target, above all when the follower will delete them.
//!
//! A cluster whose follower is stopped looks like one that was replaced. So a staging copy with the settings of production
//! would delete the backups of production. The follower can't refuse that: the backups of a replaced cluster hold erased
//! ids, and must expire.

use std::time::Duration;

use jiff::Timestamp;

use super::follower::Follower;
use crate::catalog::{Catalog, Cluster};
use crate::source::Members;

/// Logs a line about each other cluster, and [updates the metric](measure).
pub(super) fn report(follower: &Follower, catalog: &Catalog<'_>, members: &Members) {
    let (target, own) = (&follower.target, catalog.own(members));
    for other in others(catalog, own) {
        let from = first_deletion(catalog, other, follower.settings.keep);
        target.log(if own.is_some_and(|own| own.is_rival(other)) {
            format!(
                "warning: {target} has series of another cluster that runs at the same time; give each cluster a \
                 target of its own"
            )
        } else {
            format!(
                "warning: {target} has series of another cluster; if they get no new pieces, this follower will DELETE \
                 them from {from:.0} on; unless this cluster has replaced that one, stop this follower, and give it a \
                 target of its own"
            )
        });
    }
    measure(follower, catalog, members);
}

/// Sets the metric of the time at which the follower will begin to delete the series of another cluster.
pub(super) fn measure(follower: &Follower, catalog: &Catalog<'_>, members: &Members) {
    let own = catalog.own(members);
    let is_at_risk = |other: &&Cluster<'_>| own.is_none_or(|own| !own.is_rival(other));
    let at_risk = others(catalog, own).filter(is_at_risk);
    let first = at_risk.map(|other| first_deletion(catalog, other, follower.settings.keep)).min();
    follower.metrics.set_deletion_of_other_cluster(first);
}

fn others<'a>(
    catalog: &'a Catalog<'a>,
    own: Option<&'a Cluster<'a>>,
) -> impl Iterator<Item = &'a Cluster<'a>> {
    let has_pieces =
        |cluster: &&Cluster<'_>| cluster.series.iter().any(|(_, series)| !series.pieces.is_empty());
    let is_other = move |cluster: &&Cluster<'_>| own.is_none_or(|own| own.id != cluster.id);
    catalog.clusters.iter().filter(is_other).filter(has_pieces)
}

/// The earliest time at which a series of the cluster expires.
fn first_deletion(catalog: &Catalog<'_>, cluster: &Cluster<'_>, keep: Duration) -> Timestamp {
    let now = Timestamp::now();
    // A series that has no successor yet, or claims to end in the future, counts as replaced now.
    let replaced =
        cluster.series.iter().filter_map(|(_, series)| catalog.replaced_at(cluster, series));
    let first_end = replaced.fold(now, Ord::min);
    first_end.checked_add(keep).unwrap_or(Timestamp::MAX).max(now)
}
