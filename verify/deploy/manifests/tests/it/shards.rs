//! Shards: each has nodes of its own, which are scheduled and evicted independently of those of other shards.

use serde_json::Value;

use super::rendering::{Rendering, documents, list, name, rendering, text};
use super::services::{node_labels, selects};
use super::settings::config;

#[test]
fn every_shard_has_its_nodes() {
    let values = documents("deploy/helm/likewise/ci/shards-values.yaml").remove(0);
    let mut shards: Vec<&str> = list(&values["shards"]).map(text).collect();
    shards.sort_unstable();
    let renderings = rendering("helm-shards").by_shard();
    assert_eq!(renderings.len(), shards.len());
    for (rendering, shard) in renderings.iter().zip(&shards) {
        assert_eq!(rendering.replicas(), values["replicas"].as_u64().unwrap());
        for number in 0..rendering.replicas() {
            let config = config(rendering, number);
            assert_eq!(config.name, format!("likewise-{shard}-{number}"));
            let own = config.own_shard;
            assert_eq!(own.list.unwrap().names(), shards);
            assert_eq!(own.shard.name(), *shard);
        }
    }
}

#[test]
fn a_release_that_began_without_shards_keeps_its_volumes_and_has_no_list() {
    let renderings = rendering("helm-grown").by_shard();
    assert_eq!(renderings.len(), 2);
    for (rendering, shard) in renderings.iter().zip(["0", "b"]) {
        let own = config(rendering, 0).own_shard;
        assert_eq!((own.list.is_none(), own.shard.name()), (true, shard));
    }
    let without_shards = rendering("helm-default");
    for field in ["selector", "serviceName", "volumeClaimTemplates"] {
        assert_eq!(renderings[0].set()[field], without_shards.set()[field]);
    }
    // Released charts have this selector, and Kubernetes can't change it.
    assert!(without_shards.set()["selector"]["matchLabels"]["likewise/shard"].is_null());
}

#[test]
fn nodes_are_spread_and_evicted_by_shard() {
    assert_own_selectors(&rendering("helm-shards").by_shard());
    assert_own_selectors(&rendering("helm-grown").by_shard());
}

fn assert_own_selectors(renderings: &[Rendering]) {
    for (number, one) in renderings.iter().enumerate() {
        let spread = list(&one.pod()["topologySpreadConstraints"]).map(|it| &it["labelSelector"]);
        let budget = &one.the("PodDisruptionBudget")["spec"]["selector"];
        let is_original = name(one.the("StatefulSet")) == "likewise";
        let set = (!is_original).then(|| &one.set()["selector"]);
        let selectors: Vec<&Value> = spread.chain([budget]).chain(set).collect();
        assert!(selectors.len() >= 2);
        for (other_number, other) in renderings.iter().enumerate() {
            for selector in &selectors {
                let is_selected = selects(&selector["matchLabels"], node_labels(other));
                assert_eq!(is_selected, number == other_number, "{selector}");
            }
        }
    }
}
