//! What happens to a site while its store has a hiccup.

use std::sync::Arc;

use likewise_harness::bucket::Bucket;
use likewise_harness::client::fetch;
use likewise_harness::site::Site;
use likewise_harness::wait::{TIMEOUT, wait_until};
use likewise_harness::writes::Write;

use super::faults::Hiccup;
use crate::own_backup::in_bucket::{
    assert_restores, save, site_in, use_long_tick, wait_until_late_files_are_gone,
    wait_until_serving,
};

/// How a node with a backup is replaced by another process.
#[derive(Clone, Copy)]
pub(super) struct Story {
    pub(super) name: &'static str,
    /// Begins the hiccup, and ends when the site's node is the new process, and serves.
    replace: fn(&mut World, &Hiccup),
}

pub(super) const STORIES: [Story; 5] = [
    Story { name: "restore", replace: World::lose_disk },
    Story { name: "rollback", replace: World::roll_back },
    Story { name: "deploy", replace: World::deploy },
    Story { name: "damage", replace: World::restart_with_damage },
    Story { name: "wake", replace: World::wake_replaced_node },
];

struct World {
    site: Site,
    bucket: Bucket,
    /// How often [`Self::clicks`] was called.
    rounds: usize,
}

impl Story {
    /// The nodes get this name, which their logs then have.
    pub(super) fn play(self, name: &str, hiccup: &Arc<Hiccup>) {
        let for_rule = Arc::clone(hiccup);
        let bucket = Bucket::start(move |request| for_rule.judge(request));
        let mut world = World { site: site_in(&bucket), bucket, rounds: 0 };
        use_long_tick(&mut world.site);
        name.clone_into(&mut world.site.node_mut().setup.name);
        world.site.node_mut().launch();
        wait_until_serving(world.site.node_mut());
        world.save();

        (self.replace)(&mut world, hiccup);
        world.click();
        world.site.assert_whole();
        save(&mut world.site, &world.bucket, []);
        world.click_and_stop();
        hiccup.end();

        assert_restores(&mut world.site);
        // A late write of the last node needs one more successor.
        if hiccup.has_write_on_its_way() {
            world.save();
            world.save();
            assert!(!hiccup.has_write_on_its_way(), "the late write has not arrived");
            world.click_and_stop();
            assert_restores(&mut world.site);
        }
    }
}

impl World {
    /// A few writes of every sort. They reverse writes of earlier rounds, so they go wrong at a node that lacks a round.
    fn clicks(&mut self) -> Vec<Write> {
        let round = self.rounds;
        self.rounds += 1;
        let news = || "news".to_owned();
        let mut writes = vec![
            Write::Like(news(), format!("fan-{round}")),
            Write::Like(news(), format!("leaver-{round}")),
            Write::Like(format!("spam-{round}"), "ann".to_owned()),
            Write::Like(format!("post-{round}"), "ann".to_owned()),
        ];
        if let Some(previous) = round.checked_sub(1) {
            writes.push(Write::Unlike(news(), format!("fan-{previous}")));
            writes.push(Write::Erase(format!("leaver-{previous}")));
            writes.push(Write::Delete(format!("spam-{previous}")));
        }
        if let Some(earlier) = round.checked_sub(2) {
            writes.push(Write::Like(news(), format!("fan-{earlier}")));
        }
        writes
    }

    fn click(&mut self) {
        let writes = self.clicks();
        self.site.send(writes);
    }

    fn save(&mut self) {
        let writes = self.clicks();
        save(&mut self.site, &self.bucket, writes);
    }

    fn click_and_stop(&mut self) {
        self.click();
        self.site.stop();
    }

    fn start_during(&mut self, hiccup: &Hiccup) {
        hiccup.begin();
        self.site.node_mut().launch();
        wait_until_serving(self.site.node_mut());
    }

    fn lose_disk(&mut self, hiccup: &Hiccup) {
        self.save();
        self.site.kill();
        self.site.replace_disk(0, None);
        self.start_during(hiccup);
    }

    fn roll_back(&mut self, hiccup: &Hiccup) {
        let snapshot = self.site.snapshot(0);
        self.save();
        self.site.kill();
        self.site.replace_disk(0, Some(&snapshot));
        self.start_during(hiccup);
    }

    /// The restarted node must read its backup back, and replace it.
    fn restart_with_damage(&mut self, hiccup: &Hiccup) {
        self.click_and_stop();
        let mut objects = self.bucket.objects();
        let (_, first_piece) = objects.iter_mut().next().expect("the backup has a piece");
        first_piece.push(0);
        drop(objects);
        self.start_during(hiccup);
        self.site.node_mut().wait_for_log("is complete");
    }

    /// The old node leaves a like in a late file, which the new node must merge, store and delete.
    fn wake_replaced_node(&mut self, hiccup: &Hiccup) {
        let mut new = self.site.container(0);
        new.setup.name.push_str("-new");
        self.site.node().pause();
        new.launch();
        wait_until_serving(&mut new);
        hiccup.begin();
        self.site.node().resume();
        let mark = self.site.mark();
        self.site.send([mark]);
        assert_eq!(self.site.node_mut().wait().code(), Some(1));
        new.wait_for_log("merged the last changes of a replaced node");
        wait_until_late_files_are_gone(&self.bucket);
        self.site.nodes.insert(0, new);
    }

    /// The new container waits while the old one writes two pieces.
    fn deploy(&mut self, hiccup: &Hiccup) {
        let mut new = self.site.container(0);
        new.setup.name.push_str("-new");
        hiccup.begin();
        new.launch();
        wait_until("the new container runs", TIMEOUT, || fetch(&format!("{}/livez", new.url)));
        self.save();
        self.save();
        self.click_and_stop();
        wait_until_serving(&mut new);
        // The old node stays in the site, so that a failed run prints its log.
        self.site.nodes.insert(0, new);
    }
}
