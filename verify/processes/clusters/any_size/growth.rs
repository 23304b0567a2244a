//! One node grows to three and to ten, and shrinks to three again, while users click and nodes fail.

use likewise_harness::command::output;
use likewise_harness::growing::Growing;
use likewise_harness::node::FAULTS;
use likewise_harness::random::Random;
use likewise_harness::site::set_flag;
use likewise_harness::view::View;
use likewise_harness::wait::TIMEOUT;

use super::clickers::Clickers;
use super::{add_node, split, voters_of};

/// Kills a node, replaces the disk of a voter, and splits the network.
fn disturb(cluster: &mut Growing, clickers: &Clickers, random: &mut Random) {
    let mut numbers = Vec::from_iter(0..cluster.nodes.len());
    for (number, loses_disk) in [(random.below(numbers.len()), false), (random.below(3), true)] {
        let node = &mut cluster.nodes[number];
        let name = node.setup.name.clone();
        if loses_disk {
            node.wipe()
        } else {
            node.kill()
        }
        clickers.go_on(cluster);
        cluster.restart(&name);
        clickers.go_on(cluster);
        cluster.wait_until_formed();
    }
    // The side with one voter has at least as many nodes as the other side, if there are further nodes.
    random.shuffle(&mut numbers[..3]);
    let (two_voters, others) = numbers.split_at(2);
    split(cluster, two_voters, others);
    clickers.go_on(cluster);
    heal_under_load(cluster);
    clickers.go_on(cluster);
}

fn heal_under_load(cluster: &mut Growing) {
    cluster.nodes.iter_mut().for_each(|node| node.cut(&[]));
    cluster.wait_until_formed();
}

#[test]
fn one_node_grows_to_three_and_ten_and_shrinks_to_three() {
    let (voters, mut random) = (voters_of("0"), Random::new(1));
    let mut cluster = Growing::temporary();
    cluster.add("0", 1, &[FAULTS]);
    let clickers = Clickers::start(&cluster);
    clickers.go_on(&cluster);

    (0..2).for_each(|_| add_node(&mut cluster, &voters, &[0]));
    clickers.go_on(&cluster);
    assert!(cluster.nodes[0].stop().success());
    set_flag(&mut cluster.nodes[0], "--voters", Some(&voters));
    cluster.restart("0-1");
    cluster.wait_until_formed();
    disturb(&mut cluster, &clickers, &mut random);

    (3..10).for_each(|_| add_node(&mut cluster, &voters, &[0, 1, 2]));
    clickers.go_on(&cluster);
    cluster.wait_until_formed();
    disturb(&mut cluster, &clickers, &mut random);

    let mut ids = Vec::new();
    while cluster.nodes.len() > 3 {
        let mut node = cluster.nodes.pop().unwrap();
        ids.push(node.id());
        if ids.len() % 2 == 0 {
            node.kill()
        } else {
            assert!(node.stop().success())
        }
        clickers.go_on(&cluster);
    }
    cluster.wait_until_formed();
    for id in &ids {
        let is_gone = |view: &View| ["down", "left"].contains(&view.state(id));
        cluster.nodes[0].wait_for_view("a removed node is gone", TIMEOUT, is_gone);
        output(&cluster.nodes[0].url, &["forget", id]);
    }
    disturb(&mut cluster, &clickers, &mut random);
    clickers.finish(&cluster);
}
