//! A cluster goes from one shard of three voters to two, three and two again, while users toggle at all nodes and a mirror follows.
//!
//! `LIKEWISE_DRILL_LIKES` is the number of likes at the start, 100,000 by default.

use std::time::{Duration, Instant};

use likewise_harness::growing::{Growing, Survey};
use likewise_harness::load::{Load, Outcomes};
use likewise_harness::mirror::{self, Mirror};
use likewise_harness::postgres::{Postgres, open_folder};
use likewise_harness::stock::{Row, Rows, Stock};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use tempfile::TempDir;

/// The number of acknowledged clicks between two steps.
const CLICKS: usize = 300;

/// The drill does not kill PostgreSQL, so its disk need not keep up.
const POSTGRES: [&str; 4] =
    ["fsync=off", "full_page_writes=off", "max_wal_size=4GB", "shared_buffers=1GB"];

struct Drill {
    mirror: Mirror,
    /// Whether the mirror has a row for each like.
    has_rows: bool,
    users: Option<Load>,
    cluster: Growing,
    postgres: Postgres,
    stock: Stock,
    start: Instant,
    _folder: TempDir,
}

#[test]
fn no_request_fails_and_every_last_click_stands() {
    let mut drill = Drill::start(false);
    drill.add("b");
    drill.change("open", "b");
    drill.settle(&["0", "b"]);
    drill.add("c");
    drill.change("open", "c");
    drill.settle(&["0", "b", "c"]);
    drill.change("close", "b");
    drill.settle(&["0", "c"]);
    let (clicks, export) = drill.finish();
    clicks.assert_undisturbed();
    clicks.assert_standing(drill.stock, &export);
    drill.wait_for_mirror(&export);
}

#[test]
fn every_last_click_stands_after_a_kill_on_each_side_and_the_loss_of_a_disk() {
    let mut drill = Drill::start(true);
    drill.add("b");
    let begun = drill.change("open", "b");
    drill.wait_for_copying(&begun);
    drill.kill(&["0-1"]);
    drill.settle(&["0", "b"]);
    drill.add("c");
    let begun = drill.change("open", "c");
    drill.wait_for_copying(&begun);
    drill.kill(&["c-1", "b-2"]);
    drill.settle(&["0", "b", "c"]);
    let begun = drill.change("close", "b");
    drill.wait_for_copying(&begun);
    drill.lose_disk("c-2");
    drill.settle(&["0", "c"]);
    let (clicks, export) = drill.finish();
    clicks.assert_standing(drill.stock, &export);
    drill.wait_for_mirror(&export);
}

impl Drill {
    fn start(has_rows: bool) -> Self {
        let likes = std::env::var("LIKEWISE_DRILL_LIKES").map_or(100_000, |it| it.parse().unwrap());
        let (folder, stock, start) = (open_folder(), Stock { likes }, Instant::now());
        let mut cluster = Growing::new(folder.path());
        cluster.timeout = TIMEOUT + Duration::from_micros(120 * likes);
        cluster.add("0", 3, &[]);
        stock.write(&cluster.nodes[0].url);
        assert_eq!(cluster.entries(), likes);
        let postgres = Postgres::start(folder.path(), &POSTGRES);
        let urls = Vec::from_iter(cluster.running().map(|node| node.url.as_str())).join(",");
        let mut command = mirror::command(&urls, folder.path());
        command.args([&postgres.url("postgres"), "--patience", "5s"]);
        let mirror = Mirror::start(command.args(has_rows.then_some("--rows")));
        let users = Some(Load::toggle(stock, cluster.running()));
        let drill =
            Self { mirror, has_rows, users, cluster, postgres, stock, start, _folder: folder };
        drill.tell(&format!("three voters have {likes} likes"));
        // The moves must change tables that have all likes.
        drill.wait_until_caught_up(|| drill.wait_for_clicks());
        drill
    }

    /// Starts the nodes of a shard, and clients at them.
    fn add(&mut self, shard: &str) {
        self.cluster.add(shard, 3, &[]);
        self.users.as_mut().unwrap().add(self.cluster.of(shard));
        self.wait_for_clicks();
    }

    /// Opens or closes a shard, and returns what there is to do.
    fn change(&self, change: &str, shard: &str) -> Survey {
        self.tell(self.cluster.shard(&[change, shard]).trim_end());
        self.cluster.survey().unwrap()
    }

    /// Waits until a tenth of the entries is copied. That is early, because a move is short and must not be over then.
    fn wait_for_copying(&self, begun: &Survey) {
        let survey = wait_until("some entries are copied", self.cluster.timeout, || {
            let survey = self.cluster.survey()?;
            check(survey.to_copy <= begun.to_copy * 9 / 10, || format!("{survey:?}"))
                .map(|()| survey)
        });
        assert!(!survey.settled, "the move is over before the fault");
        self.tell(&format!("{} entries to copy, {} to drop", survey.to_copy, survey.to_drop));
    }

    fn settle(&self, owners: &[&str]) {
        let survey = self.cluster.wait_until_settled(owners);
        let entries = Vec::from_iter(survey.holders().map(|node| (&node.name, node.entries)));
        self.tell(&format!("settled: {entries:?}"));
        self.cluster.wait_until_formed();
        self.wait_for_clicks();
    }

