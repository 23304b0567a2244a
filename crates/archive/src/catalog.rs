//! The series of a target, sorted by the cluster that each is from.
//!
//! A cluster that began after another one had ended has replaced it. Clusters that ran at the same time are *rivals*,
//! such as production and a staging copy with the same settings. No follower touches the series of a rival, and only
//! the user can choose between rivals.
//!
//! Times can't order two clusters if the first cluster ends in the future. The second cluster then begins a later era,
//! and records that end. The second cluster *supersedes* the first one for as long as the first one writes nothing
//! more.

use std::collections::BTreeSet;
use std::fmt::Write;

use jiff::{SignedDuration, Timestamp};
use likewise_backup::origin::Origin;

use crate::error::ArchiveError;
use crate::piece::{is_future, millisecond};
use crate::series::{Ending, Series, SeriesName};
use crate::source::Members;
use crate::target::Target;

/// The oldest that the last restore point before some time should be. An idle follower writes one each minute.
pub const AGE_EXPECTED_MAX: SignedDuration = SignedDuration::from_mins(2);

/// How many folders of a target without a backup are searched for one.
const FOLDERS_SEARCHED_MAX: usize = 32;

/// The series of a target, as they were listed at one time.
pub struct Catalog<'a> {
    target: &'a Target,
    /// The clusters, in the order of their first series.
    pub clusters: Vec<Cluster<'a>>,
}

/// The series of one cluster. Those that record no origin have the id 0 and the era 0.
#[derive(Default)]
pub struct Cluster<'a> {
    /// The id that the first series records.
    pub id: u64,
    pub(crate) since: Timestamp,
    /// The [start](Origin::since) that the cluster's last era records. That time is after the ends of the clusters that
    /// this cluster supersedes.
    recorded_since: Timestamp,
    nodes: BTreeSet<u64>,
    /// The names of the nodes that the followers have read from.
    names: BTreeSet<String>,
    /// The series, each with its [era](Origin::era), ordered by name.
    pub series: Vec<(u64, Series<'a>)>,
}

impl<'a> Catalog<'a> {
    /// Lists all series, and reads the last piece of each.
    pub fn read(target: &'a Target) -> Result<Self, ArchiveError> {
        let mut all = Vec::new();
        for name in SeriesName::all(target)? {
            let series = Series::list(target, name)?;
            all.push((series.last_readable()?, series));
        }
        // A series without a readable piece goes with its neighbor, so that a restore reports the damage.
        let mut ending = all.iter().find_map(|(ending, _)| ending.clone()).unwrap_or_default();
        let mut catalog = Self { target, clusters: Vec::new() };
        for (own, series) in all {
            ending = own.unwrap_or(ending);
            catalog.add(series, &ending);
        }
        Ok(catalog)
    }

    fn add(&mut self, series: Series<'a>, Ending { origin, node, .. }: &Ending) {
        let begun = series.name.begun;
        let recorded_since =
            if origin.since == 0 { begun } else { millisecond(origin.since.cast_signed()) };
        // The id of a cluster stays the same while its nodes are replaced. One common node shows the same cluster too,
        // because the ids of nodes are random.
        let is_same = |old: &Cluster<'_>| old.id == origin.cluster || old.has_any(&origin.nodes);
        let index = self.clusters.iter().position(is_same).unwrap_or(self.clusters.len());
        if index == self.clusters.len() {
            let (id, since) = (origin.cluster, begun.min(recorded_since));
            self.clusters.push(Cluster { id, since, recorded_since, ..Cluster::default() });
        }
        let cluster = &mut self.clusters[index];
        if origin.era >= cluster.end().0 {
            cluster.recorded_since = recorded_since;
        }
        cluster.nodes.extend(&origin.nodes);
        cluster.names.insert(node.clone());
        cluster.series.push((origin.era, series));
    }

