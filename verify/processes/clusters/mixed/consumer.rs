//! A consumer of the change feed that lives through a whole run.

use std::collections::BTreeMap;

use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::Value;

use super::client::{Client, list, text, time};
use super::model::{Like, Likes};
use super::world::World;

#[derive(Default)]
pub(super) struct Consumer {
    cursor: Option<String>,
    /// The last items, by id, and by post and kind.
    rows: BTreeMap<String, Value>,
    counts: BTreeMap<(String, String), Value>,
}

/// Catches up, and compares the tables with the model.
pub(super) fn catch_up(world: &mut World, client: &Client, _: &Like) {
    let World { consumer, model, .. } = world;
    // The nodes are in sync in memory, but the feed has only what is on disk. A node answers a page only after it has
    // written all that it holds, so the pages after this one have everything.
    consumer.read_page(client);
    wait_until("the consumer has caught up", TIMEOUT, || {
        let page = consumer.read_page(client);
        let is_behind = page["more"] == true || page["replaying"] == true;
        check(!is_behind && list(&page["unavailable"]).is_empty(), || page.to_string())
    });
    let like = |row: &Value| Like::new(text(&row["post"]), text(&row["kind"]), text(&row["user"]));
    let rows = Likes::from_iter(consumer.rows.values().map(|row| (like(row), time(&row["at"]))));
    assert_eq!(rows, model.likes);
    let mut expected = BTreeMap::new();
    for Like { post, kind, .. } in rows.into_keys() {
        *expected.entry((post, kind)).or_default() += 1;
    }
    let counts = consumer.counts.iter().map(|(key, item)| (key.clone(), number(&item["likes"])));
    assert_eq!(BTreeMap::from_iter(counts.filter(|(_, likes)| *likes > 0)), expected);
}

impl Consumer {
    fn read_page(&mut self, client: &Client) -> Value {
        let after = self.cursor.as_deref().unwrap_or("start");
        let page = client.get(&format!("/v1/changes?limit=20&patience=0s&after={after}"));
        list(&page["changes"]).iter().for_each(|item| self.apply(item));
        self.cursor = Some(text(&page["next"]).to_owned());
        page
    }

    fn apply(&mut self, item: &Value) {
        let key = |row: &Value| (text(&row["post"]).to_owned(), text(&row["kind"]).to_owned());
        match text(&item["type"]) {
            "like" if item["liked"] == true => {
                self.rows.insert(text(&item["id"]).to_owned(), item.clone());
            }
            "like" => drop(self.rows.remove(text(&item["id"]))),
            "removed" => self.rows.retain(|_, row| {
                let is_named =
                    key(row) == key(item) && [&Value::Null, &row["id"]].contains(&&item["id"]);
                !is_named || number(&row["version"]) > number(&item["version"])
            }),
            "count" => drop(self.counts.insert(key(item), item.clone())),
            "sweep" => {
                self.rows.retain(|_, row| list(&item["keep"]).contains(&row["source"]));
                self.counts.retain(|_, count| list(&item["keep"]).contains(&count["source"]));
            }
            other => panic!("an item of the type {other}"),
        }
    }
}

fn number(value: &Value) -> u64 {
    value.as_u64().unwrap()
}