    /// Kills nodes, and starts them again after some clicks.
    fn kill(&mut self, names: &[&str]) {
        names.iter().for_each(|name| self.cluster.node_mut(name).kill());
        self.tell(&format!("killed {names:?}"));
        self.wait_for_clicks();
        names.iter().for_each(|name| self.cluster.restart(name));
    }

    /// Destroys a node, and starts it empty after some clicks.
    fn lose_disk(&mut self, name: &str) {
        self.cluster.node_mut(name).wipe();
        self.tell(&format!("destroyed {name}"));
        self.wait_for_clicks();
        self.cluster.restart(name);
    }

    /// Stops the clients, and exports the likes when the nodes of each shard agree.
    fn finish(&mut self) -> (Outcomes, Rows) {
        let clicks = self.users.take().unwrap().finish();
        let (failures, stale) = (clicks.failures.len(), clicks.stale.len());
        let (requests, acknowledged) = (clicks.requests, clicks.clicks);
        self.tell(&format!(
            "{requests} requests, {acknowledged} acknowledged clicks, {failures} failed, {stale} stale"
        ));
        // A node that returns may bring clicks for slots that have moved.
        self.cluster.wait_until_settled(&["0", "c"]);
        let entries = self.cluster.entries();
        let export = self.stock.export(&self.cluster.nodes[0].url);
        self.tell(&format!("exported; the shards have {entries} entries"));
        assert_eq!(export.iter().count() as u64, entries, "the export differs from the shards");
        (clicks, export)
    }

    /// Waits until the mirror has had all changes up to now. `write` makes a further one.
    fn wait_until_caught_up(&self, write: impl FnOnce()) {
        let now = self.postgres.query("SELECT now()").remove(0);
        write();
        let query = format!("SELECT caught_up_at > '{now}' FROM likewise_cursor");
        wait_until("the mirror catches up", 5 * self.cluster.timeout, || {
            // Each poll starts a process, and must leave the cores to the mirror.
            std::thread::sleep(Duration::from_micros(self.stock.likes / 10));
            let rows = self.postgres.try_query("postgres", &query)?;
            check(rows == ["t"], || "it has not".to_owned())
        });
        self.tell("the mirror has caught up");
    }

    /// Waits until the tables equal the export.
    fn wait_for_mirror(&mut self, export: &Rows) {
        let mut counts = vec![0; self.stock.posts() as usize];
        for (number, _) in export.iter().filter(|(_, row)| row.version % 2 == 1) {
            counts[(number % self.stock.posts()) as usize] += 1;
        }
        // An idle mirror saves its time only every ten seconds.
        let url = format!("{}/v1/posts/marker/likes/ann", self.cluster.nodes[0].url);
        self.wait_until_caught_up(|| _ = ureq::put(&url).send_empty().unwrap());
        wait_until("the tables equal the export", self.cluster.timeout, || {
            assert_eq!(self.mirror.process.exit_status(), None, "the mirror has ended");
            self.compare_counts(&counts)?;
            if self.has_rows { self.compare_rows(export, counts.iter().sum()) } else { Ok(()) }
        });
        self.tell(&format!("the mirror equals the export: {} likes", counts.iter().sum::<u64>()));
    }

    fn compare_counts(&self, expected: &[u64]) -> Result<(), String> {
        let mut counts = vec![0; expected.len()];
        for [post, likes] in self.select("likes", "likewise_counts")? {
            counts[post as usize] += likes;
        }
        let mut pairs = counts.iter().zip(expected).enumerate();
        pairs.try_for_each(|(post, (found, expected))| {
            check(found == expected, || format!("post-{post} has {found} of {expected} likes"))
        })
    }

    fn compare_rows(&self, export: &Rows, likes: u64) -> Result<(), String> {
        let columns = "substr(user_id, 6), version, date_part('epoch', liked_at)::bigint";
        let (mut rows, mut found) = (Rows::new(self.stock), 0);
        for [post, user, version, at] in self.select(columns, "likewise_likes")? {
            rows.insert(post, user, Row { version: version as u32, at: at as u32 })?;
            found += 1;
        }
        for (number, row) in export.iter().filter(|(_, row)| row.version % 2 == 1) {
            let mirrored = rows.row(number);
            check(mirrored == row, || {
                format!("{:?} is {mirrored:?} instead of {row:?}", self.stock.ids(number))
            })?;
        }
        check(found == likes, || format!("{found} rows for {likes} likes"))
    }

    /// The number of the post and further numbers, for the rows of a table.
    fn select<const N: usize>(
        &self,
        columns: &str,
        table: &str,
    ) -> Result<impl Iterator<Item = [u64; N]>, String> {
        let query =
            format!("SELECT substr(post, 6), {columns} FROM {table} WHERE post <> 'marker'");
        let rows = self.postgres.try_query("postgres", &format!("COPY ({query}) TO STDOUT"))?;
        Ok(rows.into_iter().map(|row| {
            let mut numbers = row.split('\t');
            std::array::from_fn(|_| numbers.next().unwrap().parse().unwrap())
        }))
    }

    fn wait_for_clicks(&self) {
        self.users.as_ref().unwrap().wait_for_writes(CLICKS);
    }

    #[expect(clippy::print_stderr, reason = "the times of the drill")]
    fn tell(&self, what: &str) {
        eprintln!("{:6.1} s  {what}", self.start.elapsed().as_secs_f64());
    }
}