    /// The cluster that these nodes are, if it has series.
    pub(crate) fn own(&self, members: &Members) -> Option<&Cluster<'a>> {
        self.clusters.iter().find(|cluster| match members.cluster {
            Some(id) => cluster.id == id,
            None => cluster.has_any(&members.ids),
        })
    }

    /// The latest series that these nodes have probably written. A copy of a cluster may have the same node names, so
    /// no follower appends to a series that only the names point to.
    pub(crate) fn previous(&self, members: &Members) -> Option<&Series<'a>> {
        let older = self.clusters.iter().filter(|cluster| cluster.is_of_older_release());
        let named = older.filter(|old| members.names.iter().any(|name| old.names.contains(name)));
        let (_, series) = self.own(members).into_iter().chain(named).find_map(Cluster::latest)?;
        Some(series)
    }

    /// The origin of a series that these nodes begin now.
    pub(crate) fn next_origin(&self, members: &Members) -> Origin {
        let now = Timestamp::now().as_millisecond().cast_unsigned();
        // Pieces with times of the future would look newer than all that is written from now on. A later era outranks
        // them.
        let next_era = |(era, end): (u64, Timestamp)| era.saturating_add(is_future(end).into());
        let Some(own) = self.own(members) else {
            // Two followers that begin at once choose the same id.
            let cluster = members.cluster.or_else(|| members.ids.iter().copied().min());
            let cluster = cluster.unwrap_or_default();
            let ends = self.clusters.iter().map(Cluster::end);
            let era = ends.clone().map(next_era).max().unwrap_or_default();
            let future = ends.map(|(_, end)| end).filter(|&end| is_future(end)).max();
            let since = future.map_or(now, |end| end.as_millisecond().cast_unsigned() + 1);
            return Origin { cluster, since, era, nodes: members.ids.clone() };
        };
        let mut origin = own.origin(next_era(own.end()), members);
        if !self.clusters.iter().any(|other| own.supersedes(other)) {
            // A start that a fast clock has recorded must not supersede a rival in the new era.
            origin.since = now.min(own.since.as_millisecond().cast_unsigned());
        }
        origin
    }

    /// When a series was replaced: at its own end, or when the full backup of its successor was complete, whichever is
    /// later. Until then, the series is the only source of the states since its last piece. `None` without a successor.
    pub(crate) fn replaced_at(&self, of: &Cluster<'_>, series: &Series<'_>) -> Option<Timestamp> {
        // An unfinished series has no state to keep.
        let Some(complete) = series.points().next() else { return Some(series.end()) };
        let clusters = self.clusters.iter().filter(|other| !of.is_rival(other));
        let all = clusters.flat_map(|cluster| &cluster.series);
        let completions = all.filter_map(|(_, other)| other.points().next());
        Some(completions.filter(|&other| other > complete).min()?.max(series.end()))
    }

    /// The series with the latest restore point, among those of all clusters but the rivals of `of`.
    pub fn latest(&self, of: Option<&Cluster<'_>>) -> Option<&Series<'a>> {
        let clusters = self.clusters.iter().filter(|other| of.is_none_or(|of| !of.is_rival(other)));
        let complete = clusters.filter(|cluster| cluster.latest().is_some());
        let current = complete.clone().filter(|cluster| !cluster.is_superseded(complete.clone()));
        let series = current.filter_map(Cluster::latest).map(|(_, series)| series);
        series.max_by_key(|series| series.point(Timestamp::MAX))
    }

    /// The series to restore for the state at `until`, and its cluster: the one with this id, or else the latest one.
    pub fn choose(
        &self,
        id: Option<u64>,
        until: Timestamp,
    ) -> Result<(&Cluster<'a>, &Series<'a>), ArchiveError> {
        let target = self.target.to_string();
        let is_named = |cluster: &&Cluster<'_>| id.is_none_or(|id| id == cluster.id);
        let named = Vec::from_iter(self.clusters.iter().filter(is_named));
        if let Some(id) = id.filter(|_| named.is_empty() && !self.clusters.is_empty()) {
            let problem = format!("no series of the cluster {id:016x}");
            let choices = choices(self.clusters.iter());
            return Err(ArchiveError::WhichCluster { target, problem, choices });
        }
        let states = named.iter().filter_map(|&cluster| Some((cluster, cluster.at(until)?)));
        let candidates = states.clone().map(|(cluster, _)| cluster);
        let current = states.filter(|(cluster, _)| !cluster.is_superseded(candidates.clone()));
        let Some((cluster, series)) = current.max_by_key(|(_, series)| series.point(until)) else {
            let all = named.iter().flat_map(|cluster| &cluster.series).map(|(_, series)| series);
            if let Some(earliest) = all.clone().filter_map(|series| series.points().next()).min() {
                return Err(ArchiveError::TooEarly { target, until, earliest });
            }
            // A target that has lost pieces must not pass for one without a backup.
            all.into_iter().try_for_each(|series| series.check(Timestamp::MAX))?;
            return Err(ArchiveError::Empty { target });
        };
        let rivals = Vec::from_iter(candidates.clone().filter(|other| other.is_rival(cluster)));
        // The latest of several rivals is only the one whose follower wrote last, and may be a staging copy.
        if !rivals.is_empty() {
            let problem = "series of clusters that ran at the same time".to_owned();
            let choices = choices(rivals.into_iter().chain([cluster]));
            return Err(ArchiveError::WhichCluster { target, problem, choices });
        }
        // An idle cluster looks like one that has ended, until its follower writes the next piece.
        let others =
            candidates.filter(|other| other.id != cluster.id && !other.is_of_older_release());
        if others.clone().next().is_some() {
            self.target.log(format!(
                "warning: {target} has series of several clusters; using the latest cluster, with the node names {:?}; \
                 if it has not replaced the others, choose one of them:{}",
                Vec::from_iter(&cluster.names),
                choices(others)
            ));
        }
        Ok((cluster, series))
    }
}

impl<'a> Cluster<'a> {
    /// Whether these series have the first format, which doesn't say which cluster they are from.
    pub(crate) fn is_of_older_release(&self) -> bool {
        self.nodes.is_empty()
    }

    /// Whether the series name any of these nodes.
    pub fn has_any(&self, ids: &[u64]) -> bool {
        ids.iter().any(|id| self.nodes.contains(id))
    }

    pub(crate) fn origin(&self, era: u64, members: &Members) -> Origin {
        let since = self.recorded_since.as_millisecond().cast_unsigned();
        Origin { cluster: self.id, since, era, nodes: members.ids.clone() }
    }

    /// The series with the latest restore point, and its era.
    pub(crate) fn latest(&self) -> Option<&(u64, Series<'a>)> {
        let complete = self.series.iter().filter(|(_, series)| series.points().next().is_some());
        complete.max_by_key(|(era, series)| (*era, series.point(Timestamp::MAX)))
    }

    /// The series with the state at `until`. A later era wins unless it has no restore point near that time.
    fn at(&self, until: Timestamp) -> Option<&Series<'a>> {
        if until == Timestamp::MAX {
            return self.latest().map(|(_, series)| series);
        }
        let all = self.series.iter();
        let points = all.filter_map(|(era, series)| Some((*era, series.point(until)?, series)));
        let last = points.clone().map(|(_, point, _)| point).max()?;
        let near = points.filter(|&(_, point, _)| last.duration_since(point) <= AGE_EXPECTED_MAX);
        near.max_by_key(|&(era, point, _)| (era, point)).map(|(_, _, series)| series)
    }

    /// The last era, and the time of its last piece.
    pub(crate) fn end(&self) -> (u64, Timestamp) {
        self.series.iter().map(|(era, series)| (*era, series.end())).max().unwrap_or_default()
    }

    /// Whether this cluster is later than `other`, whatever the times of their pieces are.
    ///
    /// A later era alone is not enough. If `other` has written a piece after the end that this cluster has recorded,
    /// `other` is still running, and its series must be kept.
    pub(crate) fn supersedes(&self, other: &Cluster<'_>) -> bool {
        let (era, end) = other.end();
        era < self.end().0 && end < self.recorded_since
    }

    fn is_superseded<'b, 'c: 'b>(&self, mut others: impl Iterator<Item = &'b Cluster<'c>>) -> bool {
        others.any(|other| other.supersedes(self))
    }

    /// Whether the two clusters ran at the same time, so that neither has replaced the other.
    pub(crate) fn is_rival(&self, other: &Cluster<'_>) -> bool {
        let overlaps = self.since <= other.end().1 && other.since <= self.end().1;
        self.id != other.id && overlaps && !self.supersedes(other) && !other.supersedes(self)
    }
}

/// The address of a folder directly below the target that has a backup. A copy easily lands one folder too deep.
#[must_use]
pub fn backup_below(target: &Target) -> Option<String> {
    // The result only explains a missing backup, so a folder that can't be listed has none.
    let has_series = |folder: &String| {
        let names = target.list(folder).unwrap_or_default();
        names.iter().any(|name| SeriesName::parse(name).is_some())
    };
    let names = target.list("").unwrap_or_default();
    let found = names.into_iter().take(FOLDERS_SEARCHED_MAX).find(has_series)?;
    Some(format!("{target}/{found}"))
}

/// A line for each cluster, with all that helps to recognize it.
fn choices<'a>(clusters: impl Iterator<Item = &'a Cluster<'a>>) -> String {
    let mut text = String::new();
    for cluster in clusters {
        let Cluster { id, since, names, nodes, series, .. } = cluster;
        let series = Vec::from_iter(series.iter().map(|(_, one)| one.name.to_string())).join(", ");
        let ids = Vec::from_iter(nodes.iter().map(|id| format!("{id:016x}"))).join(", ");
        let (names, end) = (Vec::from_iter(names), cluster.end().1);
        write!(
            text,
            "\n  --cluster-id {id:016x}: ran from {since:.0} to {end:.0}; node names {names:?}; node ids [{ids}]; series {series}"
        )
        .expect("a string takes any text");
    }
    text
}
